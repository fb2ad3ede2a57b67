import Etcd
import Model
import TestSupport
import Testing
import Traffic

@Suite struct RequestSummaryTests {
    private func operations(_ request: SampleRequest) -> [String] {
        request.summarized { summary in
            var seen: [String] = []
            summary.forEachOperation { operation in
                let key = String(decoding: operation.key, as: UTF8.self)
                seen.append("\(operation.verb.rawValue) \(key)" + (operation.isInFailureBranch ? " else" : ""))
            }
            #expect(seen.count == summary.operationCount)
            return seen
        }
    }

    @Test func unknownMethodsAreWrites() {
        #expect(SampleRequest(method: .unknown).summarized { $0.isWrite && $0.verb == .other })
        #expect(EtcdMethod.rangeStream.verb == .range)
        #expect(TrafficVerb.allCases.map(\.index) == Array(TrafficVerb.allCases.indices))
    }

    @Test func theOperationsInsideTransactionsGiveTheVerb() {
        let nested = SampleRequest.txn(
            comparing: "a", to: "b", [.range("r"), .txn([.delete("d")], else: [.put("p")])], else: [.range("f")])
        #expect(operations(nested) == ["Range a", "Range r", "DeleteRange d", "Put p else", "Range f else"])
        let cases: [(SampleRequest, TrafficVerb, isWrite: Bool, isSerializable: Bool)] = [
            (nested, .put, true, false), (.update("k"), .put, true, false), (.removal("k"), .deleteRange, true, false),
            (.txn([.range("a"), .range("b", serializable: true)]), .range, false, false),
            (.txn([.range("b", serializable: true)]), .range, false, true), (.txn([]), .txn, false, true),
            (.range("a", serializable: true), .range, false, true), (.list("/a/"), .range, false, false),
            (SampleRequest(method: .alarm), .maintenance, false, false),
            (SampleRequest(.alarm) { $0.int64(1, 2) }, .maintenance, true, false),
        ]
        for (request, verb, isWrite, isSerializable) in cases {
            #expect(request.summarized { ($0.verb, $0.isWrite, $0.isSerializable) } == (verb, isWrite, isSerializable))
        }
        let watch = SampleRequest(.watch) { $0.message(1) { $0.string(1, "w") } }
        #expect(operations(watch) == ["Watch w"])
    }

    @Test func aTransactionThatEtcdCouldReadDifferentlyIsAWrite() {
        let read = SampleRequest.txn([.range("a")])
        let twoInOne = SampleRequest(.txn) { writer in
            writer.message(2) { operation in
                operation.bytes(1, SampleRequest.range("a").message)
                operation.bytes(2, SampleRequest.put("a").message)
            }
        }
        let group = SampleRequest(method: .txn, message: [0x7b, 0x7c] + read.message)
        let deep = (0..<200).reduce(read) { inner, _ in .txn([inner]) }
        for request in [twoInOne, group, deep] {
            #expect(request.summarized { !$0.isReadable && $0.isWrite && $0.primary == nil })
        }
        let framed = SampleRequest.framed(read.message)
        for body in [[1] + framed.dropFirst(), framed + framed, []] {
            #expect(body.withUnsafeBytes { RequestSummary(.txn, body: $0).isWrite })
        }
    }

    @Test func cutAndRandomRequestsGiveOnlyKeysInsideTheirBytes() {
        var random = TestSeed.generator()
        let whole = SampleRequest.txn(
            comparing: "a", to: "b", [.list("/r/", limit: 500), .txn([.delete("d")], else: [.put("p", bytes: 200)])])
        var messages = whole.message.indices.map { Array(whole.message[..<$0]) }
        for _ in 0..<2000 {
            var changed = whole.message
            for _ in 0..<3 { changed[Int.random(in: 0..<60, using: &random)] = random.next() }
            let noise = (0..<Int.random(in: 0..<24, using: &random)).map { _ in UInt8.random(in: 0..<40, using: &random)
            }
            messages += [changed, noise]
        }
        var readable = 0
        for message in messages {
            for method in [EtcdMethod.txn, .range, .put, .watch] {
                message.withUnsafeBytes { bytes in
                    let summary = RequestSummary(method, message: bytes)
                    if summary.isReadable { readable += 1 }
                    summary.forEachOperation { operation in
                        guard let start = bytes.baseAddress, let key = operation.key.baseAddress else { return }
                        #expect(key >= start && key + operation.key.count <= start + bytes.count)
                    }
                }
            }
        }
        #expect(readable > 100 && readable < messages.count * 4 - 100)
    }
}

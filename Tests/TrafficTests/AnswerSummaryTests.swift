import Etcd
import Model
import TestSupport
import Testing
import Traffic

@Suite struct AnswerSummaryTests {
    private func summary(_ method: EtcdMethod, _ body: [UInt8], chunk: Int) -> AnswerSummary {
        var summary = AnswerSummary(method)
        for start in stride(from: 0, to: body.count, by: chunk) {
            body[start..<min(body.count, start + chunk)].withUnsafeBytes { summary.read($0) }
        }
        return summary
    }

    @Test(arguments: [1, 2, 7, 300, 100_000]) func theCountAtTheEndIsFoundWhereverTheBytesAreCut(chunk: Int) {
        let range = SampleRequest.rangeAnswer(keys: 5, count: 100_000)
        let plain = summary(.range, SampleRequest.framed(range), chunk: chunk)
        #expect((plain.count, plain.keys, plain.revision, plain.hasMore) == (100_000, 5, 77, true))
        #expect(plain.isComplete && plain.bytes == range.count + 5)

        let parts = [SampleRequest.rangeAnswer(keys: 2, count: 0, revision: 0), [], range]
        let stream = parts.flatMap { part in SampleRequest.framed(SampleRequest(.range) { $0.bytes(1, part) }.message) }
        let streamed = summary(.rangeStream, stream, chunk: chunk)
        #expect((streamed.count, streamed.keys, streamed.revision, streamed.messages) == (100_000, 7, 77, 3))

        let transaction = SampleRequest(.txn) { writer in
            writer.message(1) { $0.int64(3, 78) }
            writer.bool(2, true)
            writer.message(3) { $0.bytes(1, range) }
            writer.message(3) { $0.message(4) { $0.message(3) { $0.message(3) { $0.int64(2, 4) } } } }
        }
        let nested = summary(.txn, SampleRequest.framed(transaction.message), chunk: chunk)
        #expect((nested.count, nested.revision, nested.succeeded, nested.isComplete) == (100_004, 78, true, true))
    }

    @Test func aCutAnswerIsNotComplete() {
        let body = SampleRequest.framed(SampleRequest.rangeAnswer(keys: 2, count: 2))
        for length in body.indices { #expect(!summary(.range, Array(body[..<length]), chunk: 9).isComplete) }
        #expect(!summary(.range, [1] + body.dropFirst(), chunk: 9).isReadable)
    }

    @Test func randomBytesGiveTheSameResultInPiecesAsWhole() {
        var random = TestSeed.generator()
        let answer = SampleRequest.rangeAnswer(keys: 2, count: 900, valueBytes: 3)
        let valid = SampleRequest.framed(SampleRequest(.txn) { $0.message(3) { $0.bytes(1, answer) } }.message)
        for round in 0..<3000 {
            var body = valid + valid
            for _ in 0...round % 8 { body[Int.random(in: 4..<body.count, using: &random)] = random.next() }
            let (whole, pieces) = (summary(.txn, body, chunk: 1000), summary(.txn, body, chunk: 1 + round % 5))
            #expect((whole.count, whole.keys, whole.isComplete) == (pieces.count, pieces.keys, pieces.isComplete))
            #expect(whole.count >= 0 && whole.bytes == body.count)
        }
    }
}

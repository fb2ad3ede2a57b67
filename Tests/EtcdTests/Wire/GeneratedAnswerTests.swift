import Model
import TestSupport
import Testing

@testable import Etcd

/// Every reader of an answer gets generated messages; a trap ends the test program.
struct GeneratedAnswerTests {
    private static let numbers: [Int64] = [0, 1, 2, -1, 1 << 31, 1 << 50, 1 << 62 - 1, 1 << 62, .max, .min]
    private static let types: [any DecodableMessage.Type] = [
        AuthStatus.self, AuthenticateResponse.self, NamesResponse.self, RoleGetResponse.self, HeaderResponse.self,
        EtcdStatus.self, DeleteRangeResponse.self, AlarmResponse.self, LeaseGrant.self, LeaseStatus.self,
        LeaseList.self, TransactionResponse.self, HashKV.self, PutResponse.self, EtcdMemberList.self,
        EtcdMemberAddition.self, RangeResponse.self,
    ]

    /// A message with few fields, so that many messages fit a type; one in eight is then damaged.
    private static func message(depth: Int, _ random: inout SeededRandom) -> [UInt8] {
        var writer = ProtobufWriter()
        for _ in 0..<Int.random(in: 1...3, using: &random) {
            let field = Int.random(in: 1...(Bool.random(using: &random) ? 4 : 13), using: &random)
            if depth > 0, Bool.random(using: &random) {
                writer.bytes(field, message(depth: depth - 1, &random))
            } else {
                writer.int64(field, numbers.randomElement(using: &random) ?? 0, isRequired: true)
            }
        }
        var bytes = writer.bytes
        if Int.random(in: 0..<8, using: &random) == 0, let place = bytes.indices.randomElement(using: &random) {
            bytes[place] = UInt8.random(in: 0...255, using: &random)
        }
        return bytes
    }

    @Test("A generated answer is refused, or its numbers are within the bounds")
    func generated() {
        var random = TestSeed.generator()
        let (revisions, amounts) = (0...MemberNumbers.largestRevision, 0...MemberNumbers.largestAmount)
        var accepted = Set<String>()
        for _ in 0..<Soak.rounds(1500, long: 1_000_000) {
            Self.message(depth: 3, &random).withUnsafeBytes { bytes in
                for type in Self.types {
                    guard let answer = try? type.init(decoding: bytes) else { continue }
                    accepted.insert("\(type)")
                    switch answer {
                    case let status as EtcdStatus:
                        #expect(revisions.contains(status.header.revision))
                        #expect([status.databaseSize, status.databaseSizeInUse].allSatisfy(amounts.contains))
                        #expect(max(status.raftIndex, status.raftAppliedIndex, status.raftTerm) <= revisions.upperBound)
                    case let range as RangeResponse:
                        #expect(amounts.contains(range.count))
                        #expect(range.keyValues.map(\.modRevision).allSatisfy(revisions.contains))
                    case let lease as LeaseStatus:
                        #expect(max(lease.remaining, lease.granted) <= .seconds(MemberNumbers.longestLease))
                    case let hash as HashKV: #expect((-1...revisions.upperBound).contains(hash.compactRevision))
                    default: break
                    }
                }
                if let event = try? WatchEventView(decoding: bytes) {
                    #expect(revisions.contains(event.keyValue.modRevision))
                }
            }
        }
        #expect(accepted.count == Self.types.count)
    }
}

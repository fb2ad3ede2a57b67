import Etcd
import Replication
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(10)))
struct KeyspaceVerificationTests {
    @Test(
        "After the bulk, every changed key of either cluster is compared again; a difference in the bulk is found too")
    func differences() async throws {
        try await CopyEnds.with { ends in
            let (from, to) = (try ends.from(), try ends.to())
            let (source, target) = (from.preferred, to.preferred)
            let selection = try KeySelection([.init("old/", target: "new/")])
            let verification = KeyspaceVerification(
                KeyspaceComparison(source: from, destination: to, name: "move", selection: selection))
            func finish() async throws -> KeyspaceComparisonResult {
                try await verification.compareChanges(
                    at: try await source.latestRevision(), until: .now + .seconds(120))
            }
            func names(_ result: KeyspaceComparisonResult) -> Set<String> {
                Set(result.differences.map { "\($0.kind.rawValue) \(String(decoding: $0.key, as: UTF8.self))" })
            }
            for number in 0..<10 { try await source.put("old/\(number)", "first") }
            let copy = CopyReplication(source: from, destination: to, name: "move", selection: selection)
            let planted: Set = ["ValueDiffers old/1", "Missing old/2", "Unexpected old/x"]
            try await whileCopying(copy) { witness in
                try await witness.waitUntilEqual(ends)
                try await verification.run { (bulk) async throws in
                    #expect(bulk.isEqual && bulk.sourceKeys == 10)
                    try await source.put("other", "not selected")
                    for number in 5..<50 { try await source.put("old/\(number)", "second") }
                    try await verification.approach(until: .now + .seconds(120))
                    try await source.delete(.key("old/0"))
                    try await witness.waitUntilEqual(ends)
                    let equal = try await finish()
                    #expect(equal.isEqual && equal.sourceKeys == 49, "\(equal)")

                    try await target.put("new/1", "another value")
                    try await target.delete(.key("new/2"))
                    try await target.put("new/x", "only here")
                    try await target.put("elsewhere", "not selected")
                    try await verification.approach(until: .now + .seconds(120))
                    #expect(try await names(finish()) == planted)
                }
                try await verification.run { (bulk) async throws in
                    let last = try await finish()
                    #expect(names(bulk) == planted && names(last) == planted)
                }
            }
        }
    }
}

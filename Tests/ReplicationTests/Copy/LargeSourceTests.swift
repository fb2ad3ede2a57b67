import Archive
import Etcd
import Model
import TestSupport
import Testing

@testable import Replication

/// A copy of a source that is too large for a range over all keys, under a limit that makes a small one so.
@Suite(.timeLimit(.minutes(10)))
struct LargeSourceTests {
    @Test("The copy finds its keys in a snapshot, and catches up from another one")
    func copy() async throws {
        try await CopyEnds.with { ends in
            let (from, to, member) = (try ends.from(), try ends.to(), ends.source.members[0])
            try await from.bulkWrite { writer in
                for index in 0..<5000 { try await writer.put(text("/a/\(index % 7)/\(index)"), text("value")) }
            }
            try await from.preferred.delete(.prefix("/a/3/"))
            let care = MemberCare(scratch: ends.source.scratchDirectory) { HoldRule(limit: .milliseconds(1)) }
            // etcd reports the size of its last commit, which can be from before all these keys.
            try await eventually("the member reports its size") {
                try await !care.allowsFarRange(at: from.preferred)
            }
            let selection = try KeySelection([.init("/a/", target: "/b/")])
            let part = try #require(selection.parts.first)
            let source = ReadOnlySource(endpoints: from, timeout: .seconds(30), care: care)
            let map = try await KeyspaceMap(of: source, selection)
            let cuts = map.target(KeyspaceReader.Options(), part).cuts
            #expect(cuts.count >= 5 && cuts.allSatisfy(part.target.contains))
            #expect(map.count(part, firstPage: 0) == 4286)

            var options = CopyReplication.Options()
            options.care = care
            let copy = CopyReplication(source: from, destination: to, name: "m", selection: selection, options: options)
            func follow() async throws {
                let head = try await from.preferred.latestRevision()
                try await whileCopying(copy) { witness in
                    try await witness.wait("all is applied") { $0.phase == .tail && $0.applied == head }
                }
            }
            try await follow()
            try await eventually("the member has ended the watch") {
                try await LoopbackHTTP.get(port: member.healthPort, path: "/metrics").body.split(separator: "\n")
                    .contains("etcd_debugging_mvcc_watcher_total 0")
            }
            for index in 0..<300 { try await from.preferred.put("/a/new/\(index)", "later") }
            try await follow()
            var comparing = KeyspaceComparison.Options()
            comparing.care = care
            let result = try await KeyspaceComparison(
                source: from, destination: to, name: "m", selection: selection, options: comparing
            ).run()
            #expect(result.isEqual && result.sourceKeys == 4586)
            let work = try await MemberWork(of: member)
            #expect(work.snapshots == 4 && work.events == 0, "\(work)")
        }
    }

    @Test("Large values get cuts of their own, so that no request asks the member for all of them")
    func largeValues() async throws {
        try await CopyEnds.with { ends in
            let from = try ends.from()
            try await from.bulkWrite { writer in
                for index in 0..<5000 { try await writer.put(text("/a/\(index)"), text("value")) }
                for index in 0..<8 {
                    try await writer.put(text("/b/\(index)"), [UInt8](repeating: 1, count: 1_400_000))
                }
            }
            try await eventually("the member reports its size") {
                try await from.preferred.status().databaseSize > 8 << 20
            }
            let care = MemberCare(scratch: ends.source.scratchDirectory)
            let source = ReadOnlySource(endpoints: from, timeout: .seconds(30), care: care)
            func reading(_ prefix: String, harmless: Int64) async throws -> KeyspaceReader.Options {
                try await KeyspaceMap(of: source, KeySelection([.init(prefix, target: prefix)]), harmlessSize: harmless)
                    .source(KeyspaceReader.Options())
            }
            #expect(try await reading("/", harmless: 1 << 30).cuts.isEmpty)
            let few = try await reading("/b/", harmless: 1 << 20)
            #expect(few.cuts.isEmpty && few.maximumPageKeys == 8)
            #expect(try await MemberWork(of: ends.source.members[0]).snapshots == 0)
            #expect(try await reading("/", harmless: 1 << 20).cuts.count { $0.starts(with: text("/b/")) } >= 6)
        }
    }
}

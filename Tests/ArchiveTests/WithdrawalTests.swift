import Etcd
import Model
import TestSupport
import Testing

@testable import Archive

@Suite(.timeLimit(.minutes(10)))
struct WithdrawalTests {
    @Test(
        "What a doubted member has sent since it agreed leaves the history, keeps its bytes, and can be recorded again")
    func withdraws() async throws {
        try await withLogSource { source in
            let id = try await source.client.status().header.memberID
            let origin = BackupPipeline.Origin(
                clusterID: source.clusterID, memberName: "m", memberID: id, endpoint: "", etcdVersion: "3.4.23")
            func backUp(_ name: String) async throws -> BackupManifest {
                try await BackupPipeline(storage: source.storage, writer: "test", scratch: source.directory)
                    .run(BackupID(cluster: orders, name: name), from: origin, try await source.client.snapshot())
            }
            let (good, base) = (try await backUp("20200101000000-good"), source.base)
            for revision in base...(base + 1) {
                try await source.client.put("a", "\(revision)")
                try await source.record(after: revision, through: revision + 1)
            }
            let wrong = try await backUp("20200101010000-wrong")
            let states = StoredStates(of: orders.name, namespace: orders.namespace, in: source.storage, keys: nil)
            var member = DoubtedMember()
            (member.id, member.agreedRevision, member.agreedTime, member.foundRevision) = (
                "ff", base + 1, wrong.started, base + 2
            )
            func withdraw() async throws -> Int64? {
                try await Withdrawal(from: [member], of: orders, in: source.storage, keys: nil).run()
            }

            #expect(try await withdraw() == base + 2)
            #expect(try await source.log.reach(behind: base) == base + 2)

            member.id = id.text
            for _ in 0..<2 { #expect(try await withdraw() == base) }
            var plan = try await StateFile.head(of: states.feed(at: PastPoint(), isPlanOnly: true)).plan
            #expect(
                plan.backup == good && plan.revision == base + 1
                    && plan.warnings.count { $0.contains("withdrawn") } == 2)
            member.isCleared = true
            _ = try await withdraw()
            #expect(try await source.log.reach(behind: base) == base + 2)
            member.isCleared = false
            _ = try await withdraw()
            var point = PastPoint()
            point.backup = wrong.name
            plan = try await StateFile.head(of: states.feed(at: point, isPlanOnly: true)).plan
            #expect(plan.revision == base + 2 && plan.warnings.contains { $0.contains("different data") })

            try await source.record(after: base + 1, through: base + 2)
            plan = try await StateFile.head(of: states.feed(at: PastPoint(), isPlanOnly: true)).plan
            #expect(plan.backup == good && plan.revision == base + 2 && plan.warnings.isEmpty)
            point.revision = base + 2
            let joined = point
            await #expect(throws: ArchiveError.self) { try await states.find(joined, verifiesFirst: false) }
            // Two segments, the withdrawn one and its mark.
            #expect(try await source.log.remove(through: .max) == 4)
        }
    }

    @Test(
        "A mark holds for each form of its segment",
        arguments: [
            ("", ""), (".zst.sealed", ""), (".2.zst.sealed", ""), (".merged.zst", ".merged"),
            (".again.2.sealed", ".again"),
        ])
    func forms(suffix: String, kept: String) throws {
        #expect(LogListing.mark(of: try ObjectKey(["log", "1-2.log" + suffix])) == "withdrawn-1-2.log" + kept)
    }
}

import Etcd
import Glibc
import Model
import TestSupport
import Testing

@testable import Archive

/// No restore gives an older state than was asked for without saying so.
@Suite(.timeLimit(.minutes(10)))
struct StateSearchTests {
    enum Harm: CaseIterable { case wrongByte, missingData, badManifest }

    @Test(
        "A bad newest backup is passed by if the log replaces it, and stops the restore if not",
        arguments: Harm.allCases)
    func badNewest(harm: Harm) async throws {
        try await withLogSource { source in
            let origin = BackupPipeline.Origin(
                clusterID: source.clusterID, memberName: "m", memberID: 1, endpoint: "", etcdVersion: "3.4.23")
            func backUp(_ name: String) async throws -> BackupManifest {
                try await BackupPipeline(storage: source.storage, writer: "test", scratch: source.directory)
                    .run(BackupID(cluster: orders, name: name), from: origin, try await source.client.snapshot())
            }
            let older = try await backUp("20200101000000-older")
            try await source.client.put("a", "1")
            let newest = try await backUp("20200101010000-newest")
            try await source.client.put("b", "2")
            let place = try source.archive.location(of: newest.id)
            switch harm {
            case .wrongByte: try flipBit(inTheMiddleOf: "\(place)/\(newest.stored.name)")
            case .missingData: unlink("\(place)/\(newest.stored.name)")
            case .badManifest: try writeTextFile("\(place)/manifest.json", "{")
            }
            func export() async throws -> StatePlan {
                let feed = StoredStates(of: orders.name, namespace: orders.namespace, in: source.storage, keys: nil)
                    .feed(at: PastPoint())
                return try await StateFile.export(feed, to: "\(source.directory)/state.db").plan
            }
            let error = await #expect(throws: ArchiveError.self) { try await export() }
            #expect(
                [older.name, newest.name].allSatisfy { error?.description.contains($0) ?? false },
                "\(error?.description ?? "")")

            try await source.record(after: source.base, through: source.base + 2)
            let plan = try await export()
            #expect(plan.backup == older && plan.revision == source.base + 2)
            #expect(plan.warnings.contains { $0.contains(newest.name) })
        }
    }

    @Test(
        "A time among changes that were caught up is refused, with the revisions around it",
        arguments: [(10, 1), (15, 1), (16, nil), (29, nil), (30, 3), (45, 4)] as [(Int64, Int64?)])
    func caughtUp(second: Int64, expected: Int64?) {
        var search = RevisionAtTime(Timestamp(secondsSinceEpoch: second), from: 0)
        for (revision, received) in [(1, 10), (2, 30), (3, 30), (4, 40)] as [(Int64, Int64)] {
            var entry = LogSegment.Entry(
                change: RevisionChange(revision: revision, events: []), time: Timestamp(secondsSinceEpoch: received))
            (entry.isCaughtUp, entry.notBefore) = (received == 30, Timestamp(secondsSinceEpoch: 15))
            search.add(entry)
        }
        let doubt = search.doubt(besides: [])
        #expect(
            expected == nil
                ? doubt?.hasSuffix("from revision 1 to revision 3") ?? false : doubt == nil && search.last == expected)
    }

    @Test("A refusal names no start of changes whose start is unknown")
    func unknownStart() {
        let received = Timestamp(secondsSinceEpoch: 1_700_000_000)
        var search = RevisionAtTime(received - .seconds(5), from: 1)
        var entry = LogSegment.Entry(change: RevisionChange(revision: 2, events: []), time: received)
        entry.isCaughtUp = true
        search.add(entry)
        #expect(search.doubt(besides: [])?.hasPrefix("the changes up to \(received) were") == true)
    }
}

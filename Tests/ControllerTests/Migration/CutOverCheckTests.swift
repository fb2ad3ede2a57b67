import ControllerRuntime
import Etcd
import Model
import Replication
import Store
import TestSupport
import Testing
import Transport

@testable import Controller
@testable import Plans

/// The jobs that verify and cut over, between two clusters to which the test writes in place of a replication.
@Suite(.timeLimit(.minutes(10)))
struct CutOverCheckTests {
    @Test("A difference in the last revisions stops the cut-over, and one in the bulk stops it before the freeze")
    func differences() async throws {
        try await withRealEtcd { first in
            try await withRealEtcd { second in
                try await ControllerParts.run { parts in
                    _ = try await parts.importCluster("old", at: first.endpoints)
                    _ = try await parts.importCluster("new", at: second.endpoints)
                    try await check(try await migration(in: parts), parts.services.migrationReconciler.executor)
                }
            }
        }
    }

    private func migration(in parts: ControllerParts) async throws -> EtcdMigration {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move")
        (migration.spec.sourceRef, migration.spec.destinationRef) = (.init(name: "old"), .init(name: "new"))
        migration.spec.cutover.maxPause = .seconds(600)
        migration.applyDefaults()
        migration = try await parts.store.create(migration)
        migration.status.phase = .cutOver
        migration.noteFreeze(at: .now)
        return try await parts.store.updateStatus(migration)
    }

    private func check(_ migration: EtcdMigration, _ executor: MigrationExecutor) async throws {
        let work = executor.work(
            MigrationJobID(.cutOver, migration.status, isOpen: true), of: migration, clock: SystemClock())
        let (source, destination) = (try await work.source(), try await work.destination())
        func write(_ old: String, _ new: String) async throws {
            try await source.endpoints.preferred.put("key", old)
            var progress = MigrationProgress()
            progress.applied = try await destination.endpoints.preferred.put("key", new).header.revision
            progress.isFollowing = true
            work.report(progress)
        }
        try await write("1", "1")
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await UserFollowing(work: work).run(from: source, to: destination) }
            group.addTask { _ = try await VerificationJob(work: work).run() }
            try await eventually("the bulk is verified", timeout: .seconds(120)) {
                work.board.verified(migration) != nil
            }
            try await write("2", "2")
            guard case .cutOver(3, _, let proof) = try await CutOverJob(work: work, purpose: .cutOver).run() else {
                throw TestSupportError("no cut-over at revision 3")
            }
            #expect(proof.verdict == .equal && proof.hashRevision == 2 && proof.keys == 1, "\(proof)")
            try await work.freeze(of: source).deactivate()

            try await write("3", "different")
            let failure = await #expect(throws: MigrationFailure.self) {
                try await CutOverJob(work: work, purpose: .cutOver).run()
            }
            #expect(failure?.reason == "EndsDiffer" && failure?.proof?.differences.map(\.code) == ["HashKV"])
            #expect(failure?.description.contains("different changes in revision 4") == true)
            #expect(try await !work.freeze(of: source).isActive())

            try await write("4", "4")
            guard case .proof(let bulk) = try await VerificationJob(work: work).run() else {
                throw TestSupportError("the bulk was accepted")
            }
            #expect(bulk.verdict == .different && bulk.differences.map(\.code) == ["HashKV"])
        }
    }
}

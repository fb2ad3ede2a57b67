@testable import Client
import Model
import Testing

struct MigrationFollowerTests {
    @Test("A command succeeds only if the migration ends as the user wants")
    func end() async throws {
        let ends: [(phase: MigrationPhase, goal: MigrationFollower.Goal, isWanted: Bool)] = [
            (.completed, .moved, true), (.cancelled, .moved, false), (.rolledBack, .moved, false),
            (.failed, .moved, false), (.cancelled, .undone, true), (.rolledBack, .undone, true),
            (.completed, .undone, false), (.cancelled, .ready, true),
        ]
        let fixture = try await ControllerFixture()
        try await fixture.serving { _ in
            let session = fixture.session().session()
            var options = ConnectionOptions()
            options.kubeconfig = fixture.kubeconfig
            let connection = try await options.connect(in: session)
            for end in ends {
                var migration = EtcdMigration()
                migration.metadata = ObjectMeta(name: "a-to-b")
                migration.metadata.generation = 1
                migration.spec.sourceRef = LocalReference(name: "a")
                migration.spec.destinationRef = LocalReference(name: "b")
                migration.applyDefaults()
                migration.status.observedGeneration = 1
                migration.status.phase = end.phase
                migration.status.message = "the reason"
                let follower = MigrationFollower(name: "a-to-b", limit: .seconds(5))
                do {
                    let code = try await follower.follow(migration.document, until: end.goal, connection, session)
                    #expect(end.isWanted && code == .success, "\(end)")
                } catch let failure as CommandFailure {
                    #expect(!end.isWanted && failure.description.hasSuffix(": the reason"), "\(end): \(failure)")
                }
            }
        }
    }
}

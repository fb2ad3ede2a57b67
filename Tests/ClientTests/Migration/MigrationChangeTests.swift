import API
import Client
import Model
import Store
import Testing

struct MigrationChangeTests {
    @Test(
        "A dry run shows the loss and needs no --yes, but the change does",
        arguments: [
            ("failover", MigrationPhase.replaying, "b will have revision"),
            ("remove", .completed, "would be removed from a"),
        ])
    func dryRun(command: String, phase: MigrationPhase, loss: String) async throws {
        let fixture = try await ControllerFixture {
            $0.admission.consequences = { new, old, _, _ in
                (try? MigrationWarnings(EtcdMigration(document: new), replacing: EtcdMigration(document: old)).all)?
                    .map(APIWarning.plain) ?? []
            }
        }
        try await fixture.serving { _ in
            let manifest = """
                apiVersion: lodestone.dev/v1alpha1
                kind: EtcdMigration
                metadata: {name: move}
                spec:
                  sourceRef: {name: a}
                  destinationRef: {name: b}
                  method: Copy
                  selection: [{prefix: /events/}]
                  cutover: {source: Released}
                """
            _ = try await fixture.run("apply -f -", input: manifest)
            var migration = try #require(try await fixture.store.list(EtcdMigration.self).first)
            var proof = MigrationProof()
            proof.verdict = .equal
            (migration.status.phase, migration.status.proof) = (phase, proof)
            _ = try await fixture.store.updateStatus(migration)

            let (trial, refusal) = (fixture.session(), fixture.session())
            #expect(await trial.run("migrate \(command) move --dry-run") == .success, "\(trial.errors)")
            #expect(trial.output == "etcdmigration/move changed (dry run)\n")
            #expect(trial.errors.contains(loss) && !trial.errors.contains("--yes"), "\(trial.errors)")
            #expect(await refusal.run("migrate \(command) move --wait=false") == .failure)
            #expect(refusal.errors.contains(loss) && refusal.errors.contains("; use --yes"), "\(refusal.errors)")
            #expect(try await fixture.store.list(EtcdMigration.self).map(\.spec) == [migration.spec])
        }
    }

    @Test(
        "An unknown risk is refused with the known ones", arguments: ["approve m", "rollback m", "failover m", "a b"])
    func unknownRisk(command: String) async throws {
        let fixture = try await ControllerFixture()
        try await fixture.serving { _ in
            let session = fixture.session()
            #expect(await session.run("migrate \(command) --accept NoWayBack,Locks") == .usage)
            #expect(session.errors.contains("\"Locks\"; use LeasesWithoutGateway, SourceWritable"), "\(session.errors)")
        }
    }
}

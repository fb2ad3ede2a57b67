import Model
import Testing

@testable import Plans

/// A destination whose record comes from a manifest that does not name its migration.
struct DeclaredDestinationTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
    private static let vault: Value = ["storage": ["path": "/vault"], "encryption": ["secretRef": ["name": "keys"]]]
    private static let source: Value = [
        "backup": vault, "tls": ["secretRef": ["name": "own"]], "deletionProtection": true, "holdLimit": "1s",
        "auth": ["enabled": true, "secretRef": ["name": "root"]],
    ]

    /// The record after `kubectl apply` of a manifest.
    private static func applied(_ spec: Value, named name: String = "new", over stored: EtcdCluster? = nil) throws
        -> EtcdCluster
    {
        let manifest: Value = ["metadata": ["name": .string(name)], "spec": spec.merging(patch: ["version": "3.5.30"])]
        var cluster = try EtcdCluster(document: EtcdCluster.resolved(manifest, replacing: stored?.document).document)
        cluster.metadata.annotations[ObjectMeta.lastAppliedKey] = manifest.json
        return cluster
    }

    private static func migration(_ phase: MigrationPhase, method: MigrationMethod = .exact) -> EtcdMigration {
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move")
        migration.spec.sourceRef.name = "old"
        migration.spec.destinationRef.name = "new"
        migration.spec.method = method
        migration.status.phase = phase
        return migration
    }

    /// The record when its members are planned.
    private static func claimed(_ spec: Value, method: MigrationMethod = .exact) throws -> EtcdCluster {
        var cluster = try applied(spec)
        let source = try #require(
            CopySource(of: migration(.preflight, method: method), record: try applied(source, named: "old")))
        for _ in 0..<3 {
            var facts = SuccessionFacts()
            facts.source = source
            facts.heritage = Heritage(stored: cluster, settings: source.settings)
            while let effect = SuccessionStep.prepare(cluster, facts).effects.first { facts.done.append(effect) }
            for case .store(let copy, _, _) in facts.done { cluster = copy }
        }
        return cluster
    }

    @Test(
        "It is as protected as its source, and its manifest then changes nothing",
        arguments: [MigrationMethod.exact, .snapshot, .copy],
        [[:], ["backup": ["interval": "2h"]], ["tls": ["automatic": true]], ["backup": [:]]] as [Value])
    func claim(method: MigrationMethod, manifest: Value) throws {
        let cluster = try Self.claimed(manifest, method: method)
        let spec = cluster.spec
        #expect(spec.restore?.migrationRef?.name == (method == .copy ? nil : "move"))
        #expect(spec.backup?.storage.path == "/vault" && spec.backup?.encryption?.secretRef.name == "keys")
        #expect(spec.auth?.enabled == true && spec.deletionProtection == true)
        #expect(spec.tls?.secretRef?.name == (manifest["tls"] == nil ? "own" : nil))
        #expect(try Self.applied(manifest, over: cluster).spec == spec)
    }

    @Test("A field that leaves its manifest goes, an inherited one stays until the migration is abandoned")
    func ownFields() throws {
        var cluster = try Self.claimed(["repair": "Manual"])
        let later = try Self.applied([:], over: cluster).spec
        #expect(later.repair == .automatic && later.holdLimit == .seconds(1))
        cluster.forgetMigration()
        #expect(cluster.spec.restore == nil && cluster.spec.holdLimit == nil && cluster.spec.repair == .manual)
        #expect(try Self.applied(["repair": "Manual"], over: cluster).spec == cluster.spec)
    }

    @Test("How a cluster was first filled need not stay in its manifest")
    func firstFilling() throws {
        for spec in [["bootstrap": "RestoreOrEmpty"], ["restore": ["backupRef": ["name": "b"]]]] as [Value] {
            let cluster = try Self.applied(spec)
            #expect(try Self.applied([:], over: cluster).spec == cluster.spec)
        }
    }

    /// The state of the clearing after one pass, with its effects.
    private static func clear(
        _ cluster: EtcdCluster, _ migration: EtcdMigration?, source: EtcdCluster? = nil, stored revision: Int64 = 1
    ) -> (status: EtcdClusterStatus, effects: [ClearingEffect]) {
        var facts = ClearingFacts(migrations: migration.map { [$0] } ?? [])
        facts.source = source
        facts.areJobsGone = true
        facts.storedRevision = revision
        var pass = ClusterPass(over: cluster, at: now)
        while let effect = ClearingStage.step(cluster, facts, in: &pass).effects.first { facts.done.append(effect) }
        return (ClearingStage.step(cluster, facts, in: &pass).record.status, facts.done)
    }

    @Test("Running members are given up only after the checks of the migration, and if their files show no write")
    func running() throws {
        var cluster = try Self.applied([:])
        cluster.status.revision = 1
        let seeding = Self.migration(.seeding)
        for other in [
            nil, Self.migration(.preflight), Self.migration(.cancelled), Self.migration(.seeding, method: .copy),
        ] {
            #expect(Self.clear(cluster, other).status.clearing == nil)
        }
        cluster.status = Self.clear(cluster, seeding).status
        #expect(cluster.status.clearing == .checking)
        #expect(Self.clear(cluster, nil).status.clearing == nil)

        var written = cluster
        written.status = Self.clear(cluster, seeding, stored: 2).status
        #expect(written.status.clearing == nil && Self.clear(written, seeding).status.clearing == nil)
        #expect(MigrationFacts(seeding, source: nil, destination: written, jobs: [:]).isDestinationTaken)

        let checked = Self.clear(cluster, seeding)
        #expect(checked.effects == [.endJobs, .members(.stop(grace: ClearingStage.stopGrace)), .readRevision])
        cluster.status = checked.status
        #expect(cluster.status.clearing == .quarantining && Self.clear(cluster, seeding).status.clearing == .finished)
    }

    @Test("An abandoned copy is given up only while its source serves all of its data")
    func abandoned() throws {
        var cluster = try Self.claimed([:])
        var restore = ClusterRestoreStatus()
        restore.phase = .following
        restore.seeding = 1
        cluster.status.restore = restore
        cluster.status.revision = 50
        cluster.status.source = SourceProtection(SourceSettings(), named: "old")
        func source(_ available: ConditionStatus, at revision: Int64) -> EtcdCluster {
            var source = EtcdCluster()
            source.status.revision = revision
            source.status.conditions.set(
                Condition(.available, available, reason: "", message: ""), at: Self.now, generation: nil)
            return source
        }
        let serving = source(.true, at: 50)
        for migration in [nil, Self.migration(.cancelled), Self.migration(.failed)] {
            #expect(Self.clear(cluster, migration, source: serving).status.clearing == .quarantining)
        }
        for lost in [nil, source(.false, at: 50), source(.true, at: 1)] {
            #expect(Self.clear(cluster, nil, source: lost).status.clearing == nil)
        }
        for phase in [MigrationPhase.ready, .completed] {
            #expect(Self.clear(cluster, Self.migration(phase), source: serving).status.clearing == nil)
        }
        var created = cluster
        created.metadata.annotations = [:]
        #expect(Self.clear(created, nil, source: serving).status.clearing == nil)
        cluster.status.restore?.phase = .succeeded
        #expect(Self.clear(cluster, nil, source: serving).status.clearing == nil)
    }

    @Test("The manifest of a gateway may still name the source")
    func gateway() throws {
        let manifest: Value = ["metadata": ["name": "front"], "spec": ["clusterRef": ["name": "old"]]]
        var gateway = try EtcdGateway(document: manifest)
        gateway.status.route = GatewayRoute().next(to: "old", continuesHistory: false, cause: .user)
        gateway.point(to: "new", continuesHistory: true, cause: .migration("move"))
        let resolved = EtcdGateway.resolved(manifest, replacing: gateway.document)
        #expect(try EtcdGateway(document: resolved.document).spec == gateway.spec)
        #expect(resolved.kept.map(\.path) == ["spec.clusterRef"])
        #expect(resolved.kept.first?.notice().hasSuffix("unless a migration is to take them back to old") == true)

        var back = gateway
        back.point(to: "old", continuesHistory: false, cause: .user)
        #expect(EtcdGateway.resolved(back.document, replacing: gateway.document).document == back.document)
    }
}

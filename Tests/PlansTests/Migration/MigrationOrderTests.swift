import Model
import Testing

@testable import Plans

/// The actions of a cluster that a migration fills.
struct MigrationOrderTests {
    private func order(
        _ restore: RestorePhase, _ phase: MigrationPhase?, isOpen: Bool = false, seeding: Int64 = 1, copy: Int64 = 1,
        recordedAfter: Int64? = 1, goal: MigrationGoal = .migrated
    ) -> MigrationOrder {
        var status = ClusterRestoreStatus()
        status.phase = restore
        status.isOpen = isOpen
        status.seeding = restore == .pending ? 0 : copy
        guard let phase else { return MigrationOrder.next(status, nil) }
        var migration = EtcdMigration()
        migration.status.phase = phase
        migration.status.seeding = seeding
        migration.status.recordedAfter = recordedAfter
        migration.spec.goal = goal
        return MigrationOrder.next(status, migration)
    }

    @Test("The cluster is filled, follows, opens and serves as the migration requires")
    func course() {
        #expect(order(.pending, nil) == .wait("its EtcdMigration does not exist yet"))
        #expect(order(.pending, .seeding) == .begin(seeding: 1))
        #expect(order(.fetching, .seeding) == .proceed)
        #expect(order(.following, .replaying) == .follow)
        #expect(order(.following, .opening) == .open)
        #expect(order(.opening, .opening) == .proceed)
        #expect(order(.opening, .cutOver, isOpen: true) == .stayOpen)
        #expect(order(.opening, .replaying, isOpen: true) == .close)
        #expect(order(.opening, .replaying, isOpen: true, goal: .failedOver) == .stayOpen)
        #expect(order(.opening, .completed, isOpen: true) == .serve)
        #expect(order(.succeeded, .completed) == .proceed)
    }

    @Test("A complete copy stays until the snapshot for the next one is on this machine")
    func refill() {
        for phase in [RestorePhase.following, .opening] {
            #expect(order(phase, .seeding, isOpen: phase == .opening, seeding: 2, recordedAfter: nil) == .rest)
            #expect(order(phase, .seeding, isOpen: phase == .opening, seeding: 2) == .replace(seeding: 2))
        }
        // Its snapshot is here, so it does not need the source.
        #expect(order(.restoring, .seeding, seeding: 2) == .proceed)
        #expect(order(.starting, .seeding, seeding: 2) == .proceed)
        #expect(order(.fetching, .seeding, seeding: 2) == .startOver(""))
        // A failover returned to the first copy while the cluster began the second one.
        #expect(order(.restoring, .replaying, copy: 2, goal: .failedOver) == .proceed)
        #expect(order(.following, .replaying, copy: 2, goal: .failedOver) == .follow)
    }

    @Test("The end of the migration ends the filling")
    func otherwise() {
        for phase in [MigrationPhase.failed, .cancelled] {
            guard case .giveUp = order(.following, phase) else {
                Issue.record("it was not given up")
                return
            }
        }
        guard case .giveUp = order(.following, nil) else {
            Issue.record("it was not given up")
            return
        }
    }
}

/// The flag for a Kubernetes API server after its events were migrated.
struct KubernetesOverrideTests {
    @Test(
        "The flag names group and resource, and is empty for unknown resources",
        arguments: [
            (["/registry/events/"], "--etcd-servers-overrides=/events#http://a;http://b"),
            (
                ["/registry/events/", "/registry/leases/"],
                "--etcd-servers-overrides=/events#http://a;http://b,coordination.k8s.io/leases#http://a;http://b"
            ),
            (["/registry/"], ""), (["/registry/unknown/"], ""), (["/registry/events"], ""),
        ])
    func flag(prefixes: [String], flag: String) {
        let selection = prefixes.map { prefix in
            var selection = MigrationSelection()
            selection.prefix = prefix
            return selection
        }
        #expect(KubernetesOverride.flag(for: selection, at: ["http://a", "http://b"]) == flag)
    }
}

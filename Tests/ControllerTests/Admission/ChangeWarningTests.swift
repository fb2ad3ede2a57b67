import Admission
import Model
import Testing

/// The warnings that the API gives to every client, whether a command or `apply` makes the change.
struct ChangeWarningTests {
    private func warnings(
        _ phase: MigrationPhase, from before: (inout EtcdMigration) -> Void = { _ in },
        _ change: (inout EtcdMigrationSpec) -> Void
    ) -> String {
        var old = EtcdMigration()
        // The longest names must fit into a warning.
        old.spec.sourceRef.name = String(repeating: "a", count: 63)
        old.spec.destinationRef.name = String(repeating: "b", count: 63)
        old.applyDefaults()
        (old.status.phase, old.status.frozenRevision, old.status.sourceTime) = (phase, 100, .now)
        before(&old)
        var new = EtcdMigration()
        new.spec = old.spec
        change(&new.spec)
        let all = MigrationWarnings(new, replacing: old).all
        #expect(all.allSatisfy { $0.utf8.count <= 256 }, "\(all)")
        return all.joined(separator: "\n")
    }

    @Test("Each risk is named until it is accepted; then only the approval warns of an open source")
    func approval() {
        let open: (inout EtcdMigration) -> Void = { $0.spec.cutover.source = .released }
        let risks = warnings(.ready, from: open) { $0.paused = true }
        #expect(risks.contains("risk SourceWritable: ") && risks.contains("add NoWayBack to spec.acceptedRisks"))
        let accepted: (inout EtcdMigration) -> Void = {
            open(&$0)
            $0.spec.acceptedRisks = [.sourceWritable, .noWayBack]
        }
        #expect(warnings(.ready, from: accepted) { $0.cutover.approved = true }.contains("takes writes after the cut"))
        #expect(warnings(.ready, from: accepted) { $0.paused = true }.isEmpty)
        #expect(warnings(.ready) { $0.cutover.approved = true }.isEmpty)
    }

    @Test("A rollback warns of an accepted loss, and of its refusal if it has no way back")
    func rollback() {
        func lose(_ spec: inout EtcdMigrationSpec) {
            spec.goal = .rolledBack
            spec.acceptedRisks = [.lostWrites]
        }
        let lossy = warnings(.completed, lose)
        #expect(lossy.contains("after revision 100 are missing") && lossy.contains("the rollback freezes"))
        let shared = warnings(.completed, from: { $0.spec.method = .v2ToV3 }, lose)
        #expect(shared.contains("after the cut-over are missing") && shared.contains("still accepts writes"))
        #expect(
            warnings(.completed) { $0.goal = .rolledBack }.contains("waits until spec.acceptedRisks has LostWrites"))
        let recorded: (inout EtcdMigration) -> Void = { $0.status.wayBack = MigrationWayBack() }
        #expect(warnings(.completed, from: recorded) { $0.goal = .rolledBack }.isEmpty)
        #expect(warnings(.completed, from: recorded, lose) == lossy)
    }

    @Test("A failover and a removal warn of their losses")
    func losses() {
        #expect(warnings(.ready) { $0.goal = .failedOver }.contains("would be lost"))
        #expect(warnings(.completed) { $0.cutover.source = .removed }.contains("would be removed"))
    }

    @Test(
        "A new cluster warns of data of its name in quarantine, unless it takes that data over",
        arguments: [("orders", false, true), ("orders", true, false), ("other", false, false)])
    func quarantine(name: String, isUndeleted: Bool, isWarned: Bool) async {
        var (cluster, former) = (EtcdCluster(), DeletedCluster())
        cluster.metadata = ObjectMeta(name: name)
        (cluster.spec.provider, cluster.spec.version, cluster.spec.size) = (.local, "3.5.30", 1)
        (former.name, former.uid) = ("orders", "6d75d9c4-f4f2-4d9a-8ec5-7311435e0ce5")
        if isUndeleted { cluster.metadata.annotations[EtcdCluster.undeletionKey] = former.uid }
        let warnings = await CreationWarnings.warnings(cluster.document, of: EtcdCluster.kind) { _ in [former] }
        #expect(warnings.joined().contains("undelete orders --uid \(former.uid)") == isWarned)
    }
}

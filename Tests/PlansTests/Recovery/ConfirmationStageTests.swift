import Model
import Testing

@testable import Plans

/// What a restored controller concludes from its first observations of a cluster.
struct ConfirmationStageTests {
    private typealias Plan = ClusterPlanTests

    /// The record after the stage, and whether changes may follow in the pass.
    private func check(_ change: (inout ClusterSituation) -> Void) -> (record: EtcdCluster, mayChange: Bool) {
        let situation = Plan.situation {
            for index in 0..<3 { $0.status.members[index].version = "3.4.23" }
            change(&$0)
        }
        var cluster = EtcdCluster()
        (cluster.spec, cluster.status) = (situation.spec, situation.status)
        cluster.status.readyMembers = situation.voters.count(where: \.isServing)
        cluster.metadata.annotations[EtcdCluster.unconfirmedKey] = EtcdCluster.uncheckedValue
        var pass = ClusterPass(over: cluster, at: situation.now)
        (pass.observed.health, pass.observed.processes) = (situation.health, situation.processes)
        let record = ConfirmationStage.step(cluster, (), in: &pass).record
        return (record, pass.lastSkipped == nil)
    }

    @Test("A record that matches its members needs no person; one with a silent host is checked again")
    func matching() {
        let (matching, silent) = (check { _ in }, check { $0.processes["m-2"]?.isUnknown = true })
        #expect(!matching.record.isUnconfirmed && matching.mayChange)
        #expect(silent.record.metadata.annotations[EtcdCluster.unconfirmedKey] == EtcdCluster.uncheckedValue)
        #expect(silent.mayChange)
    }

    @Test("Each difference that the members show stops all changes")
    func differences() {
        let cases: [(String, (inout ClusterSituation) -> Void)] = [
            ("also had m-3", { Plan.observe("m-3", in: &$0) }),
            ("no longer had m-2", { $0.health?.removedMembers = ["m-2"] }),
            ("m-1 had other settings", { $0.processes["m-1"]?.isOutdated = true }),
            ("m-1 had other settings", { $0.processes["m-1"]?.hasNewerData = true }),
            ("m-0 rejected", { $0.health?.members[0].linearizableRead = .failed(EvidenceFailure(.refused, "no")) }),
        ]
        for (words, change) in cases {
            let (record, mayChange) = check(change)
            let condition = record.status.conditions[.progressing]
            #expect(!mayChange && record.isUnconfirmed, "\(words)")
            #expect(condition?.reason == "RecordOlder" && condition?.message.contains(words) == true, "\(words)")
        }
    }

    @Test("A member that was upgraded since keeps its version at its next start, also on a silent host")
    func version() {
        let (record, mayChange) = check {
            $0.processes["m-1"]?.isUnknown = true
            $0.status.members[1].version = "3.5.30"
        }
        #expect(!mayChange && record.status.members[1].settings?.version == "3.5.30")
    }
}

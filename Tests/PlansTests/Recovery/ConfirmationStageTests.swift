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

    @Test("An Imported cluster that has changed gets no maintenance and no retention until its record is confirmed")
    func imported() {
        let cases: [(String?, (inout ClusterSituation) -> Void)] = [
            (nil, { _ in }), (nil, { Plan.observe("m-2", in: &$0, serving: false) }),
            (nil, { $0.health?.membershipProblem = EvidenceFailure(.refused, "no list") }),
            ("the cluster also had m-3", { Plan.observe("m-3", in: &$0) }),
            ("the cluster no longer had m-2", { $0.health?.members.removeLast() }),
            ("m-1 had another etcd version", { $0.status.members[1].version = "3.4.22" }),
            (
                "m-0 rejected the password or the certificates",
                { $0.health?.members[0].linearizableRead = .failed(EvidenceFailure(.refused, "no")) }
            ),
        ]
        for (reason, change) in cases {
            let situation = Plan.situation(change)
            var cluster = EtcdCluster()
            (cluster.spec.provider, cluster.status) = (.imported, situation.status)
            cluster.status.clusterID = ClusterID(9).text
            #expect(UnfinishedWork.needsCheck(cluster))
            cluster.metadata.annotations[EtcdCluster.unconfirmedKey] = EtcdCluster.uncheckedValue
            var driver = ClusterDriver(over: cluster, at: situation.now)
            while let stage = driver.next(), stage != ConfirmationStage.self {}
            driver.pass.observed.health = situation.health
            cluster = StatusStage.step(cluster, (), in: &driver.pass).record
            cluster = ConfirmationStage.step(cluster, (), in: &driver.pass).record
            let isHeld = driver.next() == ReportStage.self
            #expect(cluster.metadata.annotations[EtcdCluster.unconfirmedKey] == reason)
            #expect(isHeld == (reason != nil))
            cluster.metadata.annotations = [:]
            cluster = ConfirmationStage.step(cluster, (), in: &driver.pass).record
            #expect(cluster.status.conditions[.progressing] == nil)
        }
    }

    @Test("A restored controller does not repeat an operation on an Imported cluster")
    func operation() throws {
        var (cluster, operation) = (EtcdCluster(), ClusterOperation())
        cluster.spec.provider = .imported
        #expect(UnfinishedWork.withoutOperation(cluster, at: .now) == nil)
        (operation.type, operation.state) = (.disarm, .running)
        (cluster.status.operation, cluster.status.action) = (
            operation, ClusterAction(.disarm, for: .operation, because: "")
        )
        let ended = try #require(UnfinishedWork.withoutOperation(cluster, at: .now))
        #expect(ended.status.operation?.state == .failed && ended.status.action == nil)
    }
}

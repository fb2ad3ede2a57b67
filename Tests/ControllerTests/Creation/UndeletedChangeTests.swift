import Model
import Testing

@testable import Controller
@testable import Plans

/// What a cluster needs that was deleted in the middle of a change.
struct UndeletedChangeTests {
    @Test("An undeleted cluster knows its downgrade and that it requires TLS, but not its former authority")
    func status() {
        var former = EtcdCluster()
        former.requireTLS()
        former.status.tls?.trust = "own-deleted"
        former.status.downgradingTo = "3.5"
        var facts = CreationFacts()
        (facts.done, facts.former) = ([.requireReach], former)
        let status = CreationStep.takeOver(EtcdCluster(), facts, now: .now).record.status
        #expect(status.downgradingTo == "3.5")
        #expect(status.tls?.required == true)
        #expect(status.tls?.trust == "")
    }

    @Test(
        "Only a restore that has not filled all members begins again",
        arguments: [(RestorePhase.fetching, true), (.restoring, true), (.starting, false), (.succeeded, false)])
    func restore(phase: RestorePhase, beginsAgain: Bool) {
        var former = EtcdCluster()
        former.status.restore = ClusterRestoreStatus()
        former.status.restore?.phase = phase
        #expect(!former.awaitsRestoredData)
        former.spec.restore = ClusterRestore()
        #expect(former.awaitsRestoredData == beginsAgain)
    }
}

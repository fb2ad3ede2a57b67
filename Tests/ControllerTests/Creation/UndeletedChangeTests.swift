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
        former.status.usedDowngradeFrom = ["3.6.14"]
        var facts = CreationFacts()
        (facts.done, facts.former) = ([.requireReach], former)
        let status = CreationStep.takeOver(EtcdCluster(), facts, now: .now).record.status
        #expect(status.downgradingTo == "3.5" && status.usedDowngradeFrom == ["3.6.14"])
        #expect(status.tls?.required == true)
        #expect(status.tls?.trust == "")
    }

    @Test("The change log still knows its idle time, unless a new name gives it another place", arguments: ["a", "b"])
    func idleTime(name: String) {
        var (former, record, log, facts) = (EtcdCluster(), EtcdCluster(), ChangeLogStatus(), CreationFacts())
        (log.revision, log.time) = (7, Timestamp(secondsSinceEpoch: 100))
        (former.metadata.name, record.metadata.name, former.status.backup) = ("a", name, ClusterBackupStatus())
        former.status.backup?.log = log
        (facts.done, facts.former) = ([.requireReach], former)
        let status = CreationStep.takeOver(record, facts, now: Timestamp(secondsSinceEpoch: 5000)).record.status
        #expect(status.backup?.log == (name == "a" ? log : nil))
    }

    @Test("A member that had just got a new version is still judged, against the reads from before the change")
    func upgrade() {
        var (former, member, settings) = (EtcdCluster(), MemberStatus(), MemberSettings())
        settings.version = "3.4.23"
        (member.name, member.peerURL, member.settings) = ("a-0", "http://127.0.0.1:2380", settings)
        (former.status.members, former.metadata.generation, settings.version) = ([member], 7, "3.5.16")
        RolloutProgress.configure("a-0", settings, .version, &former, at: Timestamp(secondsSinceEpoch: 100))
        former.status.rollout?.readMicroseconds = 900
        var facts = CreationFacts()
        (facts.done, facts.former) = ([.requireReach], former)

        let now = Timestamp(secondsSinceEpoch: 5000)
        let record = CreationStep.takeOver(EtcdCluster(), facts, now: now).record
        #expect(record.status.rollout?.next == "3.5.16")
        #expect(record.status.rollout?.readMicroseconds == 900)
        #expect(record.status.rollout?.memberTime == now)
        #expect(record.status.rollout?.generation == record.metadata.generation)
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

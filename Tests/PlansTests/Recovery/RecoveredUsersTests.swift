import Model
import Plans
import Testing

@Suite struct RecoveredUsersTests {
    struct Case: Sendable {
        var isBackup = false
        var loss = RecoveryChoice.Loss.exact
        var lostRevisions: Int64 = 0
        /// The other member has term 2 and index 10.
        var log: (term: Int64, index: Int64) = (2, 10)
        let mayBeFormer: Bool
    }

    @Test(
        "Only the newest of complete logs is known to have the present users",
        arguments: [
            Case(mayBeFormer: false),
            Case(log: (2, 11), mayBeFormer: false),
            Case(log: (2, 9), mayBeFormer: true),
            Case(log: (1, 11), mayBeFormer: true),
            Case(lostRevisions: 3, mayBeFormer: true),
            Case(loss: .unknown, mayBeFormer: true),
            Case(isBackup: true, mayBeFormer: true),
        ])
    func formerUsers(_ row: Case) {
        var chosen = RecoveryChoice()
        chosen.name = "chosen"
        (chosen.isBackup, chosen.loss, chosen.lostRevisions) = (row.isBackup, row.loss, row.lostRevisions)
        (chosen.raftTerm, chosen.raftIndex) = (row.log.term, row.log.index)
        var other = RecoveryChoice()
        (other.name, other.raftTerm, other.raftIndex) = ("other", 2, 10)
        var recovery = ClusterRecoveryStatus()
        (recovery.phase, recovery.approved, recovery.choices) = (.recovering, "chosen", [other, chosen])
        var cluster = EtcdCluster()
        cluster.status.recovery = recovery
        #expect(cluster.mayRecoverFormerUsers == row.mayBeFormer)
    }
}

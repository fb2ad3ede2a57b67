import Diagnosis
import Etcd
import Inspectors
import Model

/// Why a repair whose member serves has not succeeded, and what to do.
struct ProofText {
    let proof: MemberProof
    /// The members of the cluster, with the repaired one.
    let members: [EtcdMember]
    /// The options with which this node reaches a serving peer.
    let peer: ShellCommand
    /// `recover` for this node.
    let recover: ShellCommand

    /// Nil if the repair has succeeded; `isWithdrawn` says that the member was removed and stopped again.
    func lines(isWithdrawn: Bool) -> String? {
        guard let flaw = proof.flaw, let problem = proof.problem else { return nil }
        guard isWithdrawn else { return "the repair has not succeeded: \(problem)\n\(remedy(for: flaw))" }
        let list: String = MemberChoice.list(members.filter { !$0.isLearner })
        let save: ShellCommand = "lodestone snapshot save etcd.db \(peer)"
        let restore: ShellCommand = "lodestone restore member --from etcd.db --find-data-dir --initial-cluster \(list)"
        return """
            the repair has not succeeded: \(problem)
            \(proof.member.inert) was removed from the cluster again, and its etcd is stopped; the other members are unchanged
            their data is not the result of their log, as after a file "db" was replaced, so each new member gets other data
            to repair that, stop the clients, run \(save), and copy the file to all nodes
            then stop etcd on all members, run \(restore) on each, and start etcd
            """
    }

    private func remedy(for flaw: MemberProof.Flaw) -> String {
        switch flaw {
        case .noSpace, .corrupt: "run `lodestone check`, and follow the remedy of the alarm"
        case .differs: "run \(recover); it compares all members, and replaces the one that differs from a majority"
        case .otherCluster, .behind, .otherContent:
            "etcd may use other files than its settings name; run `lodestone check` before you restart it"
        case .writeFailed, .unread, .uncompared: "run `lodestone check` for the cause"
        }
    }
}

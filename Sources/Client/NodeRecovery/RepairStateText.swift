import Diagnosis
import Etcd
import Inspectors
import Model
import NodeReading
import NodeRepair

/// In what state a failed repair has left the cluster, and how to continue or return.
struct RepairStateText {
    let plan: NodeRepairPlan
    let progress: RepairRun.Progress
    let name: String
    /// The command that was typed.
    let again: ShellCommand
    /// The command without the options that concern this run.
    let plain: ShellCommand

    var lines: [String] { [cluster, node, forward] + [back].compactMap(\.self) }

    private var forward: String {
        let hasGivenWay: Bool = [.awaitTurn, .claim].contains(plan.steps.dropFirst(progress.done.count).first)
        return hasGivenWay
            ? "to continue, let the other node end its repair, and run \(plain)"
            : "to continue, remove the cause, and run \(again)"
    }

    private var removed: [String] {
        progress.done.compactMap { if case .remove(let member) = $0 { member.label } else { nil } }
    }

    private var isSetAside: Bool { progress.done.contains(.setAside) }

    private var cluster: String {
        guard let group = plan.choice.group else {
            return isSetAside
                ? "the new cluster has its data on this node, but was not seen to serve" : "no cluster was started"
        }
        var changes: [String] = removed.isEmpty ? [] : ["\(removed.listed) was removed from it"]
        if progress.learner != nil {
            changes.append(
                "\(name) is in it \(progress.done.contains(.promote) ? "with" : "as a learner, without") a vote")
        }
        return changes.isEmpty
            ? "the members of cluster \(group.cluster) are unchanged"
            : "cluster \(group.cluster) has changed: \(changes.joined(separator: ", and "))"
    }

    private var node: String {
        let isStarted: Bool = progress.done.contains(.start)
        let etcd: String =
            progress.hasGoneBack
            ? "was started again"
            : isStarted ? "was started" : progress.done.contains(.stop) ? "is stopped" : "is as it was"
        guard isSetAside else { return "etcd on this node \(etcd), and its data is unchanged" }
        return "etcd on this node \(etcd)"
            + (progress.kept.isEmpty ? "" : "; its former data is in \(progress.kept.listed)")
    }

    private var back: String? {
        if let learner = progress.learner, !progress.done.contains(.promote) {
            return
                "to continue without this node, stop its etcd, and run `etcdctl member remove \(shell: learner)` at a serving member"
        }
        guard plan.choice.group == nil, isSetAside, !progress.kept.isEmpty else { return nil }
        return
            "to go back, stop etcd, move the new data away, and remove \"\(FormerFile.mark)TIME\" from the name of the former"
    }
}

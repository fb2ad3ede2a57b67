import Diagnosis
import Etcd
import Inspectors
import Model
import NodeReading

/// Why a recovery on a node does not act, and the way on.
struct RefusalText {
    let recovery: NodeRecoveryText

    private var facts: NodeFacts { recovery.facts }
    private var wishes: NodeWishes { evidence.wishes }
    private var evidence: NodeEvidence { recovery.evidence }
    private var node: NodeDescription { recovery.node }
    private var name: String { recovery.name }
    private var loss: LossText { recovery.loss }
    private var elsewhere: ShellCommand { recovery.elsewhere }

    private func again(_ change: (inout NodeRecoveryOptions) -> Void) -> ShellCommand { recovery.again(change) }

    func text(of obstacles: [Finding]) -> String {
        (["a repair does not remove this cause:"] + obstacles.map { "\($0.code.rawValue): \($0.remedy)" })
            .joined(separator: "\n")
    }

    /// Why `--yes` is not enough.
    func text(ofUnchosen line: GivenUpLine) -> String {
        let count: String = (line.measured.writes?.count ?? 0).counted("write")
        return "--yes does not accept the loss of \(count) that only \(loss.name(of: line.pair.line)) has\n"
            + "to accept it, run \(choosing(line.pair.other, over: line.pair.line))"
    }

    /// The same for standbys.
    func text(ofUnchosen standbys: [StandbyCopy]) -> String {
        let names: [String] = standbys.map(\.name)
        return
            "--yes does not accept the loss of the writes that only \(names.map { "etcdcluster/\($0.inert)" }.listed) may have\n"
            + standbys.map { "to keep them, run \($0.command)\n" }.joined()
            + "to accept it, run \(again { $0.gone += names })"
    }

    private func choosing(_ line: HistoryLine, over other: HistoryLine) -> ShellCommand {
        command(wishes.choosing(line, over: other, facts))
    }

    private func command(_ choice: NodeWishes) -> ShellCommand {
        again { ($0.gone, $0.join, $0.keeps, $0.replaces) = (choice.gone, choice.join, choice.keeps, choice.replaces) }
    }

    /// The same as `text(of:)`, but an alarm after a raised quota needs the other nodes and no compaction.
    func text(of refusal: NodeRefusal, after cures: [NodeCure]) -> String {
        let hasRaisedQuota: Bool = cures.contains { if case .raiseQuota = $0 { true } else { false } }
        guard case .alarm("NOSPACE") = refusal, hasRaisedQuota else { return text(of: refusal) }
        return "\(name) has the new quota, but the alarm NOSPACE returns until all members have it; "
            + "run \(elsewhere) on the next node"
    }

    func text(of refusal: NodeRefusal) -> String {
        func shown(_ group: ServingGroup) -> String {
            "\(group.names.listed) (cluster \(group.cluster)\(group.revision.map { ", revision \($0)" } ?? ""))"
        }
        switch refusal {
        case .untrusted(let member, let problem):
            return "\(member) cannot be asked: \(problem)"
                + (problem.contains("expired") && node.starter == .staticPod
                    ? "\nrun `kubeadm certs renew all` first" : "")
        case .twoHistories(let one, let other):
            return
                "\(loss.name(of: one)) and \(loss.name(of: other)) are two histories; choose the one whose writes count"
                + [(one, other), (other, one)].map { "\nfor \(loss.name(of: $0)), run \(choosing($0, over: $1))" }
                .joined()
        case .otherLearners(let names):
            return "etcd adds no further learner beside \(names.listed); run \(elsewhere) there first\n"
                + "if that node should not join, stop its etcd, and run \(again { $0.gone += names })"
        case .noRoom(let needed, let free):
            return "the new data needs \(needed.rounded) in \(node.dataDirectory ?? ""), but \(free.rounded) are free; "
                + "free space there, and delete nothing in its directory \"member\""
        case .otherCluster(let group)
        where facts.stored.map { !facts.areRelated($0.cluster, group.cluster) } == true
            && !facts.remembered.contains(where: group.lists):
            return
                "the backups are not those of \(shown(group)), and have none of its members; check the name and --from"
        case .otherCluster(let group):
            let without: ShellCommand = command(wishes.choosing(against: group, facts))
            return
                "the serving cluster of \(shown(group)) \(facts.abandoned.contains(group.cluster) ? "was abandoned in an earlier repair" : "has other or older data than this cluster had, as after a start without data")\n"
                + "to continue without its data, run \(without)\nif it is the right cluster, run \(choosing(HistoryLine(group), over: .disk))"
        case .wrongMembers(let names):
            return "the data of \(names.listed) differs from that of the majority; run \(elsewhere) there first"
        case .alarm(let alarm):
            return
                "\(name) is a sound member, but the alarm \(alarm) stops all writes; `lodestone check` shows the steps"
        case .onlyInMemory:
            return
                "etcd runs on deleted files, and no other member has its data; do not stop it\nfirst make a backup with `lodestone backup \(shell: evidence.cluster ?? "NAME")`, then run \(choosing(.storage, over: .disk))"
        case .disputed:
            return
                "the serving members have different data, and no majority shows which is right; compare them with `lodestone check`"
        case .needed:
            return
                "the other members have no majority without \(name); first run \(elsewhere) on the nodes that do not serve"
        case .nameInUse(let twin):
            return
                "the member \(name) runs at \(twin.peerAddresses.listed); stop it there, or give this node another name with --member"
        case .noLeader where facts.peers.contains(where: { $0.closedClientURL != nil }):
            let closed: [PeerSighting] = facts.peers.filter { $0.closedClientURL != nil }
            return "\(closed.map(\.member.label).listed) may serve, but this machine does not reach "
                + "\(closed.compactMap(\.closedClientURL).listed.inert); name a client URL that it reaches with --join URL\n"
                + "if there is none, add such a URL to --listen-client-urls of a serving member, or open the firewall"
        case .noLeader:
            return
                "enough members answer for a majority, but they have no leader; check the network and the peer certificates between them, and their disks"
        case .newerPeer(let peer)
        where facts.ownSighting == nil && facts.disk.isWhole && !wishes.replaces
            && RevisionOrder(of: facts.disk.reach, to: peer.revision) == .ahead:
            return
                "\(peer.member.label) has a newer database, but the write-ahead log of this node may reach further; start etcd here, and run the command again"
        case .newerPeer(let peer):
            let isSameCluster: Bool = facts.disk.revision == nil || peer.cluster == facts.disk.identity?.cluster
            let state: String =
                peer.revision.map {
                    isSameCluster
                        ? "has revision \($0), which is newer than this disk" : "has revision \($0) of another cluster"
                } ?? "may have newer data"
            let there: ShellCommand =
                "\(elsewhere) --gone \((wishes.gone + [name]).filter { $0 != peer.member.label }.distinct.joined(separator: ","))"
            return
                "\(peer.member.label) is alive and \(state); "
                + "run \(there) on \(peer.member.label) first, and then this command again"
        case .silent(let names):
            if let forced = facts.groups.first(where: {
                $0.cluster == facts.disk.identity?.cluster && !$0.lists(facts.own)
            }) {
                return
                    "no answer comes from \(names.listed), and \(forced.names.listed) ends each former member as removed\n"
                    + "stop etcd on \(forced.names.listed), and start it here and on \(names.listed); then run \(elsewhere) on \(forced.names.listed)\n"
                    + "if \(names.listed) cannot return, run \(again { $0.gone += names })"
            }
            return
                "no majority serves, and no answer comes from \(names.listed)\na silent member may serve behind a broken network, or have newer data; "
                + "if its machine exists, start its etcd, or compare its disk with --dry-run there\n"
                + "if other members have replaced them, name one of those with --join URL\nif they are lost, run \(again { $0.gone += names })"
                + (facts.stored == nil
                    ? "\nif you have backups, add --from LOCATION --key-file FILE: they may be newer, and show whether the others still write"
                    : "")
        case .silentBeside(let names):
            return
                "etcd adds no member while no answer comes from \(names.listed); start etcd there, or remove such members with \(again { $0.gone += names })\na removed member can join again afterwards"
        case .noPeerURL:
            return "the peer URL of this node is unknown; set --initial-advertise-peer-urls in the settings of etcd"
        case .silentSuccessor(let successor):
            return
                "\(successor.member) has already started the cluster again as \(successor.cluster), but does not serve; run \(elsewhere) there first\n"
                + "if that cluster is lost too, run \(again { $0.gone.append(successor.cluster.text) })"
        case .unreadStorage(let problem):
            return
                "the backups may be newer than this disk, but cannot be read: \(problem)\ncorrect that, or leave --from out"
        case .otherStorage:
            return
                "this disk and the backups belong to different clusters; check --from, or use the backups with \(choosing(.storage, over: .disk))"
        case .logGrows(let revision):
            return "the cluster still writes: its change log has grown to revision \(revision)\n"
                + "if this node is cut off from the serving members, repair the network, or name one of them with --join URL\n"
                + "if the storage has just returned from an outage, these may be old changes; run the command again in a minute"
        case .majorityAtController:
            return "the controller still sees a majority serve; repair the network of this node"
        case .changedSincePlan:
            return "the members or the backups have changed since the plan; run the command again"
        case .noData:
            return
                "no majority answers, and this node has no usable data; name the backups with --from LOCATION --key-file FILE, or a serving member with --join URL"
        }
    }
}

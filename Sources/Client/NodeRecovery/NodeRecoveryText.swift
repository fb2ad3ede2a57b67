import Diagnosis
import Inspectors
import Archive
import Etcd
import Model
import NodeReading
import NodeRepair

/// What a recovery on a node has found, plans and refuses, as text.
struct NodeRecoveryText {
    typealias Row = (title: String, lines: [String])

    let command: RecoverCommand
    let evidence: NodeEvidence
    let facts: NodeFacts

    private var node: NodeDescription { evidence.preparation.node }
    private var name: String { facts.own.name }

    private var base: [String] {
        [evidence.cluster].compactMap(\.self)
            + NodeRecoveryOptions.arguments([
                ("namespace", command.connection.namespace), ("from", command.source),
                ("incarnation", command.past.incarnation),
            ])
    }

    /// The command for another node.
    var elsewhere: ShellCommand { "lodestone recover \(base) \(command.node.sharedArguments) --here" }

    /// The commands for remedies.
    var commands: NodeDiagnosis.Commands {
        NodeDiagnosis.Commands(
            recover: again { _ in }, recoverElsewhere: elsewhere, namesUser: command.node.access.user != nil)
    }

    /// This command line with a change.
    private func again(_ change: (inout NodeRecoveryOptions) -> Void) -> ShellCommand {
        var options: NodeRecoveryOptions = command.node
        change(&options)
        return "\(elsewhere) \(options.ownArguments)"
    }

    /// The rows of what was found.
    func rows(with diagnosis: NodeDiagnosis) -> [Row] {
        let members: [String] = facts.sightings.map { seen in
            let revision: String = seen.revision.map { ", revision \($0)" } ?? ""
            let state: String =
                seen.cluster.map {
                    "\(seen.serves ? "serves" : "answers, but does not serve"): cluster \($0)\(revision)"
                }
                ?? (seen.distrust == nil ? "does not answer" : "is alive, but cannot be asked")
            return "\(seen.member.label) (\((seen.member.peerURLs + seen.member.clientURLs).first ?? "")) \(state)"
                + (facts.outvoted.contains(seen.member.name) ? "; its data differs from that of the majority" : "")
        }
        let stored: String =
            evidence.storage.map {
                "revision \($0.plan.revision) of cluster \($0.stored.cluster) (\($0.plan.shownTime ?? ""))"
            }
            ?? facts.storageProblem.map { "cannot be read: \($0)" }
            ?? "not asked; name it with --from LOCATION --key-file FILE"
        // The plan or the error says what to do about the other causes.
        let findings: [String] = diagnosis.causes.flatMap { cause in
            ["\(cause.finding.code.rawValue): \(cause.finding.message)"]
                + ([.advice, .danger].contains(cause.treatment) ? ["Remedy: \(cause.finding.remedy)"] : [])
        }
        return [
            ("Node", ["\(name), described by \(node.file)"]), ("Members", members),
            ("Disk", ["\(node.dataDirectory ?? ""): \(facts.disk.text)"]),
            ("Storage", [stored] + [evidence.storage?.plan.warning].compactMap(\.self)), ("Findings", findings),
        ]
    }

    /// The rows of a plan.
    func rows(for choice: NodeChoice) -> [Row] {
        let steps: [String] = steps(of: choice)
        return [
            ("Plan", steps.isEmpty || node.server != nil ? [] : evidence.preparation.notes + steps),
            ("Loss", loss(of: choice)),
        ]
    }

    /// The rows of a plan that keeps the data; an empty one if there are no cures.
    func rows(for cures: [NodeCure]) -> [Row] {
        [
            ("Plan", cures.isEmpty ? [] : cures.map(\.step) + ["Check the node again."]),
            ("Loss", cures.isEmpty ? [] : ["none"]),
        ]
    }

    /// Why nothing can be done yet, and what to do.
    func text(of obstacles: [Finding], hasActed: Bool) -> String {
        (["nothing \(hasActed ? "more " : "")was changed, because a repair does not remove this cause:"]
            + obstacles.map { "\($0.code.rawValue): \($0.remedy)" }).joined(separator: "\n")
    }

    private func steps(of choice: NodeChoice) -> [String] {
        let stop: String = "Stop etcd on this node if it runs, and keep any data as member\(FormerFile.mark)TIME."
        switch choice {
        case .nothing, .refuse: return []
        case .start:
            return ["Start etcd with its present data\(command.node.address == nil ? "" : ", at its new peer URL")."]
        case .promote: return ["Wait until the learner \(name) has caught up, and promote it."]
        case .join(let group, let former):
            return (former.isEmpty ? [] : ["Remove \(former.map(\.label).listed) from cluster \(group.cluster)."])
                + [stop, "Add \(name) as a learner, start it, and promote it. The other members keep serving."]
        case .found(let fromDisk):
            return [
                stop,
                "Start a new cluster with the only member \(name), from \(fromDisk ? "this disk and its write-ahead log" : "the backup and the changes after it").",
            ]
                + (command.revisionBump == 0 ? [] : ["Raise the revision, so that watchers read everything again."])
        }
    }

    private func loss(of choice: NodeChoice) -> [String] {
        switch choice {
        case .nothing, .refuse: return []
        case .start, .promote: return ["none"]
        case .join(let group, _):
            if facts.outvoted.contains(name) {
                return ["none of the majority's data; what only this member has is not carried over"]
            }
            let isApart: Bool =
                facts.ownSighting?.serves == true && !group.isServed(by: facts.own)
                || facts.disk.identity.map { $0.cluster != group.cluster } ?? false
            return [
                isApart
                    ? "none in the serving cluster; writes that only this node's former cluster has are not carried over"
                    : "none"
            ]
        case .found(let fromDisk):
            let isAlone: Bool = fromDisk && facts.disk.isWhole && facts.disk.members.map(facts.own.hasAddress) == [true]
            var lines: [String] = [
                isAlone
                    ? "none"
                    : fromDisk
                        ? "unknown: writes that this disk does not have"
                        : "unknown: writes after revision \(facts.stored?.revision ?? 0)"
            ]
            let reach: Int64 = (fromDisk ? facts.disk.reach : facts.stored?.revision) ?? 0
            let seen: [Int64?] = [
                evidence.controller?.record.history?.highestRevision, facts.disk.revision, facts.ownSighting?.revision,
            ]
            if let highest = seen.compactMap(\.self).max(), highest > reach {
                lines = ["at least \(highest - reach) revisions; the cluster had revision \(highest)"]
            }
            if facts.stored == nil { lines.append("The backups were not asked, and may be newer.") }
            let alive: [String] = facts.peers.filter { !$0.serves && $0.cluster == facts.disk.identity?.cluster }.map(
                \.member.label)
            if !alive.isEmpty {
                lines.append(
                    "Run --dry-run on \(alive.listed) too, and begin on the node whose log has the highest term and index."
                )
            }
            if node.flags["enable-v2"] == "true" { lines.append("The keys of the v2 API are not carried over.") }
            return lines
        }
    }

    /// The cause of a refusal, and what to do.
    func text(of refusal: NodeChoice.Refusal) -> String {
        func shown(_ group: ServingGroup) -> String {
            "\(group.names.listed) (cluster \(group.cluster)\(group.revision.map { ", revision \($0)" } ?? ""))"
        }
        switch refusal {
        case .untrusted(let member, let problem):
            return "\(member) cannot be asked: \(problem)"
                + (problem.contains("expired") && node.starter == .staticPod
                    ? "\nrun `kubeadm certs renew all` first" : "")
        case .severalClusters(let groups):
            return "\(groups.count) separate clusters serve; choose the one whose writes count"
                + groups.map { group in "\nfor \(shown(group)), run \(again { $0.join = group.urls.first })" }.joined()
        case .otherCluster(let group)
        where facts.stored.map { !facts.areRelated($0.cluster, group.cluster) } == true
            && !facts.remembered.contains(where: group.lists):
            return
                "the backups are not those of \(shown(group)), and have none of its members; check the name and --from"
        case .otherCluster(let group):
            let others: [String] = group.sightings.filter { !$0.member.hasAddress(of: facts.own) }.map(\.member.label)
            let without: ShellCommand = again {
                ($0.gone, $0.replaces) = (($0.gone + others).distinct, $0.replaces || group.isServed(by: facts.own))
            }
            return
                "the serving cluster of \(shown(group)) has other or older data than this cluster had, as after a start without data\n"
                + "to continue without its data, run \(without)\nif it is the right cluster, run \(again { $0.join = group.urls.first })"
        case .wrongMembers(let names):
            return "the data of \(names.listed) differs from that of the majority; run \(elsewhere) there first"
        case .alarm(let alarm):
            return
                "\(name) is a sound member, but the alarm \(alarm) stops all writes; `lodestone check` shows the steps"
        case .onlyInMemory:
            return
                "etcd runs on deleted files, and no other member has its data; do not stop it\nfirst make a backup with `lodestone backup \(evidence.cluster ?? "NAME")`, then run \(again { $0.replaces = true })"
        case .disputed:
            return
                "the serving members have different data, and no majority shows which is right; compare them with `lodestone check`"
        case .needed:
            return
                "the other members have no majority without \(name); first run \(elsewhere) on the nodes that do not serve"
        case .nameInUse(let twin):
            return
                "the member \(name) runs at \(twin.peerURLs.listed); stop it there, or give this node another name with --member"
        case .noLeader:
            return
                "enough members answer for a majority, but they have no leader; check the network and the peer certificates between them, and their disks"
        case .newerPeer(let peer)
        where facts.ownSighting == nil && facts.disk.isWhole && !facts.replaces
            && facts.disk.reach ?? 0 > peer.revision ?? .max:
            return
                "\(peer.member.label) has a newer database, but the write-ahead log of this node may reach further; start etcd here, and run the command again"
        case .newerPeer(let peer):
            let there: ShellCommand =
                "\(elsewhere) --gone \((facts.gone + [name]).filter { $0 != peer.member.label }.distinct.joined(separator: ","))"
            return
                "\(peer.member.label) is alive and \(peer.revision.map { "has revision \($0), which is newer than this disk" } ?? "may have newer data"); "
                + "run \(there) on \(peer.member.label) first, and then this command again"
        case .silent(let names):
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
                "this disk and the backups belong to different clusters; check --from, or use the backups with \(again { $0.replaces = true })"
        case .noData:
            return
                "no majority answers, and this node has no usable data; name the backups with --from LOCATION --key-file FILE, or a serving member with --join URL"
        }
    }

    /// The steps of k3s or RKE2, which add and remove their members themselves.
    func steps(of server: RancherServer, for choice: NodeChoice) async -> [String] {
        var nodes: [KubernetesNode]?
        if let group = choice.group {
            nodes = try? await StoredKubernetes.read(in: group, by: evidence.survey) { try await $0.nodes() }
        }
        let restore: ShellCommand =
            "lodestone restore member \(base) --\(server.program) \(command.node.storage.accessArguments) --member \(name)"
        return RancherSteps(
            server: server, own: facts.own, restore: restore, elsewhere: elsewhere,
            lacksFiles: evidence.preparation.writer != nil, nodes: nodes, now: .now
        ).steps(for: choice)
    }

    /// What is left to do on a node of kubeadm whose member serves.
    func followUp(in group: ServingGroup, on machine: NodeFiles, hasActed: Bool) async -> [String] {
        let steps: [String] = await KubeadmSurvey(
            machine: machine, own: facts.own,
            remembered: facts.disk.members + facts.remembered + evidence.preparation.savedMembers,
            sets: evidence.storage?.sets ?? []
        ).steps(in: group, by: evidence.survey, hasActed: hasActed)
        return steps.isEmpty ? [] : ["Kubernetes needs these steps, when its API server answers:"] + steps
    }
}

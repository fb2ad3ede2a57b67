import Diagnosis
import Inspectors
import Archive
import Etcd
import Model
import NodeReading
import NodeRepair

/// What a recovery on a node has found and plans, as text.
struct NodeRecoveryText {
    typealias Row = (title: String, lines: [String])

    let command: RecoverCommand
    let evidence: NodeEvidence
    let facts: NodeFacts
    /// The time in the names of the kept data.
    let time: Timestamp

    var node: NodeDescription { evidence.preparation.node }
    var name: String { facts.own.name }
    var loss: LossText { LossText(facts: facts, evidence: evidence, time: time) }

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
    func again(_ change: (inout NodeRecoveryOptions) -> Void) -> ShellCommand {
        var options: NodeRecoveryOptions = command.node
        change(&options)
        return "\(elsewhere) \(options.ownArguments)"
    }

    /// One line for the members that answer alike, and one with its address for each other member.
    private var members: [String] {
        var alike: [[PeerSighting]] = []
        for seen in facts.sightings where seen.cluster != nil && !seen.serves {
            let index: Int? = alike.firstIndex { $0[0].cluster == seen.cluster && $0[0].revision == seen.revision }
            if let index { alike[index].append(seen) } else { alike.append([seen]) }
        }
        let answering: [String] = (facts.groups.map(\.sightings) + alike).map { all in
            let (one, several): (String, String) =
                all[0].serves ? ("serves", "serve") : ("answers, but does not serve", "answer, but do not serve")
            let revision: String = all.compactMap(\.revision).max().map { ", revision \($0)" } ?? ""
            return "\(all.map(\.member.label).listed) \(all.count == 1 ? one : several): "
                + "cluster \(all[0].cluster ?? 0)\(revision)"
        }
        let silent: [String] = facts.sightings.filter { $0.cluster == nil }.map { seen in
            "\(seen.member.label) (\((seen.member.peerAddresses + seen.member.clientURLs).first ?? "")) "
                + (seen.distrust == nil ? "does not answer" : "is alive, but cannot be asked")
        }
        let wrong: [String] =
            facts.outvoted.isEmpty ? [] : ["The data of \(facts.outvoted.listed) differs from that of the majority."]
        return answering + silent + wrong
    }

    /// The rows of what was found; a plan that acts needs no finding that only repeats the row of the members.
    func rows(with diagnosis: NodeDiagnosis, beside plan: NodeRepairPlan? = nil) -> [Row] {
        let repeated: [FindingCode] =
            plan?.steps.contains(.setAside) == true ? [.quorumLost, .memberOfOtherCluster] : []
        let stored: String =
            evidence.storage.map {
                "revision \($0.plan.revision) of cluster \($0.stored.cluster) (\($0.plan.shownTime ?? ""))"
            }
            ?? facts.storageProblem.map { "cannot be read: \($0)" }
            ?? "not asked; name it with --from LOCATION --key-file FILE"
        // The plan or the error says what to do about the other causes.
        let findings: [String] = diagnosis.causes.filter { !repeated.contains($0.finding.code) }.flatMap { cause in
            ["\(cause.finding.code.rawValue): \(cause.finding.message)"]
                + ([.advice, .danger].contains(cause.treatment) ? ["Remedy: \(cause.finding.remedy)"] : [])
        }
        return [
            ("Node", ["\(name), described by \(node.file)"]), ("Members", members),
            ("Disk", ["\(node.dataDirectory ?? ""): \(facts.disk.text)"]),
            ("Storage", [stored] + (command.output.isDocument ? evidence.storage?.plan.warnings ?? [] : [])),
            ("Findings", findings),
        ]
    }

    /// The rows of a plan, with its loss first; for a choice between two histories, these side by side.
    func rows(for plan: NodeRepairPlan, services: [String]) -> [Row] {
        var histories: [String] = []
        if case .refuse(.twoHistories(let one, let other)) = plan.choice { histories = loss.table(one, other) }
        let services: [String] = if case .refuse = plan.choice { [] } else { services }
        let stored: Set<ClusterID> = evidence.canStoreChoice(of: plan, facts) ? plan.abandoning : []
        let choice: [String] = stored.map(\.text).sorted().map { "Store that cluster \($0) no longer counts." }
        let steps: [String] = steps(of: plan.choice)
        let files: [String] = steps.isEmpty ? [] : evidence.preparation.notes
        return [("Loss", loss.lines(of: plan)), ("Plan", node.server != nil ? [] : files + steps + choice + services)]
            + (histories.isEmpty ? [] : [("Choice", histories)])
    }

    /// The rows of a plan that keeps the data; an empty one if there are no cures.
    func rows(for cures: [NodeCure], services: [String] = []) -> [Row] {
        [
            ("Loss", cures.isEmpty ? [] : [LossText.nothingSetAside]),
            ("Plan", cures.isEmpty ? [] : cures.map(\.step) + services + ["Check the node again."]),
        ]
    }

    private func steps(of choice: NodeChoice) -> [String] {
        let prepare: [String] =
            [facts.ownSighting == nil ? "Try etcd on this node with throwaway data." : "Stop etcd on this node."]
            + (facts.disk.hasData ? ["Keep its data as \(FormerFile.name(of: "member", at: time))."] : [])
        switch choice {
        case .nothing, .refuse: return []
        case .start:
            return ["Start etcd with its present data\(command.node.address == nil ? "" : ", at its new peer URL")."]
        case .promote: return ["Wait until the learner \(name) has caught up, and promote it."]
        case .join(let group, let former):
            let updates: [String] = group.hidden.filter { !$0.matches(facts.own) }.map { member in
                "Change the peer URL of \(member.label) from \(member.peerURLs.listed) to \(member.foundAt.listed)."
            }
            return prepare + updates
                + (former.isEmpty ? [] : ["Remove \(former.map(\.label).listed) from cluster \(group.cluster)."])
                + ["Add \(name) as a learner, start it, and promote it."]
        case .found(let fromDisk):
            let origin: String = fromDisk ? "this disk and its log" : "the backup and the change log"
            return prepare + ["Start a new cluster of only \(name), from \(origin)."]
                + (command.revisionBump == 0 ? [] : ["Raise the revision, so that watchers read everything again."])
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

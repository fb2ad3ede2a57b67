import Archive
import Diagnosis
import Etcd
import Inspectors
import Model
import NodeReading
import NodeRepair

/// The end of a recovery on a node whose member serves: says what is left to do, and lets the record follow.
struct RecoveryEnding {
    let plan: NodeRepairPlan
    let text: NodeRecoveryText
    let starter: MemberStarter
    let isCured: Bool
    let session: Session

    private var command: RecoverCommand { text.command }
    private var evidence: NodeEvidence { text.evidence }
    private var facts: NodeFacts { text.facts }
    private var preparation: NodePreparation { evidence.preparation }
    private var hasActed: Bool { plan.steps.contains(where: \.concernsMember) }

    func conclude(in group: ServingGroup, proof: MemberProof?, isSound: Bool = true) async throws -> ExitCode {
        let apart: [PeerSighting] = facts.peers(apartFrom: group)
        let joining: ShellCommand = "\(text.elsewhere) --join \(group.urls.first ?? "")"
        let down: [String] = group.members.filter { !$0.isLearner && !group.isServed(by: $0) }.map(\.label)
        let revision: Int64? =
            proof?.served.revision ?? group.sightings.first { $0.member.matches(facts.own) }?.revision
        let state: String =
            "\(facts.own.name) serves\(revision.map { " revision \($0)" } ?? "") in cluster \(group.cluster), which has "
            + (group.members.count == 1
                ? "no other member." : "the members \(group.members.map(\.label).sorted().listed).")
        let isWhole: Bool = apart.isEmpty && down.isEmpty && preparation.writer == nil
        let verdict: String =
            !isSound
            ? "this member needs no repair: " : isWhole ? "nothing is wrong: " : "nothing is wrong with this member: "
        try say((hasActed || isCured ? "" : verdict) + state)
        if !hasActed, let writer = preparation.writer {
            try session.warnOnce(
                "this node lacks \(writer.plan.writes.count) files of the backup; write them with `lodestone restore member --only-node-files`"
            )
        }
        for seen in apart {
            try session.warnOnce(
                "\(seen.member.label.inert) runs in another cluster\(seen.serves ? ", and clients can write to it" : ""); run \(plan.wishes.needsJoin(seen, to: group, facts) ? joining : text.elsewhere) there"
            )
        }
        if !down.isEmpty { try say("Run \(text.elsewhere) on \(down.listed).") }
        if hasActed,
            (facts.disk.members + facts.remembered).contains(where: { !group.members.map(\.name).contains($0.name) })
        {
            // --join also accepts a loss, so it is named only after a choice, or if the nodes cannot find this one.
            let isFound: Bool =
                !plan.wishes.isMoving && preparation.writer == nil || evidence.storage?.isWritable == true
            let next: ShellCommand = isFound && !plan.wishes.hasChoice ? text.elsewhere : joining
            try say(
                "On each further node, one after the other, run \(next).\(command.source == nil ? " An erased node also needs --from LOCATION --key-file FILE." : "")"
            )
        }
        for line in await text.followUp(in: group, on: starter.machine, hasActed: hasActed) { try say(line) }
        guard !command.isDryRun else { return .success }
        // Further nodes should not wait for a backup.
        return try await record(group, waits: command.waits && !hasActed && down.isEmpty)
    }

    /// Lets the storage, the link of this node and the controller know the cluster.
    private func record(_ group: ServingGroup, waits: Bool) async throws -> ExitCode {
        if hasActed, group.cluster != facts.stored?.cluster {
            try await evidence.storage?.store(RecoveryNote(of: facts.own, in: group.cluster, at: group.revision ?? 0))
        }
        if !plan.abandoning.isEmpty, !evidence.canStoreChoice(of: plan, facts) {
            try session.warnOnce("without --from, the choice is not stored, so a later repair may ask again")
        }
        if plan.replacesStoredHistory(facts) { try await beginHistory() }
        var isSynced: Bool = false
        // A recovery needs no controller, and the timer repeats the sync.
        if var link = evidence.link.flatMap({ try? NodeLink.read($0.path, in: starter.machine) }) {
            link.lineage = facts.lineage(of: group.cluster).map(\.text)
            try link.save()
            isSynced = (try? await link.resume(in: session)) != nil
        }
        guard let controller = evidence.controller else {
            guard hasActed, !isSynced, group.cluster != facts.stored?.cluster ?? facts.disk.identity?.cluster else {
                return .success
            }
            try say(
                "If the controller does not follow by itself, run `lodestone recover \(shell: evidence.cluster ?? "NAME") --here` on a node with its kubeconfig."
            )
            try say(
                "If the controller's machine was lost, no new backups are made; see `lodestone controller restore --help`."
            )
            return .success
        }
        let isChosen: Bool =
            plan.wishes.hasChoice || !plan.abandoning.isEmpty || hasActed && plan.choice.group == nil
        let isNew: Bool
        do {
            isNew = try await controller.follow(group, facts, moved: preparation.savedMembers, isChosen: isChosen)
        } catch  where !Task.isCancelled {
            throw CommandFailure("the member serves, but the record does not follow: \(error)")
        }
        guard isNew else { return .success }
        return try await controller.recovery(command, waits: waits, in: session).confirm(
            group.cluster.text, until: starter.deadline)
    }

    /// The change log must not continue the other history, and no restore may take that by default.
    private func beginHistory() async throws {
        let former: String = evidence.storage?.plan.backup.cluster.incarnation ?? ""
        if let controller = evidence.controller, (try? await controller.beginHistory(after: former)) != nil {
            return try say("The backups begin a new incarnation; the other history stays in \(former.inert).")
        }
        let request: ShellCommand =
            "lodestone annotate ec \(evidence.cluster ?? "NAME") \(evidence.namespaceArguments) \("\(EtcdCluster.givenUpIncarnation)=\(former)")"
        try session.warnOnce(
            "the backups still continue the other history; run \(request) where the controller answers")
    }

    private func say(_ sentence: String) throws { try session.console.state(sentence, besides: command.output) }
}

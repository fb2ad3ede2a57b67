import Diagnosis
import Inspectors
import Archive
import Etcd
import Glibc
import Model
import NodeReading
import NodeRepair
import System
import Transport

/// `lodestone recover` on a node of an Imported cluster: looks, shows its plan, asks, and acts.
struct NodeRecovery {
    private let command: RecoverCommand
    private let evidence: NodeEvidence
    private let starter: MemberStarter
    private let session: Session
    /// The cures that this run has performed.
    private var cured: [NodeCure] = []

    private var preparation: NodePreparation { evidence.preparation }

    static func run(_ command: RecoverCommand, in session: Session) async throws -> ExitCode {
        guard let machine = session.machine, geteuid() == 0 || !machine.root.isEmpty else {
            throw CommandFailure(
                "only root can repair the member of this machine; run the command with sudo, or name the EtcdCluster of a Local cluster",
                code: .usage)
        }
        let engine: HTTPEngine = HTTPEngine()
        defer { engine.shutdown() }
        let evidence: NodeEvidence = try await NodeEvidence(command, on: machine, engine, in: session)
        let lock: FileLock? = command.isDryRun ? nil : try lock(machine)
        defer { withExtendedLifetime(lock) {} }
        let recovery: NodeRecovery = NodeRecovery(
            command, evidence, on: machine, until: .now + command.timeout, at: session.now(), in: session)
        return try await recovery.run(hasFailedToStart: false)
    }

    private init(
        _ command: RecoverCommand, _ evidence: NodeEvidence, on machine: NodeFiles,
        until deadline: ContinuousClock.Instant,
        at time: Timestamp, in session: Session
    ) {
        self.command = command
        self.evidence = evidence
        self.session = session
        starter = MemberStarter(
            node: evidence.preparation.node, machine: machine, environment: session.environment, deadline: deadline,
            time: time, note: { try session.console.note($0) })
    }

    /// The same recovery after the files of the node have changed.
    private func rereading() throws -> NodeRecovery {
        var next: NodeRecovery = NodeRecovery(
            command, try evidence.rereading(starter.machine), on: starter.machine, until: starter.deadline,
            at: starter.time, in: session)
        next.cured = cured
        return next
    }

    private static func lock(_ machine: NodeFiles) throws -> FileLock {
        let path: String = machine.path("\(NodeLayout.ownDirectory)/.recover")
        do throws(SystemError) {
            try File.makeDirectory(File.parent(path))
            return try FileLock(path)
        } catch {
            guard error.code == EWOULDBLOCK else { throw FileError(path, errno: error.code) }
            throw CommandFailure("another recovery runs on this machine; wait until it has ended")
        }
    }

    private func run(hasFailedToStart: Bool) async throws -> ExitCode {
        var facts: NodeFacts = try await evidence.look(hasFailedToStart: hasFailedToStart)
        var diagnosis: NodeDiagnosis = try await evidence.diagnose(&facts, text(facts).commands)
        guard diagnosis.cures.isEmpty else { return try await cure(diagnosis, facts) }
        guard diagnosis.obstacles.isEmpty else {
            try show(text(facts).rows(with: diagnosis) + text(facts).rows(for: []))
            throw CommandFailure(
                text(facts).text(of: diagnosis.obstacles, hasActed: hasFailedToStart || !cured.isEmpty))
        }
        if case .found = NodeChoice(facts), let storage = evidence.storage {
            try session.console.note("no majority answers; checking that the storage gets no new changes")
            guard try await !storage.keepsGrowing(facts) else {
                throw CommandFailure(
                    "the cluster still writes: its change log has grown to revision \(storage.plan.revision); nothing was changed\n"
                        + "if this node is cut off from the serving members, repair the network, or name one of them with --join URL\n"
                        + "if the storage has just returned from an outage, these may be old changes; run the command again in a minute"
                )
            }
            facts = try await evidence.look(hasFailedToStart: hasFailedToStart)
            diagnosis = try await evidence.diagnose(&facts, text(facts).commands)
        }
        if case .found = NodeChoice(facts), !facts.sightings.contains(where: \.serves) {
            try await requireSilenceAtController()
        }
        let choice: NodeChoice = NodeChoice(facts)
        let text: NodeRecoveryText = text(facts)
        try show(text.rows(with: diagnosis) + text.rows(for: choice))
        if case .refuse(let refusal) = choice { throw CommandFailure(text.text(of: refusal)) }
        if case .nothing(let group) = choice {
            return try await conclude(
                group, facts, hasActed: false,
                isSound: !diagnosis.findings.contains { $0.severity > .info && $0.members.contains(facts.own.label) })
        }
        if let server = preparation.node.server {
            for (number, step) in zip(1..., await text.steps(of: server, for: choice)) { try say("\(number). \(step)") }
            throw CommandFailure(
                "\(server.program) manages its members itself, so nothing was changed; follow the steps above")
        }
        try requireFit(choice, facts, diagnosis)
        guard !command.isDryRun else { return .success }
        try await requireApproval(facts)
        let kept: [String]
        do {
            kept = try await perform(choice, facts)
        } catch let failure as NodeFailure where choice == .start && failure.kind != .timedOut {
            try session.warnOnce("a plain start has failed (\(failure.description.prefix { $0 != ";" }))")
            return try await run(hasFailedToStart: true)
        }
        if !kept.isEmpty { try say("The former data is in \(kept.listed).") }
        if choice == .start, preparation.writer != nil { try await rereading().movePeerURL() }
        await evidence.nodeSurvey.lookAgain(&facts, at: facts.peers.map(\.member))
        guard let group = ServingGroup.all(among: facts.sightings).first(where: { $0.isServed(by: facts.own) }) else {
            throw CommandFailure("\(facts.own.name.inert) has served, but serves no longer; run the command again")
        }
        return try await conclude(group, facts, hasActed: true)
    }

    private func text(_ facts: NodeFacts) -> NodeRecoveryText {
        NodeRecoveryText(command: command, evidence: evidence, facts: facts)
    }

    private func requireApproval(_ facts: NodeFacts) async throws {
        guard !command.isApproved else { return }
        guard try session.console.ask("Continue?", to: "recover") else {
            throw CommandFailure(cured.isEmpty ? "nothing was changed" : "nothing more was changed")
        }
        try await requireSame(as: facts)
    }

    /// Removes the causes that need no new data, and begins again.
    private func cure(_ diagnosis: NodeDiagnosis, _ facts: NodeFacts) async throws -> ExitCode {
        try show(text(facts).rows(with: diagnosis) + text(facts).rows(for: diagnosis.cures))
        if let repeated = diagnosis.cures.first(where: cured.contains) {
            throw CommandFailure("this step has had no effect: \(repeated.step)")
        }
        for case .setFlags(let flags, _) in diagnosis.cures {
            _ = try FlagEditor(node: preparation.node, files: preparation.files).edited(flags)
        }
        guard !command.isDryRun else { return .success }
        try await requireApproval(facts)
        for cure in diagnosis.cures {
            try await MemberCure(facts: facts, starter: starter, survey: evidence.nodeSurvey).perform(cure)
            try session.console.note("done: \(cure.step)")
        }
        var next: NodeRecovery = try rereading()
        next.cured += diagnosis.cures
        return try await next.run(hasFailedToStart: false)
    }

    /// A member that the majority needs can change its peer URL only when it serves at its new address.
    private func movePeerURL() async throws {
        var facts: NodeFacts = try await evidence.lookOnce()
        for cure in try await evidence.diagnose(&facts, text(facts).commands).cures {
            guard case .updatePeerURLs = cure else { continue }
            try await MemberCure(facts: facts, starter: starter, survey: evidence.nodeSurvey).perform(cure)
        }
    }

    /// The controller may reach the members that this node does not reach, also if nothing is written.
    private func requireSilenceAtController() async throws {
        guard let controller = evidence.controller else { return }
        await recovery(at: controller, waits: false).observe()
        guard let record = try? await RecoveryRecord(of: controller.record.metadata.name, controller.connection).record,
            record.status.observedTime != controller.record.status.observedTime, ImportedProgress.serves(record)
        else { return }
        throw CommandFailure(
            "the controller still sees a majority serve; nothing was changed; repair the network of this node")
    }

    private func recovery(at controller: RecoveryRecord, waits: Bool) -> ImportedRecovery {
        var command: RecoverCommand = command
        (command.named, command.waits, command.connection.namespace) = (
            controller.record.metadata.name, waits, controller.connection.namespace
        )
        return ImportedRecovery(command: command, connection: controller.connection, session: session)
    }

    /// Fails before any change if the member could not start afterwards.
    private func requireFit(_ choice: NodeChoice, _ facts: NodeFacts, _ diagnosis: NodeDiagnosis) throws {
        if case .promote = choice { return }
        guard diagnosis.dangers.isEmpty else {
            throw CommandFailure(text(facts).text(of: diagnosis.dangers, hasActed: !cured.isEmpty))
        }
        guard choice != .start else { return }
        guard !diagnosis.lacksRoom else {
            throw CommandFailure("nothing was changed, because the disk has no room for new data; free space first")
        }
        let editor: FlagEditor = FlagEditor(node: preparation.node, files: preparation.files)
        _ = try editor.edited(editor.joining([facts.own, EtcdMember(name: "other", peerURLs: ["http://other:1"])]))
    }

    /// The answer to the question may have taken long.
    private func requireSame(as facts: NodeFacts) async throws {
        if NodeChoice(facts).group == nil { try await evidence.storage?.refresh() }
        let now: NodeFacts = try await evidence.lookOnce()
        guard now.peers.map(\.cluster) == facts.peers.map(\.cluster),
            now.sightings.map(\.serves) == facts.sightings.map(\.serves),
            now.stored == facts.stored, now.successors == facts.successors
        else {
            throw CommandFailure(
                "the members or the backups have changed since the plan; nothing was changed; run the command again")
        }
    }

    /// Returns the paths of the former data when the member serves.
    private func perform(_ choice: NodeChoice, _ facts: NodeFacts) async throws -> [String] {
        func rejoin(_ group: ServingGroup) -> MemberRejoin {
            MemberRejoin(
                own: facts.own, group: group, preparation: preparation, starter: starter, survey: evidence.survey,
                outvoted: facts.outvoted)
        }
        var kept: [String] = []
        switch choice {
        case .nothing, .refuse: break
        case .promote(let group, let id): try await rejoin(group).promote(id)
        case .join(let group, let former): kept = try await rejoin(group).run(removing: former)
        case .found(let fromDisk):
            kept = try await ClusterFounding(
                facts: facts, fromDisk: fromDisk, preparation: preparation, starter: starter, storage: evidence.storage,
                revisionBump: command.revisionBump
            ).run()
        case .start:
            try await starter.stop()
            try preparation.write(at: starter.time)
            // Files from a backup or for a new address were not cured.
            if preparation.node.flags["force-new-cluster"] == "true" {
                try await starter.set(["force-new-cluster": "false"])
            }
            kept = try HeldData(of: starter).release()
            try await starter.start()
        }
        let end: ContinuousClock.Instant = .now + .seconds(180)
        try await starter.wait(for: "the member serves", patience: .seconds(choice == .start ? 60 : 240)) {
            guard choice != .start || .now < end else { throw NodeFailure("the member finds no majority") }
            return await evidence.nodeSurvey.serves()
        }
        return kept
    }

    /// Says what serves and what is left to do, and lets the record follow.
    private func conclude(_ group: ServingGroup, _ facts: NodeFacts, hasActed: Bool, isSound: Bool = true) async throws
        -> ExitCode
    {
        let text: NodeRecoveryText = text(facts)
        let apart: [PeerSighting] = facts.peers.filter {
            $0.cluster != group.cluster || $0.serves && !group.isServed(by: $0.member)
        }
        let down: [String] = group.members.filter { !$0.isLearner && !group.isServed(by: $0) }.map(\.label)
        let state: String =
            "\(facts.own.name) serves\(group.revision.map { " revision \($0)" } ?? "") in cluster \(group.cluster), which has "
            + (group.members.count == 1
                ? "no other member." : "the members \(group.members.map(\.label).sorted().listed).")
        let isWhole: Bool = apart.isEmpty && down.isEmpty && preparation.writer == nil
        let verdict: String =
            !isSound
            ? "this member needs no repair: " : isWhole ? "nothing is wrong: " : "nothing is wrong with this member: "
        try say((hasActed || !cured.isEmpty ? "" : verdict) + state)
        if !hasActed, let writer = preparation.writer {
            try session.warnOnce(
                "this node lacks \(writer.plan.writes.count) files of the backup; write them with `lodestone restore member --only-node-files`"
            )
        }
        for seen in apart {
            try session.warnOnce(
                "\(seen.member.label.inert) runs in another cluster\(seen.serves ? ", and clients can write to it" : ""); run \(text.elsewhere) there"
            )
        }
        if !down.isEmpty { try say("Run \(text.elsewhere) on \(down.listed).") }
        if hasActed,
            (facts.disk.members + facts.remembered).contains(where: { !group.members.map(\.name).contains($0.name) })
        {
            let further: ShellCommand = "\(text.elsewhere) --join \(group.urls.first ?? "")"
            try say(
                "On each further node, one after the other, run \(further).\(command.source == nil ? " An erased node also needs --from LOCATION --key-file FILE." : "")"
            )
        }
        for line in await text.followUp(in: group, on: starter.machine, hasActed: hasActed) { try say(line) }
        guard !command.isDryRun else { return .success }
        if hasActed, group.cluster != facts.stored?.cluster {
            try await evidence.storage?.note(group.cluster, facts.own, at: group.revision ?? 0)
        }
        var isSynced: Bool = false
        // A recovery needs no controller, and the timer repeats the sync.
        if var link = command.link(in: starter.machine) {
            link.lineage = facts.lineage(of: group.cluster).map(\.text)
            try link.save()
            isSynced = (try? await link.resume(in: session)) != nil
        }
        guard let controller = evidence.controller else {
            guard hasActed, !isSynced, group.cluster != facts.stored?.cluster ?? facts.disk.identity?.cluster else {
                return .success
            }
            try say(
                "If the controller does not follow by itself, run `lodestone recover \(evidence.cluster ?? "NAME") --here` on a node with its kubeconfig."
            )
            try say("If the controller's machine was lost, there are no backups until you restore the controller.")
            return .success
        }
        let isNew: Bool
        do {
            isNew = try await controller.follow(group, facts, moved: preparation.savedMembers)
        } catch  where !Task.isCancelled {
            throw CommandFailure("the member serves, but the record does not follow: \(error)")
        }
        guard isNew else { return .success }
        // Further nodes should not wait for a backup.
        return try await recovery(at: controller, waits: command.waits && !hasActed && down.isEmpty).confirm(
            group.cluster.text, until: starter.deadline)
    }

    private func say(_ sentence: String) throws { try session.console.state(sentence, besides: command.output) }

    private func show(_ rows: [NodeRecoveryText.Row]) throws {
        guard !command.output.isDocument else {
            var document: Value = [:]
            for row in rows { document[row.title.lowercased()] = row.lines.encoded }
            return try session.console.write(command.output.text(of: document))
        }
        for (title, lines) in rows {
            for (index, line) in lines.enumerated() {
                try session.console.print(
                    session.console.paint(.dim, String(((index == 0 ? title : "") + "         ").prefix(9))) + line)
            }
        }
        try session.console.print()
    }
}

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
    private var starter: MemberStarter
    private let session: Session
    /// The cures that this run has performed.
    private var cured: [NodeCure] = []
    /// Whether this run has changed something before its present plan.
    private var hasActed: Bool = false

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
        let code: ExitCode = try await recovery.run(hasFailedToStart: false)
        try recovery.starter.service?.requireDependants()
        return code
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
        (next.cured, next.hasActed) = (cured, hasActed)
        next.starter.service = starter.service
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
        var (facts, diagnosis): (NodeFacts, NodeDiagnosis) = try await look(hasFailedToStart: hasFailedToStart)
        guard diagnosis.cures.isEmpty else { return try await cure(diagnosis, facts) }
        guard diagnosis.obstacles.isEmpty else {
            try show(text(facts).rows(for: []) + text(facts).rows(with: diagnosis))
            throw refusal(RefusalText(recovery: text(facts)).text(of: diagnosis.obstacles))
        }
        let plan: NodeRepairPlan = try await decide(&facts, &diagnosis, hasFailedToStart: hasFailedToStart)
        let services: [String] = try await serviceSteps(stopsEtcd: plan.steps.contains(.stop))
        try show(text(facts).rows(for: plan, services: services) + text(facts).rows(with: diagnosis, beside: plan))
        if case .refuse(let cause) = plan.choice {
            throw refusal(RefusalText(recovery: text(facts)).text(of: cause, after: cured))
        }
        if case .nothing(let group) = plan.choice, plan.steps.isEmpty {
            if !command.isDryRun {
                if !services.isEmpty { try await requireApproval(facts) }
                try await starter.resumingDependants {}
            }
            let proof: MemberProof? = hasActed ? try await requireProof(of: nil, facts, in: group) : nil
            let isSound: Bool = !diagnosis.findings.contains {
                $0.severity > .info && $0.members.contains(facts.own.label)
            }
            return try await ending(plan, facts).conclude(in: group, proof: proof, isSound: isSound)
        }
        if let server = preparation.node.server, plan.steps.contains(where: \.concernsMember) {
            for (number, step) in zip(1..., await text(facts).steps(of: server, for: plan.choice)) {
                try session.console.state("\(number). \(step)", besides: command.output)
            }
            throw refusal("\(server.program) manages its members itself; follow the steps above")
        }
        return try await perform(plan, facts, diagnosis)
    }

    private func look(hasFailedToStart: Bool) async throws -> (NodeFacts, NodeDiagnosis) {
        var facts: NodeFacts = try await evidence.look(hasFailedToStart: hasFailedToStart)
        let diagnosis: NodeDiagnosis = try await evidence.diagnose(&facts, text(facts).commands)
        return (facts, diagnosis)
    }

    /// Reads the facts that the decision asks for, until it has a plan or refuses.
    private func decide(_ facts: inout NodeFacts, _ diagnosis: inout NodeDiagnosis, hasFailedToStart: Bool)
        async throws -> NodeRepairPlan
    {
        while true {
            switch NodeDecision(facts, evidence.wishes) {
            case .compare: try await evidence.measure(&facts)
            case .watchLog(let earlier):
                if earlier.count == 1 {
                    try session.console.note(
                        "no majority answers; checking that the storage gets no new changes, for at least \(LogGrowth.window.ageText)"
                    )
                }
                try await Task.sleep(for: LogGrowth.window)
                try await evidence.storage?.refresh()
                (facts, diagnosis) = try await look(hasFailedToStart: hasFailedToStart)
                facts.earlierLogRevisions = earlier
            case .askController: facts.controllerView = await controllerView()
            case .refuse(let cause): throw refusal(RefusalText(recovery: text(facts)).text(of: cause))
            case .follow(let plan): return plan
            }
        }
    }

    private func controllerView() async -> NodeFacts.ControllerView {
        await evidence.controller?.view(for: command, in: session) ?? .unknown
    }

    /// Proves what can be proven, asks, and acts.
    private func perform(_ plan: NodeRepairPlan, _ planned: NodeFacts, _ diagnosis: NodeDiagnosis) async throws
        -> ExitCode
    {
        var facts: NodeFacts = planned
        let refusals: RefusalText = RefusalText(recovery: text(facts))
        if plan.steps.contains(.stop), !diagnosis.dangers.isEmpty {
            throw refusal(refusals.text(of: diagnosis.dangers))
        }
        var run: RepairRun = RepairRun(
            plan, facts, preparation: preparation, starter: starter, survey: evidence.nodeSurvey,
            storage: evidence.storage,
            revisionBump: command.revisionBump, announce: { try await claim($0) })
        do {
            try await run.rehearse()
        } catch  where !Task.isCancelled {
            throw refusal("\(error)")
        }
        guard !command.isDryRun else { return .success }
        if command.isApproved, let line = plan.unchosenLoss.first { throw refusal(refusals.text(ofUnchosen: line)) }
        if command.isApproved, !plan.unchosenStandbys.isEmpty {
            throw refusal(refusals.text(ofUnchosen: plan.unchosenStandbys))
        }
        try await requireApproval(facts)
        do {
            try await starter.resumingDependants { try await run.perform() }
        } catch let failure as NodeFailure where plan.isPlainStart && failure.kind != .timedOut {
            try session.warnOnce("a plain start has failed (\(failure.description.prefix { $0 != ";" }))")
            var next: NodeRecovery = self
            next.hasActed = true
            return try await next.run(hasFailedToStart: true)
        } catch  where !Task.isCancelled {
            let state: RepairStateText = RepairStateText(
                plan: plan, progress: run.progress, name: facts.own.label, again: text(facts).again { _ in },
                plain: text(facts).elsewhere)
            throw CommandFailure(
                (["\(error)"] + state.lines).joined(separator: "\n"), code: ExitCode(of: error) ?? .failure)
        }
        if !run.progress.kept.isEmpty {
            try session.console.state("The former data is in \(run.progress.kept.listed).", besides: command.output)
        }
        if plan.isPlainStart, preparation.writer != nil { try await rereading().movePeerURL() }
        await evidence.nodeSurvey.lookAgain(&facts, at: planned.sightings)
        guard let group = facts.groups.first(where: { $0.isServed(by: facts.own) }) else {
            throw CommandFailure("\(facts.own.name.inert) has served, but serves no longer; run the command again")
        }
        if case .found = plan.choice, case .changed(let rival) = FoundingTurn(planned: planned, now: facts),
            rival.serves
        {
            throw CommandFailure(
                "\(rival.member.label) has begun to serve at the same time, so there are two clusters; run \(text(facts).elsewhere) here and there"
            )
        }
        let needsProof: Bool = hasActed || plan.steps.contains(where: \.concernsMember)
        let proof: MemberProof? = needsProof ? try await requireProof(of: run, facts, in: group) : nil
        return try await ending(plan, facts).conclude(in: group, proof: proof)
    }

    /// Fails unless the member serves the expected data, takes a write, and agrees with its peers.
    private func requireProof(of run: RepairRun?, _ facts: NodeFacts, in group: ServingGroup) async throws
        -> MemberProof
    {
        // A write would raise the alarm again at the members that still have the former quota.
        let awaitsQuota: Bool =
            group.members.count > 1 && cured.contains { if case .raiseQuota = $0 { true } else { false } }
        let proof: MemberProof = try await RepairProof(facts: facts, group: group, survey: evidence.survey)
            .read(expecting: run?.expected ?? MemberProof.Figures(), triesWrite: !awaitsQuota)
        var isWithdrawn: Bool = false
        if proof.standsAlone, let run {
            do {
                try await starter.resumingDependants { isWithdrawn = try await run.withdraw() }
            } catch  where !Task.isCancelled {
                try session.warnOnce("the member still serves other data to clients; stop its etcd (\(error))")
            }
        }
        var peer: NodeDescription = evidence.nodeSurvey.node
        peer.endpoints = Array(
            group.sightings.filter { !$0.member.matches(facts.own) }.compactMap(\.servingURL).prefix(1))
        if command.node.access.certificate != nil { peer.client = nil }
        let access: ShellCommand = "\(peer.options) \(command.node.access.loginArguments)"
        let result: ProofText = ProofText(
            proof: proof, members: group.members, peer: access, recover: text(facts).elsewhere)
        if let lines = result.lines(isWithdrawn: isWithdrawn) { throw CommandFailure(lines) }
        return proof
    }

    /// Two survivors whose etcds are stopped do not see each other, so each notes its cluster wherever the other may look.
    private func claim(_ note: RecoveryNote) async throws {
        do {
            try await evidence.controller?.claim(note)
        } catch let error as APIError {
            try session.warnOnce(
                "the controller takes no note of this recovery, so repair no other node now (\(error))")
        }
        try await evidence.storage?.claim(note)
    }

    /// What a plan does to the services that depend on etcd.
    private func serviceSteps(stopsEtcd: Bool) async throws -> [String] {
        try await starter.service?.dependants().steps(stopsEtcd: stopsEtcd) ?? []
    }

    private func text(_ facts: NodeFacts) -> NodeRecoveryText {
        NodeRecoveryText(command: command, evidence: evidence, facts: facts, time: starter.time)
    }

    private func ending(_ plan: NodeRepairPlan, _ facts: NodeFacts) -> RecoveryEnding {
        RecoveryEnding(plan: plan, text: text(facts), starter: starter, isCured: !cured.isEmpty, session: session)
    }

    /// The failure of a run that ends before the steps of its plan.
    private func refusal(_ cause: String?) -> CommandFailure {
        let state: String = hasActed ? "nothing more was changed" : "nothing was changed"
        return CommandFailure([cause, state].compactMap(\.self).joined(separator: "\n"))
    }

    private func requireApproval(_ facts: NodeFacts) async throws {
        guard !command.isApproved else { return }
        guard try session.console.ask("Continue?", to: "recover") else { throw refusal(nil) }
        let review: PlanReview = PlanReview(of: facts, evidence.wishes)
        let view: NodeFacts.ControllerView? = review.needsController ? await controllerView() : nil
        if review.needsStorage { try await evidence.storage?.refresh() }
        var now: NodeFacts = try await evidence.lookOnce()
        now.controllerView = view
        if let cause = review.refusal(now: now) { throw refusal(RefusalText(recovery: text(facts)).text(of: cause)) }
    }

    /// Removes the causes that need no new data, and begins again.
    private func cure(_ diagnosis: NodeDiagnosis, _ facts: NodeFacts) async throws -> ExitCode {
        let services: [String] = try await serviceSteps(stopsEtcd: diagnosis.cures.contains(where: \.restarts))
        try show(text(facts).rows(for: diagnosis.cures, services: services) + text(facts).rows(with: diagnosis))
        if let repeated = diagnosis.cures.first(where: cured.contains) {
            throw CommandFailure("this step has had no effect: \(repeated.step)")
        }
        for case .setFlags(let flags, _) in diagnosis.cures {
            try FlagEditor(node: preparation.node, files: preparation.files).rehearse(flags)
        }
        guard !command.isDryRun else { return .success }
        try await requireApproval(facts)
        for cure in diagnosis.cures {
            try await starter.resumingDependants {
                try await MemberCure(facts: facts, starter: starter, survey: evidence.nodeSurvey).perform(cure)
            }
            try session.console.note("done: \(cure.step)")
            guard case .raiseQuota = cure, facts.ownGroup?.members.count ?? 0 > 1 else { continue }
            try session.console.note("All members need this quota. Run \(text(facts).elsewhere) where they lack it.")
        }
        var next: NodeRecovery = try rereading()
        next.cured += diagnosis.cures
        next.hasActed = true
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

    private func show(_ rows: [NodeRecoveryText.Row]) throws {
        defer { try? session.warn(ofState: evidence.storage?.plan.warnings ?? []) }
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

package import Archive
package import Diagnosis
import Etcd
package import Inspectors
package import Model
package import NodeReading
import Threads

/// Performs the steps of a plan; it decides nothing.
package struct RepairRun {
    /// What a run has done so far.
    package struct Progress: Sendable {
        package var done: [RepairStep] = []
        /// The paths of the former data.
        package var kept: [String] = []
        /// The member that was added as a learner.
        package var learner: MemberID?
        /// Whether a failed run has started etcd again with its data, as it had found it.
        package var hasGoneBack: Bool = false
    }

    package private(set) var progress: Progress = Progress()

    private let plan: NodeRepairPlan
    private let facts: NodeFacts
    private let preparation: NodePreparation
    private let starter: MemberStarter
    private let survey: NodeSurvey
    private let storage: (any RepairStorage)?
    private let revisionBump: Int?
    /// Notes a new cluster before it starts, and fails if another node has noted one since the plan was made.
    private let announce: (RecoveryNote) async throws -> Void
    private var heldData: HeldData?
    private var founded: ClusterFounding.Result?

    /// How long a node waits for another one that has to give way; that includes a start of its etcd.
    private static let turnTime: Duration = .seconds(90)

    package init(
        _ plan: NodeRepairPlan, _ facts: NodeFacts, preparation: NodePreparation, starter: MemberStarter,
        survey: NodeSurvey,
        storage: (any RepairStorage)?, revisionBump: Int?, announce: @escaping (RecoveryNote) async throws -> Void
    ) {
        self.plan = plan
        self.facts = facts
        self.preparation = preparation
        self.starter = starter
        self.survey = survey
        self.storage = storage
        self.revisionBump = revisionBump
        self.announce = announce
    }

    /// Tries what can be tried while etcd runs: the edits of its files, and reading the backup.
    package func rehearse() async throws {
        for case .writeFiles(let members) in plan.steps where !members.isEmpty {
            let editor: FlagEditor = FlagEditor(node: preparation.node, files: preparation.files)
            try editor.rehearse(editor.joining(members))
        }
        if plan.steps.contains(.build(fromDisk: false)) { _ = try await storage?.fetch() }
    }

    /// Returns when the member serves; after a failure, `progress` shows the state.
    package mutating func perform() async throws {
        for step in plan.steps {
            do {
                try await perform(step)
            } catch {
                if plan.goesBack(after: progress.done, facts) {
                    heldData = nil
                    progress.hasGoneBack = (try? await starter.start()) != nil
                }
                throw error
            }
            progress.done.append(step)
        }
        heldData = nil
        if case .nothing = plan.choice { return }
        let isPlain: Bool = plan.isPlainStart
        let end: ContinuousClock.Instant = .now + .seconds(180)
        try await starter.wait(for: "the member serves", patience: .seconds(isPlain ? 60 : 240)) { [survey] in
            guard !isPlain || .now < end else { throw NodeFailure("the member finds no majority") }
            return await survey.serves()
        }
    }

    /// What the member must serve after this run.
    package var expected: MemberProof.Figures {
        if let founded {
            return MemberProof.Figures(
                cluster: founded.cluster, revision: founded.revisions.raised, keys: Int64(founded.keys))
        }
        guard plan.isPlainStart else { return MemberProof.Figures(cluster: plan.choice.group?.cluster) }
        return MemberProof.Figures(cluster: facts.disk.identity?.cluster, revision: facts.disk.revision)
    }

    /// Removes and stops the member that this run has brought into the cluster; false if it has brought none.
    package func withdraw() async throws -> Bool {
        guard let id = progress.learner else { return false }
        try await rejoin().remove(EtcdMember(id: id, name: facts.own.name))
        try await starter.stop()
        return true
    }

    private mutating func perform(_ step: RepairStep) async throws {
        switch step {
        case .storeChoice(let abandoned):
            guard let chosen = founded?.cluster ?? plan.choice.group?.cluster else { return }
            try await storage?.store(chosen: chosen, abandoned: abandoned)
        case .stop: try await starter.stop()
        case .confirmLoss(let lastRevision): try await requireNoWrite(after: lastRevision)
        case .awaitTurn: try await awaitTurn()
        case .writeFiles(let members): try await writeFiles(for: members)
        case .tryEtcd:
            // Only a node that has never run this etcd may have to download its image.
            let mayDownload: Bool =
                starter.node.starter == .staticPod && (!facts.disk.hasData || preparation.writer != nil)
            try await trial().tryEmpty(patience: .seconds(mayDownload ? 240 : 60))
        case .remove(let member): try await rejoin().remove(member)
        case .addLearner: progress.learner = try await rejoin().addLearner()
        case .build(let fromDisk):
            founded = try await ClusterFounding(
                facts: facts, wishes: plan.wishes, trial: trial(), storage: storage, revisionBump: revisionBump,
                node: starter.node
            )
            .build(fromDisk: fromDisk)
            for warning in founded?.warnings ?? [] { try starter.note(warning) }
        case .claim: try await claim()
        case .setAside: try await setAside()
        case .start: try await start()
        case .promote:
            if case .promote(_, let id) = plan.choice { progress.learner = id }
            try await rejoin().promote(progress.learner ?? 0)
        }
    }

    /// The data directory, which is locked against other restores from its first use on.
    private mutating func data() throws -> HeldData {
        let data: HeldData = try heldData ?? HeldData(of: starter)
        heldData = data
        return data
    }

    private mutating func trial() throws -> EtcdTrial { EtcdTrial(starter: starter, data: try data()) }

    private func rejoin() throws(NodeFailure) -> MemberRejoin {
        guard let group = plan.choice.group else { throw NodeFailure("no majority serves; run the command again") }
        return MemberRejoin(
            own: facts.own, group: group, starter: starter, survey: survey.peers, outvoted: facts.outvoted)
    }

    private func requireNoWrite(after lastRevision: Int64) async throws {
        let now: Int64 = try await BlockingTask.run { [disk = survey.disk] in try disk.lastWrite() }
        guard now > max(1, lastRevision) else { return }
        throw NodeFailure("clients have written to this member since the plan was made")
    }

    private func awaitTurn() async throws {
        let end: ContinuousClock.Instant = .now + Self.turnTime
        var isAnnounced: Bool = false
        while true {
            var now: NodeFacts = facts
            await survey.lookAgain(&now, at: facts.sightings)
            switch FoundingTurn(planned: facts, now: now) {
            case .go: return
            case .changed(let peer):
                let news: String = peer.serves ? "serves now" : "answers now, and may have newer data"
                throw NodeFailure("\(peer.member.label) \(news), so this node starts no cluster")
            case .wait(let names) where .now < end:
                if !isAnnounced {
                    try starter.note("\(names.listed) no longer answers; waiting, as a repair may run there")
                }
                isAnnounced = true
                try await Task.sleep(for: .seconds(1))
            case .wait(let names), .giveWay(let names):
                throw NodeFailure(
                    "\(names.listed) has stopped answering, and may be starting the cluster too; let a repair there end first"
                )
            }
        }
    }

    private mutating func writeFiles(for members: [EtcdMember]) async throws {
        try preparation.write(at: starter.time)
        guard members.isEmpty else { return try starter.configure(for: members) }
        // Files from a backup or for a new address were not cured.
        if preparation.node.flags["force-new-cluster"] == "true" {
            try await starter.set(["force-new-cluster": "false"])
        }
        progress.kept = try data().release()
    }

    private func claim() async throws {
        guard let founded else { return }
        var note: RecoveryNote = RecoveryNote(of: facts.own, in: founded.cluster, at: founded.revisions.raised)
        note.sourceRevision = founded.revisions.source
        try await announce(note)
    }

    private mutating func setAside() async throws {
        let (data, isBuilt): (HeldData, Bool) = (try data(), founded != nil)
        progress.kept = try await BlockingTask.run {
            try isBuilt ? data.install(isCopy: false) : data.hold()
            return try data.release()
        }
    }

    private mutating func start() async throws {
        heldData = nil
        if let founded {
            try starter.note(
                "starting cluster \(founded.cluster) with revision \(founded.revisions.source) of \(founded.origin), "
                    + "raised to \(founded.revisions.raised)")
        } else if progress.learner != nil {
            try starter.note("starting \(facts.own.label) as a learner")
        }
        try await starter.start()
    }
}

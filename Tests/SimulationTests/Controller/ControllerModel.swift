import Model

@testable import Plans

/// The controller around the real steps of a cluster: its store, its loop and its jobs, and what can go wrong with them.
///
/// It decides nothing. Like `ClusterReconciler`, it gathers facts, asks the steps and performs their effects.
final class ControllerModel {
    /// How often something goes wrong in the controller, in percent.
    struct Mishaps {
        /// Of the effects and of the passes that change something: the controller is killed before the status is stored.
        var kills = 0
        /// Of the effects that succeed: the controller gets an error instead.
        var lostAnswers = 0
        /// Of the passes that change something: the store rejects the status.
        var lostWrites = 0
    }

    /// Ends everything that the controller does.
    struct Killed: Error {}

    /// A stage whose feature has steps of its own; it returns the end of the pass, if it is one.
    typealias Feature = (ControllerModel, inout EtcdCluster, inout ClusterPass) throws -> Outcome?

    let world: World
    let members: MemberModel
    let observer: Observer
    let changes: Jobs<Never, ChangeResult>
    let restores: Jobs<RestoreProgress, RestoreResult>
    let backups: BackupModel
    var mishaps = Mishaps()
    /// A stage that is neither here nor in ``ClusterStep`` does nothing.
    var features: [ClusterStage: Feature] = [
        .creation: CreationModel.create, .certificates: CreationModel.issueCertificates, .search: CreationModel.search,
        .undeletion: CreationModel.finish(by: CreationStep.finishUndeletion),
        .adoption: CreationModel.finish(by: CreationStep.finishAdoption),
    ]
    /// The stored record; nil after its deletion.
    private(set) var record: EtcdCluster?
    /// The record after its deletion, which is kept with its data.
    private(set) var deleted: EtcdCluster?

    /// The newest observation, with the number of processes that had started or ended before it.
    private var health: (seen: HealthObservation, generation: Int64?, events: Int)?
    /// When the controller has started, or starts again.
    private(set) var startTime: Timestamp
    /// When the next pass is due, and when it is made: passes that change nothing follow each other ever more slowly.
    private var due: Timestamp?
    private var quietUntil: Timestamp?
    private var quietPasses = 0
    private var failures = 0
    /// Whether an observation has ended in the background, so that the next pass does not wait for it.
    private var isObserved = false

    init(_ world: World, _ cluster: EtcdCluster) {
        (self.world, record, startTime, due) = (world, cluster, world.life.now, world.life.now)
        (members, observer, backups) = (MemberModel(world: world), Observer(world), BackupModel(world))
        (changes, restores) = (Jobs(in: world.life), Jobs(in: world.life))
    }

    var life: Life { world.life }

    // MARK: The store

    /// Changes the record as a user does.
    func edit(_ change: (inout EtcdCluster) -> Void) {
        guard let before = record else { return }
        var cluster = before
        change(&cluster)
        if cluster.spec != before.spec { cluster.metadata.generation = (before.metadata.generation ?? 0) + 1 }
        record = cluster
        wake()
    }

    /// Starts the controller with other records.
    func restore(_ cluster: EtcdCluster) {
        kill()
        record = cluster
    }

    // MARK: The loop

    var nextEvent: Timestamp? {
        guard startTime <= life.now else { return startTime }
        let pass = world.hasNews ? life.now : due.map { max($0, quietUntil ?? $0) }
        return [pass, changes.nextEnd, restores.nextEnd, backups.nextEnd].compactMap(\.self).min()
    }

    func wake() {
        due = life.now
        endQuietTime()
    }

    /// Makes the next pass when it is due, because something has happened in the world.
    func endQuietTime() { (quietUntil, quietPasses) = (nil, 0) }

    /// Loses everything that is only in memory; the members continue.
    func kill() {
        life.count("the controller is killed", "FAULT the controller is killed")
        changes.kill()
        restores.kill()
        forgetMembers()
        for home in world.hosts[0].homes { home.forget() }
        (startTime, failures) = (life.now + .seconds(life.either(1, 1, 1, 20, 200)), 0)
        wake()
    }

    /// Drops the member list and the observation.
    func forgetMembers() {
        health = nil
        observer.refresh()
    }

    /// Ends the jobs whose time is over, or else makes a pass if one is due.
    func work() {
        guard startTime <= life.now else { return }
        if [changes.run(), restores.run(), backups.run(), world.hasNews].contains(true) {
            world.hasNews = false
            wake()
            return
        }
        if record == nil { due = nil }
        guard let base = record, let due, max(due, quietUntil ?? due) <= life.now else { return }
        ChangeModel(self).retireFormerMembers(of: base)
        var (cluster, outcome) = (base, Outcome?.none)
        life.count("pass")
        do {
            outcome = try reconcile(&cluster)
        } catch is Killed {
            return kill()
        } catch {
            life.note("the pass fails: \(error)")
        }
        let isNews = !Self.isQuiet(cluster, since: base)
        if isNews, life.chance(mishaps.kills) { return kill() }
        if isNews, life.chance(mishaps.lostWrites) {
            life.count("the status is not stored", "FAULT the status is not stored")
            outcome = nil
        } else {
            store(cluster, since: base)
        }
        schedule(after: outcome, isNews: isNews)
    }

    private func store(_ cluster: EtcdCluster, since base: EtcdCluster) {
        let isGone = cluster.metadata.deletionTimestamp != nil && cluster.metadata.finalizers.isEmpty
        record = isGone ? nil : cluster
        if isGone { deleted = cluster }
        if life.isNarrated, Self.summary(of: cluster) != Self.summary(of: base) { life.note(Self.summary(of: cluster)) }
        // A status that is kept while an observation runs, or while the controller starts, claims nothing new.
        let served = cluster.status.isFollowing ? (one: world.clients.answerTime, all: nil) : world.clients.servedTime
        let limit = EtcdCluster.evidenceLimit
        guard life.now - startTime > limit || cluster.status.observedTime != base.status.observedTime else { return }
        for (type, time) in [(ConditionType.ready, served.all), (.available, served.one)]
        where cluster.status.conditions[type]?.status == .true && !isObserved {
            life.require(
                time.map { life.now - $0 <= limit } ?? false, .freshEvidence,
                "\(type) is True, but was last so at \(time.map { "\($0 - Life.start)" } ?? "no time")")
        }
    }

    private func schedule(after outcome: Outcome?, isNews: Bool) {
        failures = outcome == nil ? failures + 1 : 0
        switch outcome {
        case nil: due = life.now + .milliseconds(min(60_000, 250 << min(failures, 8)))
        // The loop of hosts wakes a cluster whose members it has to retire.
        case .settled: due = life.now + .seconds(120)
        case .again(let time, _): due = life.now + time
        }
        quietPasses = isNews ? 0 : quietPasses + 1
        quietUntil =
            quietPasses < 2 || isObserved ? nil : life.now + .seconds(min(110, 1 << min(quietPasses * 2 - 2, 7)))
        if isObserved { due = life.now + .seconds(2) }
    }

    /// Whether a pass has left everything as it was, as far as the choice of faults and of quiet time needs to know.
    private static func isQuiet(_ cluster: EtcdCluster, since base: EtcdCluster) -> Bool {
        let (new, old) = (cluster.status, base.status)
        return new.phase == old.phase && new.action == old.action && new.members.count == old.members.count
            && new.conditions[.progressing]?.reason == old.conditions[.progressing]?.reason
            && new.lastOperation == old.lastOperation && new.rollout == old.rollout && new.operation == old.operation
            && new.hibernation == old.hibernation && new.restore?.phase == old.restore?.phase
            && new.recovery?.phase == old.recovery?.phase && new.incarnation == old.incarnation
    }

    private static func summary(of cluster: EtcdCluster) -> String {
        let status = cluster.status
        let members = (status.members + status.learners).map { "\($0.name)\($0.isJoining ? " (joins)" : "")" }.joined(
            separator: ", ")
        let progress = status.conditions[.progressing].map { "; \($0.reason): \($0.message)" } ?? ""
        return "status: \(status.phase.rawValue) with \(members)\(progress)"
    }

    // MARK: A pass

    private func reconcile(_ cluster: inout EtcdCluster) throws -> Outcome {
        var pass = ClusterPass(over: &cluster, at: life.now)
        defer { pass.end(&cluster) }
        while let stage = pass.next(for: cluster) {
            do {
                if let feature = features[stage] {
                    if let outcome = try feature(self, &cluster, &pass) { return outcome }
                } else if let facts = try facts(for: stage, of: cluster, in: pass) {
                    if let outcome = try step(facts, &cluster, &pass) { return outcome }
                }
            } catch  where !(error is Killed) {
                if let outcome = try step(.failure(error), &cluster, &pass) { return outcome }
            }
        }
        return .settled
    }

    private func step(_ facts: ClusterFacts, _ cluster: inout EtcdCluster, _ pass: inout ClusterPass) throws -> Outcome?
    {
        try take(ClusterStep.step(cluster, facts, in: &pass), &cluster, perform)
    }

    /// Takes a step, like `EffectExecutor`.
    func take<Effect>(
        _ step: Step<EtcdCluster, Effect>, _ cluster: inout EtcdCluster, _ perform: (Effect, EtcdCluster) throws -> Void
    ) throws -> Outcome? {
        cluster = step.record
        for event in step.events { life.count("event \(event.reason)", "event \(event.reason): \(event.message)") }
        for effect in step.effects { try perform(effect, cluster) }
        if let failure = step.failure { throw failure }
        return step.next
    }

    /// Takes a step that is decided in rounds, like `RoundExecutor`; the controller may be killed after each effect.
    func rounds<Facts: RoundFacts>(
        _ cluster: inout EtcdCluster, from first: Facts,
        _ decide: (EtcdCluster, Facts) -> Step<EtcdCluster, Facts.Effect>,
        perform: (Facts.Effect, EtcdCluster, inout Facts) throws -> Void
    ) throws -> Outcome? {
        var facts = first
        var step = decide(cluster, facts)
        while let effect = step.effects.first {
            try perform(effect, cluster, &facts)
            if life.chance(mishaps.kills / 4) { throw Killed() }
            facts.done.append(effect)
            step = decide(cluster, facts)
        }
        return try take(step, &cluster) { _, _ in }
    }

    /// Performs an effect on members within a pass; if it has changed a process, something may go wrong after it.
    func perform(_ effect: MemberEffect, for cluster: EtcdCluster) throws {
        let before = world.events
        try members.perform(effect, for: cluster)
        guard world.events != before else { return }
        if life.chance(mishaps.kills) { throw Killed() }
        try answer()
    }

    /// May lose the answer to a request that has succeeded.
    func answer() throws {
        guard life.chance(mishaps.lostAnswers) else { return }
        life.count("an answer is lost", "FAULT the answer is lost")
        throw ModelError("no answer in time")
    }

    private func perform(_ effect: ClusterEffect, for cluster: EtcdCluster) throws {
        switch effect {
        case .members(let effect): try perform(effect, for: cluster)
        case .change(let effect):
            try ChangeModel(self).perform(effect, for: cluster)
            if life.chance(mishaps.kills / 2) { throw Killed() }
        case .cancelJobs:
            changes.cancelAll()
            restores.cancelAll()
        // Connections, change logs and inspections are not part of the world.
        case .reviewConnections, .endChangeLog, .forgetCertificates, .apply, .delete, .announce: break
        }
    }

    /// What `ClusterReader` reads; nil for a stage that is left out.
    private func facts(for stage: ClusterStage, of cluster: EtcdCluster, in pass: ClusterPass) throws -> ClusterFacts? {
        switch stage {
        case .deletion, .release, .settings, .reservation, .rest, .stop, .status, .report: return ClusterFacts.none
        case .disposal: return .disposal(hasJobs: false, silentHosts: world.silentHosts)
        case .run:
            guard !cluster.spec.paused else { return ClusterFacts.none }
            guard cluster.hostedMembers.contains(where: { $0.isJoining && $0.mayRun }) else { return .run(.peers([])) }
            let listing = observer.listing(of: cluster)
            let list = (listing.members + listing.learners).map {
                (id: $0.id == 0 ? nil : $0.id, peerURLs: [$0.peerURL])
            }
            return .run(.peers(cluster.peers(in: list)))
        case .evidence:
            let evidence = evidence(of: cluster)
            if case .running = evidence { return .evidence(evidence) }
            return .evidence(evidence, processes: members.views(of: cluster))

        case .placement
        where cluster.spec.resources != nil || cluster.spec.storage.medium != nil || !cluster.spec.pool.isEmpty:
            return .placement(members.placement(for: cluster))
        case .operation: return .operation(backups: backups.records)
        case .action: return .action(changes.peek(ChangeModel.change), at: life.now)
        case .decision: return .decision(ChangeModel(self).facts(of: cluster))
        case .change:
            var facts = ChangeFacts()
            if case .extend = pass.decision { facts.newMember = try members.planMember(of: cluster, for: .size) }
            if pass.decision == .learner(.extend) { facts.newMember = try members.planLearner(of: cluster) }
            facts.backups = backups.records
            return .change(facts)
        case .hibernation:
            return .hibernation(
                backup: backups.records.first { $0.metadata.name == cluster.status.hibernation?.backup })
        default: return nil
        }
    }

    /// The last observation while it counts; one that waits for a member may end after the pass.
    private func evidence(of cluster: EtcdCluster) -> ClusterEvidence {
        let age = isObserved ? ClusterEvidence.longestAge : ClusterEvidence.longestAge(for: cluster, at: life.now)
        let mayWait = !isObserved
        isObserved = false
        if let health, health.generation == cluster.metadata.generation, health.events == world.events,
            life.now - health.seen.takenAt <= age
        {
            return .seen(health.seen)
        }
        let seen = observer.observe(cluster)
        health = (seen, cluster.metadata.generation, world.events)
        guard mayWait, !seen.members.allSatisfy(\.isServing), life.chance(10) else { return .seen(seen) }
        isObserved = true
        return ClusterEvidence(awaitedFor: cluster, controllerStart: startTime, at: life.now)
    }
}

/// The backups that a cluster requests: each one succeeds if a quorum serves, and keeps the keys of that moment.
final class BackupModel {
    private(set) var records: [EtcdBackup] = []
    private(set) var keys: [String: Keyspace] = [:]
    private let world: World
    private let jobs: Jobs<Never, Void>

    init(_ world: World) { (self.world, jobs) = (world, Jobs(in: world.life)) }

    var nextEnd: Timestamp? { jobs.nextEnd }

    func run() -> Bool { jobs.run() }

    /// Creates a record, unless one has its name.
    func create(_ backup: EtcdBackup, of cluster: EtcdCluster) {
        let (name, index) = (backup.metadata.name, records.count)
        guard !records.contains(where: { $0.metadata.name == name }) else { return }
        records.append(backup)
        records[index].metadata.creationTimestamp = world.life.now.wholeSeconds
        jobs.start(name, taking: .seconds(1)) { [unowned self] in
            keys[name] = world.raft(of: cluster).flatMap { $0.hasQuorum ? $0.state.keys : nil }
            var status = records[index].status
            (status.phase, status.revision) = (keys[name] == nil ? .failed : .succeeded, keys[name]?.revision)
            (status.incarnation, status.clusterID) = (cluster.backupIncarnation, cluster.status.clusterID)
            (status.startTime, status.completionTime) = (world.life.now.wholeSeconds, world.life.now.wholeSeconds)
            records[index].status = status
            world.life.count("backup", "backup \(name): \(status.phase.rawValue)")
        }
    }
}

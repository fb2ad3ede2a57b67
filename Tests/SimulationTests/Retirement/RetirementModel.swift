import Model

@testable import Plans

/// The jobs that check retired clusters, like `RetirementWatch`; they take no step while nothing changes.
final class RetirementModel: Activity {
    private struct Watch {
        let cluster: String
        let uid: String
        let job: RetirementJob
        let tag: String
        let firstLook: Timestamp
        var result: RetirementLook?
    }

    private unowned let controller: ControllerModel
    private var watches: [Watch] = []

    private var store: RecordStore { controller.store }

    init(_ controller: ControllerModel) {
        self.controller = controller
        controller.add(self)
        controller.onKill { [unowned self] in watches = [] }
        followRelatedRecords()
    }

    /// The wake-ups of `ControllerLoops`.
    private func followRelatedRecords() {
        controller.clusters.loop.follow(store.migrations) { old, new in
            [old, new].compactMap { $0?.status.retiredCluster }.filter { !$0.isEmpty }
        }
        controller.migrations.loop.follow(store.clusters) { [store] old, new in
            let before = old?.status.retirement
            let after = new?.status.retirement
            guard let name = (new ?? old)?.metadata.name,
                before?.state != after?.state || before?.freezeState != after?.freezeState
                    || before?.seenRevision != after?.seenRevision || before?.answers != after?.answers
            else { return [] }
            return store.migrations.all.filter { [$0.spec.sourceRef.name, $0.spec.destinationRef.name].contains(name) }
                .map(\.metadata.name)
        }
    }

    // MARK: The stage

    func jobs(of cluster: EtcdCluster) -> [RetirementJob: JobState<Never, RetirementLook>] {
        var jobs: [RetirementJob: JobState<Never, RetirementLook>] = [:]
        for watch in watches where watch.uid == cluster.metadata.uid {
            jobs[watch.job] = watch.result.map { .succeeded($0) } ?? .running(nil)
        }
        return jobs
    }

    func perform(_ effect: RetirementStage.Effect, for cluster: EtcdCluster) {
        switch effect {
        case .start(let job, _):
            watches.append(
                Watch(
                    cluster: cluster.metadata.name, uid: cluster.metadata.uid, job: job,
                    tag: cluster.status.retirement?.freezeTag ?? "",
                    firstLook: controller.life.now + .milliseconds(500)))
        case .endJobs:
            watches.removeAll { $0.uid == cluster.metadata.uid }
            controller.clusters.loop.wake(cluster.metadata.name)
        }
    }

    // MARK: The jobs

    var nextEvent: Timestamp? { watches.filter { outcome(of: $0) != nil }.map(\.firstLook).min() }

    func work() {
        watches.removeAll { store.clusters[$0.cluster]?.metadata.uid != $0.uid }
        for (index, watch) in watches.enumerated() where watch.firstLook <= controller.life.now {
            guard let (look, raft) = outcome(of: watch) else { continue }
            if let raft, let tag = MemberID(text: watch.tag) {
                if look.hasFrozen { controller.migrations.alarms.raise(tag, in: raft) }
                if watch.job == .lift { controller.migrations.alarms.lift(tag, in: raft) }
            }
            watches[index].result = look
            controller.clusters.loop.wake(watch.cluster)
        }
    }

    /// What a job would report after its change, and where it makes that; nil if the job continues or has ended.
    private func outcome(of watch: Watch) -> (look: RetirementLook, raft: Raft?)? {
        guard watch.result == nil, let record = store.clusters[watch.cluster], let known = record.status.retirement
        else { return nil }
        var look = RetirementLook(freezeTag: watch.tag)
        let raft = (try? MigrationEnd(record, controller))?.raft
        let own = raft === controller.world.raft(of: record) ? raft : nil
        if watch.job == .lift {
            look.freezeState = .lifted
            return own != nil || watch.tag.isEmpty ? (look, own) : nil
        }
        if let own {
            look.answering = Set(own.voters.filter { own.home(of: $0.id)?.serves ?? false }.map(\.name))
            look.revision = own.state.keys.revision
            if let tag = MemberID(text: watch.tag), own.isFrozen(by: tag) {
                look.freezeState = .frozen
            } else if watch.tag.isEmpty || own.state.keys.users.isEnabled || !own.state.alarms.isEmpty {
                look.freezeState = .notFrozen
            } else {
                look.hasFrozen = RetirementWish.wantsFreeze(watch.tag, of: record, among: store.migrations.all)
                look.freezeState = look.hasFrozen ? .frozen : .lifted
            }
        }
        return (watch.job == .lastLook ? look.freezeState != .lifted : look.isNews(for: known)) ? (look, own) : nil
    }

    // MARK: The end

    /// How the retirement of a cluster differs from what the records ask for; nil if it does not.
    func gap(of cluster: EtcdCluster) -> String? {
        let wish = RetirementWish(for: cluster, among: store.migrations.all)
        guard let need = wish.need else { return wish == .none ? nil : "the cluster is not released yet" }
        guard let retirement = cluster.status.retirement else { return "the cluster is not retired yet" }
        if need == .serveMigration { return retirement.state == .returning ? nil : "the cluster does not return yet" }
        guard cluster.isRetired, cluster.status.phase == .retired else { return "the phase is not Retired" }
        let isBusy = watches.contains { $0.uid == cluster.metadata.uid && ($0.result != nil || outcome(of: $0) != nil) }
        if isBusy { return "the retired cluster has news" }
        guard need == .stop || retirement.state == .stopped, cluster.spec.provider == .local, !cluster.spec.paused
        else { return jobs(of: cluster).isEmpty && retirement.state == .answering ? "nothing keeps the freeze" : nil }
        guard retirement.state == .stopped else { return "the retired cluster is not stopped" }
        let homes = cluster.hostedMembers.compactMap { controller.world.home(of: $0, in: cluster) }
        return homes.first { $0.host.answers && $0.process != nil }.map { "\($0.name) runs" }
    }
}

extension RetirementStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> Facts {
        var facts = Facts(migrations: controller.store.migrations.all)
        if cluster.status.retirement != nil { facts.jobs = controller.retirements.jobs(of: cluster) }
        return facts
    }

    static func perform(
        _ effect: Effect, for cluster: EtcdCluster, noting _: inout Facts, _ controller: ControllerModel
    ) {
        controller.retirements.perform(effect, for: cluster)
    }
}

extension RetiredStatusStage: ModelledStage {
    static func isRoutine(_: ShutdownEffect) -> Bool { true }
}

extension LastChangesStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, _ controller: ControllerModel) -> ScheduleFacts? {
        cluster.lacksLastChanges ? ScheduleStage.facts(of: cluster, in: pass, controller) : nil
    }

    static func perform(
        _ effect: ScheduleEffect, for cluster: EtcdCluster, noting _: inout ScheduleFacts?,
        _ controller: ControllerModel
    ) throws {
        try effect.perform(for: cluster, controller)
    }

    static func isRoutine(_ effect: ScheduleEffect) -> Bool { ScheduleStage.isRoutine(effect) }
}

extension RetiredStopStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> [String] {
        controller.world.silentHosts
    }

    static func isRoutine(_: MemberEffect) -> Bool { true }
}

extension RetiredReportStage: ModelledStage {}

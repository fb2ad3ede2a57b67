import Model

@testable import Plans

/// The facts and effects of a recovery.
///
/// `RecoverTests` and `LostHistoryTests` hold it to real etcd.
private struct RecoveryModel {
    unowned let controller: ControllerModel

    private var world: World { controller.world }
    private var life: Life { controller.life }

    func perform(_ effect: RecoveryEffect, for cluster: EtcdCluster, _ facts: inout RecoveryFacts) throws {
        switch effect {
        case .collect(let work): facts.job = controller.clusters.restores[cluster].collect(work.rawValue)
        case .start(let work):
            let remains = Remains(controller: controller)
            controller.clusters.restores[cluster].start(work.rawValue) {
                let left = try remains.requireLostQuorum(of: cluster)
                return work == .survey ? try remains.survey(left, of: cluster) : RestoreResult()
            }
        case .search:
            facts.search = CreationModel.facts(for: MemberSearch.Question(listed: nil), about: cluster, in: world)
        case .found: controller.clusters.observer(of: cluster).forgetMembers()
        case .members(let effect): try controller.members.performInPass(effect, for: cluster)
        case .planIncarnation:
            let raft = world.raft(of: cluster)
            let intact = world.homes.compactMap(\.data).count { data in
                data.raft === raft && data.damage == nil && raft?[data.id]?.isLearner == false
            }
            life.require(
                intact * 2 <= raft?.voters.count ?? 0, .quorumKept,
                "the members are given up although a quorum of them has its data")
            facts.incarnation = "token-\(world.newID())"
        case .planPlaces(var begun, let plansFence):
            do {
                for (index, former) in begun.status.members.enumerated()
                where !former.peerURL.isEmpty && world.host(former.hostName)?.answers != true {
                    var member = try controller.members.planMember(of: begun, for: .repair)
                    (member.name, member.settings, member.joiningFor) = (former.name, former.settings, nil)
                    begun.status.members[index] = member
                    life.count("a recovery moves a member", "\(member.name) is planned on \(member.host)")
                }
                if plansFence { facts.fence = try controller.restores.fence(for: begun) }
            } catch {
                facts.failure = error
            }
            facts.members = begun.status.members
        }
    }
}

extension RecoveryRequestStage: ModelledStage {}

extension RecoveryStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> RecoveryFacts { RecoveryFacts() }

    static func perform(
        _ effect: RecoveryEffect, for cluster: EtcdCluster, noting facts: inout RecoveryFacts,
        _ controller: ControllerModel
    ) throws {
        try RecoveryModel(controller: controller).perform(effect, for: cluster, &facts)
    }
}

extension RebuildStage: ModelledStage {
    static func perform(
        _ effect: RestoreEffect, for cluster: EtcdCluster, noting facts: inout RestoreFacts,
        _ controller: ControllerModel
    ) throws {
        try RestoreStage.perform(effect, for: restored(cluster), noting: &facts, controller)
    }
}

/// What the jobs of a recovery find, like `RecoveryJob` and `RemainsFinder`.
struct Remains {
    unowned let controller: ControllerModel

    private var world: World { controller.world }

    /// No time passes within a job, so a process that does not answer has been watched long enough at once.
    func requireLostQuorum(of cluster: EtcdCluster) throws -> [MemberRemains] {
        var check = QuorumCheck(of: cluster)
        let observer = controller.clusters.observer(of: cluster)
        observer.refresh()
        var seen = QuorumCheck.Observation(observer.observe(cluster))
        (seen.remains, seen.silentHosts) = (remains(of: cluster), world.silentHosts)
        seen.found = CreationModel.found(in: world, for: cluster)
        while true {
            switch try check.judge(seen, after: QuorumCheck.patience) {
            case .lost(let remains): return remains
            case .open(let members): for member in members { check.note(examine(member, of: cluster), of: member.name) }
            }
        }
    }

    func survey(_ remains: [MemberRemains], of cluster: EtcdCluster) throws -> RestoreResult {
        try controller.members.perform(.stopReachable, for: cluster)
        var evidence = RecoveryEvidence(
            of: cluster, remains.map { examine($0, of: cluster) }, found: CreationModel.found(in: world, for: cluster),
            silentHosts: world.silentHosts)
        evidence.add(
            controller.store.backups(of: cluster), of: cluster, served: servedIncarnations(of: cluster),
            at: world.life.now)
        let backup = controller.store.backups(of: cluster).first { $0.metadata.name == evidence.backupName }
        for question in evidence.questions {
            let source =
                question.source.map { data(of: $0, in: cluster)?.state.keys } ?? backup.flatMap(world.file)?.keys
            // The model of a change log has no keys.
            guard let source, source.revision >= question.revision,
                let survivor = data(of: question.survivor, in: cluster)?.state.keys
            else { continue }
            evidence.isShared[question] = source.continues(survivor) || survivor.continues(source)
        }
        let result = evidence.result(for: remains)
        if let first = result.choices.first, first.lacksWritesOf.isEmpty, first.revision != nil, !first.isBackup,
            let kept = data(of: first.name, in: cluster)?.state.keys
        {
            for other in evidence.ranked {
                world.life.require(
                    data(of: other.name, in: cluster).map { kept.continues($0.state.keys) } ?? true, .personChooses,
                    "\(first.name) is the default, and lacks writes of \(other.name)")
            }
        }
        return result
    }

    private func examine(_ remains: MemberRemains, of cluster: EtcdCluster) -> RecoveryEvidence.Finding {
        guard remains.hasData, let data = data(of: remains.name, in: cluster) else { return .loss(of: remains) }
        // Every other damage spares the database, or does not stop an etcd without peers.
        let isLogDamaged = data.damage == .corrupt
        guard data.damage == nil || data.id.rawValue.isMultiple(of: 2) else {
            return .loss(of: remains, "its data is damaged")
        }
        let keys = data.state.keys
        var figures = SurvivingData(
            term: isLogDamaged ? 0 : 1, index: isLogDamaged ? 0 : data.state.index, revision: keys.revision,
            keys: Int64(keys.writes.count), hashKV: Int64(keys.writes.last ?? 0))
        figures.isLogDamaged = isLogDamaged
        return .data(figures, of: remains)
    }

    /// The keys of the approved member, from which the new members are created.
    func extract(_ choice: RecoveryChoice, of cluster: EtcdCluster) throws -> Keyspace {
        if choice.isEmpty { return Keyspace() }
        guard let keys = data(of: choice.name, in: cluster)?.state.keys else { throw ModelError("the data is missing") }
        guard keys.revision == choice.revision, Int64(keys.writes.last ?? 0) == choice.hashKV else {
            throw RestoreFailure("DataChanged", "other data than that of \(choice.name) was approved", .over)
        }
        return keys
    }

    // MARK: What is left

    private func remains(of cluster: EtcdCluster) -> [MemberRemains] {
        (cluster.plannedMembers.filter { !$0.isJoining } + cluster.status.learners).map { member in
            var remains = MemberRemains(name: member.name)
            remains.isLearner = cluster.status.hasLearner(named: member.name)
            if let host = world.host(member.hostName), !host.answers {
                remains.silentHost = host.name
            } else if let home = world.home(of: member, in: cluster) {
                (remains.isInPlace, remains.isRunning) = (home.data != nil, home.process != nil)
                remains.trouble = home.process == nil ? home.trouble : nil
            }
            if !remains.hasData, let stored = stored(member.name, of: cluster) {
                (remains.quarantineTime, remains.lastWrite) = (stored.time, stored.time)
            }
            return remains
        }
    }

    /// The newest data of a member; while the cluster is created again, its homes contain copies.
    private func data(of name: String, in cluster: EtcdCluster) -> Home.Data? {
        let home = cluster.hostedMembers.first { $0.name == name }.flatMap { world.home(of: $0, in: cluster) }
        if cluster.status.recovery?.phase != .recovering, home?.host.answers == true, let data = home?.data {
            return data
        }
        return stored(name, of: cluster)?.home.data
    }

    /// The original homes in quarantine on the hosts that answer, the newest first.
    private func originals(of cluster: EtcdCluster) -> [(home: Home, time: Timestamp)] {
        world.hosts.filter(\.answers).flatMap { $0.quarantine.reversed() }.filter {
            !$0.isCopy && $0.home.cluster == cluster.metadata.name
        }
        .map { ($0.home, $0.time) }.sorted { $0.time > $1.time }
    }

    private func stored(_ name: String, of cluster: EtcdCluster) -> (home: Home, time: Timestamp)? {
        let last = servedIncarnations(of: cluster).first
        return originals(of: cluster).first {
            $0.home.name == name && $0.home.incarnation == last && $0.home.data != nil
        }
    }

    private func servedIncarnations(of cluster: EtcdCluster) -> [String] {
        cluster.servedIncarnations(besides: originals(of: cluster).map(\.home.incarnation))
    }
}

import Model

@testable import Plans

/// The facts and effects of ``RestoreStep`` in the world, with the work of each phase.
///
/// `RestoreTests`, `SnapshotRestoreTests` and `DrillTests` hold it to real etcd.
final class RestoreModel {
    /// Where the data comes from.
    struct Source {
        var keys: Keyspace
        var isDamaged = false
        /// Whether its members answer only a user that no record names, so that their files are the proof.
        var needsUser = false
        var leases: Int64 = 0
    }

    /// The backups and sent snapshots by name, besides the backups that the cluster has made.
    var sources: [String: Source] = [:]
    /// The data of the member that a recovery has chosen.
    var extract: (RecoveryChoice, EtcdCluster) throws -> Keyspace = { _, _ in throw ModelError("no data is left") }
    /// The migration that fills the cluster, and the keys of its source.
    var migration: EtcdMigration?
    var migrated = Keyspace()
    var isKubernetes = false
    /// How often a job fails for a reason that passes, in percent.
    var failures = 0
    /// Whether the members get other keys than the snapshot has, which only their verification shows.
    var isToolFaulty = false
    /// The snapshot from which members are created.
    private(set) var staged: Keyspace?

    private unowned let controller: ControllerModel
    /// Whether the data that was created last has been compared with its figures.
    private var isVerified = false
    private var received: Int64 = 0

    /// Makes the controller restore; it keeps this model.
    @discardableResult
    init(_ controller: ControllerModel) {
        self.controller = controller
        controller.features[.restore] = { _, cluster, pass in try self.advance(&cluster, at: pass.now) }
    }

    private var world: World { controller.world }
    private var life: Life { controller.life }

    /// Takes the next step of the restore of a record, like `RestoreExecutor`.
    func advance(_ cluster: inout EtcdCluster, at now: Timestamp) throws -> Outcome? {
        let before = cluster.status.restore?.phase
        let outcome = try controller.rounds(
            &cluster, from: RestoreFacts(ownHost: HostName.own), { RestoreStep.step($0, $1, now: now) }
        ) { effect, cluster, facts in
            do {
                try perform(effect, for: cluster, &facts)
            } catch let killed as ControllerModel.Killed {
                life.count("killed in \(before?.rawValue ?? "Pending")")
                throw killed
            }
        }
        if let restore = cluster.status.restore, restore.phase != before {
            life.count("phase \(restore.phase.rawValue)", "restore: \(restore.phase.rawValue): \(restore.message)")
        }
        return outcome
    }

    /// Gives clients the addresses of a stored record that may serve, and checks what they find there.
    func admitClients() {
        guard let cluster = controller.record else { return }
        let isOpen = cluster.status.restore?.phase == .succeeded
        for member in cluster.plannedMembers {
            guard let home = world.listener(at: member.endpoint), let process = home.process else { continue }
            life.require(!cluster.isDrill, .verified, "\(home.name) of a trial restore listens at its address")
            // The clients of a migration's source get the addresses of the destination only at its end.
            guard isOpen || cluster.spec.restore?.migrationRef == nil else { continue }
            life.require(isOpen && isVerified, .verified, "\(home.name) listens at \(member.endpoint)")
            guard process.launch.isFenced else { continue }
            var launch = process.launch
            launch.isFenced = false
            life.count("a member gets clients without a restart", "\(home.name) gets clients")
            home.process = Home.Process(
                pid: process.pid, launch: launch, startTime: process.startTime, readyTime: process.readyTime,
                connectedSince: process.connectedSince, answers: process.answers, hangs: process.hangs)
        }
    }

    // MARK: Effects

    private func perform(_ effect: RestoreEffect, for cluster: EtcdCluster, _ facts: inout RestoreFacts) throws {
        func views() -> [ProcessView] { Array(controller.members.views(of: cluster).values) }
        switch effect {
        case .read(.migration): facts.migration = migration
        case .read(.receivedBytes):
            received += Int64(life.draw(0...60))
            facts.receivedBytes = received
        case .read(.processes): facts.processes = views()
        case .read(.job(let name)): facts.job = controller.restores.collect(name)
        case .members(.run): try controller.perform(Self.opening(cluster), for: cluster)
        case .members(let effect):
            if effect == .removeStaging { staged = nil }
            if case .quarantineData(_, true) = effect, cluster.status.restore?.replacesData == true {
                life.require(staged != nil, .writesKept, "a complete copy is given up before the next one is staged")
            }
            try controller.perform(effect, for: cluster)
        case .planFence: facts.fence = try fence(for: cluster)
        case .extendFence(let names):
            var joining = cluster
            joining.status.members.removeAll { !names.contains($0.name) }
            facts.fence = (try? fence(for: joining)) ?? [:]
        case .endUpkeep:
            controller.changes.cancelAll()
            facts.isUpkeepOver = true
        case .choose(let plansFence):
            do {
                if cluster.spec.restore?.snapshot == nil { facts.backup = try backup(of: cluster) }
                if plansFence { facts.fence = try fence(for: cluster) }
            } catch {
                facts.failure = error as? RestoreFailure ?? RestoreFailure(delayedBy: error)
            }
        case .start(let name, let restore): start(name, restore, cluster)
        case .askForKubernetes(let name, _):
            controller.restores.start(name) { [unowned self] in
                try interfere()
                return RestoreResult(isKubernetes: isKubernetes)
            }
        case .endJobs:
            facts.areJobsGone = controller.restores.nextEnd == nil || life.chance(70)
            if facts.areJobsGone { controller.restores.cancelAll() }
        // No other process listens on a planned port.
        case .replan: break
        case .planAgain: life.require(false, .modelled, "\(effect)")
        }
        if life.chance(controller.mishaps.kills / 4) { throw ControllerModel.Killed() }
    }

    /// The start at the final addresses, which no client uses before the migration has ended.
    private static func opening(_ cluster: EtcdCluster) -> MemberEffect {
        .runFenced(Dictionary(uniqueKeysWithValues: cluster.plannedMembers.map { ($0.name, $0.endpoint) }))
    }

    func fence(for cluster: EtcdCluster) throws -> [String: String] {
        var fence: [String: String] = [:]
        for member in cluster.plannedMembers {
            let host = try controller.members.host(member.hostName)
            fence[member.name] = "\(member.usesTLS ? "https" : "http")://\(host.address):\(host.allocatePort())"
        }
        try controller.answer()
        return fence
    }

    private func source(_ name: String) throws -> Source {
        guard let source = sources[name] ?? controller.backups.keys[name].map({ Source(keys: $0) }) else {
            throw RestoreFailure("BackupMissing", "\(name) does not exist", .over)
        }
        return source
    }

    private func backup(of cluster: EtcdCluster) throws -> ChosenBackup {
        let name = cluster.spec.restore?.backupRef?.name ?? cluster.spec.restore?.backup ?? ""
        try interfere()
        return ChosenBackup(
            name: name, owner: BackedUpCluster(), storage: BackupStorageSpec(), encryption: nil,
            figures: Self.figures(of: try source(name)))
    }

    private static func figures(of source: Source) -> DataFigures {
        var figures = DataFigures()
        (figures.revision, figures.keys) = (source.keys.revision, Int64(source.keys.writes.count))
        (figures.hashKV, figures.etcdVersion) = (Int64(source.keys.writes.last ?? 0), "3.5.30")
        (figures.authEnabled, figures.leases) = (source.needsUser, source.leases)
        return figures
    }

    private func interfere(_ course: RestoreFailure.Course = .again) throws {
        guard life.chance(failures) else { return }
        life.count("the work of a restore fails")
        throw RestoreFailure("RestoreDelayed", "a disk or a storage fails for a moment", course)
    }

    // MARK: The work of the phases

    private func start(_ name: String, _ restore: ClusterRestoreStatus, _ cluster: EtcdCluster) {
        let isRaise = restore.phase == .fetching && cluster.isRaised(restore)
        let run = restore.phase == .opening ? Self.opening(cluster) : .runFenced(restore.fence)
        let runs = isRaise || [.starting, .opening].contains(restore.phase)
        if restore.phase == .opening { try? controller.members.perform(.stopReachable, for: cluster) }
        if runs { try? controller.members.perform(run, for: cluster) }
        controller.restores.start(name, taking: .milliseconds(runs ? 2600 : 400)) { [unowned self] in
            do {
                try interfere(restore.phase == .restoring ? life.either(.again, .fetchAgain) : .again)
                let serving = runs ? try serve(run, cluster, restore) : []
                return try work(restore, cluster, serving)
            } catch {
                throw error as? RestoreFailure ?? RestoreFailure(delayedBy: error)
            }
        }
    }

    private func work(_ restore: ClusterRestoreStatus, _ cluster: EtcdCluster, _ serving: [Home]) throws
        -> RestoreResult
    {
        switch restore.phase {
        case .fetching where cluster.isRaised(restore):
            let result = stage(Source(keys: serving.first?.data?.state.keys ?? Keyspace()), restore.revisionBump)
            try controller.members.perform(.stop(), for: cluster)
            return result
        case .fetching where cluster.spec.restore?.migrationRef != nil: return stage(Source(keys: migrated), nil)
        case .fetching:
            let bump = cluster.spec.restore?.revisionBump
            if let choice = cluster.recoveredChoice, !choice.isBackup {
                return stage(Source(keys: try extract(choice, cluster)), bump)
            }
            let source = try source(restore.backup)
            if source.isDamaged { throw RestoreFailure("BackupDamaged", "\(restore.backup) is damaged", .over) }
            var result = stage(source, bump)
            if cluster.spec.restore?.snapshot == nil { (result.backup, result.seed) = (result.seed, nil) }
            return result
        case .restoring: try createData(of: cluster)
        case .starting:
            guard !restore.authEnabled else { break }
            // A migration compares its destination with the source itself.
            if cluster.spec.restore?.migrationRef == nil { try verify(serving, restore) } else { isVerified = true }
            return RestoreResult(clusterID: serving.first?.data?.raft.id)
        case .opening: return RestoreResult(clusterID: serving.first?.data?.raft.id)
        case .proving:
            try controller.members.perform(.stop(), for: cluster)
            guard restore.authEnabled else { break }
            try verify(cluster.plannedMembers.compactMap { world.home(of: $0, in: cluster) }, restore)
        case .pending, .following, .succeeded, .failed:
            life.require(false, .modelled, "work in phase \(restore.phase.rawValue)")
        }
        return RestoreResult()
    }

    private func stage(_ source: Source, _ bump: Int64?) -> RestoreResult {
        var raised = source
        raised.keys = source.keys.raised(by: bump ?? 0)
        staged = raised.keys
        let replayed = raised.keys == source.keys ? nil : Self.figures(of: raised)
        return RestoreResult(seed: Self.figures(of: source), replayed: replayed, revisionBump: bump)
    }

    /// A directory with other data is made again, because no member can have used it.
    private func createData(of cluster: EtcdCluster) throws {
        guard var keys = staged else { throw RestoreFailure("RestoreDelayed", "no snapshot is staged", .fetchAgain) }
        if isToolFaulty { keys.writes.append(0) }
        isVerified = false
        let peers = cluster.plannedMembers.map { MemberPeer(name: $0.name, url: $0.peerURL) }
        for member in cluster.plannedMembers {
            let host = try controller.members.host(member.hostName)
            let home = host.claim(member.name, of: cluster.status.incarnation)
            if host.isDiskFull || home.process != nil { throw ModelError("the data of \(home.name) cannot be written") }
            if home.data?.state.index == 1 { home.data = nil }
            world.createData(in: home, peers: peers, keys: keys)
            world.raft(token: home.incarnation, peers: peers).state.keys = keys
        }
    }

    /// The members that serve: all of them, or a quorum in a failover.
    private func serve(_ run: MemberEffect, _ cluster: EtcdCluster, _ restore: ClusterRestoreStatus) throws -> [Home] {
        try controller.members.perform(run, for: cluster)
        let serving = cluster.plannedMembers.compactMap { world.home(of: $0, in: cluster) }.filter(\.serves)
        let isFailover = migration?.spec.goal == .failedOver && !cluster.isRaised(restore)
        guard serving.count == cluster.plannedMembers.count || isFailover && !serving.isEmpty else {
            throw RestoreFailure("MembersDoNotServe", "\(serving.count) restored members serve", .again)
        }
        return serving
    }

    private func verify(_ homes: [Home], _ restore: ClusterRestoreStatus) throws {
        for home in homes {
            let found = Self.figures(of: Source(keys: home.data?.state.keys ?? Keyspace()))
            guard (found.revision, found.keys, found.hashKV) == (restore.revision, restore.keys, restore.hashKV) else {
                throw RestoreFailure("ProofFailed", "\(home.name) has other keys than the backup", .over)
            }
        }
        isVerified = true
    }
}

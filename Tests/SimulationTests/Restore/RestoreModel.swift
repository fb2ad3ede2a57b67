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
        var needsUser = false
        var leases: Int64 = 0
    }

    /// The snapshots that users send, by name.
    var snapshots: [String: Source] = [:]
    /// Whether the members of backups and snapshots answer only a user that no record names, so that files are the proof.
    var needsUser = false
    /// The number of leases in backups and snapshots.
    var leases: Int64 = 0
    /// A migration that is only a script, with the keys of its source; it stands in place of those in the store.
    var migration: EtcdMigration?
    var migrated = Keyspace()
    /// How often a job fails for a reason that passes, in percent.
    var failures = 0
    /// Whether the members get other keys than the snapshot has, which only their verification shows.
    var isToolFaulty = false
    /// The snapshots from which members are created, by the name of their cluster.
    private(set) var staged: [String: Keyspace] = [:]

    private unowned let controller: ControllerModel
    /// The incarnations whose data, as it was created last, has been compared with its figures.
    private var verified: Set<String> = []
    private var received: Int64 = 0

    init(_ controller: ControllerModel) { self.controller = controller }

    private var world: World { controller.world }
    private var life: Life { controller.life }

    /// Gives clients the addresses of a stored record that may serve, and checks what they find there.
    func admitClients(of cluster: EtcdCluster) {
        guard cluster.status.restore != nil || cluster.spec.restore != nil else { return }
        let isVerified = verified.contains(cluster.status.incarnation)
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

    fileprivate func perform(_ effect: RestoreEffect, for cluster: EtcdCluster, _ facts: inout RestoreFacts) throws {
        let jobs = controller.clusters.restores[cluster]
        func views() -> [ProcessView] { Array(controller.members.views(of: cluster).values) }
        switch effect {
        case .read(.migration): facts.migration = migration(of: cluster)
        case .read(.receivedBytes):
            received += Int64(life.draw(0...60))
            facts.receivedBytes = received
        case .read(.processes): facts.processes = views()
        case .read(.job(let name)): facts.job = jobs.collect(name)
        case .members(.run): try controller.members.performInPass(Self.opening(cluster), for: cluster)
        case .members(let effect):
            if effect == .removeStaging { staged[cluster.metadata.name] = nil }
            if case .quarantineData(_, true) = effect, cluster.status.restore?.replacesData == true {
                life.require(
                    staged[cluster.metadata.name] != nil, .writesKept,
                    "a complete copy is given up before the next one is staged")
            }
            try controller.members.performInPass(effect, for: cluster)
        case .planFence: facts.fence = try fence(for: cluster)
        case .extendFence(let names):
            var joining = cluster
            joining.status.members.removeAll { !names.contains($0.name) }
            facts.fence = (try? fence(for: joining)) ?? [:]
        case .endUpkeep:
            controller.clusters.changes[cluster].cancelAll()
            for inspection in controller.store.inspections.all
            where inspection.metadata.ownerReferences.contains(where: { $0.uid == cluster.metadata.uid }) {
                controller.store.inspections.delete(inspection.metadata.name)
            }
            facts.isUpkeepOver = true
        case .choose(let plansFence):
            do {
                if cluster.spec.restore?.snapshot == nil { facts.backup = try backup(of: cluster) }
                if plansFence { facts.fence = try fence(for: cluster) }
            } catch {
                facts.failure = error as? RestoreFailure ?? RestoreFailure(delayedBy: error)
            }
        case .start(let name, let restore): start(name, restore, cluster)
        case .endJobs:
            facts.areJobsGone = jobs.nextEnd == nil || life.chance(70)
            if facts.areJobsGone { jobs.cancelAll() }
        // No other process listens on a planned port.
        case .replan: break
        case .planAgain: life.require(false, .modelled, "\(effect)")
        }
    }

    private func migration(of cluster: EtcdCluster) -> EtcdMigration? {
        migration ?? cluster.spec.restore?.migrationRef.flatMap { controller.store.migrations[$0.name] }
    }

    /// A snapshot of the source of the migration that fills a cluster.
    private func seed(for cluster: EtcdCluster) throws -> Keyspace {
        guard migration == nil else { return migrated }
        guard let source = migration(of: cluster).flatMap({ controller.store.clusters[$0.spec.sourceRef.name] }) else {
            throw ModelError("the source has no record")
        }
        return try controller.connect(to: source).state.keys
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
        var source = try snapshots[name] ?? Source(find(name).file)
        (source.needsUser, source.leases) = (needsUser, leases)
        return source
    }

    private func find(_ backup: String) throws -> (file: ModelStorage.File, storage: ModelStorage) {
        for storage in world.storages {
            guard let file = storage.file(backup) else { continue }
            try storage.requireAnswer()
            return (file, storage)
        }
        throw RestoreFailure("BackupMissing", "\(backup) does not exist", .over)
    }

    func backup(of cluster: EtcdCluster) throws -> ClusterRestoreStatus {
        let latest = cluster.spec.restore?.cluster?.incarnation.flatMap { incarnation in
            world.storage(cluster.spec.restore?.storage).files.last { $0.owner.incarnation == incarnation }
        }
        let wanted = cluster.spec.restore?.backupRef?.name ?? cluster.spec.restore?.backup ?? latest?.name ?? ""
        let name = controller.store.backups[wanted]?.storedName ?? wanted
        try interfere()
        let (file, storage) = try find(name)
        var choice = ClusterRestoreStatus()
        choice.backup = name
        choice.cluster = file.owner
        choice.storage = storage.spec
        choice.figures = Self.figures(of: try source(name))
        return choice
    }

    private static func figures(of source: Source) -> DataFigures {
        var figures = DataFigures()
        (figures.revision, figures.keys) = (source.keys.revision, Int64(source.keys.writes.count))
        (figures.hashKV, figures.etcdVersion) = (Int64(source.keys.writes.last ?? 0), "3.5.30")
        (figures.authEnabled, figures.leases) = (source.needsUser || source.keys.users.isEnabled, source.leases)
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
        controller.clusters.restores[cluster].start(name, taking: .milliseconds(runs ? 2600 : 400)) { [unowned self] in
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
            let result = stage(
                Source(keys: serving.first?.data?.state.keys ?? Keyspace()), restore.revisionBump, for: cluster)
            try controller.members.perform(.stop(), for: cluster)
            return result
        case .fetching where cluster.spec.restore?.migrationRef != nil:
            return stage(Source(keys: try seed(for: cluster)), nil, for: cluster)
        case .fetching:
            let bump = cluster.spec.restore?.revisionBump
            if let choice = cluster.recoveredChoice, !choice.isBackup {
                return stage(
                    Source(keys: try Remains(controller: controller).extract(choice, of: cluster)), bump, for: cluster)
            }
            let source = try source(restore.backup)
            if source.isDamaged { throw RestoreFailure("BackupDamaged", "\(restore.backup) is damaged", .over) }
            return stage(source, bump, for: cluster)
        case .restoring: try createData(of: cluster)
        case .starting:
            if cluster.mayRecoverFormerUsers {
                try controller.users.renew(in: cluster, behind: restore.fence, hasUsers: restore.authEnabled)
            }
            // The password in the Secret can be newer than the backup.
            let users = serving.first?.data?.state.keys.users ?? Users()
            let isLoggedIn = users.isEnabled && controller.connections.client(of: cluster).isLoggedIn(by: users)
            let isMigrated = cluster.spec.restore?.migrationRef != nil
            guard !restore.authEnabled || isLoggedIn || isMigrated else { break }
            // A migration compares its destination with the source itself.
            if !isMigrated { try verify(serving, restore) }
            verified.insert(cluster.status.incarnation)
            return RestoreResult(clusterID: serving.first?.data?.raft.id)
        case .opening: return RestoreResult(clusterID: serving.first?.data?.raft.id)
        case .proving:
            try controller.members.perform(.stop(), for: cluster)
            guard restore.authEnabled else { break }
            try verify(cluster.plannedMembers.compactMap { world.home(of: $0, in: cluster) }, restore)
            verified.insert(cluster.status.incarnation)
        case .pending, .following, .succeeded, .failed:
            life.require(false, .modelled, "work in phase \(restore.phase.rawValue)")
        }
        return RestoreResult()
    }

    private func stage(_ source: Source, _ bump: Int64?, for cluster: EtcdCluster) -> RestoreResult {
        var raised = source
        raised.keys = source.keys.raised(by: bump ?? 0)
        staged[cluster.metadata.name] = raised.keys
        let replayed = raised.keys == source.keys ? nil : Self.figures(of: raised)
        return RestoreResult(seed: Self.figures(of: source), replayed: replayed, revisionBump: bump)
    }

    /// A directory with other data is made again, because no member can have used it.
    private func createData(of cluster: EtcdCluster) throws {
        guard var keys = staged[cluster.metadata.name] else {
            throw RestoreFailure("RestoreDelayed", "no snapshot is staged", .fetchAgain)
        }
        if isToolFaulty { keys.writes.append(0) }
        verified.remove(cluster.status.incarnation)
        let peers = cluster.plannedMembers.map { MemberPeer(name: $0.name, url: $0.peerURL) }
        for member in cluster.plannedMembers {
            let host = try controller.members.host(member.hostName)
            let home = host.claim(member.name, of: cluster)
            if host.isDiskFull || home.process != nil { throw ModelError("the data of \(home.name) cannot be written") }
            if home.data?.state.index == 1 { home.data = nil }
            world.createData(in: home, peers: peers, keys: keys)
            world.raft(for: home, peers: peers).state.keys = keys
        }
    }

    /// The members that serve: all of them, or a quorum in a failover.
    private func serve(_ run: MemberEffect, _ cluster: EtcdCluster, _ restore: ClusterRestoreStatus) throws -> [Home] {
        try controller.members.perform(run, for: cluster)
        // A member whose host was silent when the others were stopped still runs at its private address.
        let serving = cluster.plannedMembers.compactMap { member in
            restore.phase == .opening ? world.listener(at: member.endpoint) : world.home(of: member, in: cluster)
        }.filter(\.serves)
        let isFailover = migration(of: cluster)?.givesUpSource == true && !cluster.isRaised(restore)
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
    }
}

extension RestoreModel.Source {
    fileprivate init(_ file: ModelStorage.File) { self.init(keys: file.keys, isDamaged: !file.isRestorable) }
}

extension ModelledStage where Facts == RestoreFacts {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> RestoreFacts {
        RestoreFacts(ownHost: HostName.own)
    }
}

extension RestoreStage: ModelledStage {
    static func perform(
        _ effect: RestoreEffect, for cluster: EtcdCluster, noting facts: inout RestoreFacts,
        _ controller: ControllerModel
    ) throws {
        do {
            try controller.restores.perform(effect, for: cluster, &facts)
            if controller.life.chance(controller.mishaps.kills / 4) { throw ControllerModel.Killed() }
        } catch let killed as ControllerModel.Killed {
            controller.life.count("killed in \(cluster.status.restore?.phase.rawValue ?? "Pending")")
            throw killed
        }
    }
}

extension UnreadSourceStage: ModelledStage {
    static func perform(
        _ effect: RestoreEffect, for cluster: EtcdCluster, noting facts: inout RestoreFacts,
        _ controller: ControllerModel
    ) throws {
        try RestoreStage.perform(effect, for: cluster, noting: &facts, controller)
    }
}

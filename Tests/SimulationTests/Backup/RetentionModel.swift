import Model

@testable import Plans

/// Performs the actions of retention, and what `lodestone backup prune` asks for.
final class RetentionModel {
    private static let job = "listing"

    private unowned let controller: ControllerModel
    private let listings: Board<Never, RetentionListing>

    init(_ controller: ControllerModel) {
        self.controller = controller
        listings = controller.addBoard(waking: controller.clusters.loop)
    }

    private var life: Life { controller.life }
    private var backups: Table<EtcdBackup> { controller.store.backups }

    func listing(of cluster: EtcdCluster) -> JobState<Never, RetentionListing> { listings[cluster].peek(Self.job) }

    func collectListing(of cluster: EtcdCluster) { _ = listings[cluster].collect(Self.job) }

    func apply(_ action: RetentionAction, for cluster: EtcdCluster) {
        switch action {
        case .dropFailure(let record):
            life.require(record.status.phase == .failed, .backupKept, "the record of \(record.name) is dropped")
            backups.delete(record.name)
        case .list(let present, let former, let names, let policy):
            listings[cluster].start(Self.job) { [unowned self] in
                var listing = try list(names, in: present, and: former, by: policy, of: cluster)
                listing.time = life.now
                return listing
            }
        case .keep(let record, _):
            life.count("kept", "\(record.name) is kept for now")
            backups.edit(record.name) { $0.metadata.annotations = record.metadata.annotations }
        case .remove(let record, let news):
            life.count("pruned", news)
            remove(record)
        }
    }

    /// Asks the controller what a policy removes, like `RetentionAdviser`, and deletes that, as the command does.
    func prune(_ cluster: EtcdCluster, keeping retention: BackupRetention?) {
        life.count("a prune is requested", "USER the backups are pruned")
        let schedule = ScheduleFacts(of: cluster, in: controller.store, at: life.now)
        let question = RequestedRetention(retention, of: cluster, schedule, at: life.now)
        guard controller.isRunning, case .list(let present, let former, let names, let policy) = question.listing,
            let listing = try? list(names, in: present, and: former, by: policy, of: cluster)
        else { return }
        for name in question.verdict(listing, clusters: controller.store.clusters.all, at: life.now).removed {
            guard var record = backups[name] else { continue }
            life.count("pruned on request", "\(name) is pruned on request")
            record.spec.deletionPolicy = .delete
            remove(record)
        }
    }

    private func remove(_ record: EtcdBackup) {
        controller.backups.promises.checkPruning(of: record)
        backups.edit(record.name) { $0.spec = record.spec }
        backups.delete(record.name)
    }

    private func list(
        _ names: Set<String>, in present: BackupStorageSpec, and former: [BackupStorageSpec],
        by policy: BackupRetention, of cluster: EtcdCluster
    ) throws
        -> RetentionListing
    {
        let others = former.map { try? controller.world.storage($0).list() }
        let files = try controller.world.storage(present).list() + others.compactMap(\.self).joined()
        var listing = RetentionListing()
        listing.isPartial = others.contains { $0 == nil }
        for file in files.filter({ names.contains($0.name) }).sorted(by: { $1.figures.isOlder(than: $0.figures) }) {
            listing.stored.append(file.figures)
            listing.kept[file.name] = file.lockedUntil
        }
        life.note("the storages list \(listing.stored.count) backups")
        let inUse = BackupsInUse(of: cluster, by: controller.store.clusters.all)
        while let name = listing.survivor(by: RetentionPolicy(policy), besides: inUse, at: life.now) {
            if files.contains(where: { $0.name == name && $0.isRestorable }) { return listing }
            listing.reject(name)
        }
        listing.isUnproven = true
        return listing
    }
}

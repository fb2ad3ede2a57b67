import Model

@testable import Plans

/// The facts and effects of ``SuccessionStep``, like `SuccessionReader` and its worker.
struct SuccessionModel {
    unowned let controller: ControllerModel

    private var store: RecordStore { controller.store }

    func perform(_ effect: SuccessionEffect, for cluster: EtcdCluster, noting facts: inout SuccessionFacts) throws {
        do {
            switch effect {
            case .findSource: facts.source = try source(of: cluster)
            case .readHeritage(let source):
                guard let stored = store.clusters[cluster.metadata.name] else { throw ModelError("the record is gone") }
                let available = Set(source.settings.secrets.filter { store.secrets[$0] != nil })
                facts.heritage = Heritage(stored: stored, settings: source.settings.limited(to: available))
            case .store(let copy, _, let source):
                if let problem = copy.validate().first {
                    throw RestoreFailure("SettingsInvalid", "the settings of \(source): \(problem)", .again)
                }
                store.clusters.edit(copy.metadata.name) { $0 = copy }
            case .reviewUpgrade(let version):
                var upgraded = cluster
                upgraded.spec.version = version
                let outline = UpgradeOutline(upgraded, replacing: cluster, installed: World.installed)
                facts.upgradeRefusal = outline?.refusal?.description
            case .passAuthority(let source, _): facts.needsNewAuthority = !passAuthority(of: source, to: cluster)
            case .passUsers(let source), .passRootPasswords(let source):
                guard controller.users.book(of: cluster) == nil, var book = controller.users.book(of: source) else {
                    return
                }
                book.applied = ""
                controller.users.write(book, of: cluster)
            }
        } catch let failure as RestoreFailure where facts.toleratesFailure {
            facts.failure = failure
        }
    }

    private func source(of cluster: EtcdCluster) throws -> CopySource? {
        if let snapshot = cluster.spec.restore?.snapshot {
            return CopySource(name: snapshot.title, settings: SourceSettings())
        }
        guard let restore = cluster.spec.restore, restore.migrationRef == nil else {
            guard let migration = CopySource.migration(to: cluster, among: store.migrations.all) else { return nil }
            let record = store.clusters[migration.spec.sourceRef.name]
            return CopySource(of: migration, record: record, gateways: store.gateways.all)
        }
        let name = try controller.restores.backup(of: cluster).backup
        let owner = store.backups.all.first { $0.storedName == name }?.spec.clusterRef.name ?? ""
        if let record = store.clusters[owner], record.metadata.uid != cluster.metadata.uid {
            return CopySource(name: owner, settings: SourceSettings(of: record), record: record)
        }
        // The last state of a deleted record stands for the manifest.
        let last = store.clusters.deleted.last { $0.metadata.name == owner }
        var source = CopySource(name: owner, settings: last.map(SourceSettings.init(of:)) ?? SourceSettings())
        source.networkEndpoint = last?.networkEndpoint
        return source
    }

    /// Returns whether the copy has an authority afterwards.
    private func passAuthority(of source: EtcdCluster?, to cluster: EtcdCluster) -> Bool {
        let own = controller.certificates.book(of: cluster)
        guard var book = source.flatMap(controller.certificates.book) else { return own != nil }
        book.former += (own?.trusted ?? []).filter { !book.trusted.contains($0) }
        controller.certificates.write(book, of: cluster)
        controller.life.count("an authority is passed on")
        return true
    }
}

extension ModelledStage where Facts == SuccessionFacts, Effect == SuccessionEffect {
    static func perform(
        _ effect: SuccessionEffect, for cluster: EtcdCluster, noting facts: inout SuccessionFacts,
        _ controller: ControllerModel
    ) throws {
        try SuccessionModel(controller: controller).perform(effect, for: cluster, noting: &facts)
    }

    static func isRoutine(_ effect: SuccessionEffect) -> Bool { effect == .findSource }
}

extension InheritanceStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> SuccessionFacts { SuccessionFacts() }
}

extension SuccessionStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> SuccessionFacts {
        SuccessionFacts(toleratesFailure: true)
    }
}

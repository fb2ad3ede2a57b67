import Model

@testable import Plans

/// Reads the storages of a new cluster, like `BootstrapSurveyor`.
extension BootstrapStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in _: ClusterPass, _ controller: ControllerModel) -> BootstrapFacts {
        BootstrapFacts(isDestination: CopySource.migration(to: cluster, among: controller.store.migrations.all) != nil)
    }

    static func perform(
        _ effect: BootstrapEffect, for cluster: EtcdCluster, noting facts: inout BootstrapFacts,
        _ controller: ControllerModel
    ) throws {
        switch effect {
        case .survey: facts.survey = survey(for: cluster, controller)
        case .requireNoLeftovers: try CreationModel.requireNoLeftovers(of: cluster, controller)
        }
    }

    private static func survey(for cluster: EtcdCluster, _ controller: ControllerModel) -> BootstrapSurvey {
        var survey = BootstrapSurvey(at: controller.life.now)
        guard let policy = cluster.spec.backup else { return survey }
        let known = controller.store.backups.all.map(\.status.incarnation)
        for (copy, place) in zip([""] + policy.copies.map(\.name), policy.storages) {
            let storage = controller.world.storage(place.storage)
            guard storage.trouble != .unavailable else {
                survey.failures.append(.init(field: "\(place.field)", problem: "the storage does not answer"))
                continue
            }
            survey.locations.append(storage.spec.argument)
            let files = storage.files.filter { $0.hasManifest && $0.owner.name == cluster.metadata.name }
            for name in Set(files.compactMap(\.owner.incarnation)).sorted() {
                let own = files.filter { $0.owner.incarnation == name }
                let times = own.map(\.writeTime).sorted()
                var stored = StoredIncarnation(name, period: times[0]...times[times.count - 1])
                stored.revision = own.map(\.keys.revision).max() ?? 0
                stored.writes = times
                stored.location = storage.spec.argument
                stored.copy = copy
                stored.isKnown = known.contains(name)
                survey.found.append(stored)
            }
        }
        return survey
    }
}

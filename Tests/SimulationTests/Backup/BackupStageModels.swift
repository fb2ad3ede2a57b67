import Model

@testable import Plans

extension ScheduleStage: ModelledStage {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, _ controller: ControllerModel) -> ScheduleFacts {
        ScheduleFacts(controller.store.backups(of: cluster), of: cluster, defaultDirectory: "/default", at: pass.now)
    }

    static func perform(
        _ effect: ScheduleEffect, for _: EtcdCluster, noting _: inout ScheduleFacts, _ controller: ControllerModel
    ) {
        if case .create(let backup) = effect { controller.store.backups.create(backup) }
    }

    static func isRoutine(_: ScheduleEffect) -> Bool { true }
}

extension RetentionStage: ModelledStage {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) -> RetentionFacts? { nil }

    static func perform(_: ScheduleEffect, for _: EtcdCluster, noting _: inout RetentionFacts?, _: ControllerModel) {}
}

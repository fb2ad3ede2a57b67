import Model

@testable import Plans

/// A stage of a cluster's pass with its model, which reads and performs in the world what its worker does in the controller.
protocol ModelledStage: ClusterStage, ModelledStages {
    static func facts(of cluster: EtcdCluster, in pass: ClusterPass, _ controller: ControllerModel) throws -> Facts

    static func perform(
        _ effect: Effect, for cluster: EtcdCluster, noting facts: inout Facts, _ controller: ControllerModel) throws

    /// Whether most passes have this effect, so that the model itself decides when the controller is killed after it.
    static func isRoutine(_ effect: Effect) -> Bool
}

extension ModelledStage {
    static var models: [any ModelledStage.Type] { [Self.self] }

    static func isRoutine(_: Effect) -> Bool { false }

    static func run(_ driver: inout ClusterDriver, _ controller: ControllerModel) throws -> Outcome? {
        try controller.run(
            Self.self, &driver.cluster, &driver.pass, isRoutine: isRoutine,
            facts: { try facts(of: $0, in: $1, controller) },
            perform: { try perform($0, for: $1, noting: &$2, controller) })
    }
}

extension ModelledStage where Facts == Void {
    static func facts(of _: EtcdCluster, in _: ClusterPass, _: ControllerModel) {}
}

extension ModelledStage where Effect == Never {
    static func perform(_: Never, for _: EtcdCluster, noting _: inout Facts, _: ControllerModel) {}
}

/// Stages of which each has a model; `ClusterMode.All.models` does not compile if one has none.
protocol ModelledStages: ClusterStages {
    static var models: [any ModelledStage.Type] { get }
}

extension Stages: ModelledStages where repeat each Part: ModelledStages {
    static var models: [any ModelledStage.Type] {
        var models: [any ModelledStage.Type] = []
        for part in repeat (each Part).self { models += part.models }
        return models
    }
}

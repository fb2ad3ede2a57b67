package import Model

/// A stage of the pass over a cluster; ``ClusterMode`` lists them.
package protocol ClusterStage: Stage, ClusterStages where Record == EtcdCluster, Pass == ClusterPass {
    /// Whether the pass continues in the mode that the cluster has after this stage.
    ///
    /// What other stages change, such as a hibernation that begins, must be stored before it has an effect.
    static var mayChangeMode: Bool { get }
}

extension ClusterStage {
    package static var mayChangeMode: Bool { false }
    package static var stages: [any ClusterStage.Type] { [Self.self] }
}

/// One stage, or a list of them.
package protocol ClusterStages: SendableMetatype {
    static var stages: [any ClusterStage.Type] { get }
}

/// Stages in their order.
///
/// The list is a type, so that the compiler can demand a worker and a model for each stage in it.
package struct Stages<each Part: ClusterStages>: ClusterStages {
    package static var stages: [any ClusterStage.Type] {
        var stages: [any ClusterStage.Type] = []
        for part in repeat (each Part).self { stages += part.stages }
        return stages
    }
}

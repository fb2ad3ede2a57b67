package import Model

/// Shows the retirement of a Local cluster in its backup storages, which outlive the controller.
///
/// Otherwise a new controller would restore the retired cluster beside its successor. The members of an Imported cluster
/// keep their freeze themselves. `spec.paused` does not delay a mark, because it does not delay the move either.
package enum RetirementMarkStage: ClusterStage {
    /// What the storages are to show.
    package struct Order: Equatable, Sendable {
        package let incarnation: String
        package let isRetired: Bool

        /// The order for a record; nil if it has never had a mark, or has taken it back.
        package init?(for cluster: EtcdCluster) {
            guard let incarnation = cluster.status.markedIncarnation else { return nil }
            self.incarnation = incarnation
            isRetired = cluster.needsRetirementMark
        }
    }

    /// The job for the present order and spec; its success stays until one of them changes.
    package typealias Facts = JobState<Never, Void>

    package static func step(_ cluster: EtcdCluster, _ job: Facts, in _: inout ClusterPass) -> Step<EtcdCluster, Order>
    {
        var step: Step<EtcdCluster, Order> = Step(cluster)
        if cluster.needsRetirementMark, cluster.status.markedIncarnation == nil {
            step.record.status.markedIncarnation = cluster.acceptedIncarnation
            step.next = .again(after: .zero, because: "the mark of the retirement is stored before it is made")
            return step
        }
        guard let order = Order(for: cluster) else { return step }
        switch job {
        case .waiting, .running: break
        case .succeeded: if !order.isRetired { step.record.status.markedIncarnation = nil }
        case .absent, .cancelled: step.effects = [order]
        case .failed(let error):
            let state: String = order.isRetired ? "is retired" : "serves again"
            step.warning(
                "RetirementNotMarked", "a backup storage does not show yet that the cluster \(state): \(error)")
            step.effects = [order]
        }
        return step
    }
}

extension EtcdCluster {
    fileprivate var needsRetirementMark: Bool {
        status.retirement.map { $0.state != .releasing } ?? false && spec.backup != nil
    }
}

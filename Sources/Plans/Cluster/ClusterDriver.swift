package import Model

/// Takes a cluster through the stages of its mode; a ``StageDriver`` takes it through each of them.
package struct ClusterDriver {
    /// The copy of the record on which the stages work.
    ///
    /// It has the applied spec, with the TLS that other hosts need, the values of the autopilot and the restore that
    /// `spec.bootstrap` has chosen, and it can have the phase `Standby`.
    package var cluster: EtcdCluster
    package var pass: ClusterPass
    private let stored: EtcdCluster
    private var mode: ClusterMode
    private var stages: [any ClusterStage.Type]
    /// How many of the stages have begun.
    private var position: Int = 0

    package init(over stored: EtcdCluster, at now: Timestamp) {
        self.stored = stored
        pass = ClusterPass(over: stored, at: now)
        cluster = stored
        if stored.spec.autopilot != nil { cluster.spec = stored.appliedSpec }
        if stored.metadata.deletionTimestamp == nil, stored.spec.tls == nil, let tls = stored.appliedTLS {
            cluster.spec.tls = tls
        }
        if stored.isRebuilt { cluster.spec.restore = stored.appliedRestore }
        mode = ClusterMode(of: cluster)
        stages = mode.stages
    }

    /// The next stage, unless the last one has ended the pass; nil after the last one.
    package mutating func next() -> (any ClusterStage.Type)? {
        if position > 0, stages[position - 1].mayChangeMode { enter(ClusterMode(of: cluster)) }
        if let last = pass.lastSkipped, let index = stages.firstIndex(where: { $0 == last }) {
            position = max(position, index + 1)
        }
        pass.lastSkipped = nil
        guard position < stages.count else { return nil }
        position += 1
        return stages[position - 1]
    }

    /// The record to store, however far the pass came; its spec is the stored one.
    package var result: EtcdCluster {
        var cluster: EtcdCluster = cluster
        ClusterReadiness.conclude(&cluster, stored: stored.status.conditions[.ready], at: pass.now)
        var record: EtcdCluster = stored
        if record.metadata != cluster.metadata { record.metadata = cluster.metadata }
        record.status = cluster.status
        // Only these modes have planned work.
        if record.status.disruption != nil, ![.serving, .imported, .following].contains(ClusterMode(of: cluster)) {
            record.status.disruption = nil
        }
        return record
    }

    /// Continues in another mode, after the stages with which both begin.
    private mutating func enter(_ next: ClusterMode) {
        guard next != mode else { return }
        let taken: ArraySlice<any ClusterStage.Type> = stages.prefix(position)
        mode = next
        stages = next.stages
        position = zip(taken, stages).prefix { $0.0 == $0.1 }.count
    }
}

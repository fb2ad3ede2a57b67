package import Model

/// Shows the deletion, and cancels the running work on the members.
///
/// The record of a Local cluster stays until the members are stopped and their data is quarantined.
package enum DeletionStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _: Void, in pass: inout ClusterPass) -> Step<
        EtcdCluster, ShutdownEffect
    > {
        var step: Step<EtcdCluster, ShutdownEffect> = Step(cluster)
        step.record.status.phase = .deleting
        guard step.record.metadata.finalizers.contains(EtcdCluster.finalizer) else {
            step.next = .settled
            return step
        }
        step.record.status.lastOperation = LastOperation(
            type: "Delete", state: "Processing", description: "stopping the members", at: pass.now)
        step.record.status.conditions.set(
            Condition(.ready, .false, reason: "Deleting", message: "the record is being deleted"), at: pass.now,
            generation: step.record.metadata.generation)
        step.effects = [.cancelJobs]
        return step
    }
}

/// Stops the members, and quarantines or deletes their data.
package enum DisposalStage: ClusterStage {
    package struct Facts {
        /// Whether a job on the members has not ended yet.
        let hasJobs: Bool
        let silentHosts: [String]

        package init(hasJobs: Bool, silentHosts: [String]) {
            self.hasJobs = hasJobs
            self.silentHosts = silentHosts
        }
    }

    package static func step(_ cluster: EtcdCluster, _ facts: Facts, in pass: inout ClusterPass) -> Step<
        EtcdCluster, ShutdownEffect
    > {
        var step: Step<EtcdCluster, ShutdownEffect> = Step(cluster)
        pass.silentHosts = facts.silentHosts
        guard !facts.hasJobs else {
            step.next = .again(after: .milliseconds(200), because: "the running work on the members is being cancelled")
            return step
        }
        // Without its members the recording would fail.
        step.effects = [
            .endChangeLog, .members(.stop()), .members(.removeStaging), .members(.disposeOfData), .forgetCertificates,
        ]
        if cluster.spec.deletionPolicy == .retain, !cluster.isDrill { step.effects.append(.keepUsers) }
        return step
    }

    /// Shows why the record cannot be deleted yet.
    package static func step(_ cluster: EtcdCluster, after error: any Error, in pass: inout ClusterPass) -> Step<
        EtcdCluster, Never
    > {
        var step: Step<EtcdCluster, Never> = Step(cluster, failing: error)
        guard !(error is CancellationError) else { return step }
        let now: Timestamp = pass.now
        let message: String = pass.namingSilentHosts(
            of: cluster, after: "EtcdCluster \(cluster.displayName) cannot be deleted: \(error)", work: "deletion",
            risk: "which may hold data")
        step.record.status.lastOperation = LastOperation(type: "Delete", state: "Error", description: message, at: now)
        step.record.status.lastOperation?.awaitedHosts = pass.awaitedHosts(of: cluster)
        step.error("DeletionBlocked", message, at: now)
        // Some members may have been stopped, and nothing observes the others any more.
        guard step.record.status.conditions[.available]?.status == .true else { return step }
        step.record.status.conditions.set(
            Condition(.available, .unknown, reason: "Deleting", message: "the members are being stopped"), at: now,
            generation: step.record.metadata.generation)
        return step
    }
}

/// Lets the record go.
package enum ReleaseStage: ClusterStage {
    package static func step(_ cluster: EtcdCluster, _: Void, in _: inout ClusterPass) -> Step<EtcdCluster, Never> {
        var step: Step<EtcdCluster, Never> = Step(cluster)
        step.record.metadata.finalizers.removeAll { $0 == EtcdCluster.finalizer }
        return step
    }
}

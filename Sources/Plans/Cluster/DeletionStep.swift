import Model

/// How a Local cluster is deleted: its record stays until the members are stopped and their data is quarantined.
enum DeletionStep {
    static func begin(_ step: inout ClusterStep.Result, at now: Timestamp) {
        step.record.status.phase = .deleting
        guard step.record.metadata.finalizers.contains(EtcdCluster.finalizer) else {
            step.next = .settled
            return
        }
        step.record.status.lastOperation = LastOperation(
            type: "Delete", state: "Processing", description: "stopping the members", at: now)
        step.record.status.conditions.set(
            Condition(.ready, .false, reason: "Deleting", message: "the record is being deleted"), at: now,
            generation: step.record.metadata.generation)
        step.effects = [.cancelJobs]
    }

    static func dispose(_ step: inout ClusterStep.Result, hasJobs: Bool) {
        guard !hasJobs else {
            step.next = .again(after: .milliseconds(200), because: "the running work on the members is being cancelled")
            return
        }
        // Without its members the recording would fail.
        step.effects = [
            .endChangeLog, .members(.stop()), .members(.removeStaging), .members(.disposeOfData), .forgetCertificates,
        ]
    }

    /// Shows why the record cannot be deleted yet.
    static func show(_ error: any Error, _ step: inout ClusterStep.Result, _ pass: ClusterPass) {
        let now = pass.now
        var message = "EtcdCluster \(step.record.displayName) cannot be deleted: \(error)"
        for host in step.record.hostedMembers.byHost.map(\.name) where pass.silentHosts.contains(host) {
            message =
                "\(message.withoutFullStop). The deletion waits for machine \(host), which may hold data. If it never "
                + "returns, run `lodestone host remove \(host) --force`"
        }
        step.record.status.lastOperation = LastOperation(type: "Delete", state: "Error", description: message, at: now)
        step.error("DeletionBlocked", message, at: now)
        // Some members may have been stopped, and nothing observes the others any more.
        guard step.record.status.conditions[.available]?.status == .true else { return }
        step.record.status.conditions.set(
            Condition(.available, .unknown, reason: "Deleting", message: "the members are being stopped"), at: now,
            generation: step.record.metadata.generation)
    }
}

package import Model

extension EtcdCluster {
    /// How long work explains what happens to the members; afterwards they are judged, because it may never end.
    private static let workLimit: Duration = .seconds(3600)

    /// The change of members that is in progress; nil if there is none, or if it has taken too long.
    package func work(at now: Timestamp) -> String? {
        func isRecent(_ start: Timestamp?) -> Bool { start.map { now - $0 < Self.workLimit } ?? false }
        // Clients that still connect in the old way can delay a change for days, while no member changes.
        if let progress = status.conditions[.progressing], progress.status == .true,
            !["WaitingForClients", ClusterDisruption.waitReason, EtcdRollout.waitReason].contains(progress.reason),
            isRecent(progress.lastTransitionTime)
        {
            return "the controller changes members"
        }
        if let operation = status.operation, operation.state == .running, isRecent(operation.startTime) {
            return "an operation is in progress"
        }
        if let action = status.action, isRecent(action.startTime) { return "the controller changes members" }
        if isRetired { return "the cluster is retired" }
        // A message says why the members still run.
        if spec.hibernated, status.hibernation?.message.isEmpty ?? true { return "the cluster is hibernated" }
        return nil
    }

    /// When the controller last ended a change; nil if it has made none, or makes one now.
    ///
    /// The condition Progressing covers requested operations too, such as a new leader.
    package var workEnd: Timestamp? {
        let progress: Condition? = status.conditions[.progressing]
        return progress?.status == .false ? progress?.lastTransitionTime : nil
    }
}

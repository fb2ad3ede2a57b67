import Model

/// Reports a change of the members that does not succeed, although the cluster may serve well meanwhile.
enum FailingChange {
    /// How many attempts fail before the change is reported.
    private static let attempts: Int64 = 3
    /// How long etcd may answer that it is not ready for the change.
    private static let patience: Duration = .seconds(120)

    /// The finding about the stored change of a cluster, if the change fails.
    static func finding(of cluster: EtcdCluster, at now: Timestamp) -> Finding? {
        guard let action = cluster.status.action, !action.message.isEmpty, !cluster.spec.paused,
            action.failures >= attempts || action.startTime.map({ now - $0 >= patience }) ?? false
        else { return nil }
        let subject = "the step \(action.type.rawValue)" + (action.member.isEmpty ? "" : " of \(action.member)")
        let outcome = action.failures >= attempts ? "failed \(action.failures) times" : "does not succeed"
        return Finding(
            .changeFailing, .warning, members: action.member.isEmpty ? [] : [action.member],
            "\(subject) \(outcome), and later changes wait for it: \(action.message)",
            remedy: "Run \(cluster.metadata.command("describe ec \(cluster.metadata.name)")) to see the members and "
                + "events. The controller retries the step.", since: action.startTime)
    }
}

import Model

extension TrendMark {
    /// Creates the mark of what the controller does to a cluster now; nil if it changes nothing.
    init?(workOn status: EtcdClusterStatus, at now: Timestamp) {
        let time = now.wholeSeconds
        if status.recovery?.phase == .recovering {
            self.init("Recovery", "Recover the cluster after the loss of its quorum", at: time)
        } else if let restore = status.restore, ![.pending, .following, .succeeded, .failed].contains(restore.phase) {
            self.init("Restore", restore.backup.isEmpty ? "Restore the data" : "Restore \(restore.backup)", at: time)
        } else if let action = status.action {
            let change = action.member.isEmpty ? action.type.rawValue : "\(action.type.rawValue) \(action.member)"
            self.init(
                action.cause.rawValue, action.reason.isEmpty ? change : "\(change): \(action.reason)",
                at: min(action.startTime?.wholeSeconds ?? time, time), until: time)
        } else {
            return nil
        }
    }
}

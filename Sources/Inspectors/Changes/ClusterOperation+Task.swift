package import Model

extension ClusterOperation {
    /// What the operation is to do, as words that follow "asked to" or "failed to".
    package var task: String {
        let names: String = members.joined(separator: ", ")
        let chosen: String = members.isEmpty ? "all members" : names
        switch type {
        case .restart: return "restart \(chosen)"
        case .moveLeader: return members.isEmpty ? "move the leadership" : "move the leadership to \(names)"
        case .defragment: return "defragment \(chosen)"
        case .compact: return "compact the revisions" + (revision.map { " before \($0)" } ?? "")
        case .disarm: return "disarm the alarms"
        case .removeMember: return "remove the member \(names)"
        case .survey: return "compare the data that is left"
        case .recover:
            if let revision { return "set the cluster back to revision \(revision)" }
            if let backup { return "recover the cluster from the backup \(backup)" }
            return members.isEmpty ? "recover the cluster" : "recover the cluster from \(names)"
        }
    }
}

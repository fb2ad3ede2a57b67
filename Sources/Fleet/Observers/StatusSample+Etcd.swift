package import Etcd
package import Model

extension StatusSample {
    package init(_ status: EtcdStatus) {
        self.init(
            clusterID: status.header.clusterID, memberID: status.header.memberID, version: status.version,
            leader: status.leader, raftTerm: status.raftTerm, raftIndex: status.raftIndex,
            raftAppliedIndex: status.raftAppliedIndex, revision: status.header.revision, dbSize: status.databaseSize,
            dbSizeInUse: status.databaseSizeInUse, isLearner: status.isLearner,
            alarms: status.errors.compactMap(RaisedAlarm.init(statusError:)),
            // The field `leader` already shows a missing leader, and alarms are listed separately.
            errors: status.errors.filter { RaisedAlarm(statusError: $0) == nil && !$0.contains("no leader") })
        quota = status.databaseQuota
        (storageVersion, downgradeTarget) = (status.storageVersion, status.downgradeTarget)
    }
}

extension RaisedAlarm {
    /// Reads an alarm from the errors of a member's Status; nil if the error is no alarm.
    ///
    /// etcd prints its message as text: `memberID:10276657743932975437 alarm:NOSPACE` (`maintenanceServer.Status`). The
    /// text has no `memberID` if etcd does not know which member is corrupt.
    init?(statusError text: String) {
        var member: MemberID = .noMember
        var kind: Kind?
        for word in text.split(separator: " ") {
            if word.hasPrefix("memberID:") {
                guard let id = UInt64(word.dropFirst(9)) else { return nil }
                member = MemberID(id)
            }
            if word.hasPrefix("alarm:") { kind = Kind(rawValue: String(word.dropFirst(6))) }
        }
        guard let kind else { return nil }
        self.init(kind: kind, memberID: member)
    }
}

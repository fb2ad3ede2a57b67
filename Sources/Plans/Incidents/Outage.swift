import Inspectors
import Model

/// A state in which a cluster takes no writes, or in which it is unknown whether it does.
///
/// Only the cluster's status decides this, because the members are observed also while all inspections are off.
struct Outage: Equatable {
    let code: FindingCode
    var impact: Incident.Impact
    var members: [String] = []
    var message: String
    /// When it was first observed, or earlier if another outage preceded it.
    let since: Timestamp
    /// The planned work that causes it; nil if there is none.
    var work: String?

    /// The findings of the report that say the same as an outage.
    static let reported: Set<FindingCode> = [
        .clusterQuorumLost, .quorumLost, .clusterUnreachable, .readsTimeOut, .alarmNoSpace, .alarmCorrupt,
        .frozenByMigration,
    ]
    /// The outages during which a quorum answers.
    static let alarms: Set<FindingCode> = [.alarmNoSpace, .alarmCorrupt, .frozenByMigration]

    var severity: Severity {
        code == .notObserved || code == .frozenByMigration || code == .clusterRestoring ? .warning : .critical
    }

    /// The outages of a cluster; nil while its members start or stop on purpose, which begins and ends none.
    static func all(of cluster: EtcdCluster, _ migrations: [EtcdMigration], at now: Timestamp) -> [Outage]? {
        if let restore = restore(of: cluster, at: now) { return [restore] }
        let isStopping: Bool = cluster.spec.hibernated && cluster.status.hibernation?.time != nil
        guard [.running, .standby, .degraded, .quorumLost, .unknown, .failed].contains(cluster.status.phase),
            cluster.metadata.deletionTimestamp == nil, !isStopping
        else { return nil }
        var outages: [Outage] = alarms(of: cluster.status, at: now)
        if let frozen = outages.firstIndex(where: { $0.code == .frozenByMigration }) {
            outages[frozen].work = DeclaredWork(on: cluster, migrations, at: now)?.name
        }
        guard var silence = silence(of: cluster, at: now) else { return outages }
        // Planned work keeps the quorum of several members, so it explains only the outage of a single one.
        if cluster.status.members.count(where: \.isVoter) == 1, let planned = PlannedWork(on: cluster, at: now) {
            if silence.impact == .unknown {
                silence.impact = .noWrites
                silence.message = "\(planned.message); the cluster has no other voting member"
            }
            silence.work = DeclaredWork(on: cluster, migrations, at: now)?.name ?? "a planned restart"
        }
        return [silence] + outages
    }

    /// The outage of a cluster whose restore runs, is repeated or has failed.
    ///
    /// The destination of a migration has none, because its source serves the clients.
    private static func restore(of cluster: EtcdCluster, at now: Timestamp) -> Outage? {
        let phase: ClusterPhase = cluster.status.phase
        guard phase == .restoring || phase == .failed, cluster.metadata.deletionTimestamp == nil,
            let restore = cluster.status.restore, restore.phase != .succeeded,
            cluster.isRecoveryBegun || cluster.spec.restore?.migrationRef == nil
        else { return nil }
        var outage: Outage = Outage(
            code: .clusterRestoring, impact: .noWrites,
            message: "the cluster serves no clients until its restore is complete", since: now)
        if phase == .restoring, now - (restore.startTime ?? now) < DeclaredWork.limit {
            outage.work = "the restore"
        } else {
            outage.message += ": \(restore.message)"
        }
        return outage
    }

    /// The outage of a cluster of which no member serves a linearizable read.
    private static func silence(of cluster: EtcdCluster, at now: Timestamp) -> Outage? {
        let status: EtcdClusterStatus = cluster.status
        let available: Condition? = status.conditions[.available]
        guard [.quorumLost, .unknown, .failed].contains(status.phase), available?.status != .true else { return nil }
        let ready: Condition? = status.conditions[.ready]
        let message: String = ready?.message ?? "the cluster is \(status.phase.rawValue)"
        let since: Timestamp = available?.lastTransitionTime ?? now
        let voters: [MemberStatus] = status.members.filter(\.isVoter)
        let silent: [String] = voters.filter { $0.revision == nil || $0.figuresTime != nil }.map(\.name)
        if status.phase == .quorumLost || ready?.reason == "MemberFailed" && !status.clusterID.isEmpty {
            return Outage(code: .clusterQuorumLost, impact: .noQuorum, members: silent, message: message, since: since)
        }
        // A cluster that has failed to start never served, and has a finding of its own.
        if status.phase == .failed, status.clusterID.isEmpty { return nil }
        if let slow = status.conditions[.slow], slow.reason == FindingCode.readsTimeOut.rawValue {
            return Outage(code: .readsTimeOut, impact: .noWrites, members: silent, message: slow.message, since: since)
        }
        let isUnreachable: Bool = status.phase == .unknown && !voters.isEmpty && silent.count == voters.count
        return Outage(
            code: isUnreachable ? .clusterUnreachable : .notObserved, impact: .unknown, message: message, since: since)
    }

    private static func alarms(of status: EtcdClusterStatus, at now: Timestamp) -> [Outage] {
        let raised: [FindingCode: [ClusterAlarm]] = Dictionary(grouping: status.alarms) { alarm in
            guard alarm.type == RaisedAlarm.Kind.corrupt.rawValue else { return .alarmNoSpace }
            return MemberID(text: alarm.member).map(RaisedAlarm.isFreezeTag) == true
                ? .frozenByMigration : .alarmCorrupt
        }
        return raised.sorted { $0.key.rawValue < $1.key.rawValue }.map { code, alarms in
            let cause: String =
                switch code {
                case .alarmNoSpace: "a database reached its quota, and etcd raised the alarm NOSPACE"
                case .alarmCorrupt: "members hold different data, and etcd raised the alarm CORRUPT"
                default: "a migration froze it"
                }
            // With CORRUPT, etcd can name a member whose data is right.
            return Outage(
                code: code, impact: .noWrites, members: code == .alarmNoSpace ? alarms.map(\.member).sorted() : [],
                message: "the cluster rejects all writes: \(cause)", since: status.observedTime ?? now)
        }
    }
}

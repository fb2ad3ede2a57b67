import Inspectors
import Model

/// What the controller and users last did to a cluster that can end an incident.
struct Cures: Sendable {
    private struct Deed: Sendable {
        let text: String
        let time: Timestamp
    }

    private static let ofMembers: Set<FindingCode> = [
        .clusterDegraded, .clusterQuorumLost, .clusterUnreachable, .readsTimeOut, .memberUnreachable, .memberSilent,
        .memberRemoved, .quorumAtRisk,
    ]
    private static let ofData: Set<FindingCode> = [.alarmCorrupt, .hashesDiffer, .revisionsDiffer, .keyCountsDiffer]
    private static let ofSpace: Set<FindingCode> = [.alarmNoSpace, .quotaNearlyUsed]
    /// The findings that the spec itself causes.
    private static let ofSpec: Set<FindingCode> = [
        "BackupsEnded", "Unprotected", .backupKeyNotCopied, .paused, .membersDownWhilePaused,
    ]
    /// How long a deed may take to show in an observation; a later end can have another cause.
    private static let delay: Duration = .seconds(60)
    /// The same for a change of the spec, which is about many things.
    private static let specDelay: Duration = .seconds(5)

    private var repair: Deed?
    private var restart: Deed?
    private var space: Deed?
    private var specTime: Timestamp?
    private var generation: Int64?
    private var restarts: [String: Int64] = [:]

    mutating func note(_ cluster: EtcdCluster, at now: Timestamp) {
        let status: EtcdClusterStatus = cluster.status
        if generation != nil, generation != cluster.metadata.generation { specTime = now }
        let restarted: [String] = status.members.filter { member in
            restarts[member.name].map { $0 < Int64(member.restarts) } ?? false
        }.map(\.name)
        if cluster.spec.provider == .local {
            if !restarted.isEmpty { restart = Deed(text: "the controller restarted \(restarted.listed)", time: now) }
            restarts = Dictionary(status.members.map { ($0.name, Int64($0.restarts)) }, uniquingKeysWith: max)
        }
        generation = cluster.metadata.generation
        if let action = status.action, action.cause == .repair {
            repair = Deed(text: "the controller repaired \(action.member.isEmpty ? "it" : action.member)", time: now)
        } else if status.action?.cause == .space {
            space = Deed(text: "the controller freed space", time: now)
        }
        guard let operation = status.operation, operation.state == .running else { return }
        switch operation.type {
        case .recover: repair = Deed(text: "a user recovered the cluster", time: now)
        case .compact, .defragment, .disarm: space = Deed(text: "a user freed space", time: now)
        case .restart, .moveLeader, .removeMember, .survey: break
        }
    }

    /// What has ended an incident; empty if that is not known.
    func cause(ofEnd incident: Incident, at end: Timestamp) -> String {
        let deeds: [Deed?]
        if Self.ofMembers.contains(incident.code) {
            deeds = [repair, restart]
        } else if Self.ofData.contains(incident.code) {
            deeds = [repair]
        } else if Self.ofSpace.contains(incident.code) {
            deeds = [space]
        } else {
            let isRecent: Bool = specTime.map { $0 > incident.start && end - $0 <= Self.specDelay } ?? false
            return isRecent && Self.ofSpec.contains(incident.code) ? "the spec was changed" : ""
        }
        return deeds.compactMap(\.self).first { $0.time >= incident.start && end - $0.time <= Self.delay }?.text ?? ""
    }
}

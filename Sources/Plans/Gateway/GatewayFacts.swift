package import Model

/// What is done for a gateway, in the order of a pass.
package enum GatewayEffect: Equatable, Sendable {
    /// Lets a change of these clusters wake the gateway.
    case follow(clusters: Set<String>)
    /// Issues the certificates that are due; answers with the configuration and the front, or with a problem.
    case configure(cluster: String)
    /// Calls the hosts of the instances with these numbers at once; answers with the results.
    case call([Int: GatewayCall])
    /// Releases the holds in the results that no migration needs.
    case releaseAbandonedHolds
    /// Asks the instances that have reported for their traffic; answers with its findings.
    case judgeTraffic
    /// Asks the hosts whether they can take an instance; answers with their objections and the former ports.
    case askForRoom
    /// Allocates the ports that are missing; answers with the sites, and the objections of hosts that gave none.
    case allocatePorts([GatewayPlacer.Site])
}

/// What a pass over a gateway has read, and what its effects have answered so far.
package struct GatewayFacts: RoundFacts {
    /// The clusters that the route and the spec name, by name; those without a record are missing.
    package var clusters: [String: EtcdCluster] = [:]
    /// The migrations of the namespace.
    package var migrations: [EtcdMigration] = []
    /// Whether a migration has switched the gateway since the pass read its record.
    package var isSwitched: Bool = false
    /// The hosts, the controller's own first.
    package var hosts: [HostView] = []
    package var done: [GatewayEffect] = []
    /// The part of the configuration that all instances share; nil if they keep the one that they have.
    package var configuration: GatewayConfiguration?
    /// How clients connect to the gateway; nil if the instances cannot be configured now.
    package var front: GatewayFront?
    /// Why the instances cannot be configured although the cluster serves.
    package var problem: AccessProblem?
    /// Why a host cannot take a new instance, as the host itself or other records show, by its name.
    package var objections: [String: String] = [:]
    /// The free ports that removed instances of the gateway have had, the latest first, by the name of the host.
    package var formerPorts: [String: [Int]] = [:]
    /// The hosts that have not answered the request for former ports, and so may have some.
    package var unanswered: Set<String> = []
    /// When the first certificate in the configuration expires.
    package var certificateExpires: Timestamp?
    /// What the analysis of the traffic has found.
    package var trafficFindings: [Finding] = []
    /// What the hosts have answered, by the number of the instance.
    package var results: [Int: GatewayResult] = [:]
    /// The places of missing instances; nil until their ports were asked for.
    package var sites: [GatewayPlacer.Site]?

    package init() {}

    /// Whether a migration may hold or switch the instances of a cluster's gateways now.
    package func isMovingClients(of cluster: String) -> Bool {
        isSwitched || GatewayHandover.isHeld(cluster, by: migrations)
    }

    /// Why a gateway cannot send clients to a cluster; nil if it can.
    ///
    /// `isNew` says that the gateway does not serve this cluster yet.
    package func obstacle(to name: String, isNew: Bool) -> AccessProblem? {
        guard let cluster = clusters[name] else {
            return AccessProblem(reason: "ClusterMissing", description: "EtcdCluster \"\(name)\" does not exist")
        }
        guard cluster.takesClients else {
            return AccessProblem(
                reason: "ClusterNotReady",
                description: "cluster \(name) takes no clients yet; its phase is \(cluster.status.shownPhase.rawValue)")
        }
        let migration = migrations.first {
            $0.spec.sourceRef.name == name && $0.status.phase == .completed && $0.spec.selection.isEmpty
                && $0.status.sourceClusterID == cluster.status.clusterID && $0.status.freezeTime != nil
        }
        guard isNew, let migration else { return nil }
        return AccessProblem(
            reason: "ClusterMigrated",
            description: "migration \(migration.metadata.name) has moved the data of \(name); set spec.clusterRef to "
                + migration.spec.destinationRef.name)
    }
}

/// How clients connect to a gateway.
package struct GatewayFront: Equatable, Sendable {
    package var hasTLS: Bool
    /// Whether they must show a certificate.
    package var verifiesClients: Bool
    /// The only common names for which the members accept the gateway; nil if they accept it for all clients.
    package var onlyUsers: [String]?
    /// Whether the gateway accepts clients of a former cluster that the present one rejects.
    package var trustsFormerCluster: Bool = false

    package init(hasTLS: Bool, verifiesClients: Bool, onlyUsers: [String]? = nil) {
        (self.hasTLS, self.verifiesClients, self.onlyUsers) = (hasTLS, verifiesClients, onlyUsers)
    }
}

extension EtcdGateway {
    /// The names of the clusters on which a pass depends.
    package var followedClusters: Set<String> {
        metadata.deletionTimestamp == nil ? [clusterName, spec.clusterRef.name] : []
    }

    /// The annotation that ends the use of the authorities of former clusters.
    ///
    /// Its value is the name of the present cluster, so it has no effect after a switch to another one.
    package static let acceptedAuthority: String = "lodestone.dev/accept-authority"
}

extension EtcdCluster {
    /// The members to which a gateway sends requests now: none that a majority has outvoted, even if no other one serves.
    ///
    /// The others forward writes to an outvoted leader. Instances of all releases move streams away from a member that
    /// their configuration no longer has.
    package var routedMembers: [MemberStatus] { gatewayMembers.filter { !isOutvoted($0) } }

    func isOutvoted(_ member: MemberStatus) -> Bool { status.outvotedMembers.contains { $0.id == member.id } }

    /// The members to which a gateway can send requests.
    package var gatewayMembers: [MemberStatus] {
        (spec.provider == .local ? plannedMembers : status.members).filter { $0.isVoter && !$0.endpoint.isEmpty }
    }

    /// Whether the members have their data and their final addresses, even if none of them answers now.
    var takesClients: Bool {
        let isFilling = [.pending, .creating, .restoring].contains(status.phase) && status.restore?.isOpen != true
        return !status.clusterID.isEmpty && !gatewayMembers.isEmpty && !isFilling && !status.isFollowing
    }

    /// Identifies the data, which a restore or a recovery replaces.
    var dataIdentity: String {
        spec.provider == .local ? "\(status.incarnation)/\(status.clusterID)" : status.clusterID
    }
}

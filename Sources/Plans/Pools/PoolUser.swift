import Model

/// What a cluster or a gateway needs of one pool.
struct PoolUser {
    let owner: HostPod
    private(set) var exists: Bool = false
    /// How many hosts it needs.
    private(set) var demand: Int = 0
    /// How many Pods its Service has when all serve; 0 if another pool, or none, has the Service.
    private(set) var servers: Int = 0
    /// The hosts to which the record has given a member or an instance.
    private(set) var occupied: Set<String> = []
    /// Those of them that should be ready.
    private(set) var serving: Set<String> = []
    /// The host that is replaced last.
    private(set) var leader: String?
    private(set) var port: Int = PodNames.clientPort
    private(set) var limits: ClusterResources = ClusterResources()
    /// The size of each claim; nil if the Pods need none, or if nothing shows it.
    private(set) var claimSize: ByteCount?
    /// The etcd versions that its members need now.
    private(set) var versions: Set<String> = []
    /// How long a host may be silent before it is replaced.
    private(set) var patience: Duration = ClusterPlacement().replaceAfter
    /// Whether the record wants nothing to change.
    private(set) var isPaused: Bool = false
    /// Whether the record is healthy and has no change under way, so that it can spare one Pod.
    private(set) var isSettled: Bool = true
    /// Whether the other members would replace one that loses its data now.
    private(set) var canRepair: Bool = false

    /// The needs of a record that no longer exists.
    init(_ owner: HostPod) { self.owner = owner }

    init(_ cluster: EtcdCluster, of pool: String) {
        let (spec, status) = (cluster.appliedSpec, cluster.status)
        (owner, exists) = (HostPod(in: pool, for: .member, of: cluster.metadata), true)
        occupied = Set(cluster.hostedMembers.map(\.hostName))
        // Trial restores run on the controller's host.
        if spec.provider == .local, !cluster.isDrill, cluster.metadata.deletionTimestamp == nil {
            servers = spec.pool == pool ? spec.size ?? 3 : 0
            demand = servers + (spec.learnerPool == pool ? spec.learners?.count ?? 0 : 0)
        }
        let voters = cluster.plannedMembers.filter { !$0.isJoining }
        // A cluster that shrinks, or moves a member, has more voters for a while.
        if servers > 0 { servers = max(servers, voters.count) }
        leader = voters.first { $0.role == .leader }?.hostName
        limits = spec.resources ?? ClusterResources()
        // The database, its copy during a defragmentation or a restore, a snapshot, and the log with the programs.
        let quota = min((spec.storage.quota ?? .gibibytes(2)).bytes, 1 << 50)
        claimSize = .gibibytes((quota * 3 + (1 << 30) - 1) >> 30 + 1)
        versions = Set(cluster.hostedMembers.compactMap(\.settings?.version) + [spec.version].compactMap(\.self))
        patience = spec.placement?.replaceAfter ?? patience
        isPaused = spec.paused
        guard !status.phase.isAtRest else { return }
        // Members behind a fence stop and start while they are filled, which disturbs no client.
        if status.restore.map({ $0.phase == .succeeded }) ?? true { serving = Set(voters.map(\.hostName)) }
        canRepair = voters.count > 2 && spec.repair == .automatic && status.conditions[.available]?.status == .true
        let isChanging =
            status.action != nil || status.conditions[.progressing]?.status == .true && !status.isAwaitingWave
            || status.conditions[.ready]?.observedGeneration != cluster.metadata.generation
        isSettled =
            !isChanging && status.conditions[.available]?.status == .true
            && status.members.allSatisfy { $0.phase == .running }
    }

    init(_ gateway: EtcdGateway, of pool: String) {
        (owner, exists) = (HostPod(in: pool, for: .gateway, of: gateway.metadata), true)
        occupied = Set(gateway.status.instances.map(\.host))
        serving = Set(gateway.stayingInstances.map(\.host))
        if gateway.spec.placement?.pool == pool, gateway.metadata.deletionTimestamp == nil {
            (demand, servers) = (gateway.spec.replicas, gateway.spec.replicas)
        }
        port = gateway.spec.port ?? port
        limits = ClusterResources(cpu: gateway.spec.resources?.cpu, memory: gateway.spec.resources?.memory)
        patience = gateway.spec.placement?.replaceAfter ?? patience
        isSettled = gateway.status.instances.allSatisfy { $0.phase == .serving }
        // An instance gets another port only by moving to another host.
        if demand > 0, gateway.stayingInstances.contains(where: { $0.port != port }) { demand += 1 }
    }
}

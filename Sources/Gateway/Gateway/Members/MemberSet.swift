import Model
import Traffic

/// The members of one cluster, and the routes to them.
final class MemberSet {
    /// How long a member may fail to serve before its reads and streams move to another one.
    ///
    /// An election usually ends sooner, and moving all watches costs the members more than waiting for it.
    private static let rescueTime: Int64 = 1500 * .millisecond

    unowned(unsafe) let loop: GatewayLoop
    private(set) var settings: GatewayCluster
    private(set) var credentials: Credentials
    private(set) var members: [Member] = []
    private(set) var routes: Routes = Routes()
    /// Counts the clusters that the instance has had before.
    var generation: Int = 0
    /// Counts the switches to a cluster that lacks the revisions of the one before.
    var history: Int = 0
    /// The identities that get connections before their first call.
    private var expected: [Credentials.Identity] = []

    init(_ settings: GatewayCluster, _ credentials: Credentials, loop: GatewayLoop) {
        (self.settings, self.credentials, self.loop) = (settings, credentials, loop)
    }

    var leader: Member? { routes.leader.map { members[$0] } }
    var lowestVersion: EtcdVersion? { members.compactMap(\.version).min() }
    /// The identities of the clients that have connections.
    var usedIdentities: [Credentials.Identity] { Array(Set(members.flatMap(\.identities))) }

    /// Whether these are the members of a cluster, whatever its epoch.
    func isOf(_ cluster: GatewayCluster) -> Bool {
        (settings.name, settings.clusterID) == (cluster.name, cluster.clusterID)
    }

    func identity(of peer: Peer) -> Credentials.Identity { credentials.identity(for: peer.certificateName) }

    /// Whether the gateway has no certificate for the connections of an identity.
    func lacksCertificate(for identity: Credentials.Identity) -> Bool {
        identity == .anonymous && settings.tls?.certificate.isEmpty ?? true
    }

    /// Whether an identity is that of the usual clients, without which the gateway does not serve.
    func isMain(_ identity: Credentials.Identity) -> Bool {
        guard lacksCertificate(for: .anonymous), !settings.users.isEmpty else { return identity == .anonymous }
        return identity != .anonymous && settings.users.count == 1
    }

    func start() { update(settings, credentials) }

    /// Uses other members or certificates of the same cluster.
    func update(_ next: GatewayCluster, _ credentials: Credentials) {
        let isChecked = next.clusterID == settings.clusterID
        (settings, self.credentials) = (next, credentials)
        var former = members
        members = next.members.compactMap { entry in
            if let index = former.firstIndex(where: { $0.settings == entry }) { return former.remove(at: index) }
            return (try? MemberAddress(entry)).map { Member(entry, address: $0, cluster: self) }
        }
        for (index, member) in members.enumerated() {
            member.index = index
            member.use(credentials)
        }
        for member in former { member.remove() }
        review()
        for member in members where member.view.health == .down || !isChecked { member.probe.hurry() }
        if !former.isEmpty { loop.calls.forEach { if $0.member?.cluster == nil { $0.pipe?.leave() } } }
    }

    /// Opens connections for these identities as soon as a member serves.
    func expect(_ identities: [Credentials.Identity]) {
        expected = identities
        review()
    }

    /// Finds the routes again, because a member or the drain has changed.
    func review() {
        let drained = loop.cluster === self ? loop.dispatcher.drained : []
        for member in members { member.view.isDrained = drained.contains(member.name) }
        let next = Routes(members.map(\.view), now: loop.now)
        if next != routes { loop.dispatcher.needsReview = true }
        let hasLostLeader = next.isLeaderless && !routes.isLeaderless
        routes = next
        if hasLostLeader, loop.cluster === self {
            // The dispatcher then answers `no leader`, whichever member the stream was at.
            loop.calls.forEach { if $0.kind.isStream, $0.head.wantsLeader { $0.move() } }
        }
        guard let primary = routes.primary.map({ members[$0] }), primary.view.serves else { return }
        let identities = expected
        expected = []
        for identity in identities where identity == .anonymous || credentials.context(for: identity) != nil {
            for isStream in [false, true] { _ = primary.link(for: identity, isStream: isStream) }
        }
        for member in members where !member.view.serves && member.calls + member.streams > 0 {
            if loop.now - member.view.servedAt > Self.rescueTime { loop.dispatcher.rescue(from: member) }
        }
    }

    /// Asks all members for their status now.
    func probeAll() {
        for member in members { member.probe.hurry() }
    }

    /// Called once a second.
    func tick() {
        for member in members { member.tick() }
        let used = members.compactMap { member -> Double? in
            guard member.view.health != .down, let database = member.database,
                let quota = database.quota ?? settings.quota?.bytes, quota > 0
            else { return nil }
            return 100 * Double(database.size) / Double(quota)
        }
        loop.limiter.quotaUsedPercent = used.max()
    }

    /// Leaves the cluster.
    func retire() {
        for member in members { member.remove() }
    }
}

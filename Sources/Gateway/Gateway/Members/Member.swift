import Glibc
import HTTP2
import Model
import System
import Telemetry

/// One member behind the gateway: its connections, and what its status says.
final class Member {
    unowned(unsafe) let loop: GatewayLoop
    let settings: GatewayMember
    let address: MemberAddress
    let requestHead: HTTP2Headers
    /// The set of the member; nil after it was removed.
    private(set) var cluster: MemberSet?
    /// The position in the set.
    var index: Int = 0
    var view: MemberView = MemberView()
    var version: EtcdVersion?
    /// The revision in its last status; 0 if it has reported none.
    var revision: Int64 = 0
    /// The size of the database, and the quota if the member reports it.
    var database: (size: Int64, quota: Int64?)?
    /// Why the member gets no calls.
    private(set) var problem: String? = "it has not answered yet"
    /// When bytes last arrived on any connection.
    var heardAt: Int64 = 0
    /// The calls under way, without the streams.
    private(set) var calls: Int = 0
    private(set) var streams: Int = 0
    private(set) lazy var probe: StatusProbe = StatusProbe(self)

    private var pools: [Credentials.Identity: (calls: LinkPool, streams: LinkPool)] = [:]
    /// The pools that were used last, which are nearly always the next ones too.
    private var recent: (calls: LinkPool, streams: LinkPool)?
    /// Pools with former certificates, whose connections still carry calls.
    private var retired: [LinkPool] = []
    /// The IP addresses, with the one to try next at the start.
    private var places: [SocketAddress]
    /// The last connection for clients that failed while the member answered the gateway's own calls.
    private var rejected: (identity: Credentials.Identity, reason: String, at: Int64)?
    /// When the member last refused a connection that had no certificate.
    private var demandedCertificateAt: Int64?
    private let hasName: Bool
    private var resolvedAt: Int64?
    private var isResolving: Bool = false

    init(_ settings: GatewayMember, address: MemberAddress, cluster: MemberSet) {
        (self.settings, self.address, self.cluster, loop) = (settings, address, cluster, cluster.loop)
        requestHead = address.requestHead
        places = SocketAddress.all(host: address.host, port: address.port, asksDNS: false)
        hasName = places.isEmpty
    }

    var name: String { settings.name.isEmpty ? settings.endpoint : settings.name }
    /// The identities of the clients that have connections.
    var identities: [Credentials.Identity] { pools.keys.filter { $0 != .probe } }
    var connectionCount: Int { allPools.reduce(0) { $0 + $1.links.count } }

    /// Why clients could not connect in the last ten seconds, although the member answers.
    ///
    /// It is nil if the failure concerns only some clients.
    var rejection: String? {
        guard let rejected, loop.now - rejected.at < 10 * .second, cluster?.isMain(rejected.identity) == true,
            !identities.contains(where: { $0 != rejected.identity && isConnected(for: $0) })
        else { return nil }
        return "it rejects the connection for a client: \(rejected.reason)"
    }

    /// Whether the member requires a certificate that the gateway lacks for these clients, so that waiting cannot help.
    func refuses(_ identity: Credentials.Identity) -> Bool {
        cluster?.lacksCertificate(for: identity) == true
            && demandedCertificateAt.map { loop.now - $0 < 10 * .second } == true
    }

    private func isConnected(for identity: Credentials.Identity) -> Bool {
        pools[identity].map { ($0.calls.links + $0.streams.links).contains(where: \.isReady) } ?? false
    }

    private var allPools: [LinkPool] { pools.values.flatMap { [$0.calls, $0.streams] } + retired }

    func count(_ kind: CallKind, by change: Int) {
        if kind.isStream { streams += change } else { calls += change }
    }

    /// A connection that takes a call now; if there is none, the dispatcher hears when there is one.
    func link(for identity: Credentials.Identity, isStream: Bool) -> MemberLink? {
        if recent?.calls.identity != identity {
            guard let cluster else { return nil }
            let context = cluster.credentials.context(for: identity)
            recent =
                pools[identity]
                ?? (LinkPool(identity: identity, context: context), LinkPool(identity: identity, context: context))
            pools[identity] = recent
        }
        return (isStream ? recent?.streams : recent?.calls)?.link(to: self)
    }

    /// Opens a connection for a pool.
    func connect(for pool: LinkPool) -> MemberLink? {
        guard let place = places.first else {
            resolve()
            return nil
        }
        pool.notBefore = loop.now + 50 * .millisecond
        var tls: TLSSession?
        if address.usesTLS {
            guard let context = pool.context, let name = cluster?.settings.serverName else { return nil }
            do { tls = try TLSSession(context, peer: name.isEmpty ? address.host : name) } catch {
                fail(error.sentence)
                return nil
            }
        }
        let descriptor = place.openSocket()
        guard descriptor >= 0, place.pass(to: { Glibc.connect(descriptor, $0, $1) }) == 0 || errno == EINPROGRESS else {
            let reason = SystemError.text(errno)
            if descriptor >= 0 { _ = Glibc.close(descriptor) }
            if pool.identity == .probe { fail(reason) }
            tryNextPlace()
            return nil
        }
        return MemberLink(member: self, pool: pool, descriptor: descriptor, tls: tls)
    }

    func connected(_ link: MemberLink) {
        link.pool.notBefore = 0
        if link.pool.identity == rejected?.identity { rejected = nil }
        if link.pool.identity == .probe { probe.hurry() } else { loop.dispatcher.needsReview = true }
    }

    /// Notes that a connection has failed or that the member has ended it.
    func lost(_ link: MemberLink) {
        let reason = link.isRetired ? "it is stopping" : link.endReason ?? ""
        if link.isReady {
            // Another process may answer at this address now, so the member must prove itself again.
            fail(reason)
            probe.forgetLogin()
            probe.hurry()
        } else if link.pool.identity == .probe {
            fail(reason)
            tryNextPlace()
        } else {
            link.pool.notBefore = loop.now + 500 * .millisecond
            if link.tlsFailure?.kind == .rejected, cluster?.lacksCertificate(for: link.pool.identity) == true {
                demandedCertificateAt = loop.now
            }
            if rejected.map({ loop.now - $0.at >= 10 * .second }) ?? true {
                loop.logger.warning(
                    "The gateway cannot connect to the member for a client",
                    ["member": .text(name), "reason": .text(reason)])
            }
            if view.health == .up { rejected = (link.pool.identity, reason, loop.now) }
        }
    }

    /// Stops sending calls to the member.
    func fail(_ reason: String) { note(.down, problem: reason) }

    func note(_ health: MemberView.Health, problem: String?) {
        if problem != self.problem, cluster != nil {
            if let problem {
                loop.logger.warning("The member does not serve", ["member": .text(name), "reason": .text(problem)])
            } else {
                loop.logger.info("The member serves", ["member": .text(name)])
            }
        }
        (view.health, self.problem) = (health, problem)
        if health == .down { rejected = nil }
        cluster?.review()
    }

    /// Replaces the connections whose certificates have changed; calls under way continue on the old ones.
    func use(_ credentials: Credentials) {
        for (identity, pair) in pools where pair.calls.context !== credentials.context(for: identity) {
            pools[identity] = nil
            recent = nil
            retired += [pair.calls, pair.streams]
        }
        for pool in retired { pool.retire() }
    }

    /// Closes the connections that have been idle for five minutes.
    func tick() {
        retired.removeAll { $0.links.isEmpty }
        for pool in allPools {
            for link in pool.links where link.isIdle && loop.now - link.usedAt > 300 * .second { link.retire() }
        }
    }

    /// Closes all connections, which ends or repeats their calls.
    func disconnect(_ reason: String) {
        for link in allPools.flatMap(\.links) { link.close(reason) }
    }

    /// Takes the member out of its set; calls under way may finish within a minute.
    func remove() {
        cluster = nil
        probe.stop()
        for pool in allPools { pool.retire() }
        loop.at(loop.now + 60 * .second) { [self] in disconnect("the member was removed") }
    }

    private func tryNextPlace() {
        if !places.isEmpty { places.append(places.removeFirst()) }
        resolve()
    }

    /// Asks the DNS on another thread, at most once a second.
    private func resolve() {
        guard hasName, !isResolving, loop.now - (resolvedAt ?? 0) > .second else { return }
        isResolving = true
        loop.elsewhere { [address] in
            SocketAddress.all(host: address.host, port: address.port, asksDNS: true)
        } then: { [self] in
            resolved($0)
        }
    }

    private func resolved(_ found: [SocketAddress]) {
        (isResolving, resolvedAt) = (false, loop.now)
        guard !found.isEmpty else {
            if view.health == .down { fail("its name \(address.host) has no address") }
            return
        }
        // The order is kept while the addresses stay, so that each of them gets its turn.
        if Set(found.map(\.host)) != Set(places.map(\.host)) { places = found }
        probe.hurry()
    }
}

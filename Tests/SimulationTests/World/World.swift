import Model

@testable import Plans

/// Hosts and the etcd processes on them: everything that happens without the controller.
///
/// The model is right only as far as etcd and `Hosts` behave like it. These tests on real etcd hold it to them:
///
/// | in the model | real tests |
/// |---|---|
/// | learners, promotion, removal, new settings and versions under load | `ClusterChangeTests`, `UpgradeTests` |
/// | the downgrade from 3.6 | `UpgradeTests`, where etcd 3.6 is installed |
/// | lost members, rejected flags, and what a probe of them shows | `LostMemberTests`, `LocalTroubleTests` |
/// | what a host does with processes, homes and its quarantine | `MemberHostConformance` |
/// | a member that accepts only TLS | `BothWayProbesTests` |
/// | a killed controller | `KilledControllerTests` |
/// | faults of hosts | `MachineFaultTests`, `MachineFailureTests` |
/// | Pods that end, return and lose their claim | the tests in `Tests/EndToEndTests/Pools` |
/// | full databases, operations | `OperationTests` |
/// | an empty member has the same cluster ID; lost writes and raised revisions | `LostHistoryTests`, `RecoverTests` |
///
/// Not modelled: other users than root, the end of certificates, taken ports of machines, and
/// the time that elections and defragmentations take.
final class World {
    /// The etcd versions of every host.
    static let versions = ["3.4.23", "3.4.37", "3.5.30", "3.5.33", "3.6.14"]
    static let installed = HostVersions(byHost: [HostName.own: versions])
    /// What is counted when etcd does not start because the cluster has a newer version.
    static let earlyStart = "etcd cannot read newer data"
    /// A flag with which etcd does not start.
    static let badFlag = "no-such-flag"

    /// What is counted when etcd accepts only TLS at a port for both ways.
    static let oneWayStart = "etcd starts with one way"

    /// What the probes can be made to miss, which shows that the simulation needs it.
    enum BlindSpot: CaseIterable { case oneWay, peerURLs }

    let life: Life
    var blindSpot: BlindSpot?
    /// The controller's own host first.
    var hosts: [Host]
    /// Clients that keep their way of connecting while a cluster changes to TLS or back, by the name of the cluster.
    var oldClients: [String: Client] = [:]
    /// The one that backups use by default comes first.
    let storages: [ModelStorage]
    private(set) var rafts: [Raft] = []
    /// Whether a process has ended since this was last reset, which wakes the clusters.
    var hasNews = false
    /// How often a process has started or ended; an observation from before is stale.
    private(set) var events = 0
    private var lastPID: Int64 = 100

    /// With one host, members listen on loopback; with more, they need TLS.
    init(_ life: Life, hosts count: Int, isControllerOnLoopback: Bool) {
        self.life = life
        storages = [ModelStorage.defaultDirectory, "/other"].map { ModelStorage($0, in: life) }
        // Names break ties in placement, which a controller on loopback then wins.
        let prefix = isControllerOnLoopback ? "machine" : "host"
        hosts = (0..<count).map {
            let isOnLoopback = count == 1 || $0 == 0 && isControllerOnLoopback
            return Host(
                name: $0 == 0 ? HostName.own : "\(prefix)-\($0)",
                address: isOnLoopback ? "127.0.0.1" : "10.0.0.\($0 + 1)")
        }
    }

    var homes: [Home] { hosts.flatMap(\.homes) }

    var gateways: [GatewayInstance] { hosts.flatMap(\.gateways) }

    func homes(of cluster: String) -> [Home] { homes.filter { $0.cluster == cluster } }

    var silentHosts: [String] { hosts.filter { !$0.answers && !$0.isRemoved }.map(\.name) }

    func host(_ name: String) -> Host? { hosts.first { $0.name == name && !$0.isRemoved } }

    func raft(of cluster: EtcdCluster) -> Raft? {
        guard let id = cluster.status.knownClusterID else { return nil }
        return rafts.first { $0.id == id }
    }

    func home(of member: MemberStatus, in cluster: EtcdCluster) -> Home? {
        host(member.hostName)?.home(member.name, of: cluster.status.incarnation)
    }

    /// The home whose process listens at a client URL, with or without TLS.
    func listener(at url: String) -> Home? {
        for host in hosts {
            for home in host.homes {
                guard let launch = home.process?.launch else { continue }
                if home.process?.isOneWay == true, url.hasPrefix("http://") { continue }
                if launch.clientURL == url { return home }
                if launch.settings.tls == .optional, MemberStatus.otherScheme(of: launch.clientURL) == url {
                    return home
                }
            }
        }
        return nil
    }

    // MARK: Data

    /// The cluster that a token and a list of peers make; the same ones always make the same cluster.
    func raft(for home: Home, peers: [MemberPeer]) -> Raft {
        let origin = [home.incarnation] + peers.map(\.url).sorted()
        if let raft = rafts.first(where: { $0.origin == origin }) { return raft }
        let members = peers.map { Raft.Member(id: MemberID(newID()), name: $0.name, peerURL: $0.url) }
        let raft = Raft(id: ClusterID(newID()), origin: origin, cluster: home.cluster, members: members)
        rafts.append(raft)
        return raft
    }

    /// An ID for a member or a cluster.
    func newID() -> UInt64 { life.number() >> 36 | 1 << 28 }

    /// Creates the data of a new cluster's member from a snapshot, as a restore does.
    func createData(in home: Home, peers: [MemberPeer], keys: Keyspace) {
        life.require(home.data == nil, .quarantined, "the data of \(home.name) is overwritten")
        let raft = raft(for: home, peers: peers)
        guard let member = raft.state.members.first(where: { $0.name == home.name }) else { return }
        // Members that are all created again begin a new log under the former IDs.
        if !homes.contains(where: { $0.data?.raft === raft }) {
            raft.state = Raft.State(members: raft.state.members, keys: keys)
        }
        give(home, Home.Data(raft: raft, id: member.id, state: Raft.State(members: raft.state.members, keys: keys)))
    }

    private func give(_ home: Home, _ data: Home.Data) {
        (home.data, home.hasHeldData) = (data, true)
        data.raft.started.insert(data.id)
    }

    /// Moves the home of a stopped member into quarantine.
    func quarantine(_ home: Home, reason: String, isCopy: Bool = false) {
        life.require(home.process == nil, .quarantined, "\(home.name) runs while its data is moved")
        home.host.homes.removeAll { $0 === home }
        home.host.quarantine.append((home, life.now, life.now + home.host.clockError, reason, isCopy))
        life.count("quarantine", "\(home.name) on \(home.host.name) is quarantined: \(reason)")
    }

    // MARK: Processes

    /// Starts a cluster on a machine that has no record, and returns its client URLs.
    func startForeignMembers(_ size: Int, of cluster: String) -> [String] {
        let host = Host(name: "machine-of-\(cluster)", address: "127.0.1.\(hosts.count)")
        host.isRemoved = true
        hosts.append(host)
        let peers = (0..<size).map {
            MemberPeer(name: "\(cluster)-\($0)", url: "http://\(host.address):\(host.allocatePort())")
        }
        var spec = EtcdClusterSpec()
        spec.version = "3.5.30"
        return peers.map { peer in
            let home = Home(name: peer.name, cluster: cluster, incarnation: "foreign-\(cluster)", host: host)
            let url = "http://\(host.address):\(host.allocatePort())"
            host.homes.append(home)
            ensureRunning(
                home,
                Home.Launch(
                    settings: MemberSettings(of: spec), clientURL: url, peerURL: peer.url, peers: peers,
                    mustHoldData: false))
            return url
        }
    }

    /// Starts a member if it does not run; while it waits for a restart or has failed, only with other settings.
    func ensureRunning(_ home: Home, _ launch: Home.Launch) {
        let isSame = home.launch == launch
        (home.launch, home.lastLaunch) = (launch, launch)
        guard home.process == nil, !isSame || home.isBlocked || home.trouble == nil else { return }
        start(home)
    }

    func stop(_ home: Home) {
        if home.process != nil {
            life.count("stop", "\(home.name) is stopped")
            events += 1
        }
        home.process = nil
        home.forget()
        connect()
    }

    private func start(_ home: Home) {
        guard let launch = home.launch else { return }
        home.restartTime = nil
        if home.data == nil, home.hasHeldData || launch.mustHoldData || home.host.isDiskFull {
            home.trouble = home.hasHeldData || launch.mustHoldData ? .dataLost : .environment
            home.isBlocked = true
            return
        }
        (lastPID, events) = (lastPID + 1, events + 1)
        // A new member copies the database first.
        let time = home.data == nil && launch.isJoining ? life.either(400, 400, 9000) : life.either(300, 300, 300, 2500)
        home.process = Home.Process(
            pid: lastPID, launch: launch, startTime: life.now, readyTime: life.now + .milliseconds(time))
        (home.trouble, home.isBlocked) = (nil, false)
        // Real etcd is not that unlucky ten times in a row, after which the controller gives up.
        let isOneWay = launch.settings.needsSlowStart && home.oneWayStarts < 3 && life.chance(40)
        home.process?.isOneWay = isOneWay
        home.oneWayStarts = isOneWay ? home.oneWayStarts + 1 : 0
        if isOneWay { life.count(Self.oneWayStart, "\(home.name) will accept only TLS") }
        life.count("start", "\(home.name) starts on \(home.host.name)\(launch.isFenced ? ", fenced" : "")")
    }

    /// Ends a process by itself; the supervisor restarts it unless that is useless.
    func exit(_ home: Home, _ trouble: MemberTrouble) {
        guard let process = home.process else { return }
        life.note("\(home.name) ends: \(trouble)")
        (home.process, events) = (nil, events + 1)
        guard home.launch != nil else { return }
        home.failures = life.now - process.startTime >= .seconds(30) ? 1 : home.failures + 1
        home.newExits += 1
        home.trouble = if case .crashing = trouble { .crashing(home.failures) } else { trouble }
        hasNews = true
        let isUntried = trouble == .settingsRefused && process.launch != home.launch
        guard isUntried || home.trouble == .environment || home.trouble == .crashing(home.failures) else { return }
        home.restartTime = life.now + .milliseconds(min(60_000, 250 << min(home.failures - 1, 10)))
    }

    /// What etcd does when it has read its flags and its directory.
    private func boot(_ home: Home, _ launch: Home.Launch) {
        home.process?.readyTime = nil
        home.hasNewerData = false
        if launch.settings.args[Self.badFlag] != nil { return exit(home, .settingsRefused) }
        // All members in a Pod have the same ports.
        let isTaken =
            home.host.isPod
            && home.host.homes.contains { $0 !== home && $0.process.map { $0.readyTime == nil } == true }
        if home.host.isDiskFull || isTaken { return exit(home, .environment) }
        if home.data == nil { launch.isJoining ? join(home, launch) : bootstrap(home, launch) }
        guard let data = home.data else { return }
        if let damage = data.damage { return exit(home, damage == .corrupt ? .dataDamaged : .crashing(1)) }
        guard Self.line(of: launch) < data.raft.line else { return }
        life.count(Self.earlyStart)
        home.hasNewerData = true
        exit(home, .settingsRefused)
    }

    private static func line(of launch: Home.Launch) -> EtcdVersion {
        EtcdVersion(
            3, launch.settings.version.hasPrefix("3.4") ? 4 : launch.settings.version.hasPrefix("3.5") ? 5 : 6, 0)
    }

    private func bootstrap(_ home: Home, _ launch: Home.Launch) {
        let raft = raft(for: home, peers: launch.peers)
        guard let member = raft.state.members.first(where: { $0.peerURL == launch.peerURL }) else {
            return exit(home, .removed)
        }
        let hasServed = rafts.contains { other in
            other.origin.first == home.incarnation && (other !== raft || other.started.contains(member.id))
                && other.state.index > 1
        }
        life.require(!hasServed, .neverStartsEmpty, "\(home.name) starts as the member of a new cluster")
        give(home, Home.Data(raft: raft, id: member.id, state: Raft.State(members: raft.state.members)))
    }

    private func join(_ home: Home, _ launch: Home.Launch) {
        let peer = homes.first { other in
            guard other.isConnectable, let data = other.data else { return false }
            // While TLS is switched, a member listens at a second peer URL.
            let urls = [other.process?.launch.peerURL, data.raft[data.id]?.peerURL]
            return launch.peers.contains { urls.contains($0.url) }
        }
        // etcd rejects a new member that knows more or fewer members than there are, and any during a downgrade.
        guard home.isConnectable, let known = peer?.data, known.state.downgrade == nil,
            known.state.members.count == launch.peers.count,
            let member = known.state.members.first(where: { $0.peerURL == launch.peerURL })
        else { return exit(home, .environment) }
        // The leader counts on the log that the member had, and the member panics at its first heartbeat.
        let damage: Home.Data.Damage? = known.raft.started.contains(member.id) ? .panics : nil
        let state = Raft.State(index: 0, members: known.state.members)
        give(home, Home.Data(raft: known.raft, id: member.id, state: state, damage: damage))
    }

    // MARK: Time

    /// When a process has started or is restarted next.
    var nextEvent: Timestamp? {
        var next = rafts.compactMap(\.conversionTime).min()
        for host in hosts {
            for home in host.homes {
                if let time = home.process?.readyTime ?? home.restartTime { next = min(next ?? time, time) }
            }
        }
        return next
    }

    /// Lets everything happen that is due.
    func tick() {
        for host in hosts {
            for home in host.homes {
                if let time = home.restartTime, time <= life.now { start(home) }
                if let process = home.process, let time = process.readyTime, time <= life.now {
                    boot(home, process.launch)
                }
            }
        }
        connect()
    }

    /// Finds the members that take part in each cluster, and gives them the log if they are a quorum.
    func connect() {
        let homes = homes
        for raft in rafts {
            let own = homes.filter { $0.data?.raft === raft }
            raft.connected = own.filter { $0.isConnectable && raft[$0.data?.id ?? 0] != nil }
            for home in own {
                let isListed = raft[home.data?.id ?? 0] != nil
                if !isListed, home.isConnectable, !raft.connected.isEmpty { exit(home, .removed) }
                let since = isListed && home.isConnectable ? home.process?.connectedSince ?? life.now : nil
                home.process?.connectedSince = since
            }
            convert(raft)
            let voters = raft.voters
            guard raft.isQuorum(among: voters) else {
                if raft.hasQuorum { life.note("cluster \(raft.id) has no quorum") }
                raft.leader = 0
                continue
            }
            if raft.home(of: raft.leader) == nil {
                raft.leader = life.pick(voters.filter { raft.home(of: $0.id) != nil })?.id ?? 0
                raft.term += 1
                life.note("\(raft[raft.leader]?.name ?? "") leads")
            }
            for home in raft.connected { follow(raft, home) }
        }
    }

    /// Changes the version of a cluster with etcd 3.6 some seconds after its reason, if all members take part.
    ///
    /// Unlike etcd, the model never ends a downgrade by itself, so the controller cannot depend on that.
    private func convert(_ raft: Raft) {
        guard raft.hasRun36 else { return }
        let lines = raft.connected.compactMap { $0.process.map { Self.line(of: $0.launch) } }
        guard lines.count == raft.state.members.count, let line = raft.state.downgrade ?? lines.min(), line != raft.line
        else { return raft.conversionTime = nil }
        let time = raft.conversionTime ?? life.now + .seconds(life.draw(1...4))
        raft.conversionTime = time
        guard time <= life.now else { return }
        (raft.line, raft.conversionTime) = (line, nil)
        life.note("the cluster has the version \(line)")
    }

    private func follow(_ raft: Raft, _ home: Home) {
        guard let data = home.data, let process = home.process else { return }
        if data.state.index != raft.state.index { home.data?.state = raft.state }
        raft.copied[data.id] = raft.state.index
        guard !process.answers else { return }
        home.process?.answers = true
        home.process?.isChange = false
        home.data?.fileSize = max(data.fileSize, raft.state.inUse)
        raft.update(data.id) { ($0.name, $0.clientURL) = (home.name, process.launch.clientURL) }
        guard raft.connected.count == raft.state.members.count, !raft.hasRun36 else { return }
        defer { raft.hasRun36 = raft.line.minor >= 6 }
        raft.line = raft.connected.compactMap { $0.process.map { Self.line(of: $0.launch) } }.min() ?? raft.line
    }
}

import Model

@testable import Plans

/// What goes wrong in the world.
final class Faults {
    enum Kind: String, CaseIterable {
        case crash = "a member crashes"
        case hang = "a member hangs"
        case isolation = "a member is cut off"
        case lostData = "a member loses its data"
        case lostHome = "a member loses its directory"
        case corruptData = "a member's data is corrupt"
        case panics = "a member panics at each start"
        case silentAgent = "an agent is silent"
        case cutHost = "a host is cut off"
        case hostOff = "a host is switched off"
        case lostHost = "a host is destroyed"
        case fullDisk = "a disk is full"
        case fullDatabase = "the databases are full"

        /// Whether data is gone afterwards.
        var isPermanent: Bool { [.lostData, .lostHome, .corruptData, .panics, .lostHost].contains(self) }
        var isOfHost: Bool { [.silentAgent, .cutHost, .hostOff, .lostHost].contains(self) }
    }

    private let world: World
    private var ends: [(time: Timestamp, work: () -> Void)] = []

    init(_ world: World) { self.world = world }

    private var life: Life { world.life }

    var nextEnd: Timestamp? { ends.map(\.time).min() }

    /// Ends the faults whose time is over, or all that can end; returns whether there was one.
    @discardableResult
    func end(all: Bool = false) -> Bool {
        let due = ends.filter { all || $0.time <= life.now }
        ends.removeAll { all || $0.time <= life.now }
        for fault in due { fault.work() }
        if !due.isEmpty { world.connect() }
        return !due.isEmpty
    }

    /// Lets something happen to a member of a cluster; the data of a quorum is never destroyed.
    func strike(in raft: Raft?, among kinds: [Kind] = Kind.allCases) {
        let homes = world.homes.filter { $0.process != nil && (raft == nil || $0.cluster == raft?.cluster) }
        guard let kind = life.pick(kinds.filter { !$0.isOfHost || world.hosts.count > 1 }),
            let home = life.pick(homes.filter { !kind.isOfHost || !$0.host.isOwn && !$0.host.isRemoved })
        else { return }
        if kind.isPermanent {
            let lost = kind.isOfHost ? home.host.homes : [home]
            let others = lost.compactMap { $0.data?.raft }.filter { $0.cluster != raft?.cluster }
            guard let raft, ([raft] + others).allSatisfy({ survives($0, without: lost) }) else { return }
        }
        strike(kind, home)
    }

    /// Whether a quorum still has its data without these homes.
    func survives(_ raft: Raft, without lost: [Home]) -> Bool {
        let intact = world.homes.filter { home in
            guard let data = home.data, data.raft === raft, data.damage == nil else { return false }
            return raft[data.id]?.isLearner == false && !lost.contains { $0 === home }
        }
        return intact.count * 2 > raft.voters.count
    }

    /// Lets something happen to a member or its host, whatever follows from it.
    func strike(_ kind: Kind, _ home: Home) {
        let host = home.host
        guard !kind.isOfHost, kind != .fullDisk else { return strike(kind, host) }
        life.count(kind.rawValue, "FAULT \(kind.rawValue): \(home.name) on \(host.name)")
        switch kind {
        case .crash: world.exit(home, .crashing(1))
        case .hang:
            home.process?.hangs = true
            if life.chance(50) { later("\(home.name) continues") { home.process?.hangs = false } }
        case .isolation:
            home.isIsolated = true
            later("\(home.name) is connected again") { home.isIsolated = false }
        case .lostData, .lostHome:
            world.exit(home, .crashing(1))
            home.data = nil
            // Until its host has learned that the cluster has formed, only the marker shows that a member had data.
            if kind == .lostHome, let launch = home.launch, launch.mustHoldData || launch.isJoining {
                home.hasHeldData = false
            }
        case .corruptData, .panics:
            home.data?.damage = kind == .panics ? .panics : .corrupt
            world.exit(home, .crashing(1))
        case .fullDatabase: fill(home)
        case .silentAgent, .cutHost, .hostOff, .lostHost, .fullDisk: break
        }
        world.connect()
    }

    /// Lets something happen to a host; a kind that concerns one member does nothing.
    func strike(_ kind: Kind, _ host: Host) {
        guard !kind.isOfHost || host.trouble == nil else { return }
        life.count(kind.rawValue, "FAULT \(kind.rawValue): \(host.name)")
        switch kind {
        case .silentAgent: silence(host, .agentSilent)
        case .cutHost: silence(host, .cut)
        case .hostOff: silence(host, .off)
        case .lostHost: silence(host, .destroyed)
        case .fullDisk:
            host.isDiskFull = true
            for home in host.homes where life.chance(70) { world.exit(home, .environment) }
            later("\(host.name) has space again") { host.isDiskFull = false }
        case .crash, .hang, .isolation, .lostData, .lostHome, .corruptData, .panics, .fullDatabase: break
        }
        world.connect()
    }

    private func silence(_ host: Host, _ trouble: Host.Trouble) {
        (host.trouble, host.silentSince, host.hasBeenSilent) = (trouble, life.now, true)
        for home in host.homes where trouble == .off || trouble == .destroyed {
            home.process = nil
            home.forget()
            if trouble == .destroyed { home.data = nil }
        }
        for instance in host.gateways where trouble == .off { instance.stop() }
        guard trouble != .destroyed else { return host.gateways = [] }
        later("\(host.name) answers again") { [world] in
            (host.trouble, host.silentSince) = (nil, nil)
            world.hasNews = true
        }
    }

    /// Old revisions fill the databases, and the member raises the alarm.
    private func fill(_ home: Home) {
        guard home.serves, let data = home.data, data.state.keys.revision > data.state.keys.compactRevision + 1 else {
            return
        }
        let quota = (home.process?.launch.settings.quota ?? .gibibytes(2)).bytes
        data.raft.commit { state in
            state.inUse = quota / 100 * Int64(life.either(30, 95))
            state.alarms = [RaisedAlarm(kind: .noSpace, memberID: data.id)]
        }
        for member in data.raft.connected { member.data?.fileSize = quota }
    }

    /// Ends a fault after a time that is shorter or longer than the controller's patience.
    func later(_ text: @autoclosure @escaping () -> String, _ work: @escaping () -> Void) {
        let time = life.now + .seconds(life.either(2, 8, 40, 100, 400, 1200))
        ends.append(
            (
                time,
                { [life] in
                    life.note(text())
                    work()
                }
            ))
    }
}

import Model

@testable import Plans

/// A machine that runs members.
final class Host {
    /// What is wrong with a host.
    enum Trouble {
        /// Only its agent gives no answer; its members continue.
        case agentSilent
        /// Neither the controller nor other hosts reach it.
        case cut
        /// It is switched off, and has its data when it starts again.
        case off
        case destroyed
    }

    let name: String
    var address: String
    var trouble: Trouble?
    var silentSince: Timestamp?
    /// Whether it has ever failed to answer.
    var hasBeenSilent = false
    var isDiskFull = false
    var isDrained = false
    var labels: [String: String] = [:]
    /// Whether it has no record, so that the controller runs nothing on it.
    var isRemoved = false
    var homes: [Home] = []
    var gateways: [GatewayInstance] = []
    /// The homes in quarantine, the oldest first; `noted` is their time by the clock of the host.
    var quarantine: [(home: Home, time: Timestamp, noted: Timestamp, reason: String, isCopy: Bool)] = []
    /// How far its clock is ahead; only its quarantine reads that clock.
    var clockError = Duration.zero
    /// Whether it is a Pod, whose homes are on its claim.
    let isPod: Bool
    /// The stored record of a Pod, which its views are read from.
    var record: EtcdHost?
    /// Whether the last heartbeat of a Pod has failed, so that the controller does not call it.
    var isUnheard = false
    /// Whether the agent of a Pod has got SIGTERM, and starts nothing any more.
    var isEnding = false
    private var lastPort = 20_000

    init(name: String, address: String, isPod: Bool = false) {
        (self.name, self.address, self.isPod) = (name, address, isPod)
    }

    var isOwn: Bool { name == HostName.own }
    /// Whether the controller gets answers from it.
    var answers: Bool { trouble == nil && !isUnheard }
    /// Whether the network reaches its members.
    var isOnline: Bool { trouble == nil || trouble == .agentSilent }

    func allocatePort() -> Int {
        lastPort += 1
        return lastPort
    }

    /// The client port and the peer port of a new member.
    func allocatePorts() -> [Int] {
        isPod ? [PodNames.clientPort, PodNames.peerPort] : [allocatePort(), allocatePort()]
    }

    func home(_ name: String, of incarnation: String) -> Home? {
        homes.first { $0.name == name && $0.incarnation == incarnation }
    }

    /// The home of a member, which is created if it does not exist.
    func claim(_ name: String, of cluster: EtcdCluster) -> Home {
        let incarnation = cluster.status.incarnation
        if let home = home(name, of: incarnation) { return home }
        let home = Home(name: name, cluster: cluster.metadata.name, incarnation: incarnation, host: self)
        homes.append(home)
        return home
    }
}

/// The directory of a member, with its process and what the host's supervisor knows about that.
final class Home {
    /// The write-ahead log and the database.
    struct Data {
        /// What is wrong with data.
        enum Damage { case corrupt, panics }

        unowned let raft: Raft
        let id: MemberID
        var state: Raft.State
        var fileSize: Int64 = 1 << 20
        var damage: Damage?
        /// Whether its database holds other values than the log has put there, which only a comparison shows.
        var hasDiverged = false
    }

    /// How a member is started.
    struct Launch: Equatable {
        var settings: MemberSettings
        var clientURL: String
        var peerURL: String
        var peers: [MemberPeer]
        var isJoining = false
        var mustHoldData = true
        /// Whether no client knows `clientURL`.
        var isFenced = false
    }

    struct Process {
        let pid: Int64
        let launch: Launch
        let startTime: Timestamp
        /// When it has read its data; nil afterwards.
        var readyTime: Timestamp?
        var connectedSince: Timestamp?
        /// A member answers clients only after it has announced itself through the log, which needs a quorum.
        var answers = false
        var hangs = false
        /// Whether it rejects connections without TLS, although it should accept both ways.
        var isOneWay = false
        /// Whether the controller stopped a serving process for this one, which has not served yet.
        var isChange = false
    }

    let name: String
    /// The name of the record for which it was made.
    let cluster: String
    let incarnation: String
    unowned let host: Host
    var data: Data?
    /// The marker beside the data.
    var hasHeldData = false
    /// The note about kills for memory beside the data.
    var memoryKills: MemoryKills?
    /// What it shows to clients with TLS.
    var certificate: Certificate?
    var process: Process?
    /// Whether the other members do not reach it, although clients and the controller do.
    var isIsolated = false
    /// Whether an older record was restored that does not have it.
    var isForgotten = false
    /// How long a linearizable read takes.
    var readTime = Duration.milliseconds(1)

    /// What the supervisor keeps running; nil if it was stopped or the supervisor is new.
    var launch: Launch?
    /// The last launch, whose addresses the marker has.
    var lastLaunch: Launch?
    /// Why the process does not run.
    var trouble: MemberTrouble?
    /// Whether its last start has found data that a newer version has converted.
    var hasNewerData = false
    /// Whether the start was refused, so that each pass tries it again.
    var isBlocked = false
    var restartTime: Timestamp?
    var failures = 0
    /// How many of its last processes have accepted only TLS.
    var oneWayStarts = 0
    /// The exits that the controller has not seen yet.
    var newExits: Int64 = 0

    init(name: String, cluster: String, incarnation: String, host: Host) {
        (self.name, self.cluster, self.incarnation, self.host) = (name, cluster, incarnation, host)
    }

    /// Whether its process can exchange messages with other members.
    var isConnectable: Bool {
        guard let process else { return false }
        return process.readyTime == nil && !process.hangs && !isIsolated && host.isOnline
    }

    /// Whether its process answers a Status.
    var answers: Bool {
        guard let process else { return false }
        return process.answers && !process.hangs && host.isOnline
    }

    /// Whether its process answers a linearizable read.
    var serves: Bool {
        guard answers, let data, process?.connectedSince != nil else { return false }
        return data.raft.hasQuorum && data.raft[data.id]?.isLearner == false
    }

    /// Whether it serves at an address that clients know.
    var servesClients: Bool { serves && process?.launch.isFenced == false }

    /// Makes the supervisor forget the member; its process continues.
    func forget() { (launch, trouble, isBlocked, restartTime, failures) = (nil, nil, false, nil, 0) }
}

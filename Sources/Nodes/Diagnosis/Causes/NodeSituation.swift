import Etcd
import Inspectors
import Model
import Transport

/// The facts of a node with the conclusions and the steps that several causes share.
struct NodeSituation {
    let facts: NodeFacts
    let wishes: NodeWishes
    let machine: MachineFacts
    let urls: MemberURLs
    private let commands: NodeDiagnosis.Commands

    /// An etcd that ends at each start does so within this time.
    private static let startTime: Duration = .seconds(15)

    init(_ facts: NodeFacts, _ machine: MachineFacts, _ commands: NodeDiagnosis.Commands, wishes: NodeWishes) {
        self.facts = facts
        self.wishes = wishes
        self.machine = machine
        self.commands = commands
        urls = MemberURLs(flags: machine.flags)
    }

    // MARK: The state of the member

    var name: String { facts.own.label }
    var serves: Bool { facts.ownSighting?.serves == true && !isImitated }

    /// The addresses at which etcd should listen, and which this machine does not have.
    var foreignAddresses: [String] { urls.listening.filter(isForeign).map(\.host) }

    /// Whether another machine answers at the member's address, as for a copy of that machine.
    var isImitated: Bool { machine.process == nil && facts.ownSighting != nil && !foreignAddresses.isEmpty }

    /// Whether etcd runs, and not only for the moment between a start and its next failure.
    var runs: Bool {
        guard let process = machine.process else { return facts.ownSighting != nil && !isImitated }
        let hasJustFailed: Bool = process.age < Self.startTime && ![nil, .terminated].contains(exitReason)
        // The words before the start of a new learner are about the data that it has replaced.
        let isJoining: Bool = facts.ownSighting?.member.isLearner == true
        return serves || isJoining || !hasJustFailed
    }

    /// Why etcd has ended the last time; nil if its log does not show an end.
    var exitReason: ExitReason? { machine.lastWords.flatMap { $0.lines.isEmpty ? nil : $0.reason } }

    /// The cluster of the member's data.
    var cluster: ClusterID? { facts.ownSighting?.cluster ?? facts.disk.identity?.cluster }

    /// The serving members of that cluster.
    var group: ServingGroup? { facts.ownGroup }

    /// The newest list of members that a running one has sent; empty if none answers.
    var listed: [EtcdMember] {
        group?.members ?? facts.ownSighting?.members ?? facts.peers.first { $0.cluster == cluster }?.members ?? []
    }

    /// That list, or the one on the disk if no member answers.
    var knownMembers: [EtcdMember] { listed.isEmpty ? facts.disk.members : listed }

    /// The entry of this member in the list of a running one.
    var entry: EtcdMember? { listed.first(where: facts.own.hasID) }

    var mayRestart: Bool { !serves || group?.toleratesRestart != false }

    /// Whether `recover` can change the files of the member, and start it.
    var isRepairable: Bool {
        switch machine.starter {
        case .staticPod, .service: true
        case .server, .unknown: false
        }
    }

    var isStaticPod: Bool { if case .staticPod = machine.starter { true } else { false } }

    /// Whether an address leads to this machine.
    func isOwn(address: String) -> Bool { HostName.isLoopback(address) || machine.addresses.contains(address) }

    func isForeign(_ url: Endpoint) -> Bool {
        !url.isWildcard && url.isNumeric && !addresses(of: url).contains(where: isOwn)
    }

    func addresses(of url: Endpoint) -> [String] { machine.resolved[url.host] ?? [url.host] }

    /// Whether a URL leads to one of those at which etcd listens.
    func leads(_ url: Endpoint, to listening: [Endpoint]) -> Bool {
        listening.contains { own in
            own.port == url.port && own.scheme == url.scheme
                && addresses(of: url).contains { own.isWildcard ? isOwn(address: $0) : addresses(of: own).contains($0) }
        }
    }

    // MARK: Causes and their steps

    func cause(
        _ code: FindingCode, _ severity: Severity, _ message: String, remedy: Remedy, _ treatment: NodeCause.Treatment
    ) -> NodeCause {
        NodeCause(Finding(code, severity, members: [name], message, remedy: remedy), treatment)
    }

    /// A cause that keeps etcd from starting: an obstacle now, or a danger while it still serves.
    func hindrance(_ code: FindingCode, _ message: String, steps: Remedy) -> NodeCause {
        guard !serves else {
            return cause(code, .warning, "\(message); the next start of etcd fails", remedy: steps, .danger)
        }
        return cause(code, .critical, message + lastWords, remedy: "\(steps) Then \(start).", .obstacle)
    }

    /// The others may well serve; only their own nodes show which side has the wrong certificates.
    func distrusting(_ peers: [PeerSighting]) -> NodeCause {
        let names: [String] = peers.map(\.member.label)
        return cause(
            .certificateUnfit, .critical,
            "this node does not accept the peer certificates of \(names.listed): \(peers[0].peerPortFailure ?? "")",
            remedy: """
                Run `lodestone check` as root on \(names.listed). If they serve, this node has another authority: copy \
                theirs to it, issue its certificates with that one, and \(runs ? restart : start).
                """, .repair)
    }

    /// The files that set the flags.
    var settings: String {
        machine.settingsFiles.isEmpty ? "the command line of etcd" : machine.settingsFiles.joined(separator: " or ")
    }

    /// The words with which etcd has ended, as the end of a message; empty if it runs, or was stopped.
    var lastWords: String {
        guard !runs, exitReason != .terminated, let line = machine.lastWords?.lines.last else { return "" }
        return "; etcd has ended with \"\(line)\""
    }

    /// The newest warnings of an etcd that runs, as the end of a message.
    var warnings: String {
        let quoted: [String] = (machine.lastWords?.warnings ?? []).suffix(2).map { "\"\($0)\"" }
        return quoted.isEmpty ? "" : "; etcd logs \(quoted.listed)"
    }

    /// The sentence that leads to the log.
    var readLog: Remedy { machine.lastWords.map { "Read the log with \($0.command)." } ?? "Read the log of etcd." }

    /// `recover` for this node, with a user if etcd asks for one.
    func recover(_ options: [String] = []) -> ShellCommand { "\(commands.recover) \(options + login)" }

    /// `recover` for another node.
    var recoverElsewhere: ShellCommand { "\(commands.recoverElsewhere) \(login)" }

    private var login: [String] {
        let isMissing: Bool = !commands.namesUser && facts.sightings.contains(where: \.demandsUser)
        return isMissing ? ["--user", "root", "--password-file", "FILE"] : []
    }

    /// The step that makes a running etcd open its files again.
    var restart: Remedy {
        switch machine.starter {
        case .service(let unit), .server(let unit): "run `systemctl restart --no-block \(shell: unit)`"
        case .staticPod:
            machine.process.map { "run `kill \(shell: $0.id)`, so that the kubelet starts etcd again" } ?? start
        case .unknown: "restart etcd"
        }
    }

    /// The step that starts etcd; `recover` looks first where a plain start could expel members or found a cluster.
    var start: Remedy {
        let isPlain: Bool =
            (serves || facts.disk.isWhole) && machine.flags["force-new-cluster"] != "true" && !machine.isPlanned
        switch machine.starter {
        case .unknown: return "start etcd"
        case _ where !isPlain: return "run \(recover())"
        case .staticPod(let manifest, isParked: true):
            return "run `mv \(shell: manifest) /etc/kubernetes/manifests/`, then `systemctl restart kubelet`"
        // The kubelet waits up to five minutes before it starts a container that has crashed.
        case .staticPod: return "run `systemctl restart kubelet`"
        case .service(let unit), .server(let unit):
            // Without a quorum, etcd never reports that it has started.
            return
                "run `systemctl daemon-reload`, then `systemctl \(shell: runs ? "restart" : "start") --no-block \(shell: unit)`"
        }
    }
}

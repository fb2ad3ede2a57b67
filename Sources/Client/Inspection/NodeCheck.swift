import Diagnosis
import Etcd
import Glibc
import Inspectors
import Model
import NodeReading
import Observers
import Transport

/// The part of `lodestone check` that diagnoses the member of this machine.
struct NodeCheck {
    private let survey: NodeSurvey
    private let commands: NodeDiagnosis.Commands
    private let session: Session
    /// Whether the command sees the machine of the member, and not only its mounted files.
    private let isOnMachine: Bool
    /// Whether the machine has other members, to which a link may belong.
    private let hasNeighbours: Bool
    private var facts: NodeFacts

    /// Nil if the options name members, or if this machine has none.
    ///
    /// `found` are the options with what the node and the variables add; nil if that has failed.
    init?(_ options: MemberOptions, found: MemberOptions?, _ engine: HTTPEngine, in session: Session) {
        guard options.endpoints.isEmpty, let own = options.ownMember(in: session) else { return nil }
        var node: NodeDescription = own.node
        node.completePeerURLs()
        let access: MemberOptions = found ?? options
        if let certificate = access.certificate, let key = access.key {
            node.client = NodeDescription.KeyPair(certificate: session.path(certificate), key: session.path(key))
        }
        node.authority = access.authority.map(session.path) ?? node.authority
        // The command reports a password that cannot be read.
        let credentials: EtcdCredentials? = try? access.credentials(in: session, command: CheckCommand.name)
        survey = NodeSurvey(
            node: node, files: NodeFiles(),
            peers: PeerSurvey(engine: engine, credentials: credentials, asksForHashes: false),
            environment: session.environment)
        let recover: ShellCommand = "lodestone recover \(options.loginArguments) --here"
        hasNeighbours = own.selector != nil
        commands = NodeDiagnosis.Commands(
            recover: own.selector.map { "\(recover) --member \(shell: $0)" } ?? recover, recoverElsewhere: recover,
            namesUser: options.user != nil)
        self.session = session
        isOnMachine = options.distribution.root == nil && session.machine?.root == ""
        facts = NodeFacts(own: node.member)
    }

    var member: EtcdMember { facts.own }

    /// Asks the members, and reads the disk.
    mutating func look() async throws {
        let servers: [EtcdMember] = survey.node.endpoints.map { EtcdMember(clientURLs: [$0]) }
        let links: [NodeLink] = NodeLink.all(in: NodeFiles()).filter { !hasNeighbours || $0.belongs(to: survey.node) }
        try await survey.look(&facts, further: links.flatMap(\.members) + servers)
    }

    var serves: Bool { facts.ownSighting?.serves == true }

    /// The target with the ways that the survey has found: a local URL of the member, or else its peers.
    func completing(_ target: ClusterTarget) -> ClusterTarget {
        var target: ClusterTarget = target
        if let own = facts.ownSighting, own.isOnlyLocal, let local = own.servingURL {
            for url in own.member.clientURLs where target.endpointMap[url] == nil { target.endpointMap[url] = local }
            target.endpoints = target.endpoints.map { target.endpointMap[$0] ?? $0 }
        } else if !serves {
            let peers: [PeerSighting] = facts.peers.filter { $0.serves || facts.ownSighting == nil }
            target.endpoints =
                (target.endpoints + peers.compactMap { $0.servingURL ?? $0.member.clientURLs.first }).distinct
        }
        // A member that advertises a wildcard or loopback was found on the machine of its peer URL.
        let derived: [String] = (facts.ownGroup?.sightings ?? []).compactMap { seen in
            seen.servingURL.flatMap { seen.isOnlyLocal || seen.member.clientURLs.contains($0) ? nil : $0 }
        }
        if let own = facts.ownSighting, own.members.count == 1, let url = own.servingURL, derived.contains(url) {
            target.endpointMap.merge(own.member.clientURLs.map { ($0, url) }) { given, _ in given }
        }
        target.endpoints = (derived + target.endpoints).distinct
        return target
    }

    /// Nil if the command cannot see the machine.
    func diagnose() async throws -> NodeDiagnosis? {
        guard isOnMachine else { return nil }
        let data: String = survey.node.dataDirectory ?? ""
        guard geteuid() == 0 || access("\(data)/member", R_OK | X_OK) == 0 else {
            try session.console.note("this user cannot read \(data.inert), so the node is not diagnosed; use sudo")
            return nil
        }
        let machine: MachineFacts = try await survey.machine(beside: facts, at: session.now())
        return NodeDiagnosis(facts, machine, commands)
    }
}

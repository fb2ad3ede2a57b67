import Archive
import Diagnosis
import Etcd
import Inspectors
import Model
import NodeReading
import NodeRepair
import Observers
import System
import Threads
import Transport

/// Gathers the facts for a recovery on this node; it changes nothing.
struct NodeEvidence {
    private(set) var preparation: NodePreparation
    let storage: RecoveryStorage?
    let controller: RecoveryRecord?
    /// The name of the record; nil if nothing shows it.
    let cluster: String?
    private(set) var nodeSurvey: NodeSurvey
    private let storageProblem: String?
    private let standbys: [StandbyCopy]
    /// The link of this node, as it is or as it will be restored.
    let link: NodeLink?
    private let options: NodeRecoveryOptions
    private let session: Session

    /// Opens the controller and the storage, as far as they answer, and describes the node.
    init(_ command: RecoverCommand, on machine: NodeFiles, _ engine: HTTPEngine, in session: Session) async throws {
        let node: NodeMembers = NodeMembers(on: machine)
        let selector: String? =
            command.node.member ?? Self.selector(for: command, among: node, on: machine, in: session)
        let reading: Result<NodeDescription?, NodeFailure> = try node.target(selector)
        let chosen: NodeDescription? = node.hasSeveral ? try? reading.get() : nil
        // A link of another member of this machine would lead to the backups of another cluster.
        func ownLink(in files: NodeFiles) -> NodeLink? {
            guard let chosen else { return command.link(in: files) }
            let own: [NodeLink] = NodeLink.all(in: files).filter {
                $0.belongs(to: chosen) && $0.cluster == command.named ?? $0.cluster
            }
            return own.count == 1 ? own.first : nil
        }
        var options: NodeRecoveryOptions = command.node
        options.member = selector
        self.options = options
        self.session = session
        var (name, source): (String?, StateOptions) = (command.named, command.node.storage)
        (source.past.incarnation, source.connection, source.wantsNodeFiles) = (
            command.past.incarnation, command.connection, command.node.files != .skip
        )
        if let link = ownLink(in: machine) { (name, source.connection.namespace) = (link.cluster, link.namespace) }
        var (storage, controller, problem): (RecoveryStorage?, RecoveryRecord?, String?) = (nil, nil, nil)
        if let location = command.source {
            do {
                storage = try await RecoveryStorage(at: location, cluster: name, source, engine, in: session)
                (name, source.connection.namespace) = (
                    storage?.plan.backup.cluster.name, storage?.plan.backup.cluster.namespace
                )
            } catch  where !Task.isCancelled {
                problem = "\(error)"
            }
        }
        // The recovery needs no controller.
        if let name, let connection = try? await source.connection.connect(in: session) {
            do {
                controller = try await RecoveryRecord(of: name, connection)
            } catch {
                if case APIError.outdated = error { try session.warnOnce("the controller is not used: \(error)") }
            }
        }
        if let controller, let name {
            guard controller.record.spec.provider == .imported else {
                throw CommandFailure(
                    "etcdcluster/\(name) is Local, so the controller repairs it; run \(controller.connection.command("recover \(name)"))"
                )
            }
            do {
                if command.source == nil, controller.record.spec.backup != nil {
                    storage = try await RecoveryStorage(of: name, through: controller.connection, source, in: session)
                }
            } catch  where !Task.isCancelled {
                try session.warnOnce("the controller cannot read the backups (\(error))")
            }
        }
        standbys = try await controller?.standbys(in: session) ?? []
        (self.storage, self.controller, cluster, storageProblem) = (storage, controller, name, problem)
        do {
            preparation = try Self.prepare(machine, storage, options)
        } catch {
            throw problem.map {
                CommandFailure("this node has no files of etcd, and the backups cannot be read: \($0)")
            } ?? error
        }
        link = ownLink(in: preparation.files)
        let credentials: EtcdCredentials? = try options.access.credentials(in: session, command: RecoverCommand.name)
        for case let file? in [options.access.certificate, options.access.key] {
            _ = try Files.text(session.path(file))
        }
        nodeSurvey = Self.survey(
            of: preparation, on: machine, link, PeerSurvey(engine: engine, credentials: credentials), options, session)
    }

    /// The member that a distribution or the name of a cluster selects among several.
    private static func selector(
        for command: RecoverCommand, among node: NodeMembers, on machine: NodeFiles, in session: Session
    ) -> String? {
        guard node.hasSeveral else { return nil }
        if let own = try? command.node.access.distribution.read(in: session) { return own.dataDirectory }
        return command.named == nil ? nil : command.link(in: machine)?.member(among: node)?.selector
    }

    /// The same after the files of the node have changed.
    func rereading(_ machine: NodeFiles) throws -> NodeEvidence {
        var next: NodeEvidence = self
        next.preparation = try Self.prepare(machine, storage, options)
        next.nodeSurvey = Self.survey(of: next.preparation, on: machine, link, survey, options, session)
        return next
    }

    private static func prepare(_ machine: NodeFiles, _ storage: RecoveryStorage?, _ options: NodeRecoveryOptions)
        throws
        -> NodePreparation
    {
        let sets: [NodeFileSet] = storage?.sets ?? []
        // The files of a node with several members also have the links of other clusters.
        let links: [NodeLink] = sets.flatMap { NodeLink.all(in: .saved($0, at: "")) }.filter {
            $0.cluster == storage?.plan.backup.cluster.name && $0.namespace == storage?.plan.backup.cluster.namespace
        }
        return try NodePreparation(
            on: machine, sets: sets, linked: links.flatMap(\.members),
            version: storage?.plan.backup.etcdVersion,
            NodePreparation.Wish(member: options.member, address: options.address, files: options.files))
    }

    private static func survey(
        of preparation: NodePreparation, on machine: NodeFiles, _ link: NodeLink?, _ peers: PeerSurvey,
        _ options: NodeRecoveryOptions, _ session: Session
    ) -> NodeSurvey {
        var node: NodeDescription = preparation.node
        if let certificate = link?.certificates["tls.crt"], let key = link?.certificates["tls.key"],
            [certificate, key].allSatisfy(preparation.files.exists)
        {
            node.client = NodeDescription.KeyPair(certificate: certificate, key: key)
        }
        if let certificate = options.access.certificate, let key = options.access.key {
            node.client = NodeDescription.KeyPair(certificate: session.path(certificate), key: session.path(key))
        }
        return NodeSurvey(
            node: node, files: preparation.files, written: preparation.writer == nil ? nil : machine, peers: peers,
            environment: session.environment)
    }

    var survey: PeerSurvey { nodeSurvey.peers }

    var wishes: NodeWishes {
        var wishes: NodeWishes = NodeWishes(
            gone: options.gone, join: options.join, keeps: options.keeps, replaces: options.replaces)
        wishes.isMoving = options.address != nil && preparation.writer != nil
        return wishes
    }

    /// The option for the namespace of the record, unless it is the usual one.
    var namespaceArguments: [String] {
        let namespace: String? =
            controller?.connection.namespace ?? storage?.plan.backup.cluster.namespace ?? link?.namespace
        return NodeRecoveryOptions.arguments([("namespace", namespace == "default" ? nil : namespace)])
    }

    /// Whether the choice of a plan is kept; the controller stores only that its record leaves a cluster for another line.
    func canStoreChoice(of plan: NodeRepairPlan, _ facts: NodeFacts) -> Bool {
        guard storage?.isWritable != true else { return true }
        guard let left = controller?.cluster, let chosen = plan.choice.group?.cluster else { return false }
        return plan.abandoning.contains(left) && !facts.descends(chosen, from: left)
    }

    /// Adds the comparisons that the choice and its loss depend on.
    func measure(_ facts: inout NodeFacts) async throws {
        let comparer: LineComparer = LineComparer(
            survey: nodeSurvey, storage: storage, wishes: wishes, scratch: session.path(options.storage.reading.scratch)
        )
        var asked: Set<LinePair> = []
        while true {
            if let pair = NodeChoice.missingComparison(in: facts, wishes) {
                if facts.comparisons.isEmpty { try session.console.note("comparing the data, write by write") }
                facts.comparisons[pair] = try await comparer.measure(pair, facts)
                continue
            }
            // The change log is asked last, because that costs a restore.
            guard let line = NodeRepairPlan(facts, wishes).givenUp.first(where: { $0.pair.line == .disk }),
                asked.insert(line.pair).inserted, let revision = facts.lines.revisionForChangeLog(line.pair),
                let logged = await comparer.askChangeLog(about: line.pair, at: revision, facts)
            else { return try Task.checkCancellation() }
            facts.comparisons[line.pair] = line.measured.completed(by: logged)
        }
    }

    /// Looks until the answers are steady: an election or a start takes some seconds.
    func look(hasFailedToStart: Bool) async throws -> NodeFacts {
        var facts: NodeFacts = try await lookOnce()
        if NodeChoice(facts, wishes).group == nil, let storage, storage.members.isEmpty,
            wishes.replaces || !RevisionOrder(of: facts.disk.reach, to: storage.plan.revision).hasReached
        {
            // Only the database in the backup has all members for certain.
            _ = try await storage.fetch()
            facts = try await lookOnce()
        }
        if case .refuse(.untrusted) = NodeChoice(facts, wishes) {
            // A member that ends at each start can end during a handshake.
            try await Task.sleep(for: .seconds(2))
            facts = try await lookOnce()
        }
        let end: ContinuousClock.Instant = .now + .seconds(20)
        while .now < end, isUnsteady(facts) {
            try await Task.sleep(for: .seconds(2))
            facts = try await lookOnce()
        }
        if let group = NodeChoice(facts, wishes).group, group.sightings.count > 1 { try await compare(group, &facts) }
        facts.hasFailedToStart = hasFailedToStart
        try Task.checkCancellation()
        return facts
    }

    /// The causes; a start that is known to fail then counts as tried.
    func diagnose(_ facts: inout NodeFacts, _ commands: NodeDiagnosis.Commands) async throws -> NodeDiagnosis {
        var machine: MachineFacts = try await nodeSurvey.machine(beside: facts, at: session.now())
        machine.etcdVersion = storage?.plan.backup.etcdVersion
        let diagnosis: NodeDiagnosis = NodeDiagnosis(facts, machine, commands, wishes: wishes)
        facts.hasFailedToStart = facts.hasFailedToStart || diagnosis.needsNewData
        facts.room = diagnosis.room
        return diagnosis
    }

    private func isUnsteady(_ facts: NodeFacts) -> Bool {
        switch NodeChoice(facts, wishes) {
        case .refuse(.noLeader), .refuse(.needed), .refuse(.silentBeside): true
        case .join(let group, _): facts.ownSighting.map { $0.cluster == group.cluster && !$0.serves } ?? false
        case .found, .start: facts.ownSighting.map { $0.members.count == 1 && !$0.serves } ?? false
        default: false
        }
    }

    /// Asks the members; the storage was read before, so it is never ahead of a cluster that has its data.
    func lookOnce() async throws -> NodeFacts {
        let node: NodeDescription = preparation.node
        let notes: [RecoveryNote] = storage?.notes ?? []
        var facts: NodeFacts = NodeFacts(own: node.member, stored: storage?.stored, storageProblem: storageProblem)
        facts.recorded = controller.flatMap { ClusterID(text: $0.record.wantedClusterID) }
        facts.left = (controller?.record.formerClusterIDs ?? []).compactMap { ClusterID(text: $0) }
        facts.standbys = standbys
        facts.remembered = [storage?.members, controller?.members, link?.members].flatMap { $0 ?? [] }
        facts.history = (storage?.history ?? []).union(
            ([controller?.cluster] + notes.map { ClusterID(text: $0.clusterID) }).compactMap(\.self))
        facts.history.formUnion((link?.lineage ?? []).compactMap { ClusterID(text: $0) })
        facts.successors = notes.map {
            NodeFacts.Successor(
                cluster: ClusterID(text: $0.clusterID) ?? 0, member: $0.member,
                isOwn: $0.peerURLs == node.member.peerURLs,
                sourceRevision: $0.sourceRevision)
        }
        if let started = controller?.startedCluster(seenBy: node.member),
            !facts.successors.contains(where: { $0.cluster == started.cluster })
        {
            facts.successors.append(started)
        }
        // A record leaves a cluster for one that was restored from it, or else by a person's choice.
        let followed: [ClusterID] = facts.recorded.map(facts.lineage) ?? []
        facts.abandoned = storage?.abandoned ?? Set(facts.left).subtracting(followed)
        let noted: [EtcdMember] = notes.map {
            EtcdMember(name: $0.member, peerURLs: $0.peerURLs, clientURLs: $0.clientURLs)
        }
        let servers: [EtcdMember] = node.endpoints.map { EtcdMember(clientURLs: [$0]) }
        let named: [EtcdMember] = options.join.map { [EtcdMember(clientURLs: [$0])] } ?? []
        let hasOwnFiles: Bool = preparation.writer == nil
        let further: [EtcdMember] = facts.remembered + noted + (hasOwnFiles ? servers : []) + named
        try await nodeSurvey.look(
            &facts, further: further, unproven: preparation.savedMembers + (hasOwnFiles ? [] : servers))
        if let url = options.join { facts.joinTarget = await survey.ask(EtcdMember(clientURLs: [url])).member }
        if NodeChoice(facts, wishes).group == nil, let controller, controller.cluster == facts.disk.identity?.cluster {
            facts.outvoted = controller.record.status.outvotedMembers.map(
                \.name)
        }
        return facts
    }

    /// Compares the data of the members as `lodestone check` does.
    private func compare(_ group: ServingGroup, _ facts: inout NodeFacts) async throws {
        let target: ClusterTarget = ClusterTarget(
            endpoints: group.urls, tls: survey.clientTLS, credentials: survey.credentials)
        let observer: ConsistencyObserver = ConsistencyObserver(finder: MemberFinder(engine: survey.engine)) {
            [scratch = session.path(options.storage.reading.scratch)] in
            try await MemberSnapshot.hashes(of: $0, named: $1, at: $2, scratch: scratch)
        }
        var budget: ComparisonBudget = ComparisonBudget()
        let observation: ConsistencyObservation = await observer.observe(
            target, named: RecoverCommand.name, timeout: .seconds(30), budget: &budget)
        let judgement: Judgement = ConsistencyInspector(thresholds: InspectionThresholds()).inspect(observation)
        let evidence: [MemberEvidence] = judgement.evidence.filter { group.names.contains($0.member) }
        facts.outvoted = MemberVerdict(judgement.evidence).outvoted.map(\.member).filter(group.names.contains)
        facts.isDisputed = facts.outvoted.isEmpty && Set(evidence.compactMap(\.group)).count > 1
        if case .nothing = NodeChoice(facts, wishes), !evidence.allSatisfy({ $0.verdict == .consistent }) {
            try session.warnOnce("the data of the members could not be compared: \(judgement.message)")
        }
    }
}

import Archive
import Diagnosis
import Etcd
import Model
import NodeReading
import NodeRepair
import Synchronization
import System
import Threads
import Transport

/// `lodestone restore member`: writes the data directory of a member on its own machine.
struct RestoreMemberCommand: Command {
    var cluster: String?
    var dataDirectory: String?
    var findsDirectory: Bool = false
    var member: String?
    var location: String?
    var peers: [String] = []
    var revisionBump: Int?
    var owner: FileOwner?
    var isDryRun: Bool = false
    var isForced: Bool = false
    var distribution: DistributionOptions = DistributionOptions()
    var nodeFiles: NodeFileOptions = NodeFileOptions()
    var source: StateOptions = StateOptions()
    /// Whether the machines of the other members can reach the controller at the address that this command uses.
    private(set) var isControllerOpen: Bool = true
    /// What the files of the distribution say about etcd; nil if the machine has none.
    private var installed: NodeDescription?
    /// The members of this machine, once they are read.
    private var local: NodeMembers?
    /// The node files of the backup; nil if none are to be written.
    private var files: NodeFileRestore?
    /// The absolute path of the data directory, once it is known.
    private var target: String = ""

    /// The sources of a state; a snapshot file has none of them.
    private struct OpenState {
        var data: StatePart.Feed?
        var nodeFiles: StatePart.Feed?
        /// The record, if the state comes through the controller.
        var record: EtcdCluster?
    }

    static let name: String = "restore member"
    static let summary: String = "Write the data directory of a member on this machine from a point in time"
    static let discussion: String = """
        Use this command for a cluster that Lodestone does not run, such as that of kubeadm. Stop etcd on all members,
        run the command on each member's machine, and start etcd with its usual flags. No tool of etcd is needed.
        To stop the etcd of kubeadm, move etcd.yaml from /etc/kubernetes/manifests to /etc/kubernetes, where --kubeadm
        also finds it. With k3s, stop its service; with RKE2, run rke2-killall.sh. Both need the server token from the
        time of the backup. The command compares it with the data, and renames the file "tombstone" of a removed member.

        The command verifies the backup, replays the change log, and replaces the subdirectory "member" of the data
        directory. The former one stays as "member.before-TIME". The command refuses while an etcd uses the directory.
        The revision is raised and all history is compacted, so that watchers and the caches of Kubernetes read
        everything again. Alarms are removed. Users and roles are those of the backup.

        If the cluster was imported with --keep-node-files, then --kubeadm, --k3s and --rke2 also write the missing
        files of the node, so the command works on an erased machine. A file that differs stays; with --node-files
        replace, it is kept as "NAME.before-TIME". Files outside the directories of the distribution need --allow-path.
        The controller sends node files only to users with the rights "get" and "reveal" on secrets.

        The cluster gets a new ID, which follows from the data, the revision and the members. Members that were restored
        to different states do not form a cluster. The command prints the exact commands for the other members. To
        repair members with the least loss, use "lodestone recover" instead.

        The command looks first. Without --force, it refuses while a majority serves. Unless you name an earlier state,
        it also refuses if this disk, another member or a standby has writes that the backups lack. It refuses if the
        data does not fit into the quota in the settings of this node or, without those, in the backup.

        If a unit or a manifest of this machine names the directory, the command first runs that etcd with its user and
        flags on a copy, without a network. It refuses if etcd cannot see the directory, or does not serve the copy.
        With --force, it writes the data anyway, and exits with 1. The row "Proof" shows what was tried.

        The data comes through the controller, which needs the rights "get" and "reveal" on etcdclusters/values. With
        --from, no controller is needed. The members are the voters that the cluster reported at that point. If the record
        and the former data show the same later change, they are the present ones. If the list is in doubt, as in some
        snapshot files and older backups, the command changes nothing and asks for --initial-cluster.
        """
    static let operands: [Operand<RestoreMemberCommand>] = [
        Operand(
            "CLUSTER", \.cluster, completing: .records(EtcdCluster.kind),
            "Name of the EtcdCluster; optional with --from")
    ]
    private static let own: [CommandOption<RestoreMemberCommand>] = [
        CommandOption(
            "data-dir", \.dataDirectory, placeholder: "DIRECTORY", "Data directory of etcd, such as /var/lib/etcd"),
        CommandOption(
            "find-data-dir", \.findsDirectory,
            "Find the data directory in this machine's files of systemd, kubeadm, k3s or RKE2, unless another option names it"
        ),
        CommandOption(
            "member", \.member, placeholder: "NAME",
            "Name of this machine's member; found by the node's files, its host name, its data or its address if not given"
        ),
        CommandOption(
            "from", \.location, placeholder: "LOCATION",
            "Location that \"lodestone backup\" prints, a directory above it, or a snapshot file"),
        CommandOption(
            "initial-cluster", \.peers, placeholder: "NAME=URL",
            "Names and peer URLs of all members, if they differ from those in the backup"),
        CommandOption(
            "revision-bump", \.revisionBump, placeholder: "NUMBER",
            "Add this number to the revision instead of \(RevisionRaise.usual); 0 keeps the revision"),
        CommandOption(
            "owner", \.owner,
            "Owner of the new files; the user of etcd, or else the owner of the former data, if not given"),
        CommandOption(
            "force", \.isForced,
            "Restore although a majority serves, a member has newer data, the last users are unknown, or etcd cannot use the result"
        ),
        CommandOption("dry-run", \.isDryRun, "Show the backup and the revision, but write nothing"),
    ]
    static let options: [CommandOption<RestoreMemberCommand>] =
        own + DistributionOptions.options.map { $0.within(\RestoreMemberCommand.distribution) }
        + NodeFileOptions.options.map { $0.within(\RestoreMemberCommand.nodeFiles) }
        + StateOptions.options.map { $0.within(\RestoreMemberCommand.source) }
    static let examples: [CommandExample] = [
        CommandExample(
            "lodestone restore member prod --kubeadm",
            "Restore the latest state on a kubeadm node, through the controller."),
        CommandExample(
            "lodestone restore member prod --member cp2 --data-dir /var/lib/etcd --at-time 2026-11-21T14:00:00Z",
            "Restore one of several members to a point in time."),
        CommandExample(
            "lodestone restore member --from /mnt/backups/default/prod --key-file keys.yaml --data-dir /var/lib/etcd",
            "Restore from encrypted backups, without a controller."),
        CommandExample(
            "lodestone restore member --kubeadm --from /mnt/backups/default/prod --key-file keys.yaml",
            "Restore an erased node with its certificates, keys and manifests."),
    ]
    static let exitCodes: [ExitCode] = [.findings, .unreachable]

    func complaint() -> String? {
        if cluster == nil, location == nil { return "name the cluster, or the location of its backups with \"--from\"" }
        if let complaint = distribution.complaint ?? nodeFiles.complaint(with: distribution) { return complaint }
        if dataDirectory == nil, !findsDirectory, !distribution.isGiven {
            return
                "name the data directory of etcd with \"--data-dir\", or find it with \"--find-data-dir\" or \"--kubeadm\""
        }
        guard (0...1_000_000_000_000).contains(revisionBump ?? 0) else {
            return "\"--revision-bump\" must be from 0 to 1000000000000"
        }
        do {
            _ = try MemberChoice.members(listed: peers)
        } catch {
            return error.description
        }
        return source.complaint
    }

    func run(in session: Session) async throws -> ExitCode {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        do {
            var command: RestoreMemberCommand = self
            try await command.run(engine, session.forSeveralChanges)
            return .success
        } catch  where SnapshotOptions.isDamage(error) {
            throw CommandFailure("\(error)", code: .findings)
        }
    }

    /// Completes the options from the files of the node or, if it has none, from those in the backup.
    private mutating func run(_ engine: HTTPEngine, _ session: Session) async throws {
        local = NodeMembers(on: NodeFiles())
        if findsDirectory, dataDirectory == nil, !distribution.isGiven {
            let found: String = try DataDirectorySearch(files: NodeFiles()).directory(of: member)
            dataDirectory = found
            if let selector = member, let own = node(at: found), NodeMembers.means(selector, own) { member = own.name }
            // A package creates only the parent, which belongs to the user of etcd.
            if owner == nil, node(at: found)?.owner == nil, !File.isDirectory(found) {
                owner = FileOwner(of: File.parent(found))
            }
        }
        let layout: NodeLayout? = nodeFiles.mode == .skip ? nil : distribution.layout(in: session)
        let reading: Result<NodeDescription?, any Error> = Result { try distribution.read(in: session) }
        if layout == nil && dataDirectory == nil || distribution.manifest != nil { _ = try reading.get() }
        installed = try? reading.get()
        let state: OpenState = try await open(engine, session, withNodeFiles: layout != nil)
        if let record = state.record {
            isControllerOpen =
                try !Endpoint.isOnLoopback(url: source.connection.kubeconfig(in: session).server)
                || record.spec.endpoints.allSatisfy(Endpoint.isOnLoopback(url:))
        }
        if let layout, let feed = state.nodeFiles {
            files = try await NodeFileRestore(feed, layout, nodeFiles, installed: installed, in: session)
        }
        let former: NodeFileSet? = NodeFileSet.own(among: files?.sets ?? [], host: NodeFiles.hostName)
        member = member ?? installed?.name ?? (former?.unit == nil ? nil : former?.node)
        guard !nodeFiles.isOnly else { return try restoreNodeFiles(session) }
        if files == nil, layout != nil, case .failure(let error) = reading {
            throw CommandFailure(
                "\(error)\nthe backup gives no node files; to restore only the data, add --data-dir and --node-files none"
            )
        }
        guard let named = try dataDirectory ?? installed?.dataDirectory ?? files?.dataDirectory(of: member) else {
            throw CommandFailure(
                "\(installed?.file ?? "the backup") names no data directory; use --data-dir, or --manifest with that of "
                    + "etcd\(files == nil ? "" : ", or --only-node-files on a node without etcd")")
        }
        target = session.path(named)
        files?.target = target
        if !isForced, let unknowns = node(at: target)?.unknowns, !unknowns.isEmpty {
            throw CommandFailure(
                (unknowns + ["to restore without these settings, add --force"]).joined(separator: "\n"))
        }
        guard !isDryRun, distribution.root == nil, let machine = session.machine, let unit else {
            return try await restore(state.data, state.record, session)
        }
        let service: MemberService = MemberService(unit, on: machine, environment: session.environment) {
            try session.console.note($0)
        }
        try await service.whileBlocked { [self] in try await restore(state.data, state.record, session) }
    }

    /// The service that would start an etcd on the data directory.
    private var unit: String? {
        let node: NodeDescription? = node(at: target)
        guard case .service(let unit, _, _) = node?.starter else { return node?.server.map { "\($0.service).service" } }
        return unit
    }

    /// The server of k3s or RKE2 that runs the member, with the token that it has now.
    private func server(in session: Session) -> RancherServer? {
        // The server does not run an external etcd, and the printed commands for other members may name only the
        // directory.
        let installed: NodeDescription? = try? distribution.read(in: session)
        return (installed?.dataDirectory == nil ? nil : installed?.server)
            ?? RancherServer.owning(target)
    }

    private func restoreNodeFiles(_ session: Session) throws {
        guard let files else {
            throw CommandFailure("the backup gives no node files; choose another with --from-backup")
        }
        var report: NodeFileReport = NodeFileReport(restore: files, writer: try files.writer(named: member))
        if !isDryRun { report.former = try report.writer.write(at: session.now()) }
        session.result?.add(["nodeFiles": report.document])
        try report.list(isDryRun: isDryRun, in: session)
        if !isDryRun { try session.console.print("node files: \(report.summary)") }
        try report.warn(in: session)
    }

    private func restore(_ feed: StatePart.Feed?, _ record: EtcdCluster?, _ session: Session) async throws {
        let listed = try MemberChoice.members(listed: peers)
        let recorded = record.map(MemberChoice.voters(of:)) ?? []
        // A wrong name is reported before the transfer, if the members are known.
        var member: String? = member
        if member != nil || isDryRun, let known = [listed, recorded].first(where: { !$0.isEmpty })?.map(\.name) {
            member = try MemberChoice.own(member, among: known, host: NodeFiles.hostName)
        }
        try DataDirectory.requireRightLevel(target)
        try LinkGuard.require(target)
        let node: NodeDescription? = node(at: target)
        var proof: MemberRestoreProof = MemberRestoreProof(
            node: node, isMounted: distribution.root != nil, isForced: isForced, session: session)
        try proof.requireSettings(isDryRun: isDryRun)
        guard !isDryRun else { return try await preview(feed, listed, record, as: member, session) }
        let data: HeldData = try HeldData(
            target, of: node, owner: owner ?? (proof.isMounted ? nil : node?.owner), server: server(in: session),
            at: session.now())
        let directory: DataDirectory = data.directory
        let state: StateFile = try await fetch(feed, to: "\(directory.draft)/snap/db", session)
        if let obstacle = state.rightsObstacle, !isForced, source.past.point == nil {
            throw CommandFailure(
                "\(obstacle); nothing was restored\nto restore the data with former rights, add --force")
        }
        let (plan, backup) = (state.plan, BackupMembers(of: state))
        let (members, name) = try await BlockingTask.run {
            try choose(among: backup, listed: listed, record, in: directory.path, for: plan)
        }
        try proof.requireUse(
            of: target, by: members.filter { $0.name == name },
            among: installed.map { [$0] } ?? local?.all.map(\.node) ?? [])
        let quota: MemberQuota = MemberQuota(of: node, restoring: plan.backup)
        let restore = MemberRestore(
            summary: state.summary, source: ClusterID(text: plan.backup.cluster.id) ?? 0, members: members,
            name: name, quota: quota.limit,
            joined: revisionBump == nil ? record : nil)
        let applied: UInt64 = try DatabaseFile(path: "\(directory.draft)/snap/db").storedMembers().index
        var known: StatePlan = plan
        // Several members must agree on the raise, so only a single one can choose it by its own data.
        if members.count == 1, let former = directory.revision, former > plan.revision + bump(for: plan) {
            known.highestRevision = former
        }
        let outcome = try await restore.write(into: directory.draft, bump: bump(for: known))
        for warning in try outcome.warnings + quota.warnings(at: outcome.size, isForced: isForced) {
            try session.warnOnce(warning)
        }
        if outcome.bump > 0, let former = directory.revision, former > plan.revision + outcome.bump {
            throw CommandFailure(
                "\(directory.path) has revision \(former), so clients may have seen more than the raised revision "
                    + "\(plan.revision + outcome.bump); restore all members with --revision-bump "
                    + "\(shell: MemberChoice.bump(from: plan.revision, highest: former, wish: nil))")
        }
        try await look(
            as: members.first { $0.name == name }, among: backup.candidates, plan,
            restored: (
                outcome.cluster.id, RestoreObjections.Draft(database: "\(directory.draft)/snap/db", index: applied),
                revisionBump != nil || record?.status.incarnation == outcome.cluster.id.text
            ), session)
        if directory.lacksLog, node == nil {
            try session.warnOnce(
                "the former data has no member/wal; if etcd runs with --wal-dir, replace that directory with "
                    + "\(directory.path)/member/wal before you start etcd")
        }
        let needs: NodeFileNeeds = try await needs(of: directory)
        let writer: NodeFileWriter? = try files?.writer(for: name, needs: needs)
        try await proof.tryCopy(of: outcome, as: name, in: directory, awaitsFiles: writer?.plan.writes.isEmpty == false)
        try Task.checkCancellation()
        let (now, hadTombstone) = (session.now(), directory.hasTombstone)
        let kept: [String] = try await BlockingTask.run { try data.replace() }
        // The data comes first, because a kubelet starts etcd as soon as its manifest exists.
        var written: NodeFileReport?
        if let files, let writer {
            written = NodeFileReport(restore: files, writer: writer, former: try writer.write(at: now), needs: needs)
        }
        // A wrong token stops no restore, because a flag or a variable of the service can give it another one.
        let present: RancherServer? = server(in: session)
        let report = MemberRestoreReport(
            command: self, plan: plan, restore: restore, outcome: outcome, record: record, server: present,
            tokenProblem: present?.tokenProblem(with: Array(needs.tokenKeys)), hadTombstone: hadTombstone,
            files: written, proof: proof)
        try report.show(directory: directory.path, kept: kept, session)
        try proof.conclude(rereading: written == nil ? nil : try? distribution.read(in: session), at: target)
    }

    /// The settings of the etcd that uses a data directory; nil if the files of this machine name none.
    private func node(at path: String) -> NodeDescription? {
        installed?.hasData(at: path) == true ? installed : local?.member(at: path)
    }

    /// Adds what this machine knows, and returns the voters and the name of its own member; this blocks the thread.
    private func choose(
        among backup: BackupMembers, listed: [EtcdMember], _ record: EtcdCluster?, in path: String, for plan: StatePlan
    ) throws(NodeFailure) -> (voters: [EtcdMember], own: String) {
        var choice: RestoredMembers = RestoredMembers(of: backup, source: ClusterID(text: plan.backup.cluster.id))
        choice.recorded = record.map(MemberChoice.voters(of:)) ?? []
        choice.recordedCluster = record.flatMap { ClusterID(text: $0.status.clusterID) }
        let node: NodeDescription? = node(at: path)
        let disk: MemberDisk = MemberDisk(path, logDirectory: node?.logDirectory)
        if let identity = disk.identity, let stored = disk.stored {
            choice.disk = RestoredMembers.Disk(
                identity: identity, stored: stored,
                isCurrent: RevisionOrder(of: DataDirectory.revision(in: path), to: plan.revision).hasReached)
        }
        choice.configured = (node.map { [$0.member] + $0.initialMembers } ?? []) + (files?.members ?? [])
        let voters: [EtcdMember] = listed.isEmpty ? try choice.voters() : listed
        let name: String = try choice.own(member, among: voters, host: NodeFiles.hostName) {
            // A listed member is the user's own choice, unless it would bring the files of another node.
            !listed.isEmpty && files == nil || LocalAddress.isOwn(anyOf: $0.peerURLs)
        }
        if listed.isEmpty, let own = voters.first(where: { $0.name == name }) {
            try choice.require(own, among: voters, advertises: installed?.peerURLs ?? [])
        }
        return (voters, name)
    }

    /// Asks the disk and the other members; a dry run, which has no `restored` cluster, only warns.
    private func look(
        as listed: EtcdMember?, among stored: [EtcdMember], _ plan: StatePlan,
        restored: (id: ClusterID, draft: RestoreObjections.Draft, isFollowing: Bool)?, _ session: Session
    ) async throws {
        let engine: HTTPEngine = HTTPEngine()
        defer { engine.shutdown() }
        var survey: PeerSurvey = PeerSurvey(engine: engine)
        var node: NodeDescription? =
            (try? distribution.read(in: session)).flatMap { $0.hasData(at: target) ? $0 : nil }
            ?? self.node(at: target)
        let disk: MemberDisk = MemberDisk(target, logDirectory: node?.logDirectory)
        if let node {
            survey.identify(as: node, in: NodeFiles())
        } else if let set = files?.sets.first(where: { $0.node == listed?.name }) ?? files?.sets.first {
            node = try? NodeReader(files: .saved(set, at: "")).read(as: set)
            if let node { survey.identify(as: node, in: .saved(set, at: "")) }
        }
        var facts: NodeFacts = NodeFacts(own: listed ?? node?.member ?? EtcdMember())
        facts.disk = try await BlockingTask.run { NodeFacts.Disk(reading: disk) }
        let known: [EtcdMember] = facts.disk.members + stored
        let isLatest: Bool =
            source.past.point == nil && !plan.location.isEmpty
            && (source.isLatest || location?.contains(plan.backup.name) != true)
        // A copy at other addresses, without the files of a node, does not touch its source.
        if files != nil || known.contains(where: facts.own.hasAddress) {
            facts.sightings = await survey.ask(known)
            if isLatest, let cluster {
                facts.standbys = try await RestoreObjections.standbys(of: cluster, source.connection, in: session)
            }
        }
        var order: RestoreQuestions.Order = RestoreQuestions.Order(restored: restored?.id)
        order.isFollowing = restored?.isFollowing ?? false
        order.replacesInstallation = nodeFiles.mode == .replace
        let objections: RestoreObjections = try await RestoreObjections(facts, order, plan, disk, restored?.draft)
        if !isForced, restored != nil {
            let from: [String] =
                plan.location.isEmpty ? [] : location.map { ["--from", $0] + source.accessArguments } ?? []
            let recover: ShellCommand = "lodestone recover \([cluster].compactMap(\.self) + from) --here"
            try objections.require(isLatest: isLatest, recover: recover)
        }
        for warning in objections.warnings { try session.warnOnce(warning) }
    }

    /// What the data of the draft needs; it is read only if there is something to compare.
    private func needs(of directory: DataDirectory) async throws -> NodeFileNeeds {
        guard directory.server != nil || files != nil else { return NodeFileNeeds() }
        return try await BlockingTask.run {
            try NodeFileNeeds(
                of: DatabaseOutline(try DatabaseFile(path: "\(directory.draft)/snap/db")), knowing: files?.sets ?? [])
        }
    }

    private func open(_ engine: HTTPEngine, _ session: Session, withNodeFiles: Bool) async throws -> OpenState {
        var whole: StateOptions = source
        whole.wantsNodeFiles = withNodeFiles
        if let location {
            guard !source.namesFile(location, in: session) else { return OpenState() }
            // One feed serves both, because keys on standard input can be read only once.
            let feed: StatePart.Feed = try await whole.feed(
                at: location, cluster: cluster, engine, in: session, isPlanOnly: isDryRun)
            return OpenState(data: feed, nodeFiles: feed)
        }
        let (connection, name) = (try await source.connection.connect(in: session), cluster ?? "")
        let record = try EtcdCluster(
            answer: try await connection.client.get(
                RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: name)))
        guard record.spec.provider == .imported || !peers.isEmpty else {
            throw CommandFailure(
                "etcdcluster/\(name) is Local, so the controller writes the data of its members; run "
                    + "\(connection.command("recover \(name)")), or name other members with --initial-cluster")
        }
        // A dry run needs no right to reveal anything, unless the cluster has node files.
        whole.wantsNodeFiles = !isDryRun || record.spec.backup?.nodeFiles != nil
        return OpenState(
            data: source.feed(of: name, connection, isPlanOnly: isDryRun),
            nodeFiles: whole.wantsNodeFiles ? whole.feed(of: name, connection, isPlanOnly: true) : nil, record: record)
    }

    /// Writes and verifies the database.
    private func fetch(_ feed: StatePart.Feed?, to path: String, _ session: Session) async throws -> StateFile {
        guard let feed else {
            let (plain, state) = try await readFile(session)
            try await plain.write(to: path)
            return state
        }
        let line = Mutex(RestoreProgressLine(console: session.console))
        // Progress that cannot be shown does not stop a restore.
        defer { line.withLock { try? $0.finish() } }
        return try await StateFile.write(feed, to: path, isSnapshot: false) { written, size in
            line.withLock { try? $0.show("Fetching", Int64(written * 100 / max(1, size)), "the backup") }
        }
    }

    private func readFile(_ session: Session) async throws -> (PlainSnapshot, StateFile) {
        let file = try await source.reading.open(location ?? "", in: session)
        let plain = try await PlainSnapshot(file, scratch: session.path(source.reading.scratch))
        for warning in plain.warnings { try session.warnOnce(warning) }
        let summary =
            file.manifest == nil ? try await BlockingTask.run { try file.database.summary() } : try await file.prove()
        return (plain, StateFile(of: file.manifest ?? BackupManifest(), summary))
    }

    private func preview(
        _ feed: StatePart.Feed?, _ listed: [EtcdMember], _ record: EtcdCluster?, as member: String?, _ session: Session
    )
        async throws
    {
        let plan: StatePlan
        // A dry run fetches no database, so only that of a file is known.
        var stored: StoredMembers?
        if let feed {
            plan = try await StateFile.head(of: feed).plan
        } else {
            let (_, file) = try await readFile(session)
            plan = file.plan
            stored = file.summary.membership
        }
        var members: [EtcdMember] = listed
        if !listed.isEmpty || stored != nil || plan.backup.members != nil {
            let backup: BackupMembers = BackupMembers(
                reported: plan.backup.members, isOfBackup: true, stored: stored ?? StoredMembers(),
                etcdVersion: plan.backup.etcdVersion)
            do {
                members = try await BlockingTask.run {
                    try choose(among: backup, listed: listed, record, in: target, for: plan).voters
                }
            } catch let question as NodeFailure {
                try session.warnOnce("the restore \(stored == nil ? "may" : "would") stop: \(question)")
            }
        }
        let origin: String = listed.isEmpty && stored == nil ? ", unless the change log has a later list" : ""
        let from = plan.location.isEmpty ? location ?? "" : plan.location
        let report: NodeFileReport? = try files.map {
            NodeFileReport(restore: $0, writer: try $0.writer(named: member))
        }
        session.result?.add([
            "nodeFiles": report?.document ?? Value.null, "from": .string(from), "revision": .integer(plan.revision),
            "raisedRevision": .integer(plan.revision + bump(for: plan)),
            "dataDirectory": .string(target),
        ])
        try session.console.print(
            "\(target) would get revision \(plan.revision) from \(from)\(plan.shownTime.map { " (\($0))" } ?? ""), raised to "
                + "\(plan.revision + bump(for: plan)), with the members "
                + (members.isEmpty ? "in the backup" : MemberChoice.list(members) + origin))
        try report?.list(isDryRun: true, in: session)
        try report?.warn(in: session)
        try await look(as: listed.first { $0.name == member }, among: [], plan, restored: nil, session)
        try session.warn(ofState: plan.warnings)
    }

    private func bump(for plan: StatePlan) -> Int64 {
        MemberChoice.bump(from: plan.revision, highest: plan.highestRevision, wish: revisionBump)
    }
}

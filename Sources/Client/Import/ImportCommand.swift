import Diagnosis
import NodeReading
import System
import Archive
import Inspectors
import Manifests
import Model
import Observers
import Transport

/// `lodestone import`: gives an etcd that runs elsewhere a record with backups, change log and trial restores.
struct ImportCommand: Command {
    var cluster: String = ""
    var members: MemberOptions = MemberOptions()
    var kubernetes: KubernetesOptions = KubernetesOptions()
    var protection: ProtectionOptions = ProtectionOptions()
    var keepsNodeFiles: Bool = false
    var wantsTimer: Bool = true
    var isDryRun: Bool = false
    var waits: Bool = true
    var timeout: Duration = .seconds(3600)
    var output: OutputFormat = .table
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "import"
    static let summary: String = "Import an existing etcd cluster: check it, back it up and keep watching it"
    static let discussion: String = """
        The command checks that the members answer. It then creates the Secret NAME-import with the certificates and
        the password, and an EtcdCluster with backups, change log and trial restores. It waits for the first backup and
        prints the report and the checklist for production. It changes no key in etcd, and whatever runs the members
        now continues to run them.

        With --to, it sets up all that safe backups need: a key in the file keys.yaml, encryption, node files, an etcd
        for trial restores, and the controller's own backup. Keep a copy of the key file on another machine. For S3,
        it stores the access key of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or of your profile, in a Secret.
        AWS_ENDPOINT_URL can replace --s3-endpoint, and AWS_REGION or AWS_DEFAULT_REGION can replace --s3-region.

        The controller tries the storage before anything changes. If it then cannot reach the members or make the
        backup, the record becomes as it was. Compaction and defragmentation stay off unless you ask for them.

        \(MemberOptions.discussion)

        \(NodeMembers.discussion)

        Kubernetes also needs files that are not in etcd: certificate authorities, the keys of service accounts, the
        encryption configuration, and the server token of k3s and RKE2. With --keep-node-files, the command copies them
        into the Secret NAME-node-files, and each backup contains them, encrypted. Without the option, keep a copy of the
        files on another machine.

        On a node, an administrator's import also links that node: the timer lodestone-node-sync.timer then sends its
        renewed certificates and changed files. The import prints one command that links each other node.

        \(KubernetesOptions.discussion)

        The record gets the addresses that the members advertise, so the controller can run on another machine.
        Without --keep-node-files, one import on any node is enough.

        You can run the command again, for example after the certificates were renewed. It then updates the Secret and
        the addresses, and changes only those backup settings that you give. It refuses a name that belongs to another
        cluster.

        With a user that lacks etcd's role root, the record only watches the cluster, and the command says what is missing.

        Findings in the report and open items of the checklist do not change the exit code.
        """
    static let operands: [Operand<ImportCommand>] = [
        Operand("NAME", \.cluster, completing: .newRecord(EtcdCluster.kind), "Name of the new EtcdCluster")
    ]
    static let options: [CommandOption<ImportCommand>] =
        (MemberOptions.options + MemberOptions.ofSearch).map { $0.within(\.members) }
        + KubernetesOptions.options.map { $0.within(\.kubernetes) }
        + ProtectionOptions.options.map { $0.within(\.protection) } + own
        + ConnectionOptions.options.map { $0.within(\.connection) }
    private static let own: [CommandOption<ImportCommand>] = [
        CommandOption(
            "keep-node-files", \.keepsNodeFiles,
            "Keep this node's authorities, keys and token in the encrypted backups; --keep-node-files=false ends that"),
        CommandOption("timer", \.wantsTimer, environment: SyncTimer.variable, SyncTimer.optionSummary),
        CommandOption("dry-run", \.isDryRun, "Print the manifests, with the credentials; needs no controller"),
        CommandOption("wait", \.waits, "Wait for the first backup; --wait=false returns when the records exist"),
        CommandOption("timeout", \.timeout, "Maximum time to wait for the first backup"),
        CommandOption(
            "output", short: "o", \.output, only: [.table, .json, .yaml], "Format of the report or the manifests"),
    ]
    static let examples: [CommandExample] = [
        CommandExample(
            "lodestone import prod --kubeadm --to s3://vault --s3-endpoint https://s3.example.com",
            "Protect the etcd of this control-plane node, as root."),

        CommandExample(
            "lodestone import edge --k3s --to /mnt/backups --defragment",
            "Protect the etcd of k3s in a mounted directory, and keep its database small."),
        CommandExample(
            "lodestone import shop --kubernetes shop/etcd", "Import the etcd behind a Service of Kubernetes."),
        CommandExample(
            "lodestone import patroni --endpoints https://etcd:2379 --cacert ca.crt --cert me.crt --key me.key",
            "Import any cluster."),
        CommandExample(
            "lodestone import apisix --dry-run", "Print the manifests for the cluster of $ETCDCTL_ENDPOINTS."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable, .timedOut]

    func complaint() -> String? {
        if keepsNodeFiles, !members.distribution.isGiven, !members.endpoints.isEmpty || kubernetes.place != nil {
            return "\"--keep-node-files\" needs one of \"--kubeadm\", \"--k3s\" and \"--rke2\""
        }
        return members.complaint() ?? kubernetes.complaint(besides: members.distribution)
            ?? protection.complaint
    }

    func run(in session: Session) async throws -> ExitCode {
        let session = session.forSeveralChanges
        let (members, target, origin) = try await find(in: session)
        if isDryRun { return try await printManifests(members, target, origin, in: session) }
        let connection: Connection = try await connection.connect(in: session)
        let (health, onlyReads) = try await check(target, in: session)
        if onlyReads { try ReadOnlyImport.refuse(session.givenOptions, protection) }
        let query: RecordQuery = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        let existing: EtcdCluster? = try await connection.client.find(query).map { try EtcdCluster(answer: $0) }
        var node: NodeFileImport = try await readNode(members, target, existing: existing?.spec.backup, in: session)
        let isOnNode: Bool = MemberStatus.host(of: connection.client.server).map(OwnAddress.includes) ?? false
        var plan = plan(members, target, health, namespace: connection.namespace, isOnNode: isOnNode)
        plan.origin = origin
        var writer = ImportWriter(plan: plan, connection: connection, nodeFiles: node.secret(of: plan.metadata)) {
            [output] in
            try session.console.state($0, besides: output)
        }
        let steps: ImportProtection = try ImportProtection(
            self, of: plan.metadata, former: existing?.spec.backup, in: session)
        var link: ImportLink?
        func fill(_ record: inout EtcdCluster) {
            Self.fill(&record, by: plan, node, onlyReads ? nil : steps)
            link?.fill(&record)
        }
        // These requests wait for a storage, or for the check of an archive.
        let patient: APIClient = connection.client.waiting(upTo: self.connection.forBackups.requestTimeout)
        var hasNewEtcd: Bool = false
        let checked: EtcdCluster = try await ClearStorage.naming(ClearStorage.importRemedy) {
            try await writer.check(over: existing, fill)
        }
        let version: String = Self.version(health, of: members.installed?.name)
        if let policy = checked.spec.backup, !onlyReads {
            try await steps.prepare(policy, with: patient)
            if policy.drill != nil {
                hasNewEtcd = try await steps.takeEtcd(
                    members.installed, version: version, isOnNode: isOnNode, with: patient)
            }
            link = try await ImportLink(self, members, connection, in: session)?.saved(
                for: checked, self, plan, isOnNode: isOnNode)
            // The link is one of the files.
            node = try NodeFileImport(self, members, existing: existing?.spec.backup, in: session).running(version)
            writer.nodeFiles = node.secret(of: plan.metadata)
        }
        let follower: ImportFollower = ImportFollower(
            connection: connection, clusterID: plan.clusterID, isServing: !health.servingMembers.isEmpty,
            timeout: timeout)
        let stored: EtcdCluster
        do {
            stored = try await writer.write(over: existing, storage: steps.secrets, fill)
            try await link?.grant(for: stored)
            for warning in try await warnings(stored, health, after: writer, isOnNode: isOnNode, hasNewEtcd: hasNewEtcd)
            {
                try session.warnOnce(warning)
            }
            if waits, onlyReads { try await follower.watch(stored) }
            if waits, !onlyReads { try await follow(stored, after: writer, with: follower, in: session) }
        } catch {
            let failure: any Error = try await unfinished(error, writer, in: session)
            // A link without its record opens nothing, so the first error matters more.
            try? await link?.withdraw(unless: query)
            throw failure
        }
        if waits, !onlyReads { try await settle(stored, with: follower, hasNewEtcd: hasNewEtcd, in: session) }
        try await steps.backUpController(with: patient)
        let code: ExitCode = try await conclude(stored, steps, connection, in: session)
        try await link?.finish(query, output: output)
        return code
    }

    /// Prints the report and the checklist; without `--wait`, only the record.
    private func conclude(
        _ stored: EtcdCluster, _ steps: ImportProtection, _ connection: Connection, in session: Session
    ) async throws -> ExitCode {
        guard waits else {
            var printed: Value = stored.manifest
            printed["metadata"]?["managedFields"] = nil
            if output.isDocument { try session.console.write(output.text(of: printed)) }
            return .success
        }
        let list: ProductionList = try await steps.checklist(
            with: connection.client, atMost: min(timeout, ImportFollower.patience))
        var report: ReportCommand = ReportCommand()
        (report.clusters, report.output, report.connection) = ([cluster], output, self.connection)
        report.connection.namespace = connection.namespace
        guard !output.isDocument else { return try await report.run(in: session) }
        try session.console.print()
        let code: ExitCode = try await report.run(in: session)
        for line in list.lines(session.console.paint, isBrief: false) { try session.console.print(line) }
        return code
    }

    /// Completes the options from Kubernetes, from the files of a distribution, or from the variables of etcdctl.
    private func find(in session: Session) async throws -> (MemberOptions, ClusterTarget, SecretOrigin?) {
        guard kubernetes.place != nil else {
            let members = try members.found(in: session, command: Self.name)
            return (members, try members.target(in: session, command: Self.name), nil)
        }
        let reader = try await KubernetesReader(kubernetes, timeout: connection.requestTimeout, in: session)
        let search = KubernetesSearch(options: kubernetes, reader: reader, session: session)
        let etcd = try await search.find(completing: members)
        return (etcd.members, try etcd.target(in: session, command: Self.name), etcd.origin)
    }

    /// Reads the files of this node if the backups are to contain them, and checks its token.
    private func readNode(
        _ members: MemberOptions, _ target: ClusterTarget, existing: BackupPolicy?, in session: Session
    ) async throws -> NodeFileImport {
        let node: NodeFileImport = try NodeFileImport(self, members, existing: existing, in: session)
        try await TokenCheck(server: members.installed?.server, target: target).run(
            in: session, makesBackups: node.set == nil)
        try node.announce(in: session)
        return node
    }

    /// Probes the members, and finds out whether the user lacks the role root.
    ///
    /// The controller makes the inspections that read all data, so they are not made twice.
    private func check(_ target: ClusterTarget, in session: Session) async throws -> (HealthObservation, Bool) {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        let finder: MemberFinder = MemberFinder(engine: engine)
        let health = await HealthObserver(finder: finder).observe(
            target, named: Self.name, timeout: min(timeout, .seconds(30)))
        try Task.checkCancellation()
        let readable = health.members.filter {
            $0.status.answer != nil && ($0.isServing || $0.serializableRead.answer != nil)
        }
        // A member list shows that the user is known; a denied read alone does not.
        let isDenied: Bool =
            health.clusterIDs.isEmpty
            && health.members.contains { $0.id != nil && ReadOnlyImport.isStatusDenied(by: $0) }
        guard !readable.isEmpty && health.clusterID != nil || isDenied, health.strangers.isEmpty,
            health.separateEndpoints.isEmpty
        else {
            let judgement = HealthInspector(thresholds: InspectionThresholds()).inspect(health)
            let failures = health.members.compactMap { member in
                [member.status.failure, member.linearizableRead.failure, member.serializableRead.failure]
                    .compactMap(\.self).first.map { "\(member.endpoint.inert): \($0.message)" }
            }
            let isMixed = !health.strangers.isEmpty || health.clusterIDs.count > 1 || !health.separateEndpoints.isEmpty
            let lines = isMixed || failures.isEmpty ? [judgement.message] : failures
            let remedy: String? = isMixed ? nil : await PublishedPorts(health, target, finder)?.remedy
            let outside = kubernetes.place == nil || isMixed || isDryRun ? nil : KubernetesEtcd.remedy(for: health)
            throw CommandFailure(
                (["the cluster cannot be read; nothing was changed"] + lines + [outside ?? remedy].compactMap(\.self))
                    .joined(separator: "\n"), code: health.clusterIDs.isEmpty ? .unreachable : .failure)
        }
        try session.console.state(
            (isDenied
                ? "found etcd" : "found etcd \(Self.version(health).inert), cluster \(health.clusterID?.text ?? "")")
                + ": \(ServingCount(health))",
            besides: isDryRun ? .yaml : output)
        for url in health.unusedEndpoints {
            try session.warnOnce("\(url.inert) does not answer, and no member has that URL")
        }
        let onlyReads: Bool = await finder.lacksRoot(target, in: health)
        if onlyReads { try session.warnOnce(ReadOnlyImport.warning(health)) }
        return (health, onlyReads)
    }

    /// The version of the member with a name, or else the newest one.
    private static func version(_ health: HealthObservation, of name: String? = nil) -> String {
        let named: [MemberHealth] = health.members.filter { $0.name == name && $0.status.answer != nil }
        let versions: [String] = (named.isEmpty ? health.members : named).compactMap {
            $0.status.answer?.answer.version
        }
        return versions.compactMap { EtcdVersion($0) }.max()?.description ?? versions.first ?? ""
    }

    private func plan(
        _ members: MemberOptions, _ given: ClusterTarget, _ health: HealthObservation?, namespace: String,
        isOnNode: Bool
    ) -> ImportPlan {
        var target = given
        let found = health?.members.map(\.endpoint) ?? []
        target.endpoints = ImportPlan.endpoints(given: given.endpoints, members: found)
        target.metricsURLs = Endpoint.urls(
            members.metricsURLs(of: found.isEmpty ? given.endpoints : found, isOnNode: isOnNode))
        return ImportPlan(
            metadata: ObjectMeta(name: cluster, namespace: namespace), target: target,
            clusterID: health?.clusterID?.text ?? "", podNamespace: kubernetes.place == nil ? nil : kubernetes.namespace
        )
    }

    /// Fills in a new or an existing record; without `steps`, it only watches the cluster.
    private static func fill(
        _ record: inout EtcdCluster, by plan: ImportPlan, _ node: NodeFileImport, _ steps: ImportProtection?
    ) {
        plan.connect(&record)
        guard let steps else { return }
        steps.fill(&record.spec)
        node.fill(&record.spec.backup)
        node.enter(in: &record)
    }

    private func printManifests(
        _ members: MemberOptions, _ target: ClusterTarget, _ origin: SecretOrigin?, in session: Session
    ) async throws -> ExitCode {
        var (health, onlyReads): (HealthObservation?, Bool) = (nil, false)
        do {
            let found: (HealthObservation, Bool) = try await check(target, in: session)
            (health, onlyReads) = (found.0, found.1)
        } catch let failure as CommandFailure {
            for line in failure.description.split(separator: "\n") { try session.warnOnce(String(line)) }
        }
        let node: NodeFileImport = try await readNode(members, target, existing: nil, in: session)
        var plan = plan(members, target, health, namespace: connection.namespace ?? "default", isOnNode: true)
        plan.origin = origin
        var record = EtcdCluster()
        record.metadata = plan.metadata
        if onlyReads { try ReadOnlyImport.refuse(session.givenOptions, protection) }
        let steps: ImportProtection = try ImportProtection(self, of: plan.metadata, former: nil, in: session)
        Self.fill(&record, by: plan, node, onlyReads ? nil : steps)
        _ = try EtcdCluster(document: record.manifest)
        try steps.explainDryRun()
        let secrets: [Secret] = [plan.secret, node.secret(of: plan.metadata)].compactMap(\.self) + steps.secrets
        var documents: [Value] = secrets.map(\.document) + [record.manifest]
        // Without a namespace, `apply` uses that of its context.
        for index in documents.indices where connection.namespace == nil {
            documents[index]["metadata"]?["namespace"] = nil
        }
        try session.console.write(
            output == .json ? output.text(of: .list(of: documents)) : documents.map(\.yaml).joined(separator: "---\n"))
        if target.tls?.clientKey != nil || target.credentials != nil || node.set != nil || !steps.secrets.isEmpty {
            try session.console.note("the Secret gives access to all data of the cluster; keep this output private")
        }
        return .success
    }

    /// What will not work as the user may expect.
    private func warnings(
        _ stored: EtcdCluster, _ health: HealthObservation, after writer: ImportWriter, isOnNode: Bool, hasNewEtcd: Bool
    ) async throws -> [String] {
        let connection: Connection = writer.connection
        var warnings: [String] = []
        if writer.plan.origin != nil, !writer.isFollowed {
            warnings.append(
                "the controller does not follow the Secrets in Kubernetes, because you may not reveal all Secrets; "
                    + "after a renewal, run this command again")
        }
        let endpoints = stored.spec.endpoints.compactMap { try? Endpoint(url: $0) }
        if !isOnNode, let own = endpoints.first(where: \.isOnLoopback) {
            warnings.append("the controller reaches \(own.url) only if it runs on this machine")
        }
        if isOnNode, members.distribution.isGiven, stored.spec.backup?.storage == BackupStorageSpec() {
            warnings.append(
                "the backups are on this node, and are lost with it; for another place, run the command again with --to"
            )
        }
        // Without the right to list the versions, the report shows what is missing.
        if stored.spec.backup?.drill != nil, !hasNewEtcd, let installed = try? await connection.client.etcdVersions(),
            let obstacle = ImportPlan.drillObstacle(version: Self.version(health), installed: installed)
        {
            warnings.append(obstacle)
        }
        let all: [EtcdCluster] = try await connection.client.records(
            RecordQuery(EtcdCluster.kind, namespace: connection.namespace))
        let id = health.clusterID?.text
        for other in all where other.metadata.name != cluster && other.status.clusterID == id {
            guard other.status.members.contains(where: { stored.spec.endpoints.contains($0.endpoint) }) else {
                continue
            }
            warnings.append("EtcdCluster \"\(other.metadata.name)\" is a record of the same cluster")
        }
        return warnings
    }

    private func follow(
        _ stored: EtcdCluster, after writer: ImportWriter, with follower: ImportFollower, in session: Session
    ) async throws {
        let hasFormer: Bool = try await follower.meetsFormerBackups(stored)
        let reached: EtcdCluster = try await follower.reach(stored)
        let needsRequest: Bool =
            hasFormer || ImportFollower.needsRequest(stored, after: writer.formerPolicy)
            || writer.hasNewNodeFiles && stored.status.backup?.lastSuccessTime != nil
        if needsRequest || reached.status.backup?.lastSuccessTime == nil {
            try session.console.note("waiting for the backup")
        }
        let backup: EtcdBackup
        if needsRequest {
            var command = BackupCommand()
            (command.cluster, command.timeout) = (cluster, timeout)
            backup = try await command.make(follower.connection, in: session)
        } else {
            backup = try await follower.scheduledBackup(reached)
        }
        let status = backup.status
        try session.console.state(
            "etcdbackup/\(backup.metadata.name) holds revision \(status.revision ?? 0): \(status.location)",
            besides: output)
        if let files = status.conditions[.nodeFilesFit], files.status != .true { try session.warnOnce(files.message) }
    }

    /// Waits for the results that the report and the checklist show.
    private func settle(_ stored: EtcdCluster, with follower: ImportFollower, hasNewEtcd: Bool, in session: Session)
        async throws
    {
        try await follower.settle(cluster) {
            try session.console.note("waiting for the change log and the inspections")
        }
        guard protection.location != nil || hasNewEtcd else { return }
        func announce() throws { try session.console.note("waiting for the trial restore") }
        guard hasNewEtcd, stored.status.drill?.history.isEmpty == false else {
            return try await follower.awaitTrialRestore(cluster, announce: announce)
        }
        // After a trial restore without an etcd, the schedule waits up to an hour.
        var drill: BackupDrillCommand = BackupDrillCommand()
        (drill.cluster, drill.timeout, drill.connection) = (cluster, timeout, connection)
        try announce()
        do {
            _ = try await drill.run(in: session.silent)
        } catch let failure as CommandFailure {
            try session.warnOnce(failure.description)
        }
    }

    /// Undoes the writes after a failure, and adds the result to the error; work that is only unfinished continues.
    private func unfinished(_ error: any Error, _ writer: ImportWriter, in session: Session) async throws -> any Error {
        let written: [String] = writer.written
        guard !written.isEmpty else { return error }
        let undo: String =
            ", or undo the import with \(writer.connection.command("delete \(Array(written.reversed()))"))"
        var lines: [String] = [
            "\(written.joined(separator: " and ")) \(written.count == 1 ? "exists" : "exist"); run the command again "
                + "to continue\(writer.isRepeated ? "" : undo)"
        ]
        guard !Task.isCancelled else {
            try session.console.note(lines[0])
            return error
        }
        let code: ExitCode = ExitCode(of: error) ?? .failure
        do {
            if code != .timedOut { lines = try await writer.undo() }
        } catch {
            lines = ["the import could not be undone: \(error)", "run the command again to continue"]
        }
        return CommandFailure((["\(error)"] + lines).joined(separator: "\n"), code: code)
    }
}

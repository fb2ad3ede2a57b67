import System
import API
import Archive
import Build
import Client
import Controller
import ControllerRuntime
import Crypto
import EtcdStore
import Glibc
import Members
import Model
import Hosts
import Services
import Store
import Telemetry
import Threads
import Transport
import Trends

/// Creates all parts of the controller and runs them.
struct ControllerService {
    /// The open files that the controller needs to start, and to protect one Imported cluster.
    private static let leastOpenFiles: rlim_t = 64

    let command: ControllerCommand
    let session: Session
    let logger: Logger

    /// What the parts of the controller share.
    struct Basis: Sendable {
        let store: RecordStore
        let data: String
        let metrics: MetricsRegistry
        let engine: HTTPEngine
        let host: LocalHost
        let hosts: RemoteHosts
        /// The election among several controllers; nil for a single one.
        let election: LeaderElection?
        let formerLeaders: FormerLeaders?
        let releases: ReleaseShelf
        let held: HeldRecords
        let selfWatch: SelfWatch
        /// Nil without `--self-backup`.
        var fixedSelfBackup: SelfBackupKeeper?
        /// Nil with `--self-backup`, and for one of several controllers.
        var placedSelfBackup: PlacedSelfBackup?
        /// Nil without `--heartbeat-url-file`.
        var heartbeat: Heartbeat.Target?
        let directories: SharedDirectories = SharedDirectories()
        let ownURL: OwnURL = OwnURL()
        let authors: AuthorLink = AuthorLink()

        var selfBackup: SelfBackupKeeper? { fixedSelfBackup ?? placedSelfBackup?.keeper }

        var known: KnownDirectories { KnownDirectories(in: data) }

        /// The directory of the changes that migrations record.
        var spoolDirectory: String { data + "/members/.migration" }
    }

    init(_ command: ControllerCommand, in session: Session, logger: Logger) {
        self.command = command
        self.session = session
        self.logger = logger
    }

    /// Runs the controller until the task is cancelled.
    func run() async throws {
        umask(0o077)
        if let limit = Self.raiseFileLimit(), limit < Self.leastOpenFiles {
            throw CommandFailure(
                "the controller may open only \(limit) files, but needs at least \(Self.leastOpenFiles); raise the hard "
                    + "limit with \"ulimit -n 65536\", or LimitNOFILE in its systemd unit")
        }
        Heap.returnFreeMemory()
        let data = try Self.directory(command.dataDirectory)
        logger.info(
            "The controller starts",
            ["version": .text(Version.current), "commit": .text(Version.commit), "data": .text(data)])
        if Version.isQuickBuild {
            logger.info("This quick build needs more CPU for each cluster; for a fleet, use that of \"make release\"")
        }
        try RestoredDirectory.requireComplete(data)
        try SuccessorWatch.requireNone(in: data)
        let engine = HTTPEngine(name: "store")
        defer { engine.shutdown() }
        let log = try command.records.log(in: session, command: ControllerCommand.name, engine: engine)
        var storage = StoreOptions(directory: data)
        storage.keyFile = command.secretsKeyFile
        storage.log = log
        let store = try await RecordStore.open(storage)
        self.log(store.sealing)
        do {
            try await serve(store, data, log)
        } catch {
            await store.close()
            throw error
        }
        await store.close()
        logger.info("The controller has stopped. Its etcd members keep running")
    }

    /// Logs whether Secrets were encrypted again with the newest key.
    private func log(_ sealing: SealingReport) {
        if sealing.rows > 0 {
            logger.info("Secrets were encrypted with the newest key", ["rows": .integer(Int64(sealing.rows))])
        }
        if !sealing.isSwept {
            logger.warning(
                "The store file still contains old copies of Secrets, encrypted with older keys. The "
                    + "disk is full or another process reads the file. The next start of the controller removes them")
        }
    }

    private func serve(_ store: RecordStore, _ data: String, _ log: EtcdCommitLog?) async throws {
        let election = try log.map {
            LeaderElection($0, name: try command.records.controllerName(), timeToLive: command.records.lease)
        }
        let metrics = MetricsRegistry()
        metrics.addCollector(ProcessMetrics.collector)
        metrics.addCollector(StoreMetrics.collector(of: store))
        let engine = HTTPEngine(name: "members")
        defer { engine.shutdown() }
        let host = try LocalHost(
            LocalHost.Options(
                root: data + "/members", binaries: command.etcdDirectories + [data + "/etcd-versions"],
                ports: command.memberPorts.ports, address: command.memberAddress,
                name: election.map { LocalProvider.hostName(ofController: $0.name) } ?? LocalHost.localName,
                version: Version.current),
            engine: engine)
        try host.lockRoot()
        let formerTerm = FormerTerm(in: data).value
        let names = Set([command.listen.host, "127.0.0.1", "::1", "localhost"] + command.access.serverNames).sorted()
        let credentials = try APICredentials(in: data, hosts: names)
        let others = election.map { FormerLeaders(election: $0, credentials: credentials, engine: engine) }
        var basis = Basis(
            store: store, data: data, metrics: metrics, engine: engine, host: host,
            hosts: RemoteHosts(engine: engine, version: Version.current) { [election] in election?.term ?? formerTerm },
            election: election,
            formerLeaders: others,
            releases: ReleaseShelf(in: data + "/releases", store: store, logger: logger) {
                await others?.shelves() ?? []
            }, held: HeldRecords(in: store),
            selfWatch: SelfWatch(directory: data, store: store, name: election?.name))
        basis.heartbeat = try command.heartbeatFile.map(heartbeat)
        try await addSelfBackup(to: &basis, credentials) {
            guard let election else { return formerTerm }
            return election.term > 0 ? election.term : nil
        }
        metrics.addCollector { [basis] in basis.selfBackup?.metrics ?? [] }
        if election == nil { await basis.selfBackup?.successors.checkFirst() }
        try await BackupPipeline.clearScratch(data + "/scratch")
        await prepareBackupDirectory(try backupDirectory(in: data), basis.known)
        let services = try services(basis, store)
        let current = CurrentServices(services, keptFor: command.quarantineAge)
        if election == nil { try await prepare(services, store) }
        metrics.addCollector { await current.services.metrics() }
        if let election { metrics.addCollector(Self.metrics(of: election, store)) }
        let audit = try await command.access.openAuditLog(data, metrics)
        let machines = await machines(basis.hosts, store)
        let watch = election.map { ControllerWatch($0, basis) }
        let server = try api(basis, current, watch, audit, machines, credentials)
        metrics.addCollector(FleetMetrics.collector(of: store, findings: server.findings))
        var parts: [any Component] =
            watch.map {
                [
                    LeaderPart(
                        watch: $0, service: self, basis: basis, current: current, machines: machines,
                        credentials: credentials, findings: server.findings),
                    services.spoolSweeper(quarantineAge: command.quarantineAge, logger: logger),
                    services.drillSweeper(logger: logger),
                ]
            }
            ?? loops(services, basis, machines, server.findings)
        if let keeper = basis.fixedSelfBackup { parts.append(keeper.successors) }
        if let placed = basis.placedSelfBackup { parts.append(placed) }
        try await Manager(
            parts + [
                services.profileSweeper(logger: logger), TrendSweeper(services.trends, store: store, logger: logger),
                basis.releases, basis.selfWatch, APIComponent(server: server),
            ], logger: logger
        ).run()
        await audit?.close()
    }

    private func heartbeat(in file: String) throws -> Heartbeat.Target {
        let bytes: [UInt8]? = try? File.read(session.path(file), upTo: 8192)
        guard let target = bytes.flatMap({ Heartbeat.Target(url: String(decoding: $0, as: UTF8.self)) }) else {
            throw CommandFailure(
                "\"--heartbeat-url-file\": the file \(bytes == nil ? "cannot be read" : "contains no URL"); write an http or https URL "
                    + "into a file that the controller's user can read")
        }
        return target
    }

    private func addSelfBackup(
        to basis: inout Basis, _ credentials: APICredentials, term: @escaping @Sendable () -> Int64?
    ) async throws {
        let (options, parts): (SelfBackupOptions, Basis) = (command.selfBackup, basis)
        if !options.location.isEmpty {
            basis.fixedSelfBackup = try await options.keeper(for: self, parts, credentials, term: term)
        } else if basis.election == nil {
            basis.placedSelfBackup = try await PlacedSelfBackup(store: parts.store, archives: try archives(parts)) {
                try await options.keeper(for: self, parts, credentials, placed: $0, term: term)
            }
        }
    }

    func archives(_ basis: Basis) throws -> BackupArchives {
        var archives: BackupArchives = BackupArchives(
            defaultDirectory: try backupDirectory(in: basis.data), scratchDirectory: basis.data + "/scratch",
            writer: "lodestone \(Version.current)", engine: basis.engine,
            grants: command.storages.grants(environment: session.environment, engine: basis.engine),
            directories: basis.directories)
        archives.known = basis.known
        return archives
    }

    func services(_ basis: Basis, _ store: RecordStore) throws -> ControllerAssembly {
        let (data, others) = (basis.data, basis.formerLeaders.map(OtherTrends.init))
        var services = ControllerAssembly(
            store: store, engine: basis.engine,
            local: LocalProvider(
                basis.host, connector: basis.hosts, isShared: basis.election != nil, releases: basis.releases),
            archives: try archives(basis),
            spools: MigrationSpools(in: basis.spoolDirectory) { await basis.formerLeaders?.all() ?? [] },
            profileDirectory: data + "/profiles",
            trendDirectory: data + "/trends", otherTrends: { await others?.trends(of: $0, $1) ?? [] },
            backupsAtOnce: command.backupsAtOnce,
            upgradeWatch: command.upgradeWatch, storeEndpoints: command.records.members.endpoints,
            events: EventRecorder(store: store, logger: logger, metrics: basis.metrics), wakeups: Wakeups(),
            logger: logger)
        services.controllerURL = { basis.ownURL.text }
        services.authoredWriter = { await basis.authors.make($0, for: $1, isTrial: $2, in: store) }
        services.mirroredWriter = { await basis.authors.make($0, in: store) }
        return services
    }

    func backupDirectory(in data: String) throws -> String {
        try Self.absolute(command.backupDirectory ?? data + "/backups")
    }

    /// Creates the default directory for backups; the members must start also if its disk is read-only, away or hangs.
    private func prepareBackupDirectory(_ path: String, _ known: KnownDirectories) async {
        await Patience.wait(atMost: .seconds(5)) { [logger] in
            do {
                try await BlockingTask.run { if !known.hasVanished(path) { _ = try Self.directory(path) } }
            } catch {
                logger.warning("Backups into the default directory will fail", ["error": .text("\(error)")])
            }
        }
    }

    /// Creates the records that every store has, reserves the ports of all members and connects with all machines.
    ///
    /// A record that cannot be read is logged and left unchanged, so that the controller serves all others.
    func prepare(_ services: ControllerAssembly, _ store: RecordStore) async throws {
        try await ensureDefaultNamespace(in: store)
        try await BuiltInRoles.restore(in: store)
        let clusters = try await store.readable(EtcdCluster.self)
        for record in clusters.unreadable {
            logger.error(
                "A stored record cannot be read, so its cluster is not managed",
                ["record": .text("\(record.id)"), "error": .text(record.reason)])
            // Its members may still be running or start again, so their ports stay theirs.
            var (cluster, decoding) = (EtcdCluster(), Decoding())
            if let stored = (try? await store.get(record.id))?.document["status"],
                let status = EtcdClusterStatus.decode(stored, &decoding)
            {
                cluster.status = status
                try? await services.reserve(cluster)
            }
        }
        for cluster in clusters.objects {
            // Members on a machine that the controller does not know use none of its ports.
            try? await services.reserve(cluster)
        }
        do {
            try await services.prepareHosts()
        } catch StoreError.invalid(_, let reason) {
            logger.error(
                "Records of former machines were not removed, because a record cannot be read",
                ["error": .text(reason)])
            await services.connectHosts()
        }
    }

    /// The loops of all kinds; `findings` are those of the report that belong to no record.
    func loops(
        _ services: ControllerAssembly, _ basis: Basis, _ machines: HostAccess,
        _ findings: @escaping @Sendable () async -> [Finding]
    ) -> [any Component] {
        var services = services
        services.reportFindings = findings
        var options = ControllerLoops.Options()
        options.quarantineAge = command.quarantineAge
        options.environment = session.environment
        services.hostCredentials = { try await machines.credentials(for: $0) }
        let loops = ControllerLoops.components(services, options: options, logger: logger, metrics: basis.metrics)
        var parts: [any Component] = [services.endingCutOvers(loops + [machines], logger: logger), basis.held]
        if let target = basis.heartbeat {
            parts.append(
                Heartbeat(target, store: basis.store, engine: basis.engine, logger: logger, findings: findings))
        }
        return basis.fixedSelfBackup.map { parts + [$0] } ?? parts
    }

    /// Creates the authority for machines, and gives its credentials to the connections.
    func machines(_ hosts: RemoteHosts, _ store: RecordStore) async -> HostAccess {
        let access = HostAccess(store: store, hosts: hosts, logger: logger)
        do {
            try await access.load()
        } catch {
            // The component tries again; until then, machines do not answer this controller.
            logger.warning("The certificate for machines cannot be read: \(error)")
        }
        return access
    }

    /// Checks that a controller can share these records with others.
    ///
    /// - Throws: `CommitLogError` if etcd does not answer; `CommandFailure` if the controller must not run.
    func requireSoundness(_ log: EtcdCommitLog, _ store: RecordStore, _ credentials: APICredentials) async throws {
        let id = try await log.clusterID()
        let clusters = try await store.readable(EtcdCluster.self).objects
        if let cluster = clusters.first(where: { $0.spec.provider == .local && $0.status.clusterID == id }) {
            throw CommandFailure(StoreChoice.objection(to: cluster, at: log.name))
        }
        // Clients of the other controllers must trust this one.
        let own = try Certificate(pem: credentials.authority.certificatePEM).fingerprint()
        guard try await log.agree(on: "api-authority", own) == own else {
            throw CommandFailure(
                "the certificate authority in \(credentials.directory)/api differs from that of the other controllers. "
                    + "Stop this controller, copy api/authority.pem and api/admin.token from the data directory of "
                    + "another one, delete api/server.pem, and start it again")
        }
    }

    /// Whether this controller leads, and how old its records are.
    static func metrics(of election: LeaderElection, _ store: RecordStore) -> MetricsRegistry.Collector {
        {
            [
                MetricFamily(
                    "lodestone_leader", "Whether this controller runs the loops: 1 or 0.", kind: .gauge,
                    samples: [MetricSample(election.isLeading ? 1 : 0)])
            ] + StoreMetrics.age(of: store.standing)
        }
    }

    /// Creates the namespace `default` if it does not exist.
    ///
    /// Records without a namespace belong to it.
    private func ensureDefaultNamespace(in store: RecordStore) async throws {
        do {
            try await store.create(Namespace(name: "default"))
        } catch {
            guard case .alreadyExists = error else { throw error }
        }
    }

    private static func absolute(_ path: String) throws -> String {
        var absolute = path
        if !path.hasPrefix("/") {
            guard let here = getcwd(nil, 0) else {
                throw CommandFailure("the working directory was deleted; start the controller in another directory")
            }
            defer { free(here) }
            absolute = String(cString: here) + "/" + path
        }
        return "/" + absolute.split(separator: "/").filter { $0 != "." }.joined(separator: "/")
    }

    /// Creates a directory that only its owner can use, and returns its absolute path.
    static func directory(_ path: String) throws -> String {
        var made = ""
        for part in try absolute(path).split(separator: "/") {
            made += "/\(part)"
            guard mkdir(made, 0o700) == 0 || errno == EEXIST else {
                throw CommandFailure(
                    "cannot create the directory \(made); choose another one (\(String(cString: strerror(errno))))")
            }
        }
        var status = stat()
        guard stat(made, &status) == 0, status.st_mode & S_IFMT == S_IFDIR, access(made, W_OK | X_OK) == 0 else {
            throw CommandFailure("\(made) is not a writable directory; choose another one")
        }
        return made
    }

    /// Raises the limit of open files to the hard limit.
    ///
    /// Every member and every watch needs an open file, and the usual soft limit is only 1024.
    ///
    /// - Returns: The hard limit; nil if it is unknown.
    @discardableResult
    static func raiseFileLimit() -> rlim_t? {
        var limit = rlimit()
        guard getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit) == 0 else { return nil }
        limit.rlim_cur = limit.rlim_max
        setrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        return limit.rlim_max
    }
}

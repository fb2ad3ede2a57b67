import Crypto
import System
import Model
package import Store
package import Telemetry
package import Transport

/// Handles every request to the API: it finds the route, authenticates and authorises the user, and creates the
/// response.
package struct APIHandler: Sendable {
    /// The time limit of a readiness check; it is shorter than the timeout of common probes.
    private static let readinessDeadline = Duration.seconds(2)

    private let kinds: KindIndex
    private let access: AccessControl
    private let origins: OriginCheck
    private let audit: AuditLog?
    private let admission: Admission
    private let store: RecordStore
    private let now: @Sendable () -> Timestamp
    private let watches = WatchBoard()
    let shared = SharedForms()
    private let readiness: [ReadinessCheck]
    private let findings: @Sendable () async -> [Finding]
    private let selfBackup: @Sendable () -> SelfBackupReport?
    private let eventsWritten: @Sendable () async -> Void
    private let reports: FleetReports
    private let etcdVersions: @Sendable () async -> [String]
    private let archives: ReleaseArchives
    private let deletedClusters: @Sendable (String?) async -> [DeletedCluster]
    private let snapshots: SnapshotReceiver
    private let states: ClusterStates
    private let recordedChanges: RecordedChanges
    private let logs: MemberLogs
    private let pages: MemberPages
    private let traffic: TrafficSource
    private let retention: RetentionSource
    private let protection: ProtectionEndpoint
    private let nodes: NodeEndpoint
    private let trends: TrendEndpoint
    private let keys: ClusterKeys
    private let restores: KeyRestores
    private let hosts: HostAdmission
    private let controllers: ControllerList
    private let programVersion: String
    private let version: Value
    private let discovery: Discovery
    private let schemas: SchemaDocuments
    private let metrics: MetricsRegistry
    private let measurements: APIMeasurements
    private let logger: Logger

    package init(_ options: APIServer.Options, store: RecordStore, metrics: MetricsRegistry, logger: Logger) {
        kinds = KindIndex(options.kinds)
        access = AccessControl(options, store: store)
        origins = OriginCheck(isEncrypted: options.listener.tls != nil)
        audit = options.audit
        admission = options.admission
        self.store = store
        now = options.now
        readiness = options.readiness
        findings = options.findings
        selfBackup = options.selfBackup
        eventsWritten = options.eventsWritten
        reports = FleetReports(
            store: store, findings: options.findings, selfBackup: options.selfBackup, now: options.now)
        etcdVersions = options.etcdVersions
        archives = options.archives
        deletedClusters = options.deletedClusters
        snapshots = options.snapshots
        states = options.states
        recordedChanges = options.recordedChanges
        logs = options.logs
        pages = options.pages
        traffic = options.traffic
        retention = options.retention
        protection = ProtectionEndpoint(
            access: access, admission: admission, store: store, reports: reports, source: options.protection)
        nodes = NodeEndpoint(
            access: access, store: store, source: options.protection, archives: archives,
            authority: options.authority?.pem ?? "", versions: etcdVersions)
        trends = TrendEndpoint(access: access, store: store, source: options.trends)
        keys = options.keys
        restores = options.restores
        hosts = options.hosts
        controllers = options.controllers
        programVersion = options.programVersion
        version = VersionDocument.value(programVersion: options.programVersion, commit: options.programCommit)
        discovery = Discovery(kinds: kinds)
        schemas = SchemaDocuments(kinds)
        self.metrics = metrics
        measurements = APIMeasurements(metrics, watches: watches)
        self.logger = logger
    }

    /// The writes that the controller makes for users.
    var authoredWrites: AuthoredWrites { AuthoredWrites(access: access, admission: admission, audit: audit, now: now) }

    /// Keeps access rights current and calls all watches once a second, until the task is cancelled.
    package func run() async {
        await withTaskGroup { group in
            group.addTask { await access.run() }
            while !Task.isCancelled {
                audit?.tick()
                watches.tick(at: .now)
                // An error means that the task was cancelled, which the loop checks.
                try? await Task.sleep(for: .seconds(1))
            }
            group.cancelAll()
        }
    }

    /// Re-authenticates clients whose certificate authority was removed.
    ///
    /// - Parameter epoch: The number of times that an authority of clients was removed so far.
    func trustChanged(to epoch: Int) {
        access.trustChanged(to: epoch)
    }

    /// Returns the response to a request; an error is also a response.
    package func respond(to request: HTTPServerRequest) async -> HTTPServerResponse {
        let start = ContinuousClock.now
        let request = PostedKeyRequest.resolving(request, kinds: kinds)
        var entry = AuditEntry(request, at: now())
        var response: HTTPServerResponse
        do throws(APIStatus) {
            response = try await answer(request, &entry)
        } catch {
            let fields: LogFields = ["method": .text(request.method), "path": .text(request.rawPath)]
            if error.reason.code >= 500 {
                logger.error("The API failed to serve a request: \(error)", fields)
            } else {
                logger.debug("The API refused a request: \(error)", fields)
            }
            entry.reason = error.reason.rawValue
            entry.message = error.message
            response = .refusal(error)
        }
        response.headers.append(HTTPServerField("Audit-Id", entry.id))
        response.headers.append(HTTPServerField(OutdatedProgram.versionHeader, programVersion))
        entry.status = response.status
        entry.took = ContinuousClock.now - start
        await audit?.add(entry)
        measurements.note(request, resource: entry.kind(in: kinds), response, took: ContinuousClock.now - start)
        return response
    }

    /// Logs a request that the HTTP server refused before it reached this handler.
    func note(_ refused: HTTPRefusedRequest) {
        audit?.note(AuditEntry(refused, at: now()))
    }

    /// Finds the route of a request, then authenticates and authorises the user, before anything else happens.
    private func answer(
        _ request: HTTPServerRequest, _ entry: inout AuditEntry
    ) async throws(APIStatus) -> HTTPServerResponse {
        let route = try? Route(path: request.path, kinds: kinds)
        // The files of the dashboard are the same for everyone, also after a click on a link in another page.
        if let response = DashboardFiles.redirection(of: request) { return response }
        if case .dashboard(let name)? = route {
            try access.limits.countDashboardFile(for: request.client.network)
            return try DashboardFiles.respond(request, name)
        }
        try origins.check(request)
        try await access.prepare()
        let audience = route?.audience(of: request)
        if let route, case .everyone? = audience {
            try access.limits.countPublicRequest(from: request.client.network)
            if case .session = route {
                let session = try SessionEndpoint(access: access, now: now).begin(request)
                entry.requester = session.requester
                return session.response
            }
            return try await answer(request, route, requester: try? access.requester(of: request), &entry)
        }
        let requester = try access.requester(of: request)
        entry.requester = requester
        if case .holders(let action)? = audience {
            entry.action = action
        }
        try access.limits.countRequest(of: requester.user)
        // Only authenticated users learn that a path does not exist.
        guard let route else { throw .unknownPath }
        entry.noteDryRun(request, route)
        try request.requireSupportedCommand()
        try NodeEndpoint.confine(requester, to: route)
        if case .holders(let action)? = audience {
            try access.require(action, of: requester)
            entry.selectors += KeyRestoreEndpoint.auditFields(of: request, isAuthorised: true)
        }
        return try await access.limits.working(for: requester.user) { () async throws(APIStatus) in
            try await answer(request, route, requester: requester, &entry)
        }
    }

    private func answer(
        _ request: HTTPServerRequest, _ target: RecordTarget, of requester: Requester
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard request.method == "GET" || request.method == "HEAD" else {
            return try await answerAtOnce(request, target, of: requester)
        }
        // Waiting for a state that the client has seen at another controller takes no turn from other readers. An
        // invalid revision is reported where it matters.
        let revision = (try? request.resourceVersion()) ?? nil
        try await answering { () async throws(StoreError) in try await store.reach(revision) }
        return try await access.limits.reading { () async throws(APIStatus) in
            try await answerAtOnce(request, target, of: requester)
        }
    }

    private func answerAtOnce(
        _ request: HTTPServerRequest, _ target: RecordTarget, of requester: Requester
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard case .holders(let action) = Route.records(target).audience(of: request) else { throw .unknownPath }
        if target.kind.kind == Event.kind, request.method == "GET" { await eventsWritten() }
        let response: HTTPServerResponse = try await records(for: requester).respond(request, target)
        return access.guarded(response, target, action, for: requester)
    }

    private func records(for requester: Requester) -> RecordEndpoint {
        RecordEndpoint(
            store: access.gate(for: requester), admission: admission, rules: access.rules(for: requester), now: now,
            watches: watches, shared: shared)
    }

    private func answer(
        _ request: HTTPServerRequest, _ route: Route, requester: Requester?, _ entry: inout AuditEntry
    ) async throws(APIStatus) -> HTTPServerResponse {
        switch route {
        case .records(let target):
            guard let requester else { throw .unknownPath }
            return try await answer(request, target, of: requester)
        case .apply:
            guard let requester else { throw .unknownPath }
            let endpoint: ApplyEndpoint = ApplyEndpoint(
                records: records(for: requester), rights: UserRights(access: access, requester: requester),
                kinds: kinds, audit: audit)
            return try await access.limits.applying(for: requester.user) { () async throws(APIStatus) in
                try await endpoint.respond(request, &entry)
            }
        case .snapshot(let name, let namespace):
            return try await snapshots.respond(request, name, in: namespace)
        case .state(let name, let namespace):
            guard let requester else { throw .unknownPath }
            try access.require(KeyEndpoint.reading(name, in: namespace), of: requester)
            let response = try await states.respond(request, name, in: namespace) {
                access.refusal(of: $0, to: requester) == nil
            }
            return access.guarded(response, ClusterStates.action(of: request, on: name, in: namespace), for: requester)
        case .recordedChanges:
            guard let requester else { throw .unknownPath }
            // As for a single value, the right to reveal only adds to the right to read.
            try access.require(KeyEndpoint.reading("", in: ""), of: requester)
            return try await recordedChanges.respond(request)
        case .nodes(let topic): return try await nodes.respond(request, topic, of: requester)
        case .hosts(let topic):
            let note: JournalNote = .creations(of: EtcdHost.kind, by: requester?.user ?? "an invited machine")
            return try await note.inForce { () async throws(APIStatus) in try await hosts.respond(request, topic) }
        case .page(let topic, let name, let namespace):
            return try await pages.respond(request, topic, of: name, in: namespace)
        case .controllers(let name): return try await controllers.respond(request, name)
        case .log(let name, let namespace):
            guard let requester else { throw .unknownPath }
            let response = try await logs.respond(request, name, in: namespace)
            return access.guarded(response, MemberLogs.action(on: name, in: namespace), for: requester)
        case .traffic(let name, let namespace):
            guard let requester else { throw .unknownPath }
            let showsKeys = access.refusal(of: KeyEndpoint.listing(name, in: namespace), to: requester) == nil
            return try await traffic.respond(request, name, in: namespace, showsKeys: showsKeys)
        case .retention(let name, let namespace): return try await retention.respond(request, name, in: namespace)
        case .protection(let topic, let name, let namespace):
            guard let requester else { throw .unknownPath }
            let id: RecordID = RecordID(EtcdCluster.kind, namespace: namespace, name: name)
            return try await protection.respond(request, topic, id, of: requester)
        case .trends(let name, let namespace): return try await trends.respond(request, name, in: namespace)
        case .fleetTrends:
            guard let requester else { throw .unknownPath }
            return try await trends.respond(request, of: requester)
        case .keys(let name, let namespace):
            return try await KeyEndpoint(access: access, keys: keys).keys(request, name, in: namespace)
        case .changes(let name, let namespace):
            guard let requester else { throw .unknownPath }
            let changes = ChangeEndpoint(access: access, keys: keys)
            return try await changes.respond(request, name, in: namespace, of: requester)
        case .value(let name, let namespace):
            guard let requester else { throw .unknownPath }
            return try await KeyEndpoint(access: access, keys: keys).value(request, name, in: namespace, of: requester)
        case .restore(let name, let namespace):
            guard let requester else { throw .unknownPath }
            return try await KeyRestoreEndpoint(access: access, restores: restores)
                .restore(request, name, in: namespace, of: requester, &entry)
        case .manifests(let name, let namespace):
            guard let requester else { throw .unknownPath }
            return try await KeyRestoreEndpoint(access: access, restores: restores)
                .manifests(request, name, in: namespace, of: requester)
        case .session:
            guard let requester else { throw .unknownPath }
            return try SessionEndpoint(access: access, now: now).respond(request, of: requester)
        case .sessionCode:
            guard let requester else { throw .unknownPath }
            return try SessionEndpoint(access: access, now: now).code(request, of: requester)
        case .report:
            guard let requester else { throw .unknownPath }
            let present: ReportEndpoint = ReportEndpoint(access: access, reports: reports)
            guard request.query("since") != nil else { return try await present.respond(request, of: requester) }
            return try await PeriodEndpoint(present: present, store: store, kinds: kinds, now: now())
                .respond(request, of: requester)
        case .archives(let sha256):
            let note: JournalNote = .creations(of: EtcdRelease.kind, by: requester?.user ?? "unknown")
            return try await note.inForce { () async throws(APIStatus) in try await archives.respond(request, sha256) }
        case .versions:
            guard let requester else { throw .unknownPath }
            return try await VersionsEndpoint(access: access, store: store, available: etcdVersions, now: now())
                .respond(request, of: requester)
        case .review(let review):
            guard request.method == "POST", let requester else { throw .methodNotAllowed }
            let question = try RequestBody.question(request)
            let answer = try review.answer(
                question, of: requester, by: access.index.policy, at: now(), access.requester(ofToken:))
            return .json(answer, status: 201)
        default:
            guard request.method == "GET" || request.method == "HEAD" else { throw .methodNotAllowed }
        }
        switch route {
        case .records, .review, .snapshot, .recordedChanges, .log, .keys, .value, .hosts, .controllers, .dashboard,
            .session, .sessionCode, .changes, .page, .report, .restore, .manifests:
            throw .methodNotAllowed
        case .state, .traffic, .retention, .trends, .fleetTrends: throw .methodNotAllowed
        case .archives, .versions, .protection, .nodes, .apply: throw .methodNotAllowed
        case .liveness: return .text("ok")
        case .readiness: return await readinessAnswer(isDetailed: requester != nil)
        case .metrics:
            return HTTPServerResponse(
                status: 200, headers: [HTTPServerField("Content-Type", PrometheusText.contentType)],
                body: .bytes(await metrics.exposition()))
        case .discovery:
            let targets = try PrometheusTargets(request, isEncrypted: origins.isEncrypted)
            do throws(StoreError) {
                return .json(targets.value(of: try await store.readable(EtcdCluster.self).objects))
            } catch {
                throw APIStatus(error)
            }
        case .findings:
            var answer: Value = ["findings": .array(await findings().map(\.encoded))]
            if let backup = selfBackup() { answer["selfBackup"] = backup.encoded }
            return .json(answer)
        case .version: return .json(version)
        case .etcdVersions: return .json(["versions": .array(await etcdVersions().map { .string($0) })])
        case .deletedClusters:
            return .json(["clusters": await deletedClusters(request.query("namespace")).encoded])
        case .coreVersions: return discovery.groups(isCore: true, for: request)
        case .groups: return discovery.groups(isCore: false, for: request)
        case .group(let name): return .json(discovery.group(name))
        case .kinds(let version): return .json(discovery.resources(in: version))
        case .oldSchemas: return schemas.old.answer(request)
        case .schemaIndex: return .json(schemas.index)
        case .schemas(let version): return try schemas.answer(for: version, request)
        case .services:
            return .json([
                "kind": "ServiceList", "apiVersion": "v1", "metadata": ["resourceVersion": "1"], "items": [],
            ])
        }
    }

    /// Returns `ok`, or the result of each check if one fails, in the words of Kubernetes; only users see the reasons.
    private func readinessAnswer(isDetailed: Bool) async -> HTTPServerResponse {
        var lines: [String] = []
        var isReady = true
        var hasWarning: Bool = false
        for check in readiness {
            if let problem = await Self.problem(of: check) {
                if check.isAdvisory { hasWarning = true } else { isReady = false }
                lines.append("[-]\(check.name) failed: \(isDetailed ? problem : "reason withheld")")
            } else {
                lines.append("[+]\(check.name) ok")
            }
        }
        guard !isReady else {
            return .text(hasWarning ? (lines + ["readyz check passed with warnings"]).joined(separator: "\n") : "ok")
        }
        return .text((lines + ["readyz check failed"]).joined(separator: "\n"), status: 503)
    }

    /// Returns the problem of a check; exceeding the time limit is also a problem.
    private static func problem(of check: ReadinessCheck) async -> String? {
        do {
            return try await withTimeLimit(readinessDeadline, late: { CancellationError() }, { await check.problem() })
        } catch {
            return "no answer within \(readinessDeadline)"
        }
    }
}

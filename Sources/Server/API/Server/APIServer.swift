public import Crypto
public import Model
public import Store
public import Telemetry
public import Transport

/// The HTTP API: the records of a store in the form of the Kubernetes API, over TLS, for authenticated users.
///
/// It serves requests from its creation until the task that runs ``run()`` is cancelled.
public final class APIServer: Sendable {
    public struct Options: Sendable {
        /// The address, port and certificate.
        public var listener: HTTPServerOptions
        /// The admin tokens, which allow everything.
        public var tokens: BearerTokens
        /// The authority whose client certificates may identify administrators; nil for none.
        public var authority: Certificate?
        /// The sources of the certificates, which are reloaded when they change; nil to keep the certificates of the
        /// listener.
        public var certificates: ServingCertificates?
        public var limits = RequestLimitOptions()
        /// The audit log; nil for none.
        public var audit: AuditLog?
        public var kinds = RegisteredKind.all
        /// The rules for writes and deletions.
        public var admission = Admission.everything
        /// The checks that `/readyz` reports.
        public var readiness: [ReadinessCheck] = []
        /// Returns the findings that concern no single record, for `/findings`.
        public var findings: @Sendable () async -> [Finding] = { [] }
        /// Returns the state of the controller's own backup, for the users who may read these findings.
        public var selfBackup: @Sendable () -> SelfBackupReport? = { nil }
        /// Returns the installed etcd versions, for `/etcd-versions`.
        public var etcdVersions: @Sendable () async -> [String] = { [] }
        /// Keeps the release archives of etcd, for `/etcd-archives`.
        public var archives: ReleaseArchives = ReleaseArchives()
        /// Returns the deleted clusters of a namespace, or of all, whose data is still there.
        public var deletedClusters: @Sendable (String?) async -> [DeletedCluster] = { _ in [] }
        /// Receives the snapshots that clients send for new clusters.
        public var snapshots = SnapshotReceiver.nothing
        /// Sends the data of clusters from their backups.
        public var states: ClusterStates = .nothing
        /// Gives the leading controller the changes that this one has recorded for migrations.
        public var recordedChanges: RecordedChanges = .nothing
        public var logs = MemberLogs.nothing
        /// Reads the metrics and profiles of members.
        public var pages: MemberPages = .nothing
        /// The traffic at the gateways of clusters.
        public var traffic: TrafficSource = .nothing
        /// The backups that retention keeps and removes.
        package var retention: RetentionSource = .nothing
        package var protection: ProtectionSource = ProtectionSource()
        /// The figures of clusters over time.
        public var trends: TrendSource = .nothing
        public var keys = ClusterKeys.nothing
        package var restores: KeyRestores = .nothing
        /// Invites machines, lets them join, and answers them whether they were removed.
        public var hosts = HostAdmission.nothing
        /// Lists the controllers, for `/controllers`.
        public var controllers: ControllerList = .nothing
        /// Returns the time since records that other controllers can change were confirmed; nil if they never were.
        public var recordsAge: @Sendable () -> Duration? = { .zero }
        /// Returns when the events that were recorded so far can be read.
        public var eventsWritten: @Sendable () async -> Void = {}
        /// The version of the program, for `/version` and the header of each answer.
        public var programVersion = "0.0.0"
        /// The commit the program was built from, for `/version`.
        public var programCommit = ""
        /// The clock for ages in tables.
        public var now: @Sendable () -> Timestamp = { .now }

        /// Creates options without rules for writes.
        ///
        /// - Parameters:
        ///   - listener: The address, port and certificate.
        ///   - tokens: The admin tokens, which allow everything.
        public init(listener: HTTPServerOptions, tokens: BearerTokens) {
            self.listener = listener
            self.tokens = tokens
        }
    }

    private let server: HTTPServer
    let handler: APIHandler
    private let follower: CertificateFollower?
    /// Returns the findings that concern no single record, also those about the certificate of the server.
    public let findings: @Sendable () async -> [Finding]

    /// Binds the address and starts to serve requests.
    ///
    /// - Parameters:
    ///   - options: The configuration.
    ///   - store: The records.
    ///   - metrics: The metrics for `/metrics`; the API adds its own.
    ///   - logger: The logger for refused and failed requests.
    /// - Throws: ``HTTPServerError``, for example if the port is in use.
    public init(
        _ options: Options, store: RecordStore, metrics: MetricsRegistry, logger: Logger
    ) throws(HTTPServerError) {
        guard options.listener.tls != nil || Self.isLoopback(options.listener.address) else {
            throw .unusableAddress(
                options.listener.address, reason: "without TLS, only a loopback address such as 127.0.0.1 is allowed")
        }
        var options = options
        if let certificates = options.certificates, let tls = options.listener.tls {
            let follower = CertificateFollower(
                certificates, serving: tls, now: options.now, metrics, logger)
            let others = options.findings
            options.findings = { await others() + follower.findings }
            self.follower = follower
        } else {
            follower = nil
        }
        findings = options.findings
        let handler = APIHandler(options, store: store, metrics: metrics, logger: logger)
        self.handler = handler
        var listener = options.listener
        listener.refusal = { status, reason in .refusal(APIStatus(status: status, reason)) }
        listener.bodyLimitsByPath[ApplyRequest.path] = ApplyRequest.sizeLimit
        listener.refused = { handler.note($0) }
        server = try HTTPServer(options: listener) { request in await handler.respond(to: request) }
        isEncrypted = options.listener.tls != nil
    }

    private static func isLoopback(_ address: String) -> Bool {
        address.hasPrefix("127.") || address == "::1"
    }

    private let isEncrypted: Bool

    /// The writes that the controller makes for users.
    package var authoredWrites: AuthoredWrites { handler.authoredWrites }

    public var port: UInt16 { server.port }

    public var url: String {
        let host = server.address.contains(":") ? "[\(server.address)]" : server.address
        return "\(isEncrypted ? "https" : "http")://\(host):\(server.port)"
    }

    /// Serves requests until the task is cancelled, then ends all watches and stops; call it only once.
    public func run() async {
        await withTaskGroup { group in
            group.addTask { await self.handler.run() }
            if let follower {
                group.addTask {
                    await follower.run(self.server, url: self.url) { self.handler.trustChanged(to: $0) }
                }
            }
            await server.run()
            group.cancelAll()
        }
    }
}

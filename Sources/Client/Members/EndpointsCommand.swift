import Glibc
import Model
import System

/// `lodestone endpoints`: prints the client URLs of a cluster, as etcdctl needs them.
struct EndpointsCommand: Command {
    var cluster = ""
    var isForShell = false
    var ofMembers: Bool = false
    var certificates: String?
    var output = OutputFormat.table
    var connection = ConnectionOptions()

    static let name = "endpoints"
    static let summary = "Print the client URLs of a cluster for etcdctl"
    static let discussion = """
        The output is one line for the option --endpoints of etcdctl. With --env it is a list of shell commands that set
        the environment variables of etcdctl. If the members use TLS, --env also writes the certificates for etcdctl
        into a private directory below ~/.local/state/lodestone; --certificates names another one. If the cluster has a
        gateway, the output names the gateway; commands that concern single members, such as "etcdctl defrag", need
        --members.

        Nothing renews the written files. The command prints when they expire and notes that in the record, so that the
        report warns 30 days before.
        """
    static let operands: [Operand<EndpointsCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<EndpointsCommand>] =
        [
            CommandOption("members", \.ofMembers, "Print the URLs of the members, also if the cluster has a gateway"),
            CommandOption("env", \.isForShell, "Print shell commands that set the environment variables of etcdctl"),
            CommandOption(
                "certificates", \.certificates, placeholder: "DIRECTORY",
                "Write ca.crt, tls.crt and tls.key for clients into this directory"),
            CommandOption("output", short: "o", \.output, "Output format"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample(
            "etcdctl --endpoints \"$(lodestone endpoints orders)\" endpoint status -w table",
            "Use the endpoints in one command."),
        CommandExample("eval \"$(lodestone endpoints orders --env)\"", "Set the variables for all later commands."),
        CommandExample(
            "eval \"$(lodestone endpoints orders --env --certificates orders-tls)\"",
            "Do the same, and write the certificates to orders-tls."),
    ]
    static let exitCodes = [ExitCode.unreachable]

    func complaint() -> String? {
        if isForShell, output != .table { return "\"--env\" and \"-o\" cannot be used together" }
        return output == .wide || output == .name
            ? "-o \(output.rawValue) is not supported by this command; choose table, json or yaml" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        guard let document = try await connection.client.find(query) else {
            throw CommandFailure(
                "there is no cluster \"\(cluster)\" in namespace \(connection.namespace); see \"lodestone get ec -A\"")
        }
        let record = try EtcdCluster(answer: document)
        let gateways = ofMembers ? [] : try await connection.client.gateways(in: connection.namespace)
        if let away = EtcdGateway.switched(from: record, among: gateways), !away.isOpen {
            throw CommandFailure(
                "gateway \(away.metadata.name) has taken the clients to \(away.clusterName), and has no endpoints now; "
                    + "to reach the data of \(cluster), add --members")
        }
        let gateway = EtcdGateway.forClients(of: record, among: gateways)
        let access = ClientAccess(record, through: gateway)
        guard !access.endpoints.isEmpty else {
            throw CommandFailure(
                "etcdcluster/\(cluster) has no endpoints yet; run " + connection.command("wait ec/\(cluster)"))
        }
        var directory: String? = certificates.map(session.path)
        var files: [String] = []
        if let directory {
            files = try write(try await clientFiles(record, gateway, connection), to: directory)
        } else if isForShell, access.isEncrypted, let home = Self.stateDirectory(in: session),
            // A user who may not reveal the Secret gets the endpoints, and a note.
            let found = try? await clientFiles(record, gateway, connection)
        {
            let own: String = "\(home)/\(record.metadata.name)-\(record.metadata.uid.prefix(8))"
            try File.makeDirectory(own)
            files = try write(found, to: own)
            directory = own
        }
        if output.isDocument {
            try session.console.write(output.text(of: access.encoded))
        } else {
            let lines = isForShell ? access.shellLines(certificates: files, version: record.status.version) : nil
            for line in lines ?? [access.endpoints.joined(separator: ",")] { try session.console.print(line) }
        }
        if let directory, files.contains("\(directory)/tls.crt"), let exported = ExportedFiles(in: directory) {
            try await exported.announce(for: record, connection, in: session)
        }
        for note in access.notes(hasCertificates: directory != nil) { try session.console.note(note) }
        if let gateway, gateway.clusterName != cluster {
            try session.console.note(
                "gateway \(access.gateway) has taken the clients to \(gateway.clusterName); "
                    + "to reach the data of \(cluster), add --members")
        }
        if let retirement = record.status.retirement, retirement.isAtRest, gateway?.clusterName ?? cluster == cluster {
            try session.console.note(
                "\(cluster) is retired: \(retirement.summary); run "
                    + connection.command("endpoints \(retirement.successor)"))
        }
        if let name = gateway?.spec.tls?.secretRef?.name {
            try session.console.note("--cacert must verify the gateway's certificate in Secret \"\(name)\"")
        } else if access.isEncrypted, gateway != nil, access.tlsSecret.isEmpty, directory == nil {
            try session.console.note("gateway \(access.gateway) has TLS; for its files, add --certificates DIRECTORY")
        }
        return .success
    }

    /// The directory for the files of `--env`, by the XDG Base Directory Specification.
    private static func stateDirectory(in session: Session) -> String? {
        let places: [String?] = [
            session.environment["XDG_STATE_HOME"], session.environment["HOME"].map { "\($0)/.local/state" },
            getpwuid(geteuid()).map { "\(String(cString: $0.pointee.pw_dir))/.local/state" },
        ]
        return places.compactMap(\.self).first { $0.hasPrefix("/") }.map { "\($0)/lodestone" }
    }

    private func clientFiles(_ cluster: EtcdCluster, _ gateway: EtcdGateway?, _ connection: Connection) async throws
        -> [ClientFiles.File]
    {
        let source: ClientFiles = ClientFiles(cluster: cluster, gateway: gateway)
        let own: Secret? = try await secret(ClientAccess(cluster, through: gateway).tlsSecret, connection)
        return try source.files(from: own, kept: try await secret(source.keptSecret, connection))
    }

    private func secret(_ name: String?, _ connection: Connection) async throws -> Secret? {
        guard let name, !name.isEmpty else { return nil }
        let query: RecordQuery = RecordQuery(Secret.kind, namespace: connection.namespace, name: name)
        return try await connection.client.find(query).map { try Secret(answer: $0) }
    }

    /// Writes the files, and returns their paths.
    private func write(_ files: [ClientFiles.File], to directory: String) throws -> [String] {
        if LinkGuard.mkdir(directory, 0o700) != 0, errno != EEXIST { throw FileError(directory, errno: errno) }
        return try files.map { name, text in
            try Files.writePrivate("\(directory)/\(name)", Array(text.utf8))
            return "\(directory)/\(name)"
        }
    }
}

/// What a client such as etcdctl needs to use a cluster.
struct ClientAccess: Structure {
    var endpoints: [String] = []
    /// The name of the gateway; empty if clients connect to the members.
    var gateway: String = ""
    var memberEndpoints: [String] = []
    /// The Secret with the certificates; empty if the members serve without TLS.
    var tlsSecret = ""
    /// The Secret with the etcd user; empty if requests need no user.
    var authSecret = ""

    init() {}

    /// Reads the access from a record: the addresses of its gateway, or the members' as the controller reaches them.
    init(_ cluster: EtcdCluster, through gateway: EtcdGateway? = nil) {
        let own = cluster.status.members.map(\.endpoint).filter { !$0.isEmpty }
        endpoints = own.isEmpty ? cluster.spec.endpoints : own
        if let gateway {
            (self.gateway, memberEndpoints, endpoints) = (gateway.metadata.name, endpoints, gateway.status.endpoints)
        }
        // A cluster with users has this Secret also without certificates.
        let hasCertificates: Bool = cluster.status.tls?.expires != nil || own.contains { $0.hasPrefix("https://") }
        let issued: String = hasCertificates ? cluster.status.tls?.clientSecret ?? "" : ""
        tlsSecret = isEncrypted && !issued.isEmpty ? issued : cluster.spec.tls?.secretRef?.name ?? ""
        authSecret = cluster.spec.auth?.secretRef.name ?? ""
    }

    var isEncrypted: Bool { endpoints.contains { $0.hasPrefix("https://") } }

    static let fields: [Field<ClientAccess>] = [
        Field("endpoints", \.endpoints, "The client URLs of the gateway, or else of the members."),
        Field("gateway", \.gateway, "The name of the gateway."),
        Field("memberEndpoints", \.memberEndpoints, "The client URLs of the members behind the gateway."),
        Field("tlsSecret", \.tlsSecret, "The Secret with ca.crt, tls.crt and tls.key."),
        Field("authSecret", \.authSecret, "The Secret with username and password."),
    ]

    /// The variables of etcdctl for certificates, without their common beginning, and the entries of the Secret.
    static let variables = [
        (name: "CACERT", file: "ca.crt"), (name: "CERT", file: "tls.crt"), (name: "KEY", file: "tls.key"),
    ]

    /// Commands for a POSIX shell.
    ///
    /// - Parameters:
    ///   - files: The paths of the certificates and the key that were written.
    ///   - version: The version of the cluster's etcd; empty if it is unknown.
    /// - Returns: The commands.
    func shellLines(certificates files: [String], version: String = "") -> [String] {
        // From 3.6 on, etcdctl has only one API, and warns of the variable in each command.
        let hasOneAPI: Bool = EtcdVersion(version).map { $0 >= EtcdVersion(3, 6, 0) } ?? false
        let variables =
            [("ENDPOINTS", endpoints.joined(separator: ","))]
            + Self.variables.compactMap { variable in
                files.first { $0.hasSuffix("/\(variable.file)") }.map { (variable.name, $0) }
            }
        return [hasOneAPI ? "unset ETCDCTL_API" : "export ETCDCTL_API=3"]
            + variables.map { name, value in "export ETCDCTL_\(shell: name)=\(shell: value)" }
    }

    /// What the user must add, because passwords are not printed, and certificates only on request.
    func notes(hasCertificates: Bool = false) -> [String] {
        var notes: [String] = []
        if !tlsSecret.isEmpty, !hasCertificates {
            notes.append(
                "etcdctl also needs --cacert, --cert and --key: the files are ca.crt, tls.crt and tls.key in Secret "
                    + "\"\(tlsSecret)\", and --env or --certificates DIRECTORY writes them")
        }
        if !authSecret.isEmpty {
            notes.append("etcdctl also needs --user: name and password are in Secret \"\(authSecret)\"")
        }
        return notes
    }
}

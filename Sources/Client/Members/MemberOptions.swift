import Crypto
import Etcd
import Glibc
import Model
import NodeReading
import Observers
import System
import Transport

/// The options for direct connections to etcd members, without a controller.
public struct MemberOptions: Sendable {
    /// The client URLs of members.
    public var endpoints: [String] = []
    /// Replacements for advertised client URLs, as `ADVERTISED=REACHABLE`.
    public var map: [String] = []
    /// A file with the certificate authorities to trust.
    public var authority: String?
    /// A file with the client certificate.
    public var certificate: String?
    /// A file with the key of the client certificate.
    public var key: String?
    /// The host name in the certificates of the members.
    public var serverName: String?
    /// Whether any certificate is accepted.
    public var skipsVerification = false
    public var user: String?
    public var passwordFile: String?
    /// The password from a variable of etcdctl; no option sets it.
    var password: String?
    var metricsURLs: [String] = []
    /// Selects among the members of this machine.
    var member: String?
    /// The distribution whose files name the members.
    var distribution: DistributionOptions = DistributionOptions()
    /// What these files say, once they are read.
    private(set) var installed: NodeDescription?

    /// The environment variable with the password for `--user`.
    static let passwordVariable: String = "LODESTONE_ETCD_PASSWORD"
    /// A paragraph for the help of commands with these options.
    static let discussion: String = """
        With --kubeadm, --k3s or --rke2, the addresses and certificates come from the files on this node, which usually
        only root can read. Otherwise the variables of etcdctl apply: ETCDCTL_ENDPOINTS, ETCDCTL_CACERT, ETCDCTL_CERT,
        ETCDCTL_KEY, ETCDCTL_USER, ETCDCTL_PASSWORD, ETCDCTL_INSECURE_TRANSPORT and ETCDCTL_INSECURE_SKIP_TLS_VERIFY.
        Options replace both. To use the variables together with --endpoints, write the URL with its scheme. They do
        not apply if ETCDCTL_ENDPOINTS names only other members.
        """

    /// Creates options without any member.
    public init() {}

    static let options: [CommandOption<MemberOptions>] =
        DistributionOptions.options.map { $0.within(\.distribution) } + direct
    /// The further options of the commands that find the etcd of this machine.
    static let ofSearch: [CommandOption<MemberOptions>] = [
        CommandOption(
            "metrics-url", \.metricsURLs, placeholder: "URL",
            "URL at which a member serves /metrics, if its client port does not; one for each member"),
        CommandOption(
            "member", \.member, placeholder: "NAME",
            "Name, unit or data directory of one of several members on this machine"),
    ]
    private static let direct: [CommandOption<MemberOptions>] = [
        CommandOption(
            "endpoints", \.endpoints, placeholder: "URL", "Client URL of a member; one is enough to find all"),
        CommandOption(
            "endpoint-map", \.map, placeholder: "FROM=TO",
            "Replace a client URL that a member advertises with a reachable one"),
        CommandOption("cacert", \.authority, placeholder: "FILE", "Certificate authorities to trust, in PEM"),
        CommandOption("cert", \.certificate, placeholder: "FILE", "Client certificate, in PEM"),
        CommandOption("key", \.key, placeholder: "FILE", "Key of the client certificate, in PEM"),
        CommandOption("server-name", \.serverName, placeholder: "NAME", "Host name in the certificates of the members"),
        CommandOption("insecure-skip-verify", \.skipsVerification, "Accept any certificate; unsafe, for tests only"),
        CommandOption("user", \.user, placeholder: "NAME", "Name of the etcd user"),
        CommandOption(
            "password-file", \.passwordFile, placeholder: "FILE",
            "File with the password of the user; $LODESTONE_ETCD_PASSWORD if not given"),
    ]

    /// Whether the command line names members.
    var isGiven: Bool { !endpoints.isEmpty || distribution.isGiven }

    var usesTLS: Bool { authority != nil || certificate != nil || serverName != nil || skipsVerification }

    /// Returns the error message if the options are not valid together.
    func complaint() -> String? {
        if let complaint = distribution.complaint { return complaint }
        if member != nil, isGiven {
            return "\"--member\" cannot be used with \"--endpoints\", \"--kubeadm\", \"--k3s\" or \"--rke2\""
        }
        if let wrong = metricsURLs.first(where: { (try? Endpoint(url: $0)) == nil }) {
            return "\"--metrics-url\": \"\(wrong)\" is not a metrics URL; write it like http://10.0.0.5:2381"
        }
        if (certificate == nil) != (key == nil) { return "\"--cert\" and \"--key\" must be used together" }
        if passwordFile != nil, user == nil { return "\"--password-file\" needs \"--user\"" }
        if let wrong = map.first(where: { $0.split(separator: "=").count != 2 }) {
            return "\"--endpoint-map\": \"\(wrong)\" is not a pair; use http://advertised:2379=http://reachable:2379"
        }
        return nil
    }

    /// Returns the options, completed from the files of the distribution or else from the variables of etcdctl.
    ///
    /// - Throws: `UsageError` if nothing names a member, `CommandFailure` if the files name none or cannot be read.
    func resolved(in session: Session, command: String) throws -> MemberOptions {
        try resolved(in: session, command: command, searching: nil)
    }

    /// Like ``resolved(in:command:)``, but takes the etcd of this machine if nothing names a member.
    func found(in session: Session, command: String) throws -> MemberOptions {
        try resolved(in: session, command: command, searching: session.machine)
    }

    private func resolved(in session: Session, command: String, searching machine: NodeFiles?) throws -> MemberOptions {
        var options = self
        if let etcd = try distribution.read(in: session) {
            if let server = etcd.server, let data = etcd.dataDirectory, endpoints.isEmpty,
                File.exists("\(data)/\(RancherServer.tombstone)")
            {
                try session.warnOnce(server.removal)
            }
            try options.complete(from: etcd)
            return options
        }
        var variables = EtcdctlVariables(session.environment)
        do {
            try variables.complete(&options)
        } catch {
            throw UsageError(error.message, command: command)
        }
        if let machine, endpoints.isEmpty {
            let node: NodeMembers = NodeMembers(on: machine, users: Self.users(in: session))
            if member == nil, !options.endpoints.isEmpty {
                // The variables are enough for a client, also if the files of the node cannot be read.
                options.installed = node.all.map(\.node).first {
                    $0.distribution != nil && $0.isReached(at: options.endpoints)
                }
            } else if let chosen = try node.choose(member) {
                let etcd: NodeDescription = chosen.access
                guard chosen.isResolved else { throw CommandFailure(etcd.unknowns.joined(separator: "\n")) }
                // The variables may be those of another member.
                if member != nil, !options.endpoints.isEmpty, !etcd.isReached(at: options.endpoints) {
                    options = self
                    variables = EtcdctlVariables([:])
                }
                if let name = etcd.distribution, name != NodeLayout.systemd {
                    try session.console.note("this machine is a node of \(name), so --\(name) applies")
                    options.distribution.choose(name)
                    options.distribution.root = machine.root.isEmpty ? nil : machine.root
                    if etcd.starter == .staticPod, etcd.manifestPlaces.active != NodeLayout.etcdManifest {
                        options.distribution.manifest = etcd.file
                    }
                    return try options.resolved(in: session, command: command, searching: nil)
                }
                try options.use(etcd, in: session)
            }
        }
        guard !options.endpoints.isEmpty else {
            throw UsageError(
                (machine == nil ? "" : "no etcd runs on this machine, and no service is set up for one\n")
                    + "name at least one member with \"--endpoints http://HOST:PORT\"\nor use --kubeadm, --k3s, --rke2 or "
                    + "$ETCDCTL_ENDPOINTS", command: command)
        }
        if !variables.used.isEmpty { try session.console.note("using \(variables.used.joined(separator: ", "))") }
        return options
    }

    private mutating func use(_ found: NodeDescription, in session: Session) throws {
        var etcd: NodeDescription = found
        try complete(from: etcd)
        if session.environment[Self.passwordVariable] == nil { password = session.environment["ETCDCTL_PASSWORD"] }
        (etcd.endpoints, etcd.authority) = (endpoints, authority)
        if let certificate, let key { etcd.client = NodeDescription.KeyPair(certificate: certificate, key: key) }
        try session.console.note(
            "using the etcd of \(etcd.file.inert), with its data in \(etcd.dataDirectory?.inert ?? ""): \(etcd.options)"
        )
    }

    /// The options that name the user, for a printed command.
    var loginArguments: [String] {
        let values: [(name: String, value: String?)] = [
            ("user", user), ("password-file", passwordFile), ("cert", certificate), ("key", key),
        ]
        return values.flatMap { name, value in value.map { ["--\(name)", $0] } ?? [] }
    }

    /// The members of this machine; nil if options or variables name the members to use.
    func nodeMembers(in session: Session) -> NodeMembers? {
        guard !isGiven, member == nil, namedEndpoints(in: session).isEmpty else { return nil }
        return session.machine.map { NodeMembers(on: $0, users: Self.users(in: session)) }
    }

    /// The member of this machine, with its value of `--member` if that is needed; nil if the options lead elsewhere.
    func ownMember(in session: Session) -> (node: NodeDescription, selector: String?)? {
        let all: NodeMembers? = session.machine.map { NodeMembers(on: $0, users: Self.users(in: session)) }
        let named: [String] = member == nil ? namedEndpoints(in: session) : []
        let node: NodeDescription? =
            if distribution.isGiven {
                try? distribution.read(in: session)
            } else if named.isEmpty {
                (try? all?.choose(member)).flatMap { $0.isResolved ? $0.node : nil }
            } else {
                all?.all.first { $0.isResolved && $0.node.isReached(at: named) }?.node
            }
        guard let node, let directory = node.dataDirectory else { return nil }
        guard let all, all.hasSeveral else { return (node, nil) }
        return (node, all.all.first { $0.node.dataDirectory == directory }.map(all.selector))
    }

    private func namedEndpoints(in session: Session) -> [String] {
        var named: MemberOptions = self
        var variables: EtcdctlVariables = EtcdctlVariables(session.environment)
        try? variables.complete(&named)
        return named.endpoints
    }

    /// The users whose processes count.
    private static func users(in session: Session) -> [Int] {
        [Int(getuid()), session.environment["SUDO_UID"].flatMap { Int($0) }].compactMap(\.self)
    }

    /// Where the files of this node are; nil if the options name no member on it.
    func layout(in session: Session) -> NodeLayout? {
        distribution.layout(in: session)
            ?? installed?.distribution.map { NodeLayout(distribution: $0, files: session.machine ?? NodeFiles()) }
    }

    private mutating func complete(from etcd: NodeDescription) throws {
        installed = etcd
        if endpoints.isEmpty { endpoints = etcd.endpoints.map { endpointMap[$0] ?? $0 } }
        authority = authority ?? etcd.authority
        if certificate == nil { (certificate, key) = (etcd.client?.certificate, etcd.client?.key) }
        guard certificate != nil || !etcd.needsClient else {
            throw CommandFailure(
                "\(etcd.file.inert): etcd needs a client certificate, but this node has none beside "
                    + "\(etcd.authority?.inert ?? "its CA"); name one with --cert and --key")
        }
        for case let file? in [authority, certificate, key] where file.hasPrefix("/") {
            guard try NodeFiles().bytes(file) == nil else { continue }
            throw CommandFailure("\(file.inert) does not exist; name the certificates with --cacert, --cert and --key")
        }
    }

    /// The given metrics URLs, or else those that the distribution gives the members with these client URLs.
    func metricsURLs(of members: [String], isOnNode: Bool) -> [String] {
        guard metricsURLs.isEmpty, let installed else { return metricsURLs }
        return MetricsAddresses.urls(like: installed.metricsURLs, for: members, isOnNode: isOnNode)
    }

    /// The reachable URL for each advertised one.
    var endpointMap: [String: String] {
        let pairs = map.map { $0.split(separator: "=").map(String.init) }
        return Dictionary(pairs.map { ($0[0], $0[1]) }) { first, _ in first }
    }

    /// Returns the endpoints and credentials of the members.
    ///
    /// An endpoint without a scheme gets https if an option for TLS is given, else http.
    ///
    /// - Throws: `UsageError` for an invalid URL, `FileError` for a file that cannot be read.
    func target(in session: Session, command: String) throws -> ClusterTarget {
        let isEncrypted = usesTLS
        let urls = endpoints.map { $0.contains("://") ? $0 : (isEncrypted ? "https://" : "http://") + $0 }
        if isEncrypted, let plain = urls.first(where: { !$0.lowercased().hasPrefix("https://") }) {
            throw UsageError(
                "\"--endpoints\": \(plain) does not use TLS, but options for TLS are given; use https://",
                command: command)
        }
        for url in urls {
            do throws(EndpointError) {
                _ = try Endpoint(url: url, tls: nil)
            } catch {
                throw UsageError("\"--endpoints\": \(error)", command: command)
            }
        }
        var tls: TLSOptions?
        if urls.contains(where: { $0.lowercased().hasPrefix("https://") }) {
            tls = TLSOptions(serverName: serverName, skipsVerification: skipsVerification)
            tls?.certificateAuthority = try authority.map { try text(of: $0, session) }
            tls?.clientCertificate = try certificate.map { try text(of: $0, session) }
            tls?.clientKey = try key.map { try text(of: $0, session) }
            try check(tls)
        }
        return ClusterTarget(
            endpoints: urls, endpointMap: endpointMap, tls: tls,
            credentials: try credentials(in: session, command: command))
    }

    /// Checks the files before the TLS handshake, because errors of the handshake do not name them.
    private func check(_ tls: TLSOptions?) throws(CommandFailure) {
        func text(_ file: String?, _ pem: String?) -> SuppliedCredentials.Text? {
            guard let file, let pem else { return nil }
            return (name: file, pem: pem)
        }
        let texts = SuppliedCredentials(
            authority: skipsVerification ? nil : text(authority, tls?.certificateAuthority),
            certificate: text(certificate, tls?.clientCertificate), key: text(key, tls?.clientKey))
        if let problem = texts.problem { throw CommandFailure(problem) }
    }

    func credentials(in session: Session, command: String) throws -> EtcdCredentials? {
        guard let user else { return nil }
        if let passwordFile {
            let text = try text(of: passwordFile, session)
            let line = text.split(whereSeparator: \.isNewline).first.map(String.init) ?? ""
            return EtcdCredentials(user: user, password: line)
        }
        guard let password = password ?? session.environment[Self.passwordVariable] else {
            throw UsageError(
                "\"--user\" needs \"--password-file\", or the password in $LODESTONE_ETCD_PASSWORD", command: command)
        }
        return EtcdCredentials(user: user, password: password)
    }

    private func text(of path: String, _ session: Session) throws -> String {
        try Files.untrimmedText(session.path(path))
    }
}

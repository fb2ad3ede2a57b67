import NodeReading

/// The environment variables with which etcdctl finds a cluster, with the meaning that they have for etcdctl.
///
/// Some differences keep command lines valid that have worked without the variables. An option replaces its variable,
/// where etcdctl refuses both together. No variable changes the meaning of an `--endpoints` without a scheme, or turns
/// off the check that `--cacert` asks for. And neither user nor certificates apply to other endpoints than those
/// of the variables.
struct EtcdctlVariables: Sendable {
    private let environment: [String: String]
    private(set) var used: [String] = []

    /// The endpoint of etcdctl if none is given.
    private static let usual: String = "127.0.0.1:2379"
    /// The variables that say how to connect.
    private static let all: [String] = [
        "ENDPOINTS", "CACERT", "CERT", "KEY", "USER", "INSECURE_TRANSPORT", "INSECURE_SKIP_TLS_VERIFY", "DISCOVERY_SRV",
    ]

    init(_ environment: [String: String]) {
        self.environment = environment
    }

    /// Fills in what the options leave open.
    ///
    /// - Throws: `UsageError` for an invalid variable, or one that cannot be followed.
    mutating func complete(_ options: inout MemberOptions) throws(UsageError) {
        guard Self.all.contains(where: { value($0) != nil }) || !options.endpoints.isEmpty else { return }
        guard options.endpoints.allSatisfy({ $0.contains("://") }) || options.usesTLS else { return }
        let named = options.endpoints
        if named.isEmpty {
            guard value("DISCOVERY_SRV") == nil else {
                throw UsageError("$ETCDCTL_DISCOVERY_SRV is not supported; name a member with \"--endpoints URL\"")
            }
            let isSecure = try flag("INSECURE_TRANSPORT") == false
            let usesTLS = isSecure || options.usesTLS || ["CACERT", "CERT", "KEY"].contains { value($0) != nil }
            let given = NodeDescription.list(take("ENDPOINTS"))
            options.endpoints = (given.isEmpty ? [Self.usual] : given).map {
                $0.contains("://") ? $0 : (usesTLS ? "https://" : "http://") + $0
            }
        }
        // As in etcdctl, http:// wins over certificates.
        let isOwn = named.isEmpty || concerns(named)
        if isOwn, !options.endpoints.contains(where: { $0.lowercased().hasPrefix("http://") }) {
            try completeTLS(&options)
        }
        guard options.user == nil else {
            let isOpen = options.passwordFile == nil && environment[MemberOptions.passwordVariable] == nil
            if isOpen { options.password = take("PASSWORD") }
            return
        }
        guard isOwn, named.isEmpty || hasPassword, let user = take("USER") else { return }
        if let password = take("PASSWORD") {
            (options.user, options.password) = (user, password)
        } else if let colon = user.firstIndex(of: ":") {
            (options.user, options.password) = (String(user[..<colon]), String(user[colon...].dropFirst()))
        } else {
            guard environment[MemberOptions.passwordVariable] != nil else {
                throw UsageError("$ETCDCTL_USER has no password; set it to NAME:PASSWORD, or set $ETCDCTL_PASSWORD")
            }
            options.user = user
        }
    }

    /// Whether the variables name no other place than that of `--endpoints`.
    private func concerns(_ endpoints: [String]) -> Bool {
        func places(_ urls: [String]) -> Set<Substring> {
            Set(urls.compactMap { $0.split(separator: "/").last })
        }
        let own = places(NodeDescription.list(value("ENDPOINTS")))
        return own.isEmpty || !own.isDisjoint(with: places(endpoints))
    }

    private var hasPassword: Bool {
        value("PASSWORD") ?? environment[MemberOptions.passwordVariable] != nil || value("USER")?.contains(":") == true
    }

    private mutating func completeTLS(_ options: inout MemberOptions) throws(UsageError) {
        let isDecided = options.skipsVerification || options.authority != nil || options.serverName != nil
        if options.authority == nil { options.authority = take("CACERT") }
        if options.certificate == nil {
            (options.certificate, options.key) = (take("CERT"), take("KEY"))
            guard (options.certificate == nil) == (options.key == nil) else {
                throw UsageError("$ETCDCTL_CERT and $ETCDCTL_KEY must be set together")
            }
        }
        if !isDecided { options.skipsVerification = try flag("INSECURE_SKIP_TLS_VERIFY") ?? false }
    }

    /// An empty variable is not set.
    private func value(_ name: String) -> String? { environment["ETCDCTL_\(name)"].flatMap { $0.isEmpty ? nil : $0 } }

    private mutating func take(_ name: String) -> String? {
        guard let value = value(name) else { return nil }
        used.append("ETCDCTL_\(name)")
        return value
    }

    /// Reads a variable as Go's `strconv.ParseBool` does.
    private mutating func flag(_ name: String) throws(UsageError) -> Bool? {
        switch take(name) {
        case nil: return nil
        case "1", "t", "T", "true", "True", "TRUE": return true
        case "0", "f", "F", "false", "False", "FALSE": return false
        default: throw UsageError("$ETCDCTL_\(name) is not valid; use true or false")
        }
    }
}

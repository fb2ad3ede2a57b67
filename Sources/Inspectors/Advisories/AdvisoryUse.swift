public import Model

/// How a cluster is used, as far as it decides which defects of etcd matter.
public struct AdvisoryUse: Sendable, Equatable {
    /// The number of voting members.
    public var members = 3
    /// Whether users must authenticate; nil if that is unknown.
    public var hasAuthentication: Bool? = false
    /// Whether clients use leases; true if that is unknown.
    public var hasLeases = true
    public var hasLearner = false
    /// Which connections use TLS: `client`, `peer` or both.
    public var tls: Set<String> = []
    public var keys: Int64 = 0
    /// The flags of the members by name, without dashes.
    public var flags: [String: String] = [:]
    /// Whether these are all flags; settings from the environment or from a file can be in force without being seen.
    public var showsAllFlags = true
    /// The alarms that are raised, such as `NOSPACE`.
    public var alarms: Set<String> = []
    /// The minor versions of an upgrade that is planned, such as `3.4:3.5`; empty for none.
    public var upgrade = ""

    /// Creates the default: three members without authentication and TLS.
    public init() {}

    /// Creates what the spec of a Local cluster shows.
    public init(of spec: EtcdClusterSpec) {
        members = spec.size ?? 3
        hasAuthentication = spec.auth != nil
        tls = spec.tls == nil ? [] : ["client", "peer"]
        // The controller always sets the logger.
        flags = spec.args.merging(["logger": "zap"]) { own, _ in own }
    }

    /// Creates what the record of a running cluster shows.
    public init(of cluster: EtcdCluster) {
        self.init(of: cluster.spec)
        let (all, isLocal) = (cluster.status.members, cluster.spec.provider == .local)
        if !all.isEmpty { members = all.count(where: \.isVoter) }
        hasLearner = all.contains { $0.role == .learner }
        alarms = Set(cluster.status.alarms.map(\.type))
        // A restored cluster has the users of its backup.
        if cluster.spec.auth == nil, !isLocal || cluster.status.restore?.authEnabled ?? false {
            hasAuthentication = nil
        }
        guard !isLocal else { return }
        (flags, showsAllFlags) = ([:], false)
        if cluster.spec.endpoints.contains(where: { $0.hasPrefix("https://") }) { tls = ["client", "peer"] }
    }

    /// Whether a condition holds; nil if the cluster does not show it.
    func meets(_ condition: Advisory.Condition) -> Bool? {
        let value = condition.value
        return switch condition.name {
        case "auth": hasAuthentication
        case "leases": hasLeases
        case "learner": hasLearner
        case "least-members": members >= Int(value) ?? 0
        case "most-members": members <= Int(value) ?? 0
        case "least-keys": keys >= Int64(value) ?? 0
        case "tls": tls.contains(value)
        case "alarm": alarms.contains(value)
        case "upgrade": upgrade == value
        case "flags": hasFlags(value, all: false)
        case "allflags": hasFlags(value, all: true)
        // Other programs than the server, and the way back, are no property of a cluster.
        case "component", "downgrade": false
        // How clients use the API, the history of the cluster, and the content of its data.
        default: nil
        }
    }

    /// Whether the flags match one pattern of a list, or all of them; nil if that depends on flags that are unknown.
    private func hasFlags(_ patterns: String, all: Bool) -> Bool? {
        let answers = patterns.split(separator: ",").map(hasFlag)
        if answers.contains(!all) { return !all }
        return answers.contains(nil) ? nil : all
    }

    /// Whether the flags match `name`, `name=value`, `name>number`, `prefix*`, or the opposite with `!` in front.
    private func hasFlag(_ pattern: Substring) -> Bool? {
        if pattern.hasPrefix("!") { return hasFlag(pattern.dropFirst()).map { !$0 } }
        let unseen: Bool? = showsAllFlags ? false : nil
        if pattern.hasSuffix("*") { return flags.keys.contains { $0.hasPrefix(pattern.dropLast()) } ? true : unseen }
        if let sign = pattern.firstIndex(where: { $0 == "=" || $0 == ">" }) {
            let wanted = pattern[pattern.index(after: sign)...]
            guard let value = flags[String(pattern[..<sign])] else { return unseen }
            return pattern[sign] == "=" ? value == wanted : Int64(value) ?? 0 > Int64(wanted) ?? .max
        }
        return flags[String(pattern)] == nil ? unseen : true
    }
}

package import Model

/// The settings of a member, changed only so far that it runs alone on a copy and listens only at Unix sockets.
///
/// Each setting keeps its way to etcd, which refuses an unknown flag, but ignores an unknown variable or entry of a file.
package struct TrialSettings: Sendable, Equatable {
    package enum Source: Sendable, Equatable {
        /// All flags without their dashes, and the names of those that variables set.
        case flags([String: String], variables: Set<String>)
        /// The content of `--config-file`.
        case file(Value)
    }

    /// The URL that the copy publishes through raft.
    static let clientURL: String = "http://127.0.0.1:2379"
    /// These settings lead out of the copy, or change its data.
    private static let dropped: Set<String> = [
        "wal-dir", "listen-client-http-urls", "log-output", "enable-log-rotation", "auto-compaction-retention",
    ]

    package private(set) var arguments: [String] = []
    package private(set) var variables: [String] = []
    /// The content of the file that `arguments` name.
    package private(set) var file: Value?

    /// Derives the settings of the copy.
    ///
    /// - Parameters:
    ///   - source: The settings of the member.
    ///   - paths: The place on this machine of each file that the settings name.
    ///   - servesTLS: Whether the member has a certificate for clients; etcd reads it only for a listener with TLS.
    ///   - data: The data directory of the copy.
    ///   - filePath: The place for `file`.
    package init(_ source: Source, paths: [String: String], servesTLS: Bool, data: String, filePath: String) {
        let secure: String = servesTLS ? ",unixs://secure:0" : ""
        let own: [String: Value] = [
            "data-dir": .string(data), "advertise-client-urls": .string(Self.clientURL),
            "listen-client-urls": .string("unix://\(IsolatedEtcd.Socket.client.rawValue)\(secure)"),
            "listen-peer-urls": .string("unix://\(IsolatedEtcd.Socket.peer.rawValue)"),
            "listen-metrics-urls": .string("unix://\(IsolatedEtcd.Socket.metrics.rawValue)"),
            "enable-grpc-gateway": false, "logger": "zap", "log-outputs": ["stderr"], "force-new-cluster": true,
            "heartbeat-interval": 10, "election-timeout": 50,
        ]
        func stays(_ name: String) -> Bool { own[name] == nil && !Self.dropped.contains(name) }
        let added: [(key: String, value: Value)] = own.sorted { $0.key < $1.key }
        switch source {
        case .flags(let flags, let ofVariables):
            for (name, given) in flags.sorted(by: { $0.key < $1.key }) where stays(name) {
                let value: String = Self.placing(given, paths)
                if ofVariables.contains(name) {
                    variables.append("ETCD_\(name.uppercased().replacing("-", with: "_"))=\(value)")
                } else {
                    arguments.append("--\(name)=\(value)")
                }
            }
            arguments += added.map { "--\($0.key)=\(($0.value.array?.first ?? $0.value).string ?? $0.value.json)" }
        case .file(let document):
            var entries: Value.Members = Value.Members()
            for (name, value) in document.members ?? [:] where stays(name) {
                entries.append(name, Self.placing(value, paths))
            }
            for (name, value) in added { entries.append(name, value) }
            file = .object(entries)
            arguments = ["--config-file=\(filePath)"]
        }
    }

    private static func placing(_ value: Value, _ paths: [String: String]) -> Value {
        if let text = value.string { return .string(placing(text, paths)) }
        guard let members = value.members else { return value }
        var placed: Value.Members = Value.Members()
        for (name, inner) in members { placed.append(name, placing(inner, paths)) }
        return .object(placed)
    }

    /// A path is the whole value, or a part of `--auth-token` such as `pub-key=PATH`.
    private static func placing(_ value: String, _ paths: [String: String]) -> String {
        let parts: String = paths.reduce(value + ",") { $0.replacing("-key=\($1.key),", with: "-key=\($1.value),") }
        return paths[value] ?? String(parts.dropLast())
    }
}

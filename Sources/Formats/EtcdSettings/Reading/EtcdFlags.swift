/// The names and types of etcd's flags, from etcd 3.4 to 3.7.
enum EtcdFlags {
    enum Kind {
        case boolean
        case number
        case duration
        case text
    }

    /// The flags without the prefix `experimental-`, which many of them have lost.
    private static let kinds: [Kind: Set<String>] = [
        .boolean: [
            "auto-tls", "client-cert-auth", "compact-hash-check-enabled", "debug", "discovery-insecure-skip-tls-verify",
            "discovery-insecure-transport", "enable-distributed-tracing", "enable-grpc-gateway",
            "enable-lease-checkpoint", "enable-lease-checkpoint-persist", "enable-log-rotation", "enable-pprof",
            "enable-v2", "force-new-cluster", "initial-corrupt-check", "initial-election-tick-advance", "memory-mlock",
            "peer-auto-tls", "peer-client-cert-auth", "peer-skip-client-san-verification", "pre-vote",
            "socket-reuse-address", "socket-reuse-port", "stop-grpc-service-on-defrag", "strict-reconfig-check",
            "txn-mode-write-with-shared-buffer", "unsafe-no-fsync", "version",
        ],
        .number: [
            "auth-token-ttl", "backend-batch-limit", "bcrypt-cost", "bootstrap-defrag-threshold-megabytes",
            "compaction-batch-limit", "distributed-tracing-sampling-rate", "election-timeout", "heartbeat-interval",
            "max-concurrent-streams", "max-learners", "max-request-bytes", "max-snapshots", "max-txn-ops", "max-wals",
            "quota-backend-bytes", "self-signed-cert-validity", "snapshot-catchup-entries", "snapshot-count",
        ],
        .duration: [
            "backend-batch-interval", "compact-hash-check-time", "compaction-sleep-interval", "corrupt-check-time",
            "downgrade-check-time", "grpc-keepalive-interval", "grpc-keepalive-min-time", "grpc-keepalive-timeout",
            "warning-apply-duration", "warning-unary-request-duration", "watch-progress-notify-interval",
        ],
        .text: [
            "advertise-client-urls", "auth-token", "auto-compaction-mode", "auto-compaction-retention", "cert-file",
            "config-file", "data-dir", "discovery", "discovery-srv", "initial-advertise-peer-urls", "initial-cluster",
            "initial-cluster-state", "initial-cluster-token", "key-file", "listen-client-http-urls",
            "listen-client-urls", "listen-metrics-urls", "listen-peer-urls", "name", "peer-cert-file", "peer-key-file",
            "peer-trusted-ca-file", "trusted-ca-file", "wal-dir",
        ],
    ]

    /// The type of a flag; nil if it is not listed.
    static func kind(of name: String) -> Kind? {
        let name: String = String(name.trimmingPrefix("experimental-"))
        return kinds.first { $0.value.contains(name) }?.key
    }

    static func variable(of name: String) -> String { "ETCD_" + name.uppercased().replacing("-", with: "_") }

    /// The flag that a variable sets; nil if etcd ignores the variable.
    static func name(ofVariable variable: String) -> String? {
        let name: String = variable.dropFirst("ETCD_".count).lowercased().replacing("_", with: "-")
        return self.variable(of: name) == variable && name != "version" ? name : nil
    }

    /// A value with booleans as `true` or `false` and numbers in decimal; a value that etcd rejects stays as it is.
    static func normalized(_ value: String, of name: String) -> String {
        switch kind(of: name) {
        case .boolean: boolean(value).map(String.init) ?? value
        case .number: integer(value).map(String.init) ?? value
        case .duration, .text, nil: value
        }
    }

    /// Reads a boolean as Go's `strconv.ParseBool` does.
    static func boolean(_ text: String) -> Bool? {
        if ["1", "t", "T", "TRUE", "true", "True"].contains(text) { return true }
        return ["0", "f", "F", "FALSE", "false", "False"].contains(text) ? false : nil
    }

    /// Reads an integer as Go writes it: with underscores, and with `0x`, `0o`, `0b` or `0` for its base.
    static func integer(_ text: String) -> Int64? {
        let sign: Substring = text.prefix(text.hasPrefix("-") || text.hasPrefix("+") ? 1 : 0)
        let digits: String = text.dropFirst(sign.count).lowercased()
        guard digits.first?.isNumber == true else { return nil }
        let radix: Int? = ["0x": 16, "0o": 8, "0b": 2][digits.prefix(2)]
        return Int64(
            String(sign) + digits.dropFirst(radix == nil ? 0 : 2).filter { $0 != "_" },
            radix: radix ?? (digits.hasPrefix("0") ? 8 : 10))
    }
}

/// Why an etcd version rejects the flags of a cluster, with the new name of a renamed flag.
package struct FlagObjection: Equatable, Sendable, CustomStringConvertible {
    /// The version that rejects the flag.
    package var version: String
    /// The name of the flag; empty if etcd does not name it.
    package var flag: String
    /// The words of etcd.
    package var words: String

    /// Reads what an etcd binary prints when it does not accept its flags.
    package init(_ words: String, of version: String) {
        self.version = version
        self.words = words
        // "flag provided but not defined: -name" and "invalid value "x" for flag -name: parse error"
        let names = words.split(separator: " ").filter { $0.hasPrefix("-") }
        flag = names.last.map { String($0.drop { $0 == "-" }.prefix { $0 != ":" }) } ?? ""
    }

    /// The switches that became feature gates in etcd 3.6, without `experimental-`.
    private static let gates: [String: String] = [
        "compact-hash-check-enabled": "CompactHashCheck", "enable-lease-checkpoint": "LeaseCheckpoint",
        "enable-lease-checkpoint-persist": "LeaseCheckpointPersist", "initial-corrupt-check": "InitialCorruptCheck",
        "set-member-localaddr": "SetMemberLocalAddr", "stop-grpc-service-on-defrag": "StopGRPCServiceOnDefrag",
        "txn-mode-write-with-shared-buffer": "TxnModeWriteWithSharedBuffer",
    ]

    /// What users should do with the flag.
    private var advice: String {
        guard words.contains("not defined") else { return "correct its value in spec.args" }
        let prefix = "experimental-"
        guard flag.hasPrefix(prefix) else { return "remove it from spec.args" }
        let name = String(flag.dropFirst(prefix.count))
        if let gate = Self.gates[name] {
            return "use feature-gates: \(gate)=true in spec.args, which etcd 3.6 and later know"
        }
        return "use its new name \(name) in spec.args, which etcd 3.6 and later know"
    }

    /// The objection and what to do, as one sentence without a full stop.
    package var description: String {
        "etcd \(version) rejects the flag \(flag.isEmpty ? "" : "\(flag) ")(\(words)); \(advice)"
    }
}

package import Etcd
package import Kubernetes
package import Model

/// The keys that a user wants back, or the restore to undo.
package struct KeyRestoreRequest: Structure {
    package var time: Timestamp?
    package var revision: Int64?
    package var backup: String?
    /// The incarnation of the cluster whose backups are read; nil for the present one.
    package var incarnation: String?
    /// The keys of a file, which replace the backups; nil to read the backups.
    package var file: FileKeys?
    package var undo: String?
    package var prefixes: [EtcdKey] = []
    package var keys: [EtcdKey] = []
    /// The Kubernetes objects; with prefixes or keys, only those among them.
    package var kubernetes: KubernetesSelection = KubernetesSelection()
    package var cascades: Bool = false
    package var overwrites: Bool = false
    package var leases: LeaseChoice = .skip
    /// Whether objects are written although no present object of their resource is encrypted like them.
    package var allowsOldEncryption: Bool = false
    /// The token of the plan to carry out; nil to only make a plan.
    package var confirm: String?

    /// Creates a request that selects nothing.
    package init() {}

    package static let fields: [Field<KeyRestoreRequest>] = [
        Field("atTime", \.time, "The time of the state to restore."),
        Field("atRevision", \.revision, "The revision of the state to restore.", .range(1...Int64.max)),
        Field("backup", \.backup, "The backup to restore from."),
        Field("incarnation", \.incarnation, "The incarnation of the cluster whose backups are read."),
        Field("file", \.file, "The keys of a file, instead of the backups. It needs update on etcdclusters/values."),
        Field("undo", \.undo, "The ID of the restore to undo, or latest."),
        Field("prefixes", \.prefixes, "The beginnings of the keys, in base64url.", .atMost(1000)),
        Field("keys", \.keys, "Whole keys, in base64url.", .atMost(1000)),
        Field("kubernetes", \.kubernetes, "The Kubernetes objects; with prefixes or keys, only those among them."),
        Field(
            "cascade", \.cascades,
            "Whether the objects that Kubernetes deletes together with the selected ones are selected too."),
        Field("overwrite", \.overwrites, "Whether keys with another value are changed."),
        Field("leases", \.leases, "What happens to keys that had a lease."),
        Field(
            "allowOldEncryption", \.allowsOldEncryption,
            "Whether objects are written although no present object of their resource is encrypted like them."),
        Field("confirm", \.confirm, "The token of the plan to carry out."),
    ]

    /// Why the fields do not fit together; nil if they do.
    package var problem: String? {
        let selects = !prefixes.isEmpty || !keys.isEmpty || kubernetes.isGiven || file?.afterRevision != nil
        if cascades, !selects { return "cascade: it needs a selection" }
        let hasPoint = time != nil || revision != nil || backup != nil
        if file != nil, hasPoint || incarnation != nil || undo != nil || cascades {
            return "file: it takes no point in time, no undo and no cascade"
        }
        if undo != nil { return selects || hasPoint ? "undo: it takes no point in time and no selection" : nil }
        if !hasPoint, file == nil { return "give one of atTime, atRevision, backup, file and undo" }
        if time != nil, revision != nil { return "atTime and atRevision cannot be used together" }
        if keys.contains(where: \.bytes.isEmpty) { return "keys: a key is empty" }
        return selects ? file?.problem(in: self) : "select keys with prefixes, keys or kubernetes"
    }

    package var point: PastPoint { PastPoint(time: time, revision: revision, backup: backup, incarnation: incarnation) }

    /// The ranges that contain all selected keys.
    package var ranges: [KeyRange] {
        guard prefixes.isEmpty, keys.isEmpty else {
            return prefixes.map { $0.bytes.isEmpty ? .all : .prefix($0.bytes) } + keys.map { .key($0.bytes) }
        }
        guard kubernetes.isGiven else { return [.all] }
        return (kubernetes.registry.map { [$0] } ?? KubernetesKeyParts.registries).map { .prefix($0) }
    }

    /// Whether a key in ``ranges`` is selected.
    package func selects(_ key: [UInt8]) -> Bool { !kubernetes.isGiven || kubernetes.contains(key) }

    /// The selection in words, for messages, events and the audit log.
    package var selection: String {
        let parts: [(String, [String])] = [
            ("prefix", prefixes.map { "\"\($0)\"" }), ("key", keys.map { "\"\($0)\"" }),
            ("namespace", kubernetes.namespaces), ("kind", kubernetes.kinds), ("name", kubernetes.names),
            ("after revision", file?.afterRevision.map { ["\($0)"] } ?? []),
        ]
        let text = parts.filter { !$0.1.isEmpty }.map { "\($0.0) \($0.1.joined(separator: ", "))" }
            .joined(separator: "; ")
        return EtcdKey(Array(text.utf8)).description + (cascades ? "; with dependents" : "")
    }
}

/// What a restore does with a key that had a lease.
package enum LeaseChoice: String, Choice, Hashable {
    /// The key is not written, because it may be a lock or a sign of life of a client.
    case skip
    /// The key is written with its lease, if the lease still exists.
    case keep
    /// The key is written without a lease, and never expires.
    case drop
}

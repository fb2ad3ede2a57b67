/// What protected the cluster whose data a copy has; the copy is compared with it.
public struct SourceProtection: Structure {
    public var name: String = ""
    public var tls: Bool = false
    public var auth: Bool = false
    /// Its quota; nil for etcd's default.
    public var quota: ByteCount?
    public var args: [String] = []
    public var hostSelector: [String: String] = [:]
    /// A client URL at which other machines reached it; empty if only its own machine did.
    public var networkEndpoint: String = ""
    public var backup: Bool = false
    public var backupEncryption: Bool = false
    /// Whether its backups had a storage outside the controller's own directory.
    public var backupOutside: Bool = false
    public var backupCopies: [String] = []
    public var deletionProtection: Bool = false
    public var isFollowed: Bool = false

    /// Creates the description of a source without protections.
    public init() {}

    public init(_ settings: SourceSettings, named name: String) {
        let spec = settings.spec
        self.name = name
        tls = spec.tls != nil
        auth = spec.auth != nil
        quota = spec.storage.quota
        args = spec.args.keys.sorted()
        hostSelector = spec.placement?.hostSelector ?? [:]
        backup = spec.backup != nil
        backupEncryption = spec.backup?.encryption != nil
        backupOutside = spec.backup?.outsideStorages.isEmpty == false
        backupCopies = spec.backup?.copies.map(\.name) ?? []
        deletionProtection = spec.deletionProtection == true
    }

    public static let fields: [Field<SourceProtection>] = [
        Field("name", \.name, "The name of the source."),
        Field("tls", \.tls, "Whether it required TLS."),
        Field("auth", \.auth, "Whether its record named a user."),
        Field("quota", \.quota, "Its quota, if it was not etcd's default."),
        Field("args", \.args, "The names of its additional flags."),
        Field("hostSelector", \.hostSelector, "The labels that its machines had to have."),
        Field("networkEndpoint", \.networkEndpoint, "A client URL at which other machines reached it."),
        Field("backup", \.backup, "Whether it had a backup policy."),
        Field("backupEncryption", \.backupEncryption, "Whether its backups were encrypted."),
        Field("backupOutside", \.backupOutside, "Whether its backups were outside the controller's own directory."),
        Field("backupCopies", \.backupCopies, "The names of the copies of its backups."),
        Field("deletionProtection", \.deletionProtection, "Whether its spec.deletionProtection was true."),
        Field(
            "isFollowed", \.isFollowed,
            "Whether a migration still fills the copy, which takes the changes of the source's settings when it serves."
        ),
    ]

    /// One field in which a copy has less than its source.
    public struct Shortfall: Sendable, Equatable, CustomStringConvertible {
        /// The name of the field in the spec, or `args.NAME`.
        public let field: String
        /// What the copy lacks.
        public let text: String

        /// The field and what the copy lacks.
        public var description: String { "spec.\(field): \(text)" }
    }

    /// Where a copy has less than the source, except for fields that it declines or names in `spec.restore.without`.
    public func shortfalls(of copy: EtcdCluster) -> [Shortfall] {
        let spec: EtcdClusterSpec = copy.spec
        let declined: [(field: String, isDeclined: Bool)] = [
            ("tls", spec.$tls.isDeclined), ("auth", spec.$auth.isDeclined), ("backup", spec.$backup.isDeclined),
        ]
        let dropped: [String] = (copy.appliedRestore?.without ?? []) + declined.filter(\.isDeclined).map(\.field)
        var found: [Shortfall] = []
        func check(_ field: String, _ isLess: Bool, _ text: String) {
            if isLess, !dropped.contains(field) { found.append(Shortfall(field: field, text: text)) }
        }
        check(
            "tls", tls && SourceSettings(of: copy).spec.tls == nil,
            "\(name) requires TLS, but this cluster serves its data without TLS and client certificates")
        // Restored data brings its users; whether it has any is known once the snapshot is read.
        let restore = copy.status.restore
        let hasUsers = copy.hasRestore && (restore?.revision == nil || restore?.authEnabled ?? false)
        check(
            "auth", auth && !hasUsers && spec.auth?.enabled != true,
            "\(name) requires a user, but the data of this cluster does not")
        let own = spec.storage.quota ?? .gibibytes(2)
        if let quota { check("storage", own < quota, "\(name) needs a quota of \(quota), but this cluster has \(own)") }
        for flag in args where !dropped.contains("args") {
            check("args.\(flag)", spec.args[flag] == nil, "\(name) has this flag, but this cluster does not")
        }
        check(
            "placement", !hostSelector.isEmpty && spec.pool.isEmpty && spec.placement?.hostSelector.isEmpty ?? true,
            "\(name) runs only on selected machines, but this cluster on any")
        if let isolation = isolation(of: copy) { check("placement", true, isolation) }
        check("backup", backup && spec.backup == nil, "\(name) has a backup policy, but this cluster has none")
        check(
            "backup", backupOutside && backupCopies.isEmpty && spec.backup?.outsideStorages.isEmpty == true,
            "the backups of \(name) outlast the controller, but those of this cluster are in its directory")
        check(
            "backup", backupEncryption && spec.backup?.$encryption.isAbsent == true,
            "the backups of \(name) are encrypted, but those of this cluster are not")
        check(
            "backup", !backupCopies.isEmpty && spec.backup?.copies.isEmpty ?? false,
            "the backups of \(name) have copies, but those of this cluster have none")
        check(
            "deletionProtection", deletionProtection && spec.deletionProtection == false,
            "\(name) is protected from deletion, but this cluster is not")
        return found
    }

    /// Why the clients of the source cannot reach a copy; nil if they can, or if `spec.restore.without` accepts it.
    public func isolation(of copy: EtcdCluster) -> String? {
        guard !networkEndpoint.isEmpty, copy.appliedRestore?.without.contains("placement") == false,
            let own = copy.status.members.first?.endpoint,
            !copy.status.members.contains(where: { HostName.isOnNetwork(url: $0.endpoint) })
        else { return nil }
        return "clients reached \(name) at \(networkEndpoint), but no other machine reaches this cluster at \(own)"
    }
}

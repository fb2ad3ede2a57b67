/// What a cluster passes on to its copies; it comes from its record, or from the manifest of one of its backups.
///
/// It names Secrets, but contains no password and no private key.
public struct SourceSettings: Sendable, Equatable {
    /// The labels, without those of Lodestone.
    public var labels: [String: String] = [:]
    /// The inherited fields, as a Local cluster has them.
    public var spec: EtcdClusterSpec = EtcdClusterSpec()
    /// The Secret with the certificates of an Imported source; nil if it has none.
    public var importedSecret: String?
    /// The authorities whose client certificates the source accepts, each as PEM text.
    public var authorities: [String] = []

    /// The longest list of users and roles in a manifest, in bytes; a manifest has a size limit.
    private static let usersLimit: Int = 128 << 10

    /// Creates the settings of a source about which nothing is known.
    public init() {}

    /// Reads the settings of a record.
    public init(of cluster: EtcdCluster) {
        labels = cluster.metadata.labels.filter { !$0.key.hasPrefix("lodestone.dev/") }
        Inheritance.fill(&spec, from: cluster.provenSpec, without: [])
        let urls = cluster.spec.endpoints + cluster.status.members.map(\.endpoint)
        let isEncrypted = urls.contains { $0.hasPrefix("https://") } || cluster.status.tls?.required ?? false
        if cluster.spec.provider == .imported {
            importedSecret = isEncrypted ? spec.tls?.secretRef?.name : nil
            spec.tls = nil
        }
        if isEncrypted { requireTLS() }
    }

    /// Reads the settings in a manifest.
    ///
    /// Fields that this release cannot read are left out, so that a backup of a later release can be restored.
    public init(document: Value) {
        func read<Content: FieldValue>(_ value: Value?) -> Content? {
            var decoding = Decoding()
            return value.flatMap { Content.decode($0, &decoding) }
        }
        labels = read(document["labels"]) ?? [:]
        importedSecret = read(document["importedSecret"])
        authorities = read(document["authorities"]) ?? []
        for field in Inheritance.fields {
            guard let value = document[path: "spec", field] else { continue }
            var part: Value = [:]
            part[field] = value
            Inheritance.fill(&spec, from: read(part) ?? EtcdClusterSpec(), without: [])
        }
        if document[path: "spec", "tls"] != nil { requireTLS() }
    }

    /// The settings as a manifest contains them, without defaults; nil if there are no others.
    public var document: Value? {
        var spec = spec
        // The data has them anyway.
        if spec.auth?.encoded.json.utf8.count ?? 0 > Self.usersLimit {
            spec.auth?.users = []
            spec.auth?.roles = []
        }
        let (all, defaults) = (spec.encoded, EtcdClusterSpec().encoded)
        var (document, fields): (Value, Value) = ([:], [:])
        for field in Inheritance.fields where all[field] != defaults[field] { fields[field] = all[field] }
        let parts = [
            ("labels", labels.encoded), ("spec", fields), ("importedSecret", (importedSecret ?? "").encoded),
            ("authorities", authorities.encoded),
        ]
        for (name, value) in parts where !value.isVacant { document[name] = value }
        guard !document.isVacant else { return .none }
        return document
    }

    /// Notes that the source accepts only connections with TLS.
    public mutating func requireTLS() {
        var tls = ClusterTLS()
        tls.automatic = true
        spec.tls = spec.tls ?? tls
    }

    /// Raises the quota to twice the size of the data if the data would fill more than 80 % of it.
    ///
    /// A quota that the source is known to have stays.
    public mutating func makeRoom(for size: Int64) {
        spec.storage.quota = spec.storage.quota ?? Self.quota(withRoomFor: size)
    }

    /// The quota for data of this size whose own quota is unknown; nil if etcd's default has room.
    package static func quota(withRoomFor size: Int64) -> ByteCount? {
        let gibibyte: Int64 = 1 << 30
        return size > gibibyte * 16 / 10 ? ByteCount((2 * size + gibibyte - 1) / gibibyte * gibibyte) : nil
    }

    /// The names of the Secrets to which the settings refer.
    public var secrets: [String] {
        let references = [spec.tls?.secretRef, spec.auth?.secretRef] + (spec.auth?.users.map(\.secretRef) ?? [])
        let copies: [String] = (spec.backup?.copies ?? []).flatMap { Self.secrets(of: $0.storage) }
        return references.compactMap { $0?.name } + backupSecrets + copies + [importedSecret].compactMap(\.self)
    }

    private var backupSecrets: [String] {
        [spec.backup?.encryption?.secretRef.name].compactMap(\.self) + Self.secrets(of: spec.backup?.storage)
    }

    private static func secrets(of storage: BackupStorageSpec?) -> [String] {
        [storage?.s3?.credentialsSecretRef, storage?.s3?.caSecretRef].compactMap { $0?.name }
    }

    /// The settings that work with only these Secrets, as in another namespace or after the loss of the records.
    ///
    /// TLS stays, with automatic certificates. Users without their Secret stay in the data with their passwords, which
    /// the controller would otherwise replace. A backup policy is left out rather than its encryption.
    public func limited(to available: Set<String>) -> SourceSettings {
        func lacks(_ reference: LocalReference?) -> Bool { reference.map { !available.contains($0.name) } ?? false }
        var settings = self
        if lacks(spec.tls?.secretRef) {
            settings.spec.tls = nil
            settings.requireTLS()
        }
        settings.spec.auth?.users.removeAll { lacks($0.secretRef) }
        if lacks(spec.auth?.secretRef) { settings.spec.auth = nil }
        if !backupSecrets.allSatisfy(available.contains) { settings.spec.backup = nil }
        settings.spec.backup?.copies.removeAll { !Self.secrets(of: $0.storage).allSatisfy(available.contains) }
        settings.importedSecret = importedSecret.flatMap { available.contains($0) ? $0 : nil }
        return settings
    }
}

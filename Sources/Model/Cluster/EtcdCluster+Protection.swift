/// How the protection of a cluster changes, beyond the rule of each field.
extension EtcdCluster {
    /// The annotation that, set to `true`, ends a change of `spec.tls` although clients still connect in the old way.
    ///
    /// The controller removes it when the change has ended.
    package static let dropOldClients: String = "lodestone.dev/drop-old-clients"

    private static let specSchema: Schema = EtcdClusterSpec.schema

    /// Gives the fields that protect their safe or their stored values.
    ///
    /// A copy gets TLS and backups only when its source is known; see ``protectLikeNew(without:)``.
    public static func resolved(_ document: Value, replacing stored: Value?) -> ResolvedRecord {
        guard var spec = document["spec"], spec.members != nil else { return ResolvedRecord(document) }
        let isLocal: Bool = spec["provider"] != Provider.imported.encoded
        // Admission refuses another provider, and no kept field may hide that message.
        let stored: Value? = stored.flatMap {
            isLocal == ($0[path: "spec", "provider"] != Provider.imported.encoded) ? .some($0) : .none
        }
        let restore: Value? = spec[given: "restore"] ?? stored?[path: "spec", "restore"]
        let dropped: [String] = restore?["without"]?.array?.compactMap(\.string) ?? []
        var inherited: [ResolvedRecord.KeptField] = []
        if let former = stored?["spec"] {
            if former[path: "restore", "inherit"] == true {
                inherited = Inheritance.keep(inheritedPlaces(of: stored), in: &spec, from: former, without: dropped)
            }
        } else {
            for field in ["tls", "backup"] where dropped.contains(field) && spec[given: field] == .none {
                spec[field] = Protection.refusal
            }
        }
        let awaitsSource: Bool = restore.map { $0["inherit"] != false && $0[given: "snapshot"] == .none } ?? false
        var written: Value = document
        written["spec"] = spec
        var result: ResolvedRecord = ResolvedRecord(
            written, replacing: stored, spec: specSchema, isLocal: isLocal && (stored != .none || !awaitsSource))
        result.kept += inherited
        if restore?[given: "migrationRef"] != .none { noteUndeclaredStorage(in: &result) }
        if spec[path: "backup", "log"]?[given: "retention"] == .none {
            limitLog(in: &result.document, replacing: stored)
        }
        return result
    }

    /// The settings of a stored copy that may come from its source.
    ///
    /// The destination of a migration loses a field that leaves its manifest, as an ordinary cluster does.
    private static func inheritedPlaces(of stored: Value?) -> [Inheritance.Place] {
        let flags: [Value] = stored?[path: "status", "source", "args"]?.array ?? []
        let places: [Inheritance.Place] = Inheritance.unprotectedPlaces(flags: flags.compactMap(\.string))
        var decoding: Decoding = .ignoringUnknownFields
        guard stored?[path: "spec", "restore", "migrationRef"] != .none,
            let metadata = ObjectMeta.decode(stored?["metadata"] ?? [:], &decoding)
        else { return places }
        let declared: ManifestFields = ManifestFields(of: metadata)
        return places.filter { !declared.contains($0.names) }
    }

    /// Says what follows if only the record of a destination knows where its backups are.
    private static func noteUndeclaredStorage(in result: inout ResolvedRecord) {
        guard
            result.document[path: "spec", "backup", "storage"] ?? BackupStorageSpec().encoded
                != BackupStorageSpec().encoded,
            let index = result.kept.firstIndex(where: { $0.path == "spec.backup" || $0.path == "spec.backup.storage" })
        else { return }
        result.kept[index].reason =
            "although it is omitted; add it to the manifest, or a new controller starts the cluster empty"
    }

    /// Lets a change log for which the document names no retention reach as far back as the backups do.
    ///
    /// Without a limit, one backup that is made on demand would keep all later changes until the disk is full.
    private static func limitLog(in document: inout Value, replacing stored: Value?) {
        func policy(of record: Value?) -> BackupPolicy? {
            var decoding: Decoding = Decoding()
            return record?[path: "spec", "backup"].flatMap { Declinable<BackupPolicy>.decode($0, &decoding) }?
                .wrappedValue
        }
        guard let retention = policy(of: document)?.logRetention(after: policy(of: stored), at: .now) else { return }
        document = document.merging(patch: ["spec": ["backup": ["log": ["retention": retention.encoded]]]])
    }

    /// Gives a copy the safe values that its source has not passed on; the dropped fields are declined.
    package mutating func protectLikeNew(without dropped: [String]) {
        var restore: ClusterRestore = ClusterRestore()
        restore.inherit = false
        restore.without = dropped
        var own: EtcdClusterSpec = spec
        own.restore = restore
        var decoding: Decoding = Decoding()
        let document: Value = Self.resolved(["spec": own.encoded], replacing: .none).document
        guard let safe = document["spec"].flatMap({ EtcdClusterSpec.decode($0, &decoding) }) else { return }
        let hadBackups: Bool = spec.backup != nil
        spec.$tls = safe.$tls
        spec.$backup = safe.$backup
        // The policy of the source can be lost with its Secrets, but its key has just opened the backup.
        if !hadBackups, let key = spec.restore?.encryption { spec.backup?.encryption = key }
    }
}

extension EtcdClusterSpec {
    /// The same spec, with explicit values for the protections that only a stored one has, so that it undoes them.
    package func replacing(_ stored: EtcdClusterSpec) -> EtcdClusterSpec {
        let lowering: Value = EtcdCluster.resolved(["spec": encoded], replacing: ["spec": stored.encoded]).lowering
        var decoding: Decoding = Decoding()
        return Self.decode(encoded.merging(patch: lowering["spec"] ?? [:]), &decoding) ?? self
    }
}

extension EtcdCluster {
    /// The consents that the record has or has had, the latest last; none of them permits another write.
    package var usedDowngradeConsents: [DowngradeConsent] {
        let noted: [DowngradeConsent] = status.usedDowngradeFrom.compactMap { DowngradeConsent($0) }
        guard let own = DowngradeConsent(spec.downgradeFrom ?? ""), !noted.contains(own) else { return noted }
        return noted + [own]
    }

    /// Notes the consent of the spec in the status, where it outlasts the removal of the field.
    package mutating func noteDowngradeConsent() {
        guard spec.downgradeFrom != nil else { return }
        status.usedDowngradeFrom = usedDowngradeConsents.suffix(100).map(\.description)
    }
}

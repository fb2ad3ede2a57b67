package import Model

/// The table of all fields that can name something outside the namespace of their record.
///
/// `ReachFieldsTests` lists the other fields, and fails for a field of the schema that is in neither list.
package enum ReachFields {
    /// What the values of a field name.
    enum Meaning: Sendable {
        case namespaceOfBackups, directory, logDirectory, flags, address, port, annotations, owner
    }

    /// The fields of the metadata, which every kind has.
    ///
    /// `[]` stands for each element of a list.
    static let metadata: [String: Meaning] = [
        "metadata.annotations": .annotations, "metadata.ownerReferences[]": .owner,
    ]

    static let byKind: [Kind: [String: Meaning]] = [
        EtcdCluster.kind: [
            "spec.endpoints[]": .address, "spec.endpointMap[].reachable": .address, "spec.metricsURLs[]": .address,
            "spec.args": .flags, "spec.storage.walPath": .logDirectory,
            "spec.backup.storage.path": .directory, "spec.backup.storage.s3.endpoint": .address,
            "spec.backup.storage.s3.proxy": .address,
            "spec.backup.copies[].storage.path": .directory, "spec.backup.copies[].storage.s3.endpoint": .address,
            "spec.backup.copies[].storage.s3.proxy": .address,
            "spec.restore.storage.path": .directory, "spec.restore.storage.s3.endpoint": .address,
            "spec.restore.storage.s3.proxy": .address, "spec.restore.cluster.namespace": .namespaceOfBackups,
        ],
        EtcdBackup.kind: [
            "spec.storage.path": .directory, "spec.storage.s3.endpoint": .address, "spec.storage.s3.proxy": .address,
        ],
        EtcdMigration.kind: ["spec.destination.args": .flags],
        EtcdGateway.kind: ["spec.port": .port],
    ]

    /// The claims that a user makes with a record, in the order of their fields.
    package static func claims(in record: Value, of kind: Kind) -> [Claim] {
        let fields = metadata.merging(byKind[kind] ?? [:]) { first, _ in first }
        return fields.sorted { $0.key < $1.key }.flatMap { path, meaning in
            values(at: path.split(separator: ".")[...], in: record, FieldPath()).flatMap { claims($1, $0, meaning) }
        }
    }

    /// The claims that follow from what the controller has found at the endpoints of an Imported cluster.
    static func observedClaims(in record: Value) -> [Claim] {
        guard record[path: "spec", "provider"]?.string == Provider.imported.rawValue else { return [] }
        // The incarnation is the ID of the cluster that answered last.
        return ["clusterID", "incarnation"].compactMap { record[path: "status", $0]?.string }.filter { !$0.isEmpty }
            .map { Claim(field: "spec.endpoints", subject: .clusterID($0)) }
    }

    /// The first field of the status that a write changes, apart from the conditions; nil if there is none.
    ///
    /// The status is the controller's memory: it holds addresses, flags, directories and the chosen backup.
    static func changedStatus(_ new: Value, replacing old: Value, of kind: Kind) -> FieldPath? {
        guard kind.categories.contains("etcd") else { return nil }
        let old = (try? RegisteredKind.all.first { $0.kind == kind }?.normalised(old)) ?? old
        let names = [new, old].flatMap { $0["status"]?.members?.keys ?? [] }
        return names.first { $0 != "conditions" && new[path: "status", $0] != old[path: "status", $0] }
            .map { FieldPath("status").appending($0) }
    }

    private static func values(
        at path: ArraySlice<Substring>, in value: Value, _ field: FieldPath
    ) -> [(FieldPath, Value)] {
        guard let step = path.first else { return [(field, value)] }
        let name = String(step.prefix { $0 != "[" })
        guard let child = value[name] else { return [] }
        guard step.hasSuffix("[]") else { return values(at: path.dropFirst(), in: child, field.appending(name)) }
        return (child.array ?? []).enumerated().flatMap { index, element in
            values(at: path.dropFirst(), in: element, field.appending(name).appending(index))
        }
    }

    private static func claims(_ value: Value, _ field: FieldPath, _ meaning: Meaning) -> [Claim] {
        func one(_ subject: (String) -> Claim.Subject) -> [Claim] {
            value.string.map { [Claim(field: field, subject: subject($0))] } ?? []
        }
        switch meaning {
        case .namespaceOfBackups: return one { .backups(namespace: $0) }
        case .directory: return one { .directory($0) }
        // The directory is on the members' machines, and gives no right to store backups there.
        case .logDirectory: return one { .flag("wal-dir=\($0)") }
        case .address: return one { .address($0) }
        case .port: return value.integer.map { [Claim(field: field, subject: .port($0))] } ?? []
        case .flags:
            return (value.members ?? [:]).compactMap { name, given in
                let text = given.string ?? ""
                return isSelfContained(flag: name, text)
                    ? nil : Claim(field: field.appending(name), subject: .flag("\(name)=\(text)"))
            }
        case .annotations:
            let key = EtcdCluster.undeletionKey
            return value[key]?.string.map { [Claim(field: field.appending(key), subject: .deletedCluster($0))] } ?? []
        case .owner:
            func text(_ name: String) -> String { value[name]?.string ?? "" }
            return [Claim(field: field, subject: .owner(kind: text("kind"), name: text("name"), uid: text("uid")))]
        }
    }

    /// The flags whose text names neither a file nor an address to connect to.
    private static let wordFlags: Set<String> = [
        "auto-compaction-mode", "backend-bbolt-freelist-type", "cipher-suites", "client-cert-allowed-hostname", "cors",
        "experimental-backend-bbolt-freelist-type", "experimental-enable-v2v3", "feature-gates", "log-package-levels",
        "metrics", "tls-max-version", "tls-min-version", "v2-deprecation",
    ]

    /// Whether a flag cannot name anything outside its member.
    ///
    /// Flags of later releases are unknown, so any other text than a switch, a number or a duration may name a file.
    private static func isSelfContained(flag: String, _ value: String) -> Bool {
        guard flag.allSatisfy({ $0.isLetter || $0.isNumber || $0 == "-" }), value.inert == value else { return false }
        let isQuantity =
            (value.drop { $0 == "-" }.first?.isNumber ?? false)
            && value.allSatisfy { "-0123456789.hmnsuµ".contains($0) }
        return isQuantity || ["", "true", "false", "simple"].contains(value.lowercased()) || wordFlags.contains(flag)
    }
}

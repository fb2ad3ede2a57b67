import Model

/// Writes the Secrets and the record of an import, and can take these writes back.
struct ImportWriter {
    let plan: ImportPlan
    let connection: Connection
    /// The Secret with the files of this node; nil if the backups are not to contain them.
    var nodeFiles: Secret?
    /// Shows what was done to one record.
    let show: (String) throws -> Void
    /// Whether the controller has stored from which Secrets of Kubernetes the credentials come.
    private(set) var isFollowed: Bool = false
    /// The records that are known to exist, as commands name them.
    private(set) var written: [String] = []
    /// Whether the record existed before, so that deleting it would undo more than this command.
    private(set) var isRepeated: Bool = false
    /// The backup policy that the record had before; nil for a new record.
    private(set) var formerPolicy: BackupPolicy?
    /// Whether the files of this node differ from those that the controller had.
    private(set) var hasNewNodeFiles: Bool = false

    /// The former spec, if there was one, and the stored record; nil until it is written.
    private(set) var change: (old: EtcdClusterSpec?, new: EtcdCluster)?
    /// The Secrets that were changed, with their former document; nil for a new one.
    private(set) var replaced: [(query: RecordQuery, old: Value?)] = []

    private var query: RecordQuery {
        RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: plan.metadata.name)
    }

    /// Returns the record as the controller would store it, and changes nothing.
    ///
    /// - Throws: `CommandFailure` if an existing record is in the way, and `APIError`.
    func check(over existing: EtcdCluster?, _ fill: (inout EtcdCluster) -> Void) async throws -> EtcdCluster {
        try await store(existing, fill, dryRun: true)
    }

    /// Creates the records, or updates those of the same cluster, and returns the stored record.
    mutating func write(
        over existing: EtcdCluster?, storage: [Secret], _ fill: (inout EtcdCluster) -> Void
    ) async throws -> EtcdCluster {
        (isRepeated, formerPolicy) = (existing != nil, existing?.spec.backup)
        for secret in storage { try await write(secret) }
        // Objects in the storage may need these Secrets also after a failure.
        replaced.removeAll { $0.old == nil }
        if let secret = plan.secret { try await write(secret) }
        if let nodeFiles { hasNewNodeFiles = try await write(nodeFiles, keepsOtherEntries: true) }
        let stored: EtcdCluster = try await store(existing, fill, dryRun: false)
        change = (existing?.spec, stored)
        try done("etcdcluster/\(plan.metadata.name)", isNew: existing == nil, isChanged: existing?.spec != stored.spec)
        return stored
    }

    /// Takes the writes back after a failure, and returns sentences about the result.
    ///
    /// - Throws: `CommandFailure` if another client has changed the record since, and `APIError`.
    func undo() async throws -> [String] {
        let (client, record): (APIClient, String) = (
            connection.client.warning { _ in }, "etcdcluster/\(plan.metadata.name)"
        )
        if let (old, new) = change {
            // Renewed certificates must arrive also while a storage is down.
            guard old != new.spec else { return ["\(record) is as it was, and its Secrets are up to date"] }
            if let old {
                _ = try await client.change(query) { (cluster: inout EtcdCluster) in
                    guard cluster.spec == new.spec else { throw CommandFailure("another client has changed \(record)") }
                    cluster.spec = old.replacing(new.spec)
                }
            } else {
                _ = try await client.delete(query, uid: new.metadata.uid)
                // The next import needs the name.
                let deadline: ContinuousClock.Instant = .now + ImportFollower.patience
                while .now < deadline, try await client.find(query) != nil {
                    try await Task.sleep(for: .milliseconds(200))
                }
            }
        }
        var lines: [String] = ["the import was undone: \(record) \(isRepeated ? "is as it was" : "is not kept")"]
        for (query, old) in replaced {
            guard let former = try old.map({ try Secret(answer: $0) }) else {
                _ = try await client.delete(query)
                continue
            }
            guard !former.isMasked else {
                lines.append(
                    "secret/\(former.metadata.name) keeps its new values, because you may not reveal the former ones")
                continue
            }
            _ = try await client.change(query) { (secret: inout Secret) in
                (secret.data, secret.metadata.annotations) = (former.data, former.metadata.annotations)
            }
        }
        return lines
    }

    private func store(
        _ existing: EtcdCluster?, _ change: (inout EtcdCluster) -> Void, dryRun: Bool
    ) async throws -> EtcdCluster {
        // The check would warn of the Secret that is written next.
        let client = dryRun ? connection.client.warning { _ in } : connection.client
        guard existing != nil else {
            var cluster = EtcdCluster()
            cluster.metadata = plan.metadata
            change(&cluster)
            return try EtcdCluster(answer: try await client.create(cluster.manifest, query, dryRun: dryRun))
        }
        let answer = try await client.change(query, dryRun: dryRun) { (cluster: inout EtcdCluster) in
            if let objection = plan.objection(to: cluster) { throw CommandFailure(objection) }
            change(&cluster)
        }
        return try EtcdCluster(answer: answer)
    }

    /// Creates or updates a Secret, and returns whether that has changed it.
    @discardableResult
    private mutating func write(_ secret: Secret, keepsOtherEntries: Bool = false) async throws -> Bool {
        let name = secret.metadata.name
        let query = RecordQuery(Secret.kind, namespace: connection.namespace, name: name)
        guard var found = try await connection.client.find(query) else {
            note(try await connection.client.create(secret.document, query))
            replaced.append((query, nil))
            try done("secret/\(name)", isNew: true, isChanged: true)
            return true
        }
        let old: Value = found
        // The values are masked for users who may write Secrets but not read them.
        let former: Value? = found["data"]
        found["data"] = secret.document["data"]
        if let objection = plan.objection(to: try Secret(answer: found)) { throw CommandFailure(objection) }
        // A mask that is written back keeps its value.
        for (entry, value) in former?.members ?? [:] where keepsOtherEntries && secret.data[entry] == nil {
            found["data"]?[entry] = value
        }
        // The controller has added its pool to an origin that is the same otherwise.
        var origin: SecretOrigin? = SecretOrigin(
            annotation: found[path: "metadata", "annotations", SecretOrigin.key]?.string)
        origin?.pool = ""
        let wanted: String? = secret.metadata.annotations[SecretOrigin.key]
        if origin != SecretOrigin(annotation: wanted) {
            found = found.merging(patch: ["metadata": ["annotations": [SecretOrigin.key: wanted?.encoded ?? .null]]])
        }
        let stored = try await connection.client.replace(found, query)
        note(stored)
        let versions = [found, stored].map { $0[path: "metadata", "resourceVersion"] }
        if versions[0] != versions[1] { replaced.append((query, old)) }
        try done("secret/\(name)", isNew: false, isChanged: versions[0] != versions[1])
        return versions[0] != versions[1]
    }

    private mutating func note(_ stored: Value) {
        isFollowed = isFollowed || stored[path: "metadata", "annotations", SecretOrigin.key] != nil
    }

    private mutating func done(_ record: String, isNew: Bool, isChanged: Bool) throws {
        written.append(record)
        try show("\(record) \(isNew ? "created" : isChanged ? "configured" : "unchanged")")
    }
}

extension EtcdCluster {
    /// The record without its status and without the fields of the spec that have their default.
    var manifest: Value {
        var document = document
        let defaults = EtcdClusterSpec().encoded
        document["status"] = nil
        for (name, value) in spec.encoded.members ?? [:] where value == defaults[name] { document["spec"]?[name] = nil }
        return document
    }
}

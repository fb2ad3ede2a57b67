import Model

/// Writes the Secret and the record of an import, and remembers what exists.
struct ImportWriter {
    let plan: ImportPlan
    let connection: Connection
    /// The Secret with the files of this node; nil if the backups are not to contain them.
    let nodeFiles: Secret?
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

    private var query: RecordQuery {
        RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: plan.metadata.name)
    }

    /// Creates the records, or updates those of the same cluster.
    ///
    /// The controller checks the record before the Secret is written, so a refusal leaves nothing behind.
    ///
    /// - Parameters:
    ///   - existing: The record with this name; nil if there is none.
    ///   - change: Fills in a new or an existing record.
    /// - Returns: The stored record.
    /// - Throws: `CommandFailure` if an existing record is in the way, and `APIError`.
    mutating func write(over existing: EtcdCluster?, _ change: (inout EtcdCluster) -> Void) async throws -> EtcdCluster
    {
        (isRepeated, formerPolicy) = (existing != nil, existing?.spec.backup)
        let checked = try await store(existing, change, dryRun: true)
        if let name = checked.spec.backup?.encryption?.secretRef.name { try await demand(name, "--encryption-secret") }
        if let s3 = checked.spec.backup?.storage.s3 {
            if let name = s3.caSecretRef?.name { try await demand(name, "--s3-ca-secret") }
            let credentials: LocalReference? = s3.credentialsSecretRef
            if let name = credentials?.name, !name.isEmpty { try await demand(name, "--s3-secret") }
        }
        if let secret = plan.secret { try await write(secret) }
        if let nodeFiles { hasNewNodeFiles = try await write(nodeFiles, keepsOtherEntries: true) }
        let stored = try await store(existing, change, dryRun: false)
        try done("etcdcluster/\(plan.metadata.name)", isNew: existing == nil, isChanged: existing?.spec != stored.spec)
        return stored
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

    /// Fails if a Secret for the backups is missing, because the first backup would fail.
    private func demand(_ name: String, _ option: String) async throws {
        let query = RecordQuery(Secret.kind, namespace: connection.namespace, name: name)
        guard try await connection.client.find(query) == nil else { return }
        throw CommandFailure(
            "\"\(option)\": Secret \"\(name)\" does not exist in namespace \(connection.namespace); create it first")
    }

    /// Creates or updates a Secret, and returns whether that has changed it.
    @discardableResult
    private mutating func write(_ secret: Secret, keepsOtherEntries: Bool = false) async throws -> Bool {
        let name = secret.metadata.name
        let query = RecordQuery(Secret.kind, namespace: connection.namespace, name: name)
        guard var found = try await connection.client.find(query) else {
            note(try await connection.client.create(secret.document, query))
            try done("secret/\(name)", isNew: true, isChanged: true)
            return true
        }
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

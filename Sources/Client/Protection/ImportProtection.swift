import Archive
import Crypto
import Model
import NodeReading
import Report

/// The steps of an import around its records: storage, key file, etcd for trial restores, and the controller's backup.
struct ImportProtection {
    private let options: ProtectionOptions
    private let cluster: ObjectMeta
    private let former: BackupPolicy?
    private let output: OutputFormat
    private let session: Session
    /// Nil without `--to`.
    private let destination: BackupDestination?

    init(_ command: ImportCommand, of cluster: ObjectMeta, former: BackupPolicy?, in session: Session) throws {
        (options, output) = (command.protection, command.output)
        (self.cluster, self.former, self.session) = (cluster, former, session)
        if command.protection.location == nil,
            let option = session.givenOptions.intersection(["key-file", "self-backup"]).min()
        {
            throw CommandFailure("\"--\(option)\" needs \"--to\"", code: .usage)
        }
        destination = try command.protection.location.map {
            try BackupDestination($0, command.protection, for: cluster, former: former?.storage, in: session)
        }
    }

    /// The Secrets that the storage needs.
    var secrets: [Secret] { destination?.secrets ?? [] }

    private var keySecret: String {
        options.encryptionSecret ?? former?.encryption?.secretRef.name ?? BackupKeyFile.usualSecret
    }
    private var keyFile: BackupKeyFile { BackupKeyFile(path: session.path(options.keyFile)) }
    private var path: String { RecordQuery(EtcdCluster.kind, namespace: cluster.namespace, name: cluster.name).path }

    func fill(_ spec: inout EtcdClusterSpec) {
        spec.maintenance = options.maintenance(changing: spec.maintenance, given: session.givenOptions)
        spec.backup = options.policy(
            changing: spec.backup, given: session.givenOptions, environment: session.environment)
        guard let destination else { return }
        spec.backup?.storage = destination.storage
        spec.backup?.encryption = BackupEncryption()
        spec.backup?.encryption?.secretRef = LocalReference(name: keySecret)
    }

    func explainDryRun() throws {
        guard destination != nil else { return }
        try session.console.note(
            "a dry run creates no key and no backup of the controller; the manifests need the Secret of "
                + "\(cluster.command("backup key new --secret \(keySecret) --key-file \(options.keyFile)"))")
    }

    // MARK: Before the records

    /// Fails if the first backup would fail for its Secrets or its storage; only then it saves the key.
    func prepare(_ policy: BackupPolicy, with client: APIClient) async throws {
        // A refusal in the record may come from an undone import, and was not given for this place.
        if policy.encryption == nil, options.encrypts, policy.storage.isOutside,
            former?.storage.isSamePlace(as: policy.storage) != true
        {
            throw ClearStorage.refusal(ClearStorage.importRemedy)
        }
        let s3: S3StorageSpec? = policy.storage.s3
        let named: [(option: String, name: String?)] = [
            ("--encryption-secret", destination == nil ? policy.encryption?.secretRef.name : nil),
            ("--s3-ca-secret", s3?.caSecretRef?.name), ("--s3-secret", s3?.credentialsSecretRef?.name),
        ]
        for case (let option, let name?) in named
        where !name.isEmpty && !secrets.contains(where: { $0.metadata.name == name }) {
            guard try await client.find(query(name)) == nil else { continue }
            throw CommandFailure(
                "\"\(option)\": Secret \"\(name)\" does not exist in namespace \(cluster.namespace); create it first")
        }
        if let directory = destination?.storage.path {
            guard !keyFile.isInside(directory) else {
                throw CommandFailure(
                    "the key file \(keyFile.path) must not be beside the backups that it protects; run the command in "
                        + "another directory, or use --key-file")
            }
            if let loss = ControllerSetup.loss(ofTemporary: directory) { try session.warnOnce(loss) }
        }
        if destination != nil || policy.storage != former?.storage { try await tryStorage(policy.storage, client) }
        if destination != nil { try await provideKey(client) }
    }

    private func query(_ secret: String) -> RecordQuery {
        RecordQuery(Secret.kind, namespace: cluster.namespace, name: secret)
    }

    private func tryStorage(_ storage: BackupStorageSpec, _ client: APIClient) async throws {
        let body: Value = ["storage": storage.encoded, "secrets": .array(secrets.map(\.document))]
        do {
            guard let problem = try await client.json("POST", path + "/storage-trial", body: body)["problem"]?.string
            else { return }
            var lines: [String] = [
                "the controller cannot use the storage; nothing was changed", StyleSetting.namingOption(in: problem),
            ]
            if destination != nil, let s3 = storage.s3, s3.credentialsSecretRef == nil {
                lines.append(
                    "to give it keys, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY for this command; sudo removes "
                        + "them unless you add -E, and temporary credentials are not taken")
            }
            throw CommandFailure(lines.joined(separator: "\n"))
        } catch let error as APIError where error.isForbidden {
            // The user may only change clusters.
            try session.console.note("the storage was not tried; the first backup will show whether it works")
        }
    }

    private func provideKey(_ client: APIClient) async throws {
        let stored: Secret? = try await client.find(query(keySecret)).map { try Secret(answer: $0) }
        let saved: [String: String]? = try keyFile.read(in: session)
        if stored == nil, saved == nil, former?.encryption?.secretRef.name == keySecret {
            throw CommandFailure(
                "the backups need Secret \"\(keySecret)\", which is missing; name your key file with --key-file, or "
                    + "a Secret for a new key with --encryption-secret")
        }
        let key: ImportKey = try ImportKey(
            ObjectMeta(name: keySecret, namespace: cluster.namespace), stored: stored, saved: saved, in: keyFile.path,
            at: session.now())
        guard !key.isHidden else {
            return try session.warnOnce(
                "you may not reveal Secret \"\(keySecret)\", so no key file was written or compared; make sure that "
                    + "an administrator has a copy of its keys")
        }
        // The file comes first, so that no backup ever has a key that only the controller knows.
        if key.createsFile { try keyFile.create(with: key.secret) }
        try show("key file \(keyFile.path) \(key.createsFile ? "created" : "unchanged")")
        try session.console.note(keyFile.reminder)
        guard key.createsSecret else { return }
        _ = try await client.create(key.secret.document, query(keySecret))
        try show("secret/\(keySecret) created")
    }

    /// Gives the controller the programs of this machine's member, if it is to and trial restores lack an etcd.
    ///
    /// A controller on another machine gets them only on request, because it would run what this node sends.
    ///
    /// - Returns: Whether the controller got them; a failure is only a warning, because backups need no etcd.
    func takeEtcd(_ etcd: NodeDescription?, version: String, isOnNode: Bool, with client: APIClient) async throws
        -> Bool
    {
        let isImplied: Bool = destination != nil && isOnNode && etcd?.dataDirectory != nil
        guard session.givenOptions.contains("take-etcd") ? options.takesEtcd : isImplied else { return false }
        do {
            guard try await lacksEtcd(version, client) else { return false }
            guard let directory = etcd?.dataDirectory else {
                throw CommandFailure("no member was found on this machine")
            }
            let archive: [UInt8] = try NodeRelease(serving: directory).archive(version: version)
            _ = try await EtcdAddCommand.send(archive, checksum: Hex.encode(SHA256.hash(archive)), with: client)
        } catch  where !Task.isCancelled {
            try session.warnOnce("trial restores cannot use the etcd of this machine: \(error)")
            return false
        }
        try show("etcd \(version) of this machine added for trial restores")
        return true
    }

    private func lacksEtcd(_ version: String, _ client: APIClient) async throws -> Bool {
        if ImportPlan.drillObstacle(version: version, installed: try await client.etcdVersions()) != nil { return true }
        // A restored controller has the records of releases, but not their archives.
        let releases: [EtcdRelease] = try await client.visible(in: nil)
        guard let release = releases.first(where: { $0.spec.version == version }) else { return false }
        return (try? await client.releaseArchives())?.contains(release.spec.sha256) == false
    }

    // MARK: After the first backup

    /// Lets the controller back itself up beside the cluster, or says which step is left.
    func backUpController(with client: APIClient) async throws {
        guard destination != nil, options.backsUpController else { return }
        var answer: Value = [:]
        do {
            answer = try await client.json("POST", path + "/self-backup", body: [:])
        } catch let error as APIError where error.isForbidden {
            answer["problem"] = "you are no administrator"
        }
        let (location, problem): (String?, String?) = (answer["location"]?.string, answer["problem"]?.string)
        if let location { try show("the controller backs itself up to \(location)") }
        guard let problem else { return }
        try session.warnOnce("the controller's backup was not \(location == nil ? "set up" : "moved"): \(problem)")
        guard location == nil else { return }
        try session.console.note(
            "one step is left, unless it is done already: start the controller with --self-backup LOCATION and "
                + "--self-backup-key-file FILE, as \"Back up the controller\" in running.md shows")
    }

    /// Reads the checklist; with `--to`, it first waits for items that have no result yet.
    func checklist(with client: APIClient, atMost limit: Duration) async throws -> ProductionList {
        let deadline: ContinuousClock.Instant = .now + (destination == nil ? .zero : limit)
        while true {
            let list: ProductionList = try await ProductionList.read(cluster, isFresh: true, with: client)
            guard list.items.contains(where: { $0.state == .pending }), .now < deadline else { return list }
            try await Task.sleep(for: .seconds(1))
        }
    }

    private func show(_ sentence: String) throws { try session.console.state(sentence, besides: output) }
}

import Manifests
import Model

/// Sends all manifests of a command to the controller in one request, which applies all of them or none.
struct FolderApplication {
    private static let advice: String =
        "the manifests may be applied already, wholly or in part; run the same command again to complete the apply"

    let options: ApplyOptions
    let connectionOptions: ConnectionOptions
    let isDryRun: Bool
    /// Whether the plan must contain the whole records.
    var wantsRecords: Bool = false

    /// Returns what the controller has done, or would do.
    ///
    /// - Throws: `FolderMistakes` with all mistakes; `FileError`, `APIError`, `CommandFailure`.
    func perform(in session: Session) async throws -> PlanText {
        let sources: [ManifestSource] = try ManifestFiles.read(
            options.files, recursive: options.isRecursive, in: session)
        let connection: Connection = try await connectionOptions.connect(in: session)
        let set: ManifestSet = try await read(sources, connection)
        try connectionOptions.warn(of: set, namespace: connection.namespace, session)
        let files: [String] = sources.map(\.file)
        guard set.problems.isEmpty else { throw try await mistakes(in: set, files: files, connection, session) }
        try ApplyCommand.require(set.manifests, in: sources)
        let plan: ApplyPlan = try await send(request(for: set), connection, session)
        guard plan.problems.isEmpty else { throw FolderMistakes(set, found: plan.problems, files: files) }
        return PlanText(records: plan.records, namespace: connection.namespace)
    }

    /// Reads the files; the pools and clusters of the controller decide where converted clusters run.
    private func read(_ sources: [ManifestSource], _ connection: Connection) async throws -> ManifestSet {
        let set: ManifestSet = ManifestReader.survey(sources, namespace: connection.namespace)
        let converted: [RecordQuery] = set.manifests
            .filter { $0.isConverted && $0.document[path: "spec", "provider"] == "Local" }
            .map { RecordQuery(EtcdCluster.kind, namespace: $0.namespace, name: $0.name) }
        guard !converted.isEmpty else { return set }
        var pools: PoolChoice = PoolChoice()
        pools.pools = try await connection.client.visible(in: nil)
        let reader: RecordSetReader = RecordSetReader(client: connection.client, deadline: .now)
        let found: [RecordQuery: Value] = try await reader.read(converted)
        pools.existing = try converted.compactMap { found[$0] }.map { try EtcdCluster(answer: $0) }
        return ManifestReader.survey(sources, namespace: connection.namespace, pools: pools)
    }

    private func request(for set: ManifestSet) -> ApplyRequest {
        var request: ApplyRequest = ApplyRequest()
        // An invalid record has not left the set, so the controller must know it.
        request.manifests = set.manifests.map(\.document) + set.invalid
        // Another installation has created the namespaces of converted records.
        request.namespaces = Set(set.manifests.filter(\.isConverted).map(\.namespace)).filter { !$0.isEmpty }.sorted()
        // The records of an unreadable file would count as removed.
        request.prune = set.isWhole ? options.labels ?? [:] : [:]
        request.isDryRun = isDryRun || !set.problems.isEmpty
        request.isServerSide = options.isServerSide
        request.isForced = options.isForced
        request.manager = options.manager
        request.wantsRecords = wantsRecords
        return request
    }

    /// Adds the mistakes that a dry run finds in the readable records to those of the files.
    private func mistakes(in set: ManifestSet, files: [String], _ connection: Connection, _ session: Session)
        async throws -> FolderMistakes
    {
        var own: FolderMistakes = FolderMistakes(set, found: [], files: files)
        guard !set.manifests.isEmpty else { return own }
        do {
            let plan: ApplyPlan = try await send(request(for: set), connection, session)
            return FolderMistakes(set, found: plan.problems, files: files)
        } catch let error where error is APIError || error is CommandFailure {
            own.gap = "the controller has not checked the other records (\(error))"
            return own
        }
    }

    private func send(_ request: ApplyRequest, _ connection: Connection, _ session: Session) async throws -> ApplyPlan {
        let body: Value = request.encoded
        let bytes: Int = body.jsonBytes.count
        if let excess = ApplyRequest.excess(count: request.manifests.count, bytes: bytes) {
            throw CommandFailure(excess)
        }
        // A controller that does not answer this, or is too old, has certainly changed nothing.
        try await connection.client.requireSupportedController()
        var client: APIClient = connection.client
        client.answerLimit = 512 << 20
        if !session.givenOptions.contains("request-timeout") {
            // The size of the set does not show how many records are pruned.
            let extra: Duration =
                .milliseconds(250 * request.manifests.count) + .seconds(bytes >> 18 + (request.prune.isEmpty ? 0 : 120))
            client = client.waiting(upTo: connectionOptions.requestTimeout + extra)
        }
        do {
            return try ApplyPlan.read(answer: try await Self.post(body, client))
        } catch let error as APIError where !request.isDryRun && error.status?.code ?? 500 >= 500 {
            throw CommandFailure("\(error)\n\(Self.advice)", code: error.exitCode)
        } catch is CancellationError where !request.isDryRun {
            try session.console.note(Self.advice)
            throw CancellationError()
        }
    }

    /// Waits for up to 10 seconds while the controller limits the requests of the user.
    private static func post(_ body: Value, _ client: APIClient) async throws -> Value {
        for _ in 0..<20 {
            do {
                return try await client.json("POST", ApplyRequest.path, body: body)
            } catch APIError.refused(let status) where status.code == 429 {
                try await Task.sleep(for: .milliseconds(500))
            }
        }
        return try await client.json("POST", ApplyRequest.path, body: body)
    }
}

public import Etcd

/// Copies the keys of a live etcd v2 store to the v3 keyspace of a cluster and follows every change until it is
/// cancelled.
///
/// First it reads the tree, writes the differences to the destination and deletes keys that the source does not have.
/// Then it applies the changes of the source as they arrive, including those of hidden nodes. After an interruption at
/// any time it can be started again with the same name. Directories do not become keys, times to live become leases,
/// and values stay unchanged.
///
/// The v2 API does not show everything. Hidden nodes that are neither declared nor changed during the replication are
/// not copied (`Options.hiddenPaths`), nor are bytes that are not UTF-8 (`EtcdV2Progress.doubtful`).
public struct EtcdV2Replication: Sendable {
    public struct Options: Sendable {
        /// Hidden nodes to copy with everything below them.
        ///
        /// A node is hidden if a name in its path starts with `_`.
        ///
        /// Listings do not contain hidden nodes. Nodes that changed within the last 1,000 changes or that change during
        /// the replication are found automatically.
        public var hiddenPaths: [EtcdV2Path] = []
        /// What happens to keys that already exist in the target prefixes.
        ///
        /// `keep` is not supported.
        public var conflictPolicy = ConflictPolicy.refuse
        /// How often the index of the source is read.
        ///
        /// Changes of hidden nodes are detected with this delay.
        public var interval: Duration = .milliseconds(200)
        /// How long the history of the source may send nothing before an event counts as missing.
        public var grace: Duration = .milliseconds(60)
        /// How long the source may not answer before the replication fails.
        public var patience: Duration = .seconds(60)
        /// The time limit of one request to the destination.
        public var timeout: Duration = .seconds(8)

        public init() {}
    }

    /// The name of the migration, which is part of the checkpoint's key.
    public let name: String
    public let source: EtcdV2Client
    /// The cluster to write to.
    ///
    /// It may be the cluster of the v2 store.
    public let destination: EtcdEndpoints
    /// The mapping of directories to keys.
    public let mapping: EtcdV2Mapping
    public let options: Options

    /// Creates a replication.
    ///
    /// It sends no request yet.
    public init(
        name: String, source: EtcdV2Client, destination: EtcdEndpoints, mapping: EtcdV2Mapping = .everything,
        options: Options = Options()
    ) {
        self.name = name
        self.source = source
        self.destination = destination
        self.mapping = mapping
        self.options = options
    }

    /// Replicates until the task is cancelled.
    ///
    /// `report` is called often, but calls do not overlap.
    ///
    /// - Throws: `ReplicationError`: `conflict` if the target prefixes already have keys, `diverged` if the source is
    ///   another cluster than at the start or another process took over, `unsupported` if the source has no v2 store,
    ///   `unavailable` if a cluster does not answer for too long. `CancellationError` when cancelled.
    public func run(report: @escaping @Sendable (EtcdV2Progress) -> Void) async throws {
        do {
            let session = try await EtcdV2Session(self, report: report)
            while true {
                do {
                    try await session.walkAndFollow()
                } catch let error as EtcdV2Error where error.code == .indexCleared {
                    // The store keeps only 1,000 changes, and more were made than could be read. The tree shows the
                    // result of the others.
                    session.progress.walksRepeated += 1
                } catch let error as EtcdV2Error where error.isTransient {
                    guard session.silence < options.patience else { throw error }
                    session.progress.waiting = ReplicationError(error)
                    session.reportProgress()
                    try await Task.sleep(for: .milliseconds(300))
                }
            }
        } catch {
            try Task.checkCancellation()
            throw explained(error)
        }
    }

    /// Deletes the state of the migration from the destination after the migration has ended.
    ///
    /// Keys and leases stay.
    ///
    /// - Throws: `ReplicationError` if the request fails.
    public func forget() async throws(ReplicationError) {
        let (key, hidden) = (EtcdV2Checkpoint.key(name), EtcdV2HiddenList.key(name))
        _ = try await writer.perform { (client) throws(EtcdError) in
            try await client.commit(
                Transaction(then: [
                    .deleteRange(DeleteRangeRequest(.key(key))), .deleteRange(DeleteRangeRequest(.key(hidden))),
                ]), isIdempotent: true)
        }
    }

    /// The destination with the condition on the checkpoint.
    var writer: EtcdV2Destination {
        EtcdV2Destination(
            endpoints: destination, key: EtcdV2Checkpoint.key(name), name: name, timeout: options.timeout)
    }

    /// Converts an error to one that callers can handle.
    func explained(_ error: any Error) -> any Error {
        switch error {
        case let error as EtcdError where error.code == .failedPrecondition:
            EtcdV2Destination.takenOver("migration named \(name)")
        case let error as EtcdV2Error: ReplicationError(error)
        case let error as EtcdError: ReplicationError(error, EtcdV2Destination.subject)
        default: error
        }
    }
}

extension ReplicationError {
    /// Converts an error of the v2 store.
    init(_ error: EtcdV2Error) {
        let (code, remedy): (Code, String) =
            switch error.code {
            case .noLeader, .timeout, .unavailable, .cancelled: (.unavailable, "the operation is retried")
            case .indexCleared: (.compacted, "read the whole tree again")
            case .unauthorized: (.refused, "use a user of the v2 store that can read all keys")
            case .disabled: (.unsupported, "start the members of etcd 3.4 with --enable-v2")
            case .tooLong: (.refused, "split the directory into smaller directories")
            case .keyNotFound, .malformedResponse, .other: (.refused, "check the log of the cluster's members")
            }
        self.init(code, error.endpoint, error.message, remedy: remedy)
    }
}

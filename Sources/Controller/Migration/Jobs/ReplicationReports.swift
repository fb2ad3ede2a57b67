import Etcd
import Model
import Plans
import Replication

// What `Replication` reports, as the plain values that a step reads.

extension MigrationFailure {
    /// Classifies an error by its code.
    init(_ error: any Error) {
        switch error {
        case let error as MigrationFailure: self = error
        case let error as ReplicationError: self.init(error)
        case let error as EtcdV2Error: self.init("LegacyStore", error.description, .again)
        case let error as AccessProblem: self.init(error.reason, error.description, .again)
        default: self.init("MigrationDelayed", "\(error)", .again)
        }
    }

    private init(_ error: ReplicationError) {
        switch error.code {
        case .unavailable: self.init(MigrationFailure.clusterUnavailable, error.description, .again)
        case .refused: self.init("RequestRefused", error.description, .again)
        case .compacted: self.init("HistoryCompacted", error.description, .refill)
        case .gap: self.init("ChangesMissing", error.description, .refill)
        case .unrepeatable: self.init("ChangesNotRepeatable", error.description, .refill)
        case .diverged: self.init("DestinationDiverged", error.description, .refill)
        case .replaced: self.init("SourceHistoryChanged", error.description, .again)
        case .different: self.init("EndsDiffer", error.description, .again)
        case .conflict: self.init("DestinationNotEmpty", error.description, .again)
        case .spool: self.init("NoSpace", error.description, .again)
        case .unsupported: self.init("Unsupported", error.description, .over)
        }
    }
}

extension MigrationProgress {
    init(_ progress: ReplicationProgress) {
        self.init()
        isFollowing = progress.applied > 0
        part = 1
        recorded = progress.spooled
        applied = progress.applied
        sourceRevision = progress.sourceRevision
        lag = progress.lag
        rate = Int64(progress.ratePerSecond)
        failure = progress.failure
        (hearsSource, isFull) = (progress.hearsSource, progress.isFull)
    }

    /// The progress of a copying replication.
    init(_ progress: CopyProgress) {
        self.init()
        isFollowing = progress.phase == .tail
        part = progress.keysTotal > 0 ? min(1, Double(progress.keysCopied) / Double(progress.keysTotal)) : 0
        applied = progress.applied
        lastChange = progress.lastChange
        sourceRevision = progress.sourceRevision
        lag = progress.lag
        rate = Int64(progress.ratePerSecond)
        keys = progress.phase == .tail ? nil : Int64(progress.keysCopied)
        failure = progress.waiting?.description
        hearsSource = failure == nil
    }

    /// The progress of the replication of a v2 store.
    init(_ progress: EtcdV2Progress) {
        self.init()
        isFollowing = progress.phase == .tail
        part = progress.keysTotal > 0 ? min(1, Double(progress.keysCopied) / Double(progress.keysTotal)) : 0
        applied = Int64(clamping: progress.applied)
        lastChange = Int64(clamping: progress.lastChange)
        sourceRevision = Int64(clamping: progress.sourceIndex)
        lag = progress.lag
        failure = progress.waiting?.description
        hearsSource = failure == nil
        keys = progress.phase == .tail ? nil : Int64(progress.keysCopied)
    }
}

extension MigrationProof {
    /// The maximum number of differences in a record.
    private static let listed = 100

    /// The result of an exact comparison.
    init(_ evidence: ExactEvidence, of migration: EtcdMigration) {
        self.init()
        verdict = evidence.isEqual ? .equal : evidence.differences.isEmpty ? .unknown : .different
        revision = evidence.revision
        hashKV = evidence.isEmpty ? nil : evidence.source.first.map { Int64($0.hash) }
        (hashRevision, keys) = (evidence.isEmpty ? nil : evidence.hashRevision, evidence.keys)
        members = Int64(evidence.source.count + evidence.destination.count)
        leases = evidence.leasesCompared > 0 ? Int64(evidence.leasesCompared) : nil
        differenceCount = Int64(evidence.differences.count)
        differences = evidence.differences.prefix(Self.listed).map { MigrationDifference($0) }
        // Hashes after different compactions cannot be compared.
        if evidence.differences.contains(where: { if case .compaction = $0 { true } else { false } }),
            differences.allSatisfy({ $0.code == "Compaction" })
        {
            verdict = .unknown
        }
        let base = evidence.hashRevision ?? evidence.revision
        // Only one member of a standby's source is compared each time.
        let single: String = migration.spec.cutover.mode == .never ? "one member" : "the member"
        let source: String = evidence.source.count == 1 ? single : "the \(evidence.source.count) members"
        let destination: String =
            evidence.destination.count == 1 ? "the member" : "the \(evidence.destination.count) members"
        message =
            switch verdict {
            case .equal:
                "\(source) of \(migration.spec.sourceRef.name) and \(destination) of "
                    + "\(migration.spec.destinationRef.name) have \(hashKV == nil ? "no keys" : "the same hash") "
                    + "at revision \(base)"
                    + (base < evidence.revision ? ", and the same changes up to revision \(evidence.revision)" : "")
            case .different, .unknown:
                "\(differenceCount.counted("difference")) at revision \(evidence.revision): "
                    + (evidence.differences.first?.description ?? "")
            }
    }

    init(_ result: KeyspaceComparisonResult) {
        self.init()
        verdict = result.isEqual ? .equal : .different
        (revision, destinationRevision) = (result.sourceRevision, result.targetRevision)
        keys = Int64(result.sourceKeys)
        differenceCount = Int64(result.differenceCount)
        differences = result.differences.prefix(Self.listed).map {
            MigrationDifference(
                code: $0.kind.rawValue, subject: EtcdKey($0.key).label, message: $0.description)
        }
        let kept = result.keptKeys > 0 ? ", \(result.keptKeys) existing keys of the destination were kept" : ""
        message =
            result.isEqual
            ? "\(result.sourceKeys.counted("key is", "keys are")) equal at the source's revision \(result.sourceRevision)\(kept)"
            : "\(result.differenceCount) of \(result.sourceKeys) keys differ at the source's revision "
                + "\(result.sourceRevision): \(result.differences.first?.description ?? "")"
    }

    /// The result of a comparison of the v2 store with the destination's keys.
    ///
    /// `isAtRest` means that all writers are stopped; if the store still changed, the comparison proves nothing.
    init(_ result: EtcdV2Comparison, isAtRest: Bool) {
        self.init()
        // If the store changed during the comparison, differences prove nothing.
        verdict =
            (isAtRest ? result.isProof : result.isEqual) ? .equal : result.sourceMoved ? .unknown : .different
        revision = Int64(clamping: result.index)
        destinationRevision = result.revision
        keys = Int64(result.keys)
        differenceCount = Int64(result.differenceCount)
        differences = result.differences.prefix(100).map {
            MigrationDifference(
                code: $0.kind.rawValue, subject: EtcdKey($0.key).label, message: $0.description)
        }
        let doubtful =
            result.doubtful > 0 ? "; \(result.doubtful) may contain bytes that the v2 API cannot show" : ""
        message =
            result.isEqual && result.sourceMoved && isAtRest
            ? "the v2 store changed although it should be frozen; stop its writers"
            : result.isEqual
                ? "\(result.keys.counted("node is", "nodes are")) equal at index \(result.index) of the v2 store\(doubtful)"
                : "\(result.differenceCount) of \(result.keys) nodes differ at index \(result.index) of the v2 store: "
                    + (result.differences.first?.description ?? "")
    }

    mutating func add(_ result: KubernetesComparisonResult) {
        let undecodable = result.undecodable > 0 ? " (\(result.undecodable) compared as bytes)" : ""
        guard !result.isEqual else {
            message += "; \(result.sourceObjects) Kubernetes objects are equal\(undecodable)"
            return
        }
        verdict = .different
        differenceCount += Int64(result.differenceCount)
        differences += result.differences.prefix(Self.listed).map {
            MigrationDifference(
                code: "Kubernetes", subject: EtcdKey($0.key).label, message: $0.description)
        }
        message += "; \(result.differenceCount) of \(result.sourceObjects) Kubernetes objects differ\(undecodable)"
    }
}

extension MigrationDifference {
    fileprivate init(_ difference: ExactDifference) {
        let code =
            switch difference {
            case .hash, .changes, .skipped, .ahead: "HashKV"
            case .compaction: "Compaction"
            case .leaseMissing, .leaseUnexpected, .leaseTimeToLive, .leaseKeys: "Leases"
            case .user, .password, .role, .authentication: "Users"
            }
        self.init(code: code, subject: "", message: difference.description)
    }
}

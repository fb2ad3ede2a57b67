import Model
import Replication

extension MigrationProgress {
    /// The progress of an exact replication.
    init(_ progress: ReplicationProgress) {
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
        isFollowing = progress.phase == .tail
        part = progress.keysTotal > 0 ? min(1, Double(progress.keysCopied) / Double(progress.keysTotal)) : 0
        applied = progress.applied
        sourceRevision = progress.sourceRevision
        lag = progress.lag
        rate = Int64(progress.ratePerSecond)
        keys = progress.phase == .tail ? nil : Int64(progress.keysCopied)
        failure = progress.waiting?.description
        hearsSource = failure == nil
    }
}

extension MigrationProof {
    /// The maximum number of differences in a record.
    private static let listed = 100

    /// The result of an exact comparison.
    init(_ evidence: ExactEvidence) {
        self.init()
        verdict = evidence.isEqual ? .equal : evidence.differences.isEmpty ? .unknown : .different
        revision = evidence.revision
        hashKV = evidence.source.first.map { Int64($0.hash) }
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
        message =
            switch verdict {
            case .equal:
                "\(evidence.source.count) and \(evidence.destination.count) members have the HashKV \(hashKV ?? 0) at "
                    + "revision \(evidence.revision)"
            case .different, .unknown:
                "\(differenceCount) differences at revision \(evidence.revision): "
                    + (evidence.differences.first?.description ?? "")
            }
    }

    /// The result of a comparison of keys.
    init(_ result: KeyspaceComparisonResult) {
        self.init()
        verdict = result.isEqual ? .equal : .different
        revision = result.sourceRevision
        keys = Int64(result.sourceKeys)
        differenceCount = Int64(result.differenceCount)
        differences = result.differences.prefix(Self.listed).map {
            MigrationDifference(
                code: $0.kind.rawValue, subject: String(decoding: $0.key, as: UTF8.self), message: $0.description)
        }
        let kept = result.keptKeys > 0 ? ", \(result.keptKeys) existing keys of the destination were kept" : ""
        message =
            result.isEqual
            ? "\(result.sourceKeys) keys are equal at the source's revision \(result.sourceRevision)\(kept)"
            : "\(result.differenceCount) of \(result.sourceKeys) keys differ at the source's revision "
                + "\(result.sourceRevision): \(result.differences.first?.description ?? "")"
    }
}

extension MigrationProof {
    /// Adds the result of a comparison of Kubernetes objects.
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
                code: "Kubernetes", subject: String(decoding: $0.key, as: UTF8.self), message: $0.description)
        }
        message += "; \(result.differenceCount) of \(result.sourceObjects) Kubernetes objects differ\(undecodable)"
    }
}

extension MigrationDifference {
    fileprivate init(_ difference: ExactDifference) {
        let code =
            switch difference {
            case .hash: "HashKV"
            case .compaction: "Compaction"
            case .leaseMissing, .leaseUnexpected, .leaseTimeToLive, .leaseKeys: "Leases"
            case .user, .role, .authentication: "Users"
            }
        self.init(code: code, subject: "", message: difference.description)
    }
}

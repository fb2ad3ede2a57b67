import Model

internal import Etcd

/// Reads the selected keys of two clusters at fixed revisions, for several kinds of comparisons.
struct ComparisonWalk: Sendable {
    /// The compared revisions, and the state of the copy at that revision of the destination.
    struct Pin: Sendable {
        var sourceID: ClusterID
        var sourceRevision: Int64
        var targetRevision: Int64
        /// The checkpoint of the copy that created the destination; nil without a copy.
        var checkpoint: CopyCheckpoint?
        /// The leases that the copy created at the destination, by the ID of the source's lease.
        var leases: [Int64: Int64] = [:]
    }

    let source: ReadOnlySource
    let destination: CopyDestination
    let selection: KeySelection
    let reading: KeyspaceReader.Options
    /// Whether a copy with this name created the destination.
    let isCopy: Bool

    /// Selects the revisions to compare.
    ///
    /// At each revision of the destination, the copy's checkpoint names the matching revision of the source. Both can
    /// therefore be compared while clients write to the source and the copy continues.
    func pin(_ sourceRevision: Int64?, _ targetRevision: Int64?) async throws -> Pin {
        guard isCopy else { return try await plainPin(sourceRevision, targetRevision) }
        let mayWait: Bool = sourceRevision == nil && targetRevision == nil
        for attempt in 0..<200 {
            let targetRevision =
                if let targetRevision { targetRevision } else { try await destination.revision() }
            let found = try await get(destination.state.checkpoint, at: targetRevision)
            guard let checkpoint = found.flatMap({ CopyCheckpoint(decoding: $0.value) }) else {
                throw ReplicationError(
                    .unsupported, CopyDestination.subject,
                    "no copy named \(destination.state.name) was started there",
                    remedy: "start the copy first")
            }
            guard checkpoint.phase == .following else {
                throw ReplicationError(
                    .unavailable, CopyDestination.subject, "the copy is not complete yet",
                    remedy: "the comparison is retried until the copy is complete")
            }
            // The revision is too large for one transaction and only partly written. It will be complete soon.
            if checkpoint.isPartial {
                try await Task.sleep(for: .milliseconds(25))
                continue
            }
            let head = try await source.head()
            guard head.clusterID == checkpoint.sourceID else {
                throw CopyReplication.otherSource(head.clusterID, expected: checkpoint.sourceID)
            }
            // Changes of other keys reach the checkpoint only every two seconds, and their clients may compact sooner.
            if mayWait, attempt < 120, checkpoint.revision < head.revision,
                try await source.hasCompacted(checkpoint.revision)
            {
                try await Task.sleep(for: .milliseconds(25))
                continue
            }
            return Pin(
                sourceID: head.clusterID, sourceRevision: sourceRevision ?? checkpoint.revision,
                targetRevision: targetRevision, checkpoint: checkpoint, leases: try await leases(at: targetRevision))
        }
        throw ReplicationError(
            .unavailable, CopyDestination.subject, "writing one revision of the source takes several seconds",
            remedy: "the comparison is retried")
    }

    private func plainPin(_ sourceRevision: Int64?, _ targetRevision: Int64?) async throws -> Pin {
        let head = try await source.head()
        return Pin(
            sourceID: head.clusterID, sourceRevision: sourceRevision ?? head.revision,
            targetRevision: try await { () async throws in
                if let targetRevision { targetRevision } else { try await destination.revision() }
            }())
    }

    private func get(_ key: [UInt8], at revision: Int64) async throws(ReplicationError) -> KeyValue? {
        try await destination.perform { (client) throws(EtcdError) in try await client.get(key, revision: revision) }
    }

    private func leases(at revision: Int64) async throws(ReplicationError) -> [Int64: Int64] {
        let request = RangeRequest(.prefix(destination.state.leases), revision: revision)
        let markers = try await destination.perform { (client) throws(EtcdError) in
            try await client.range(request).keyValues
        }
        return Dictionary(
            markers.compactMap { marker in destination.state.lease(of: marker.key).map { ($0, marker.lease) } },
            uniquingKeysWith: { first, _ in first })
    }

    /// Visits every key of both sides in key order, part by part, and reports the progress after each page.
    ///
    /// `differences` returns the number of differences so far.
    func walk(
        _ pin: Pin, report: (ComparisonProgress) -> Void, differences: () -> Int,
        _ visit: (KeySelection.Item, KeyspaceMerge.Pair) -> Void
    ) async throws {
        var progress = ComparisonProgress()
        try await walk(
            pin, expect: { progress.keysTotal += Int($0) },
            passed: { keys in
                progress.keysCompared += keys
                progress.differences = differences()
                report(progress)
            }, visit)
        progress.differences = differences()
        report(progress)
    }

    /// Visits every key of both sides in key order, part by part.
    ///
    /// - Throws: `ReplicationError` with `compacted` if one of the revisions was compacted.
    private func walk(
        _ pin: Pin, expect: (Int64) -> Void, passed: (Int) -> Void,
        _ visit: (KeySelection.Item, KeyspaceMerge.Pair) -> Void
    ) async throws {
        do {
            let map: KeyspaceMap = try await KeyspaceMap(of: source, selection)
            for part in selection.parts {
                try await KeyspacePages.withPages(
                    of: source.endpoints, ReadOnlySource.subject, part.source, at: pin.sourceRevision,
                    map.source(reading)
                ) { left in
                    try await KeyspacePages.withPages(
                        of: destination.endpoints, CopyDestination.subject, part.target, at: pin.targetRevision,
                        map.target(reading, part)
                    ) { right in
                        var merge = KeyspaceMerge(source: left, target: right, part.item)
                        var isFirst = true
                        while try await merge.advance({ page in
                            if isFirst { expect(map.count(part, firstPage: page.count)) }
                            isFirst = false
                            passed(page.keyCount)
                        }) {
                            merge.visit { visit(part.item, $0) }
                        }
                    }
                }
            }
        } catch let error as ReplicationError where error.code == .compacted {
            throw ReplicationError(
                .compacted, error.subject, "a revision was compacted while it was compared",
                remedy: "start the comparison again at newer revisions")
        } catch {
            // The error of a cancelled reader is not the cause, so cancellation is checked first.
            try Task.checkCancellation()
            throw error
        }
    }
}

import Etcd
package import Model
import Threads

/// Sends a state of a cluster from a storage to the writer of a member's data or of a snapshot file.
package struct StoredStates: Sendable {
    /// A plan as its receiver gets it, with the reader that has made it.
    package struct Planned: Sendable {
        package let plan: StatePlan
        package let choice: StateChoice
        fileprivate let reader: StateReader
    }

    package var reader: StateReader
    /// Whether the reader has listed the storage, so that a plan does not list it again.
    package var isListed: Bool = false
    /// The highest revision that the record has seen.
    package var seenRevision: Int64 = 0
    /// Whether the node files of the backup follow the plan.
    package var sendsNodeFiles: Bool = false
    /// Whether the plan gets the time of its state, which costs the read of a segment.
    package var readsTime: Bool = false
    /// Whether the plan may have a note.
    package var sendsNotes: Bool = true
    /// Whether a named backup is followed by all its changes.
    package var continuesBackup: Bool = false
    /// Whether all bytes are read before the plan is made, so that a damaged backup or segment is passed by.
    package var verifiesFirst: Bool = false

    package var storage: any BackupStorage { reader.storage }
    /// What the objects must prove.
    package var trust: StorageTrust {
        get { reader.catalog.trust }
        set { reader.catalog.trust = newValue }
    }

    /// Opens the states of a cluster; encrypted objects need `keys`.
    package init(of cluster: String, namespace: String, in storage: any BackupStorage, keys: BackupKeyring?) {
        reader = StateReader(of: cluster, namespace: namespace, in: storage, trust: StorageTrust(keys: keys))
    }

    /// Lists the storage for all plans that follow.
    package mutating func list(for point: PastPoint) async throws {
        // The revision must be raised above those of all incarnations.
        try await reader.list(for: StateWish(point), isWhole: true)
        isListed = true
    }

    /// Passes on the plan for a point and, unless only the plan is wanted, its data.
    package func feed(at point: PastPoint, isPlanOnly: Bool = false) -> StatePart.Feed {
        { take in try await feed(of: try await plan(at: point), isPlanOnly: isPlanOnly)(take) }
    }

    /// Chooses the backup and the revision of a point.
    package func plan(at point: PastPoint) async throws -> Planned {
        var listed: StoredStates = self
        if !isListed { try await listed.list(for: point) }
        var wish: StateWish = StateWish(point)
        wish.continuesBackup = continuesBackup
        var found: StateReader.Found = try await listed.reader.found(wish)
        while verifiesFirst, try await !verify(&found) { found = try await found.reader.found(wish) }
        return try await BlockingTask.run { [found] in
            Planned(plan: try await plan(of: found.choice, found.reader), choice: found.choice, reader: found.reader)
        }
    }

    /// Passes on a plan and, unless only the plan is wanted, its data.
    package func feed(of planned: Planned, isPlanOnly: Bool) -> StatePart.Feed {
        { take in
            try await take(.plan(planned.plan))
            if sendsNodeFiles {
                let files: NodeFileObject = NodeFileObject(of: planned.plan.backup, in: storage)
                try await take(.nodeFiles(try await files.sets(keys: trust.keys)))
            }
            if !isPlanOnly { try await send(planned, to: take) }
            try await take(.end)
        }
    }

    private func plan(of choice: StateChoice, _ reader: StateReader) async throws -> StatePlan {
        var plan: StatePlan = StatePlan()
        plan.backup = choice.backup
        plan.revision = choice.revision
        plan.note = sendsNotes && !choice.notes.isEmpty ? StateWarnings.text(of: choice.notes) : nil
        plan.location = storage.address(of: try choice.backup.id.key())
        if readsTime {
            // The restore itself reports a segment that cannot be read.
            plan.time =
                choice.route.segments.isEmpty ? choice.backup.finished : try? await reader.lastChange(of: choice)?.time
        }
        // A state can be read although its lock is unknown.
        plan.lockedUntil = try? await lock(of: choice)
        let known: [Int64] = reader.catalog.listing.manifests.map(\.reached) + [choice.route.index.end ?? 0]
        plan.highestRevision = known.reduce(seenRevision, max)
        return plan
    }

    /// The first end of a lock among the backup and both ends of its changes; the locks between them end in order.
    private func lock(of choice: StateChoice) async throws -> Timestamp? {
        let chain: [LogSegmentName] = choice.route.segments
        var needed: [ObjectKey] = Set(chain.prefix(1) + chain.suffix(1)).compactMap {
            choice.route.index.object(of: $0)?.key
        }
        for name in [BackupID.manifestName, choice.backup.stored.name] {
            needed.append(try choice.backup.id.key(of: name))
        }
        return try await ObjectProtection.of(needed, in: storage).lockedUntil
    }

    /// Reads all stored bytes of a state; false if some are bad, which the reader knows then.
    private func verify(_ found: inout StateReader.Found) async throws -> Bool {
        let backup: BackupManifest = found.choice.backup
        do {
            try await BackupArchive(storage: storage, trust: trust).verifyStoredBytes(
                of: backup.id, withNodeFiles: false)
        } catch let error as ArchiveError {
            try found.reader.catalog.reject(backup.id, because: error)
            return false
        }
        if sendsNodeFiles { try await NodeFileObject(of: backup, in: storage).verify() }
        return try await found.reader.verifyLog(of: found.choice)
    }

    private func send(_ planned: Planned, to take: (StatePart) async throws -> Void) async throws {
        let backup: BackupManifest = planned.choice.backup
        let route: LogRoute = planned.choice.route
        try await StoredContent(manifest: backup, storage: storage, keys: trust.keys).send {
            try await take(.content($0))
        }
        let segments: SegmentReader = planned.reader.segments(route.segments, in: route.index, of: backup.id.cluster)
        while let (name, bytes) = try await segments.nextBytes() { try await take(.segment(name, bytes)) }
        guard let next = route.following,
            let bytes = try? await planned.reader.segments([next], in: route.index, of: backup.id.cluster).nextBytes()?
                .bytes,
            (try? LogSegment(bytes: bytes, as: next)) != nil
        else { return }
        try await take(.segment(next, bytes))
    }
}

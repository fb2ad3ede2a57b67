import Etcd
package import Model
import Threads

/// Sends a state of a cluster from a storage to the writer of a member's data or of a snapshot file.
package struct StoredStates: Sendable {
    package private(set) var reader: StateReader
    /// The highest revision that the record has seen.
    package var seenRevision: Int64 = 0
    /// Whether the node files of the backup follow the plan.
    package var sendsNodeFiles: Bool = false
    /// Whether the plan gets the time of its state, which costs the read of a segment.
    package var readsTime: Bool = false
    /// Whether a named backup is followed by all its changes.
    package var continuesBackup: Bool = false
    private var isListed: Bool = false

    private var storage: any BackupStorage { reader.storage }
    private var keys: BackupKeyring? { reader.catalog.trust.keys }

    package init(_ reader: StateReader) { self.reader = reader }

    /// Lists the storage for all plans that follow.
    package mutating func list(for point: PastPoint) async throws {
        // The revision must be raised above those of all incarnations.
        try await reader.list(for: StateWish(point), isWhole: true)
        isListed = true
    }

    /// Passes on the plan for a point and, unless only the plan is wanted, its data.
    package func feed(at point: PastPoint, isPlanOnly: Bool = false) -> StatePart.Feed {
        { try await send(try await find(point, verifiesFirst: $0), isPlanOnly: isPlanOnly, to: $1) }
    }

    /// Chooses the backup and the revision of a point.
    package func find(_ point: PastPoint, verifiesFirst: Bool) async throws -> StateReader.Found {
        var listed: StoredStates = self
        // Retention may have deleted what an earlier listing names.
        if !isListed || verifiesFirst { try await listed.list(for: point) }
        var wish: StateWish = StateWish(point)
        wish.continuesBackup = continuesBackup
        var found: StateReader.Found = try await listed.reader.found(wish)
        while verifiesFirst, try await !verify(&found) { found = try await found.reader.found(wish) }
        return found
    }

    /// Passes on a plan and, unless only the plan is wanted, its data.
    package func send(_ found: StateReader.Found, isPlanOnly: Bool, to take: (StatePart) async throws -> Void)
        async throws
    {
        let backup: BackupManifest = found.choice.backup
        try await take(.plan(try await BlockingTask.run { try await plan(of: found.choice, found.reader) }))
        if sendsNodeFiles {
            try await take(.nodeFiles(try await NodeFileObject(of: backup, in: storage).sets(keys: keys)))
        }
        if let rights = try await found.rights() { try await take(.rights(isPlanOnly ? rights.outline : rights)) }
        if !isPlanOnly {
            try await StoredContent(manifest: backup, storage: storage, keys: keys).send {
                try await take(.content($0))
            }
            try await found.choice.route.read(from: found.reader.log(of: backup.id.cluster)) {
                try await take(.segment($0, $1))
            }
        }
        try await take(.end)
    }

    private func plan(of choice: StateChoice, _ reader: StateReader) async throws -> StatePlan {
        var plan: StatePlan = StatePlan(choice.backup, at: choice.revision)
        plan.notes = choice.notes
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
            try await BackupArchive(storage: storage, trust: reader.catalog.trust).verifyStoredBytes(
                of: backup.id, withNodeFiles: false)
        } catch let error as ArchiveError {
            try found.reader.catalog.reject(backup.id, because: error)
            return false
        }
        if sendsNodeFiles { try await NodeFileObject(of: backup, in: storage).verify() }
        return try await found.reader.verifyLog(of: found.choice)
    }
}

import Model
import Threads

/// Copies the segments of a change log to another storage; a damaged one is left out.
package struct LogCopier: Sendable {
    /// What one call has done.
    package struct Batch: Sendable {
        package fileprivate(set) var copied: [LogSegmentName] = []
        /// Whether no segment is left for another call.
        package fileprivate(set) var isComplete: Bool = true
        /// The damaged segments of the first storage.
        package fileprivate(set) var damaged: [(name: LogSegmentName, error: ArchiveError)] = []
        /// The segments that the first storage no longer had.
        fileprivate var gone: [LogSegmentName] = []
    }

    private typealias Segment = LogListing.Segment

    /// How many segments one call copies, so that a long log delays no new backup.
    private static let limit: Int = 1000

    private let log: ChangeLog
    private let objects: ObjectCopier
    /// Encrypts the segments that the first storage has without encryption; nil copies them as they are.
    private let sealer: ObjectSealer?

    /// What the segments of both storages must prove; an unencrypted one must not gain trust by being copied.
    package var trust: @Sendable () async throws -> StorageTrust

    /// Creates the copier; without `keys`, encrypted segments are only compared with their originals.
    ///
    /// With `isEncrypted`, the copy gets no segment that can be read without a key.
    package init(
        of cluster: ClusterIncarnation, from source: any BackupStorage, to target: any BackupStorage,
        keys: BackupKeyring?, isEncrypted: Bool = false
    ) {
        sealer = isEncrypted ? ObjectSealer(keys: keys) : nil
        trust = { StorageTrust(keys: keys, allowsUnencrypted: !isEncrypted) }
        log = ChangeLog(of: cluster, in: source, keys: keys)
        objects = ObjectCopier(source: source, target: target)
    }

    /// Copies the segments that end after a revision.
    ///
    /// A log of weeks has hundreds of pages in a listing. None is needed if `recent`, the revisions at which the last
    /// segments have ended, go back to that revision, and these segments are stored in `form`.
    package func copy(after revision: Int64, recent: [Int64], form: StoredForm) async throws -> Batch {
        try await BlockingTask.run {
            if let first = recent.first, first <= revision {
                let names: [LogSegmentName] = zip(recent, recent.dropFirst()).filter { $1 > revision }.map {
                    LogSegmentName(after: $0, through: $1)
                }
                let batch: Batch = try await copy(names.map { ($0, try place.appending($0.description + form.suffix)) })
                if batch.copied == names { return batch }
            }
            return try await copy(listed: segments(in: objects.source, after: revision))
        }
    }

    /// Copies the segments after a revision that the copy lacks, or has with another size.
    ///
    /// Those after the revision `newest` come first, and with `comparesBytes` all of these are compared.
    package func complete(after revision: Int64, newest: Int64, comparesBytes: Bool) async throws -> Batch {
        try await BlockingTask.run {
            let all: [Segment] = try await segments(in: objects.source, after: revision)
            let present: [Segment] = try await segments(in: objects.target, after: revision)
            let isCovered: (Segment) -> Bool = Self.coverage(by: present, after: revision)
            let held: [ObjectKey: StoredObject] = Dictionary(
                present.map { ($0.object.key, $0.object) }
            ) { first, _ in first }
            let late: [Segment] = all.filter { $0.name.through > newest }
            let early: [Segment] = all.reversed().filter { $0.name.through <= newest }
            let open: [Segment] = try (late + early).filter { segment in
                let key: ObjectKey = segment.object.key
                guard held[key]?.byteCount != segment.object.byteCount else { return false }
                if held[key] == nil, isCovered(segment) { return false }
                guard let successor = try held[ObjectSealer.successor(of: key)] else { return true }
                guard ObjectSealer.isSealed(key) else { return !needsSealing(key) }
                // A copy that has got a new key must not get the former one back.
                return successor.modified < segment.object.modified
            }
            for segment in late where comparesBytes && held[segment.object.key]?.byteCount == segment.object.byteCount {
                // Two encryptions of the same segment differ.
                if ObjectSealer.isSealed(segment.object.key),
                    (try? await sealer?.verify(segment.object.key, in: objects.target)) != nil
                {
                    continue
                }
                _ = try await copy([(segment.name, segment.object.key)])
            }
            return try await copy(listed: open)
        }
    }

    /// Whether the copy has the parts of a merged segment, or has merged a part: each storage merges by itself.
    private static func coverage(by present: [Segment], after revision: Int64) -> (Segment) -> Bool {
        let stored: [StoredSegment] = present.map { StoredSegment($0.object, $0.name) }
        let all: [StorageContents.Segment] = StorageContents.Segment.runs(of: stored.map(\.revisions))
        let merged: [StorageContents.Segment] = StorageContents.Segment.runs(
            of: stored.filter(\.isMerged).map(\.revisions))
        return { segment in
            (StoredSegment.isMerged(segment.object.key) ? all : merged).contains {
                $0.after <= max(segment.name.after, revision) && segment.name.through <= $0.through
            }
        }
    }

    private func needsSealing(_ key: ObjectKey) -> Bool { sealer != nil && !ObjectSealer.isSealed(key) }

    /// Copies the segments that have some revisions, in place of missing or damaged ones.
    ///
    /// - Returns: Whether they contain all these revisions.
    package func fill(after: Int64, through: Int64) async throws -> Bool {
        try await BlockingTask.run {
            let wanted: [Segment] = try await segments(in: objects.source, after: after).filter {
                $0.name.after < through
            }
            let batch: Batch = try await copy(listed: wanted)
            return LogSegmentName.reach(batch.copied, from: after) >= through || !batch.isComplete
        }
    }

    private var place: ObjectKey {
        get throws { try log.cluster.key().appending(ChangeLog.place) }
    }

    private func segments(in storage: any BackupStorage, after revision: Int64) async throws -> [Segment] {
        try await BackupArchive(storage: storage, trust: trust()).segments(of: log.cluster).filter {
            $0.name.through > revision
        }
    }

    /// Copies listed segments, or those into which they were merged since.
    private func copy(listed: [Segment]) async throws -> Batch {
        let batch: Batch = try await copy(listed.map { ($0.name, $0.object.key) })
        guard let first = batch.gone.min() else { return batch }
        let holders: [Segment] = try await segments(in: objects.source, after: first.after).filter {
            batch.gone.contains(where: $0.name.contains) && !batch.copied.contains($0.name)
        }
        return try await copy(holders.map { ($0.name, $0.object.key) }, continuing: batch)
    }

    private func copy(_ segments: [(LogSegmentName, ObjectKey)], continuing begun: Batch = Batch()) async throws
        -> Batch
    {
        var batch: Batch = begun
        for (name, key) in segments {
            batch.isComplete = batch.copied.count < Self.limit
            guard batch.isComplete else { break }
            do {
                let isProven: Bool = try await isProven(name, at: key)
                if let sealer, needsSealing(key) {
                    try await sealer.seal(key, in: objects.source, to: objects.target)
                } else if await !hasMerged(name, at: key) {
                    try await objects.copy(key, replaces: isProven)
                }
                batch.copied.append(name)
            } catch let error as ArchiveError where error.code == .contradiction {
                let address: String = objects.source.address(of: key)
                batch.damaged.append(
                    (name, ArchiveError(.contradiction, address, error.detail, remedy: "make a new backup")))
            } catch let error as ArchiveError where error.code == .notFound {
                // The first storage has pruned or merged it.
                batch.gone.append(name)
            }
        }
        return batch
    }

    /// Whether the copy has an intact merged segment of this name; its parts may have times that the original has lost.
    private func hasMerged(_ name: LogSegmentName, at key: ObjectKey) async -> Bool {
        guard StoredSegment.isMerged(key) else { return false }
        let copy: ChangeLog = ChangeLog(of: log.cluster, in: objects.target, keys: log.keys)
        // After any error it is copied, which reports a storage that fails.
        return (try? copy.verify(await copy.plainBytes(at: key), as: name)) != nil
    }

    /// Verifies the original of a segment; false if its key is not available.
    private func isProven(_ name: LogSegmentName, at key: ObjectKey) async throws -> Bool {
        do {
            try log.verify(try await log.plainBytes(at: key), as: name)
            return true
        } catch let error as ArchiveError where [.keyMissing, .wrongKey].contains(error.code) {
            return false
        }
    }
}

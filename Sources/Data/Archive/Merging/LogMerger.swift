import Crypto
import Model
import Threads

/// Stores merged segments of a change log, and deletes the parts that they contain; `LogMerge` decides which and when.
///
/// Segments are given by the names of their objects. All functions throw `ArchiveError`.
package struct LogMerger: Sendable {
    /// A merged segment that was read back, and gave exactly its parts.
    package typealias Proof = (name: String, digest: [UInt8])

    /// The plain size in bytes from which a merged segment takes no further part, like one of a recorder.
    private static let fullSize: Int = 8 << 20
    /// How many parts are fetched at once.
    private static let atOnce: Int = 8

    private let log: ChangeLog
    private let storage: any BackupStorage

    package init(of cluster: ClusterIncarnation, in storage: any BackupStorage, keys: BackupKeyring?) {
        (log, self.storage) = (ChangeLog(of: cluster, in: storage, keys: keys), storage)
    }

    /// All segments, in each of their forms.
    package func list() async throws -> [StoredSegment] {
        try await BlockingTask.run {
            let all: LogListing = try await log.listing()
            // The result of a merge must not get the name of a withdrawn one.
            let taken: [LogSegmentName] = all.withdrawn.filter { StoredSegment.isMerged($0.object.key) }.map(\.name)
            return all.segments.filter { part in !taken.contains { $0.after == part.name.after } }.map {
                StoredSegment($0.object, $0.name)
            }
        }
    }

    /// Whether the storage refuses to delete a segment.
    package func isLocked(_ name: String) async throws -> Bool {
        try await BlockingTask.run {
            try await Self.passing([.notFound]) { try await storage.keptUntil(key(name)) != nil } ?? false
        }
    }

    // MARK: Merging

    /// Merges the first of some consecutive segments, and deletes nothing.
    ///
    /// The result has the compression and the key of its parts, so it ends where these change. It also ends when it is
    /// full, and before a part that is damaged, gone or without its key.
    ///
    /// - Returns: How many of the segments are dealt with, and the result; nil if the first one fits to no other.
    package func merge(_ names: [String]) async throws -> (count: Int, proof: Proof?) {
        try await BlockingTask.run {
            guard let (merged, form) = try await join(names), merged.digests.count > 1 else { return (1, nil) }
            let name: String = merged.name.description + StoredSegment.mergedMark + form.suffix
            // An object that exists is verified like a new one.
            try await Self.passing([.exists]) {
                try await FormWriter.store(merged.bytes, as: key(name), in: storage, form: form)
            }
            let found: Contents? = try await contents(of: name)
            if let found, found.parts == merged.digests { return (merged.digests.count, (name, found.digest)) }
            // Retention may have removed it already.
            guard try await Self.passing([.notFound], { try await log.storedBytes(at: key(name)) }) != nil else {
                return (merged.digests.count, nil)
            }
            // Readers would prefer it to its parts.
            try await log.setAsideIfDamaged(merged.name, at: key(name))
            throw ArchiveError(
                .storageUnavailable, storage.address(of: try key(name)), "other bytes were read than were written",
                remedy: "check the disks of this storage")
        }
    }

    private func join(_ names: [String]) async throws -> (MergedSegment, StoredForm)? {
        var (merged, form): (MergedSegment?, StoredForm) = (nil, StoredForm())
        reading: for batch in Self.batches(of: names) {
            let fetched: [String: [UInt8]] = try await each(batch) { name in
                try await Self.passing([.notFound]) { try await log.storedBytes(at: key(name)) }
            }
            for name in batch {
                guard let stored = fetched[name], let part = try await open(stored, as: name, upTo: 4 * Self.fullSize),
                    part.segment.parts.count == 1
                else { break reading }
                if merged == nil { (merged, form) = (MergedSegment(before: part.segment), part.form) }
                guard part.form == form, merged?.isContinued(by: part.segment) ?? false else { break reading }
                try merged?.add(part.segment, part.bytes)
                if name != names.first, merged?.byteCount ?? 0 >= Self.fullSize { break reading }
            }
        }
        return merged.map { ($0, form) }
    }

    // MARK: Deleting

    /// Reads a merged segment, and deletes those of `parts` that it gives back byte for byte.
    ///
    /// With the `digest` of its ``Proof``, the parts need not be read again. A refused deletion is an error. A damaged object is
    /// set aside if the others have all its revisions.
    package func release(_ parts: [String], of name: String, digest: [UInt8]?) async throws {
        try await BlockingTask.run {
            guard let merged = try await contents(of: name) else { return try await withdraw(name, for: parts) }
            var equal: [String] = []
            for part in parts {
                guard let revisions = LogSegmentName(objectName: part), let inner = merged.parts[revisions] else {
                    continue
                }
                if merged.digest != digest, try await contents(of: part)?.digest != inner {
                    try await log.setAsideIfDamaged(revisions, at: key(part))
                } else {
                    equal.append(part)
                }
            }
            try await storage.delete(all: try equal.map(key))
        }
    }

    /// Takes a damaged merged segment out of the log, if its parts are complete.
    private func withdraw(_ name: String, for parts: [String]) async throws {
        guard let whole = LogSegmentName(objectName: name),
            LogSegmentName.reach(parts.compactMap(LogSegmentName.init(objectName:)), from: whole.after) >= whole.through
        else { return }
        for part in parts where try await contents(of: part) == nil { return }
        try await log.setAsideIfDamaged(whole, at: key(name))
    }

    // MARK: Reading

    /// The SHA-256 of a verified segment, and of each part that is recovered from it.
    private typealias Contents = (digest: [UInt8], parts: [LogSegmentName: [UInt8]])

    /// Reads a segment; nil if it is damaged, gone or without its key.
    private func contents(of name: String) async throws -> Contents? {
        guard let stored = try await Self.passing([.notFound], { try await log.storedBytes(at: key(name)) }),
            let (segment, bytes, _) = try await open(stored, as: name)
        else { return nil }
        let parts: [LogSegmentName: [UInt8]] = try MergedSegment.parts(of: segment, bytes)
        return (MergedSegment.digest(of: bytes), parts.mapValues(MergedSegment.digest))
    }

    /// Verifies the stored bytes of a segment; nil if it is above `limit`, or damaged or without its key, which checks report.
    private func open(_ stored: [UInt8], as name: String, upTo limit: Int? = nil) async throws -> (
        segment: LogSegment, bytes: [UInt8], form: StoredForm
    )? {
        guard let revisions = LogSegmentName(objectName: name) else { return nil }
        return try await Self.passing([.contradiction, .keyMissing, .wrongKey, .laterFormat]) {
            let (bytes, form): ([UInt8], StoredForm) = try LogSegment.unpack(
                stored, of: key(name), keys: log.keys, limit: limit)
            return (try log.verify(bytes, as: revisions), bytes, form)
        }
    }

    private func key(_ name: String) throws -> ObjectKey { try log.place().appending(name) }

    private static func batches(of names: [String]) -> [[String]] {
        stride(from: 0, to: names.count, by: atOnce).map { Array(names[$0...].prefix(atOnce)) }
    }

    private func each<Answer: Sendable>(_ names: [String], _ work: @escaping @Sendable (String) async throws -> Answer?)
        async throws -> [String: Answer]
    {
        try await withThrowingTaskGroup(of: (String, Answer?).self) { group in
            for name in names { group.addTask { (name, try await work(name)) } }
            var answers: [String: Answer] = [:]
            while let (name, answer) = try await group.next() { answers[name] = answer }
            return answers
        }
    }

    /// Does one piece of work unless the task is cancelled; nil if it fails with one of some codes.
    @discardableResult
    private static func passing<Answer>(_ codes: [ArchiveError.Code], _ work: () async throws -> Answer) async throws
        -> Answer?
    {
        try Task.checkCancellation()
        do {
            return try await work()
        } catch let error as ArchiveError where codes.contains(error.code) {
            return nil
        }
    }
}

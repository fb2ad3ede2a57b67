import Archive
import Etcd
import Model

/// Follows one key back through the log, and through backups where the log has no changes.
struct PastHistory {
    private let key: [UInt8]
    /// The largest number of versions after the first one.
    private let limit: Int
    private let session: PastSession
    private let deadline: ContinuousClock.Instant
    /// The versions and deletions, newest first.
    private var versions: [KeyVersion] = []
    /// The newest write that the search found.
    private var newest: KeyValue?
    /// The highest revision that was not searched yet.
    private var cursor: Int64 = 0
    /// The stored names of the backups that were searched.
    private var searched: Set<String> = []
    /// Why versions that were read from backups may be wrong.
    private var doubts: [String] = []
    /// The revisions that are not stored, newest first.
    private var gaps: [Revisions] = []

    init(of key: [UInt8], limit: Int, in session: PastSession, patience: Duration) {
        (self.key, self.limit, self.session, deadline) = (key, max(limit, 1), session, .now + patience)
    }

    private var catalog: PastCatalog { session.catalog }

    /// Adds times and earlier versions to an answer; an answer without versions gets the last value before `revision`.
    ///
    /// - Throws: `KeyReadingError` if the key was not found; `ArchiveError`.
    mutating func completing(_ known: StoredKey, through revision: Int64) async throws -> StoredKey {
        var answer = known
        versions = known.history
        if let deleted = known.deleteRevision { versions.insert(Self.version(0, at: deleted, time: nil), at: 0) }
        cursor = versions.last.map { $0.modRevision - 1 } ?? min(revision, .max - 1)
        try await addTimes()
        let end = try await search()
        let missing = gaps.isEmpty ? "" : "the changes of \(Revisions.text(of: gaps.reversed())) are not stored"
        let passed: [String] = session.informed.catalog.leftOut(of: session.place.cluster)
        answer.historyEnd = (doubts + passed + [missing, end]).filter { !$0.isEmpty }.joined(separator: "; ")
        answer.history = Array(versions.prefix(limit + 1))
        guard known.history.isEmpty else { return answer }
        guard let first = versions.first else {
            // The key may be in that backup.
            if let error = session.memory.reader.catalog.badBackups.values.first { throw error }
            let rest = answer.historyEnd.isEmpty ? "" : "; \(answer.historyEnd)"
            throw KeyReadingError(
                .notFound, "the key \(EtcdKey(key)) was not found up to revision \(revision)\(rest)", isKeyAbsent: true)
        }
        answer.entry.key = EtcdKey(key)
        if first.isDeleted { answer.deleteRevision = first.modRevision }
        if let newest {
            (answer.entry, answer.value, answer.revision) = (KeyEntry(newest), newest.value, newest.modRevision)
            // Further parts of the value are read at this state.
            answer.source?.revision = newest.modRevision
            answer.source?.time = versions.first { $0.modRevision == newest.modRevision }?.time
            answer.source?.backup = ""
        }
        return answer
    }

    /// Reads the times of the versions that are known already.
    private mutating func addTimes() async throws {
        let revisions = versions.map(\.modRevision).filter { $0 > catalog.usedTwice }
        let names = Set(revisions.compactMap(catalog.index.holder(of:)))
        let queue = session.queue(names)
        while let segment = try await queue.next() {
            for index in versions.indices {
                let place = Int(versions[index].modRevision - segment.name.after - 1)
                if segment.entries.indices.contains(place) { versions[index].time = segment.entries[place].knownTime }
            }
        }
    }

    /// Searches back from the cursor, and returns why the search ended; empty at the first revision of the cluster.
    private mutating func search() async throws -> String {
        var isBegun = false
        // Revision 1 is the empty cluster.
        while cursor > 1, versions.count <= limit {
            guard cursor > catalog.usedTwice else {
                return "earlier revisions were used twice, because the data was replaced; read them with --at-time"
            }
            guard !isBegun || .now < deadline else {
                return "the search ended at its time limit; continue with --at-revision \(shell: cursor)"
            }
            isBegun = true
            if catalog.index.holder(of: cursor) != nil {
                try await searchLog()
            } else if let backup = (catalog.backups.filter(\.doubt.isEmpty) + catalog.backups).first(where: holdsCursor)
            {
                try await search(backup)
            } else if let below = highestStored {
                gaps.append(Revisions(after: below, through: cursor))
                cursor = below
            } else {
                return "changes before revision \(cursor + 1) are in no backup and not in the change log"
            }
        }
        return versions.count > limit + 1 || versions.count > limit && cursor > 1
            ? "only \(limit) earlier versions are listed; continue with --at-revision \(shell: versions[limit].modRevision)"
            : ""
    }

    /// Whether a backup has the state at the cursor.
    private func holdsCursor(_ backup: BackupManifest) -> Bool {
        !searched.contains(backup.name) && backup.content.compactRevision ?? 0 <= cursor
            && cursor <= backup.content.revision
    }

    /// The highest stored revision below the cursor.
    private var highestStored: Int64? {
        (catalog.segments.map(\.through) + catalog.backups.map(\.content.revision)).filter { $0 < cursor }.max()
    }

    /// Reads the log back from the cursor, up to a gap, the limit or the deadline.
    private mutating func searchLog() async throws {
        var names: [LogSegmentName] = []
        var reached = cursor
        var (floor, passed): (Int64, Int64) = (catalog.usedTwice, 0)
        for name in catalog.segments.reversed() where name.after < reached {
            guard reached <= name.through else {
                passed = max(passed, name.through)
                continue
            }
            names.append(name)
            reached = name.after
            guard passed <= name.after else {
                // It repeats other segments, which have the times. The next round reads those.
                floor = max(floor, passed)
                break
            }
        }
        let queue = session.queue(names, .key(key))
        while let segment = try await queue.next() {
            var found = Findings(key: key, limit: limit)
            PastEvent.forEach(in: segment, after: floor, through: cursor) { found.add($0) }
            take(found)
            cursor = max(segment.name.after, floor)
            if versions.count > limit || cursor == floor || .now >= deadline { return }
        }
    }

    private mutating func search(_ backup: BackupManifest) async throws {
        var found = Findings(key: key, limit: limit)
        let last = cursor
        try await session.open(backup).forEachRecord { record in
            if record.revision.main <= last { found.add(PastEvent(record)) }
        }
        take(found)
        // A compaction keeps the version that the key had then, so nothing changed the key between that version and it.
        let compacted = backup.content.compactRevision ?? 0
        cursor = min(compacted, (found.versions.first?.modRevision ?? .max) - 1)
        searched.insert(backup.name)
        guard !backup.doubt.isEmpty else { return }
        doubts.append("versions up to revision \(last) are from the backup \(backup.name), which was \(backup.doubt)")
    }

    private mutating func take(_ found: Findings) {
        versions += found.versions.reversed()
        newest = newest ?? found.newest
    }

    private static func version(_ number: Int64, at revision: Int64, time: Timestamp?) -> KeyVersion {
        var version = KeyVersion(version: number, modRevision: revision)
        (version.time, version.isDeleted) = (time, number == 0)
        return version
    }

    /// The last events of the key in one segment or backup, oldest first.
    private struct Findings {
        let key: [UInt8]
        let limit: Int
        var versions: [KeyVersion] = []
        var newest: KeyValue?

        mutating func add(_ event: PastEvent) {
            guard event.isOf(key) else { return }
            versions.append(PastHistory.version(event.version, at: event.revision, time: event.time))
            if versions.count > limit + 2 { versions.removeFirst() }
            newest = event.write ?? newest
        }
    }
}

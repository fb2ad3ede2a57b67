import Etcd
public import Model
import Threads

extension KeyspaceReport {
    /// The lengths of the lists, which limit the size of the record.
    private static let (prefixCount, keyCount) = (20, 10)

    /// Reads what fills the database of a member.
    ///
    /// - Parameters:
    ///   - snapshot: The data.
    ///   - source: Where the data is from, for the report.
    ///   - previous: The report before; nil for the first one.
    ///   - marks: Known earlier revisions with their times, such as those of backups; needed only for the first report.
    ///   - coldAge: How long a key is not written until it is cold.
    ///   - window: The shortest time over which growth is meaningful; a more recent report hands on its own comparison.
    /// - Returns: The report.
    /// - Throws: `DatabaseError` if the data is damaged.
    public static func read(
        _ snapshot: MemberSnapshot, from source: String, after previous: KeyspaceReport? = nil,
        marks: [KeyspaceMark] = [], coldAge: Duration, window: Duration = .seconds(600)
    ) async throws -> KeyspaceReport {
        try await BlockingTask.run {
            var previous = previous
            var known = previous?.marks(at: snapshot.time, coldAge) ?? marks.sorted { $0.time < $1.time }
            var old = known.last { snapshot.time - $0.time >= coldAge }
            let (summary, profile) = try snapshot.database.profile(
                ProfileRequest(grouping: .kubernetes, keyCount: keyCount, coldRevision: old?.revision ?? 0))
            if let newest = known.last, newest.revision > summary.revision {
                // The cluster was restored, and the earlier figures belong to another past.
                (previous, known, old) = (nil, [], nil)
            }
            var report = KeyspaceReport()
            (report.time, report.source, report.revision) = (snapshot.time.wholeSeconds, source, summary.revision)
            let isRecent = previous.map { snapshot.time - $0.time < window } ?? false
            report.previous = isRecent ? previous?.previous : previous.map { KeyspaceMark($0) }
            report.marks = previous == nil ? old.map { [$0] } ?? [] : known
            report.leases.count = Int64(summary.leases)
            report.add(profile, isRecent ? previous?.before : previous)
            if let old { report.cold = ColdKeys(profile, since: old.time) }
            return report
        }
    }

    private mutating func add(_ profile: KeyspaceProfile, _ previous: KeyspaceReport?) {
        let total = KeyspacePrefix(profile.total, nil)
        (keys, bytes, versions, versionBytes) = (total.keys, total.bytes, total.versions, total.versionBytes)
        leases.keys = Int64(profile.leasedKeys)
        leases.largestKeys = Int64(profile.largestLeaseKeys)
        if profile.largestLease != 0 {
            leases.largest = LeaseID(signed: profile.largestLease).text
        }
        prefixes = profile.prefixes.prefix(Self.prefixCount).map { KeyspacePrefix($0, previous?.prefixes) }
        namespaces = profile.namespaces.prefix(Self.keyCount).map { KeyspacePrefix($0, previous?.namespaces) }
        let totals = NamespaceTotals(profile.namespaces, after: previous?.namespaceTotals)
        (namespaceTotals, namespaceCount) = (totals.entries, totals.count)
        largestKeys = profile.largest.map { KeyspaceKey($0, nil) }
        mostWrittenKeys = profile.mostWritten.map { KeyspaceKey($0, previous?.mostWrittenKeys) }
    }

    /// What this report was compared with, as far as it is known.
    private var before: KeyspaceReport {
        var before = self
        before.prefixes = prefixes.compactMap { prefix in prefix.previousBytes.map { prefix.with($0) } }
        before.namespaces = namespaces.compactMap { prefix in prefix.previousBytes.map { prefix.with($0) } }
        before.namespaceTotals = namespaceTotals.compactMap { namespace in
            var namespace = namespace
            guard let bytes = namespace.previousBytes else { return nil }
            namespace.bytes = bytes
            return namespace
        }
        before.mostWrittenKeys = mostWrittenKeys.compactMap { key in
            var key = key
            guard let writes = key.previousWrites else { return nil }
            key.writes = writes
            return key
        }
        return before
    }

    /// The marks for the next report: about ten within the time after which a key is cold, and one before it.
    private func marks(at now: Timestamp, _ coldAge: Duration) -> [KeyspaceMark] {
        var marks = marks
        if marks.last.map({ time - $0.time >= coldAge / 10 }) ?? true { marks.append(KeyspaceMark(self)) }
        while marks.count > 1, now - marks[1].time >= coldAge { marks.removeFirst() }
        return marks
    }
}

extension KeyspaceMark {
    fileprivate init(_ report: KeyspaceReport) {
        self.init()
        (time, revision, keys, bytes) = (report.time, report.revision, report.keys, report.bytes)
    }
}

extension ColdKeys {
    fileprivate init(_ profile: KeyspaceProfile, since: Timestamp) {
        self.init()
        self.since = since
        (keys, bytes) = (Int64(profile.coldKeys), ByteCount(Int64(profile.total.coldBytes)))
        largestPrefix = profile.prefixes.max { $0.coldBytes < $1.coldBytes }.map { EtcdKey($0.name).label } ?? ""
    }
}

extension KeyspacePrefix {
    fileprivate func with(_ bytes: ByteCount) -> KeyspacePrefix {
        var prefix = self
        prefix.bytes = bytes
        return prefix
    }

    fileprivate init(_ prefix: KeyspaceProfile.Prefix, _ earlier: [KeyspacePrefix]?) {
        self.init()
        self.prefix = EtcdKey(prefix.name).label
        (keys, versions) = (Int64(prefix.keys), Int64(prefix.records))
        (bytes, versionBytes) = (ByteCount(Int64(prefix.bytes)), ByteCount(Int64(prefix.recordBytes)))
        previousBytes = earlier?.first { $0.prefix == self.prefix }?.bytes
    }
}

extension KeyspaceKey {
    fileprivate init(_ key: KeyspaceProfile.Key, _ earlier: [KeyspaceKey]?) {
        self.init()
        self.key = EtcdKey(key.key).label
        (bytes, writes, revision) = (ByteCount(Int64(key.bytes)), key.version, key.modRevision)
        // A lower number means that the key was deleted and created again.
        previousWrites = earlier?.first { $0.key == self.key && $0.writes <= key.version }?.writes
    }
}

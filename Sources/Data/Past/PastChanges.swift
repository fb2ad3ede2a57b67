import Archive
import Etcd
import Model

/// Reads which keys changed between two states; only their former values need a backup.
struct PastChanges {
    struct Item: Sendable {
        /// Whether the key existed before its first change.
        let existed: Bool
        var exists: Bool = false
        var wasDeleted: Bool = false
        var writes: Int = 0
        var revision: Int64 = 0
        var time: Timestamp?

        var change: ChangedKey.Change {
            switch (existed, exists) {
            case (false, true): .created
            case (false, false): .transient
            case (true, false): .deleted
            case (true, true): wasDeleted ? .recreated : .changed
            }
        }
    }

    let session: PastSession
    /// The memory of an index, and of the values on each side of a page, in bytes.
    let budget: Int

    func page(_ query: ChangeQuery, where isWanted: (([UInt8]) -> Bool)?) async throws -> StoredChanges {
        let finder = StateFinder(session: session, opensBackup: false)
        let since = try await finder.state(at: query.since)
        let until = try await finder.state(at: query.until)
        if until.revision > max(since.revision, session.settledEnd) { try await session.catchUp() }
        let segments = try chain(from: since, to: until)
        let (prefix, keys) = (query.keys.prefix, query.keys)
        let subject =
            since.subject + until.subject
            + [EtcdKey(prefix).text, "\(query.isSingleKey)", query.kubernetesNamespace ?? "", query.kind ?? ""]
        var index = session.memory.changes.take()
        defer { session.memory.changes = index }
        let found = try await KeyIndex.page(from: keys.firstKey ?? [], limit: keys.limit, of: subject, in: &index) {
            var window = KeyWindow<Item>(from: $0, budget: budget)
            try await session.replay(
                segments, .keys(with: prefix, from: window.start), of: since, after: since.revision,
                through: until.revision
            ) { event in
                guard query.isSingleKey ? event.isOf(prefix) : event.key.begins(with: prefix),
                    isWanted?(Array(event.key)) ?? true
                else { return }
                window.update(event.key) { $0 = Self.item($0, with: event) }
            }
            return KeyIndex(window, of: subject) { $0 }
        }
        var answer = StoredChanges()
        (answer.page.since, answer.page.until, answer.page.hasMore) = (
            session.source(of: since), until.source, found.hasMore
        )
        answer.page.changes = found.items.map { key, item in
            var change = ChangedKey()
            (change.key, change.change, change.writes) = (EtcdKey(key), item.change, item.writes)
            (change.revision, change.time) = (item.revision, item.time)
            return change
        }
        if query.readsValues { try await addValues(to: &answer, since: since, segments) }
        return answer
    }

    private static func item(_ known: Item?, with event: PastEvent) -> Item {
        var item = known ?? Item(existed: event.version != 1)
        (item.exists, item.revision, item.time) = (!event.isDeletion, event.revision, event.time)
        if event.isDeletion { item.wasDeleted = true } else { item.writes += 1 }
        return item
    }

    private func chain(from since: PastState, to until: PastState) throws(KeyReadingError) -> [LogSegmentName] {
        guard since.revision <= until.revision else {
            throw KeyReadingError(
                .invalid, "the start (revision \(since.revision)) is later than the end (revision \(until.revision))")
        }
        let catalog = session.catalog
        let isReplaced = until.backup.replaced != since.backup.replaced && since.revision < catalog.usedTwice
        guard !isReplaced, !catalog.isReplaced(after: since.backup, through: until.backup) else {
            throw KeyReadingError(
                .compacted, "the data was replaced by an older state in between; list the changes before or after that")
        }
        let isFormer = since.backup.replaced?.log != nil && since.revision < until.revision
        if !isFormer, let chain = catalog.index.chain(from: since.revision, through: until.revision) { return chain }
        let end = isFormer ? since.revision : LogSegmentName.reach(catalog.segments, from: since.revision)
        let last = min(catalog.segments.first { $0.after > end }?.after ?? .max, until.revision)
        let next = catalog.backups.map(\.content.revision).first { $0 >= last }
        let parts = [
            end > since.revision ? "--until-revision \(end)" : nil,
            next.flatMap { $0 < until.revision ? "--since-revision \($0)" : nil },
        ].compactMap(\.self)
        throw KeyReadingError(
            .compacted,
            "the change log has a gap: the changes of \(Revisions(after: end, through: last).text) are not stored"
                + (parts.isEmpty ? "" : "; list the others with \(parts.joined(separator: " and with "))"))
    }

    /// Reads the values of a page, and ends the page early if they are too large together.
    private func addValues(to answer: inout StoredChanges, since: PastState, _ segments: [LogSegmentName]) async throws
    {
        let changes = answer.page.changes
        let former = changes.filter { ![.created, .transient].contains($0.change) }
        let present = changes.filter { ![.deleted, .transient].contains($0.change) }
        var (before, after) = (Values(of: former, budget: budget), Values(of: present, budget: budget))
        if !former.isEmpty { await session.prepare(since.backup) }
        let last = segments.filter { name in
            present.contains { name.after < $0.revision && $0.revision <= name.through }
        }
        try await session.replay(
            last, after.selection, of: since, after: since.revision, through: answer.page.until.revision
        ) {
            after.add($0)
        }
        if !former.isEmpty { try await session.replay(since, before.selection) { before.add($0) } }
        for (key, value) in before.window.sorted { answer.before[EtcdKey(key)] = value }
        for (key, value) in after.window.sorted { answer.after[EtcdKey(key)] = value }
        let ends = [before.window.end, after.window.end].compactMap(\.self)
        answer.page.changes = changes.filter { change in ends.allSatisfy(change.key.bytes.isBefore) }
        if answer.page.changes.count < changes.count { answer.page.hasMore = true }
        // A missing value would look like a created key.
        if let lost = former.first(where: { ends.allSatisfy($0.key.bytes.isBefore) && answer.before[$0.key] == nil }) {
            throw KeyReadingError(
                .compacted,
                "the change log does not continue the backup \(since.source.backup): it changes the key \(lost.key), "
                    + "which does not exist at revision \(since.revision)")
        }
    }

    /// The last values of some keys.
    private struct Values {
        var window: KeyWindow<[UInt8]>
        private let isWanted: @Sendable (UnsafeRawBufferPointer) -> Bool

        var selection: LogSegment.Selection { LogSegment.Selection(isWanted) }

        init(of changes: [ChangedKey], budget: Int) {
            let keys = Set(changes.map(\.key.bytes))
            let (first, end) = (changes.first?.key.bytes ?? [], (changes.last?.key.bytes ?? []) + [0])
            isWanted = { $0.isBefore(end) && !$0.isBefore(first) && keys.contains(Array($0)) }
            window = KeyWindow(budget: budget) { $0.count }
        }

        mutating func add(_ event: PastEvent) {
            guard isWanted(event.key) else { return }
            window.update(event.key) { $0 = event.isDeletion ? nil : Array(event.value) }
        }
    }
}

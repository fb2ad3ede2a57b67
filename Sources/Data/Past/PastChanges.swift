import Archive
import Etcd
import Model

/// Reads which keys changed between two states; only their former values need a backup.
struct PastChanges {
    /// The two states, and the segments between them in their order.
    struct Span {
        let since: PastState
        let until: Int64
        let segments: [LogSegmentName]

        /// The position of the first segment that has a revision of the span.
        func holder(of revision: Int64) -> Int {
            var (low, high): (Int, Int) = (0, segments.count - 1)
            while low < high {
                let middle: Int = (low + high) / 2
                if segments[middle].through < revision { low = middle + 1 } else { high = middle }
            }
            return low
        }
    }

    /// The changed keys of a request, from which its further pages are served.
    struct Index: Sendable {
        /// What the pass selected; an index serves only equal requests.
        let subject: [String]
        let table: PastTable
        var values: ChangedValues?
    }

    let session: PastSession

    func page(_ query: ChangeQuery, where isWanted: (([UInt8]) -> Bool)?) async throws -> StoredChanges {
        let finder = StateFinder(session: session, opensBackup: false)
        let since = try await finder.state(at: query.since)
        let until = try await finder.state(at: query.until)
        if until.revision > max(since.revision, session.settledEnd) { try await session.catchUp() }
        let span: Span = Span(since: since, until: until.revision, segments: try chain(from: since, to: until))
        let prefix: [UInt8] = query.keys.prefix
        let subject =
            since.subject + until.subject
            + [EtcdKey(prefix).text, "\(query.isSingleKey)", query.kubernetesNamespace ?? "", query.kind ?? ""]
        let table: PastTable = try await table(of: subject, in: span, below: prefix) { event in
            (!query.isSingleKey || event.isOf(prefix)) && isWanted?(Array(event.key)) ?? true
        }
        var answer = StoredChanges()
        var cursor: PastTable.Cursor = try PastTable.Cursor(table, from: query.keys.firstKey ?? [])
        var size: Int = 0
        while answer.page.changes.count < query.keys.limit, size < KeyQuery.pageBytes,
            let change = cursor.withRow(ChangedKey.init(_:))
        {
            answer.page.changes.append(change)
            size += change.key.bytes.count
            try cursor.advance()
        }
        (answer.page.since, answer.page.until) = (session.source(of: since), until.source)
        answer.page.hasMore = !cursor.isAtEnd
        guard query.readsValues, let first = answer.page.changes.first?.key.bytes else { return answer }
        if session.memory.changes?.values?.covers(first) != true {
            let most: Int = max(query.keys.limit, session.memory.changes?.values.take()?.nextCount ?? 0)
            let values: ChangedValues = try await ChangedValues(of: table, from: first, most: most, in: span, session)
            session.memory.changes?.values = values
        }
        try session.memory.changes?.values?.add(to: &answer, budget: KeyQuery.pageBytes)
        return answer
    }

    private func table(
        of subject: [String], in span: Span, below prefix: [UInt8], where isWanted: (PastEvent) -> Bool
    ) async throws -> PastTable {
        if let index = session.memory.changes, index.subject == subject { return index.table }
        session.memory.changes = nil
        var sorter: KeySorter = session.sorter(for: .changes)
        try await session.replay(
            span.segments, .keys(with: prefix), of: span.since, after: span.since.revision, through: span.until
        ) { if isWanted($0) { sorter.add($0, keepsValue: false) } }
        let table: PastTable = try sorter.finish()
        session.memory.changes = Index(subject: subject, table: table)
        return table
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
            end > since.revision ? "--until-revision \(shell: end)" : nil,
            next.flatMap { $0 < until.revision ? "--since-revision \(shell: $0)" : nil },
        ].compactMap(\.self)
        throw KeyReadingError(
            .compacted,
            "the change log has a gap: the changes of \(Revisions(after: end, through: last).text) are not stored"
                + (parts.isEmpty ? "" : "; list the others with \(parts.joined(separator: " and with "))"))
    }
}

extension ChangedKey {
    fileprivate init(_ row: PastRow) {
        self.init()
        (key, change, writes) = (EtcdKey(Array(row.key)), row.trace.change, row.trace.writes)
        (revision, time) = (row.trace.revision, row.trace.time)
    }
}

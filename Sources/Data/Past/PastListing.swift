import Archive
package import Etcd
package import Model

/// Reads many keys of a state: pages without values, or all keys of some ranges with their values.
struct PastListing {
    /// The keys of a state below a prefix, without their values.
    struct Index: Sendable {
        let subject: [String]
        let prefix: [UInt8]
        let table: PastTable
    }

    let session: PastSession

    func page(_ query: KeyQuery, at point: PastPoint) async throws -> KeyPage {
        var finder = StateFinder(session: session)
        // The index of an earlier page may have the answer.
        finder.opensBackup = query.after == nil
        let state = try await finder.state(at: point)
        var page = KeyPage()
        (page.revision, page.source) = (state.revision, state.source)
        guard let start = query.firstKey else { return page }
        var cursor: PastTable.Cursor = try PastTable.Cursor(
            try await table(below: query.prefix, of: state), from: start.isBefore(query.prefix) ? query.prefix : start)
        var (last, size): ([UInt8]?, Int) = (nil, 0)
        while let found = cursor.withRow({ $0.stored }), found.key.starts(with: query.prefix) {
            guard page.keys.count + page.directories.count < query.limit, size < KeyQuery.pageBytes else {
                page.hasMore = true
                break
            }
            if let prefix = query.directory(of: found.key) {
                var directory = KeyDirectory()
                (directory.prefix, directory.count) = (EtcdKey(prefix), try cursor.skip { $0.begins(with: prefix) })
                page.directories.append(directory)
                last = prefix
            } else {
                page.keys.append(KeyEntry(found))
                last = found.key
                try cursor.advance()
            }
            size += last?.count ?? 0
        }
        page.source = session.source(of: state)
        if page.hasMore, query.delimiter != nil { page.next = last.map { EtcdKey($0) } }
        return page
    }

    /// A table with at least the keys below a prefix.
    private func table(below prefix: [UInt8], of state: PastState) async throws -> PastTable {
        if let index = session.memory.keys, index.subject == state.subject, prefix.starts(with: index.prefix) {
            return index.table
        }
        session.memory.keys = nil
        var sorter: KeySorter = session.sorter(for: .state)
        try await session.replay(state, .keys(with: prefix)) { event in
            if event.key.begins(with: prefix) { sorter.add(event, keepsValue: false) }
        }
        let table: PastTable = try sorter.finish()
        session.memory.keys = Index(subject: state.subject, prefix: prefix, table: table)
        return table
    }

    /// All wanted keys of some ranges, with their values.
    func content(
        of ranges: [KeyRange], at point: PastPoint, limit: Int, where isWanted: ([UInt8]) -> Bool,
        keeping: (KeyValue) -> KeyValue?
    ) async throws -> PastContent {
        let state = try await StateFinder(session: session).state(at: point)
        let bounds = ranges.map { (start: $0.start, end: $0.upperBound) }
        let isInRange: @Sendable (UnsafeRawBufferPointer) -> Bool = { key in
            bounds.contains { !key.isBefore($0.start) && $0.end.map(key.isBefore) ?? true }
        }
        var sorter: KeySorter = session.sorter(for: .state)
        try await session.replay(state, LogSegment.Selection(isInRange)) { event in
            guard isInRange(event.key), isWanted(Array(event.key)) else { return }
            guard let kept = event.write.flatMap(keeping) else { return sorter.add(event.deleting, keepsValue: false) }
            kept.value.withUnsafeBytes { sorter.add(event.writing($0), keepsValue: true) }
        }
        let table: PastTable = try sorter.finish()
        let size: Int = PastContent.size(of: table.count, bytes: table.contentBytes)
        guard size <= limit else { throw PastContent.refusal(of: size, limit: limit) }
        var (cursor, keys): (PastTable.Cursor, [KeyValue]) = (try PastTable.Cursor(table), [])
        keys.reserveCapacity(table.count)
        while let found = cursor.withRow({ $0.stored }) {
            keys.append(found)
            try cursor.advance()
        }
        return PastContent(source: session.source(of: state), keys: keys)
    }
}

extension KeyQuery {
    /// The directory of a key below the prefix; nil if the key is listed itself.
    package func directory(of key: [UInt8]) -> [UInt8]? {
        guard let delimiter, key.starts(with: prefix) else { return nil }
        return key[prefix.count...].firstIndex(of: delimiter).map { Array(key[...$0]) }
    }

    /// The first possible key of the page; nil if no key can follow.
    var firstKey: [UInt8]? {
        guard let after else { return [] }
        return if let directory = directory(of: after) { KeyRange.prefix(directory).upperBound } else { after + [0] }
    }
}

extension KeyEntry {
    /// Takes the key and its revisions from a stored key.
    package init(_ found: KeyValue) {
        self.init()
        key = EtcdKey(found.key)
        version = found.version
        createRevision = found.createRevision
        modRevision = found.modRevision
        lease = found.lease == 0 ? "" : LeaseID(signed: found.lease).text
    }
}

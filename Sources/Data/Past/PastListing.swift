import Archive
package import Etcd
package import Model

/// Reads many keys of a state: pages without values, or all keys of some ranges with their values.
struct PastListing {
    /// A key or a directory in an index.
    enum Item: Sendable {
        case key(version: Int64, createRevision: Int64, modRevision: Int64, lease: Int64)
        case directory(count: Int)
    }

    /// A key or a directory during a pass.
    private struct Collected: Sendable {
        var key: Item?
        /// The hashes of the keys in a directory.
        var members: Set<Int> = []
    }

    let session: PastSession
    /// The memory of an index in bytes.
    let budget: Int

    func page(_ query: KeyQuery, at point: PastPoint) async throws -> KeyPage {
        var finder = StateFinder(session: session)
        // The index of an earlier page may have the answer.
        finder.opensBackup = query.after == nil
        let state = try await finder.state(at: point)
        var page = KeyPage()
        (page.revision, page.source) = (state.revision, state.source)
        guard let start = query.firstKey else { return page }
        let subject = state.subject + [EtcdKey(query.prefix).text, query.delimiter.map { "\($0)" } ?? ""]
        var index = session.memory.keys.take()
        defer { session.memory.keys = index }
        let found = try await KeyIndex.page(from: start, limit: query.limit, of: subject, in: &index) { start in
            KeyIndex(try await collect(query, of: state, from: start), of: subject) {
                $0.key ?? .directory(count: $0.members.count)
            }
        }
        for (key, item) in found.items {
            switch item {
            case .key(let version, let created, let modified, let lease):
                let write = KeyValue(
                    key: key, value: [], createRevision: created, modRevision: modified, version: version, lease: lease)
                page.keys.append(KeyEntry(write))
            case .directory(let count):
                var directory = KeyDirectory()
                (directory.prefix, directory.count) = (EtcdKey(key), count)
                page.directories.append(directory)
            }
        }
        page.source = session.source(of: state)
        page.hasMore = found.hasMore
        if found.hasMore, query.delimiter != nil { page.next = found.items.last.map { EtcdKey($0.key) } }
        return page
    }

    private func collect(_ query: KeyQuery, of state: PastState, from start: [UInt8]) async throws -> KeyWindow<
        Collected
    > {
        var window = KeyWindow<Collected>(from: start, budget: budget)
        let (prefix, delimiter) = (query.prefix, query.delimiter)
        try await session.replay(state, .keys(with: prefix, from: start)) { event in
            guard event.key.begins(with: prefix) else { return }
            guard let delimiter, let last = event.key[prefix.count...].firstIndex(of: delimiter) else {
                let key = Item.key(
                    version: event.version, createRevision: event.createRevision, modRevision: event.revision,
                    lease: event.lease)
                return window.update(event.key) { $0 = event.isDeletion ? nil : Collected(key: key) }
            }
            window.update(UnsafeRawBufferPointer(rebasing: event.key[...last])) { item in
                var hasher = Hasher()
                hasher.combine(bytes: event.key)
                var directory = item.take() ?? Collected()
                if event.isDeletion {
                    directory.members.remove(hasher.finalize())
                } else {
                    directory.members.insert(hasher.finalize())
                }
                item = directory.members.isEmpty ? nil : directory
            }
        }
        return window
    }

    /// All wanted keys of some ranges, with their values.
    func content(
        of ranges: [KeyRange], at point: PastPoint, limit: Int, where isWanted: ([UInt8]) -> Bool,
        keeping: (KeyValue) -> KeyValue?
    ) async throws -> PastContent {
        let state = try await StateFinder(session: session).state(at: point)
        let bounds = ranges.map { (start: $0.start, end: $0.upperBound) }
        var window = KeyWindow<KeyValue>(budget: limit) { $0.value.count }
        let isInRange: @Sendable (UnsafeRawBufferPointer) -> Bool = { key in
            bounds.contains { !key.isBefore($0.start) && $0.end.map(key.isBefore) ?? true }
        }
        try await session.replay(state, LogSegment.Selection(isInRange)) { event in
            guard isInRange(event.key), isWanted(Array(event.key)) else { return }
            window.update(event.key) { $0 = event.write.flatMap(keeping) }
        }
        guard window.end == nil else {
            throw KeyReadingError(
                .invalid, "the selected keys have more than \(ByteCount(Int64(limit)).rounded); select fewer keys")
        }
        return PastContent(source: session.source(of: state), keys: window.sorted.map(\.value))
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
        lease = found.lease == 0 ? "" : String(UInt64(bitPattern: found.lease), radix: 16)
    }
}

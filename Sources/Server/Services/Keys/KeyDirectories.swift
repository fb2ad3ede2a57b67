import Model
import Past

/// Lists the keys and directories below a prefix of a running cluster, by skipping the keys within each directory.
enum KeyDirectories {
    /// The time after which a page ends early.
    private static let patience: Duration = .seconds(2)
    /// Sorts after nearly all keys of a directory; the others are read and ignored.
    private static let end: [UInt8] = [0xFF, 0xFF, 0xFF, 0xFF]

    /// Reads one page from several pages of plain keys, all of one revision.
    static func page(
        _ query: KeyQuery, read: (KeyQuery) async throws(KeyReadingError) -> KeyPage
    ) async throws(KeyReadingError) -> KeyPage {
        let deadline = ContinuousClock.now + patience
        var (page, plain, last) = (KeyPage(), query, query.after.map { query.directory(of: $0) ?? $0 })
        (plain.delimiter, plain.limit) = (nil, min(query.limit + 1, 100))
        while true {
            if let after = plain.after, let directory = query.directory(of: after) {
                plain.after = after.lexicographicallyPrecedes(directory + end) ? directory + end : after
            }
            let part = try await read(plain)
            (page.revision, plain.revision, plain.after) = (part.revision, part.revision, part.keys.last?.key.bytes)
            for entry in part.keys {
                let directory = query.directory(of: entry.key.bytes)
                guard directory ?? entry.key.bytes != last else { continue }
                guard page.keys.count + page.directories.count < query.limit else { return ended(page, after: last) }
                last = directory ?? entry.key.bytes
                if let directory {
                    var found = KeyDirectory()
                    found.prefix = EtcdKey(directory)
                    page.directories.append(found)
                } else {
                    page.keys.append(entry)
                }
            }
            guard part.hasMore else { return page }
            if .now >= deadline, !page.keys.isEmpty || !page.directories.isEmpty { return ended(page, after: last) }
        }
    }

    private static func ended(_ page: KeyPage, after last: [UInt8]?) -> KeyPage {
        var page = page
        (page.hasMore, page.next) = (true, last.map { EtcdKey($0) })
        return page
    }
}

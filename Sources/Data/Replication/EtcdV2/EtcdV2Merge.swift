internal import Etcd
internal import Model

/// Reads a directory of the v2 store and the keys of the destination in parallel, in key order.
///
/// Memory is limited to a few pages and directories.
struct EtcdV2Merge {
    let client: EtcdV2Client
    let destination: EtcdEndpoints
    let mapping: EtcdV2Mapping
    let rule: EtcdV2Mapping.Rule
    let directory: EtcdV2Path
    /// When the directory expires by its own time to live or that of a parent directory.
    let expiration: Timestamp?
    let hidden: Set<EtcdV2Path>
    let minimumIndex: UInt64

    /// A result of the comparison.
    enum Finding {
        /// A directory, reported before its content.
        case directory(EtcdV2Entry)
        /// A node that should be a key, and the existing key if there is one.
        case wanted(EtcdV2Entry, key: [UInt8], KeyValue?)
        /// A key without a node.
        case unwanted(KeyValue)
    }

    /// Calls `body` with each finding.
    ///
    /// `found` is the number of keys that were listed so far.
    ///
    /// - Returns: the revision of the destination that was read.
    @discardableResult
    func run(_ body: (Finding, _ found: Int) async throws -> Void) async throws -> Int64 {
        var tree = try await EtcdV2TreeReader(
            client, below: directory, expiration: expiration, hidden: hidden, minimumIndex: minimumIndex)
        var ahead = try await next(&tree, body)
        let summary = try await KeyspaceReader(destination, rule.range(below: directory)).forEachPage { page in
            for pair in page.keyValues where !pair.key.starts(with: CopyState.reserved) {
                while let (entry, key) = ahead, key.lexicographicallyPrecedes(pair.key) {
                    try await body(.wanted(entry, key: key, nil), tree.found)
                    ahead = try await next(&tree, body)
                }
                if let (entry, key) = ahead, key == pair.key {
                    try await body(.wanted(entry, key: key, pair), tree.found)
                    ahead = try await next(&tree, body)
                } else if !isDirectoryItself(pair.key) {
                    try await body(.unwanted(pair), tree.found)
                }
            }
        }
        while let (entry, key) = ahead {
            try await body(.wanted(entry, key: key, nil), tree.found)
            ahead = try await next(&tree, body)
        }
        return summary.revision
    }

    /// The next entry that becomes a key.
    private func next(
        _ tree: inout EtcdV2TreeReader, _ body: (Finding, _ found: Int) async throws -> Void
    ) async throws -> (entry: EtcdV2Entry, key: [UInt8])? {
        while let entry = try await tree.next() {
            let key: [UInt8]
            if entry.node.isDirectory {
                try await body(.directory(entry), tree.found)
                guard mapping.keepsDirectories else { continue }
                key = rule.directoryKey(for: entry.path)
            } else {
                key = rule.key(for: entry.path)
            }
            if !key.starts(with: CopyState.reserved) { return (entry, key) }
        }
        return nil
    }

    /// Whether a key represents the directory itself, which is not part of the directory's content.
    private func isDirectoryItself(_ key: [UInt8]) -> Bool {
        mapping.keepsDirectories && directory != rule.source && key == rule.directoryKey(for: directory)
    }
}

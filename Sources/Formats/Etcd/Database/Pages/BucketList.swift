/// The top-level buckets of a database, for work that needs no walk over all its records.
package struct BucketList {
    /// The locations of the buckets, by name.
    let roots: [String: BucketRoot]
    private let file: DatabaseFile

    /// Reads the list of a file.
    ///
    /// - Throws: `DatabaseError`.
    package init(of file: DatabaseFile) throws(DatabaseError) {
        var tree = BucketTree(reader: file.makeReader())
        roots = try file.etcdBuckets(&tree)
        self.file = file
    }

    /// The latest revision, from the last page of records alone.
    ///
    /// - Throws: `DatabaseError`.
    package func latestRevision() throws(DatabaseError) -> Int64 {
        var latest = max(1, try file.compactRevision())
        guard var root = roots["key"] else { return latest }
        let reader = file.makeReader()
        // The limit ends a loop in a damaged file, which the walk then reports.
        for _ in 0..<32 {
            guard case .tree(let id) = root, case let page = try reader.page(id), page.header.kind == .branch else {
                break
            }
            try page.forEachEntry(fault: { reader.damage(id, $0) }, { root = .tree($0.element.child) })
        }
        var tree = BucketTree(reader: reader)
        try tree.walk(root) { _, entry in latest = max(latest, RecordRevision.parse(entry.key)?.revision.main ?? 0) }
        return latest
    }
}

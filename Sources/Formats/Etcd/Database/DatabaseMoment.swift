/// The pages of a running member's database that its next writes can replace, all from one transaction.
///
/// A plain copy of such a file is damaged, because bbolt reuses pages while it is read. But between two compactions
/// etcd only appends to the bucket `key`, which changes only the pages on the way to its last record. So a copy of the
/// file with these pages written over it is the database of this transaction. The file is read without any lock.
package struct DatabaseMoment {
    /// The bytes to write over a later copy, by their offset.
    package private(set) var pages: [Int: [UInt8]] = [:]
    /// The size of the database in bytes.
    package let byteCount: Int

    private let transaction: UInt64
    private var compaction: Compaction = Compaction()

    /// Reads the pages from an open file; nil if etcd has committed a transaction meanwhile.
    package init?(of descriptor: Int32, path: String) throws(DatabaseError) {
        let file: DatabaseFile = try Self.open(descriptor, path)
        (transaction, byteCount) = (file.meta.transaction, Int(file.meta.pageCount) * file.pageSize)
        var failure: DatabaseError?
        do throws(DatabaseError) { try read(file) } catch { failure = error }
        guard try Self.open(descriptor, path).meta.transaction == transaction else { return nil }
        if let failure { throw failure }
    }

    /// Whether a compaction is unfinished, which can change any page.
    package var isCompacting: Bool { compaction.scheduled > compaction.finished }

    /// Whether all other pages have stayed the same until a later moment of the same file.
    package func lasts(until later: DatabaseMoment) -> Bool {
        later.transaction == transaction || !isCompacting && later.compaction.latest == compaction.latest
    }

    private static func open(_ descriptor: Int32, _ path: String) throws(DatabaseError) -> DatabaseFile {
        let place: String = "/proc/self/fd/\(descriptor)"
        // The file can grow between the reads of its size and of its meta pages.
        if let file = try? DatabaseFile(path: place, isLockIgnored: true, name: path) { return file }
        return try DatabaseFile(path: place, isLockIgnored: true, name: path)
    }

    private mutating func read(_ file: DatabaseFile) throws(DatabaseError) {
        let reader: PageReader = file.makeReader()
        var (tree, ignored) = (BucketTree(reader: reader), DatabaseSummary())
        pages[0] = Array(try reader.bytes(at: 0, count: 2 * file.pageSize))
        let buckets: [String: BucketRoot] = try file.etcdBuckets(&tree)
        compaction = try file.readSystemBuckets(buckets.filter { $0.key == "meta" }, &tree, into: &ignored)
        var pending: [(id: UInt64, isAppended: Bool)] = [(file.meta.root, false)]
        if file.meta.freelist != DatabaseMeta.noFreelist { pending.append((file.meta.freelist, false)) }
        for case (let name, .tree(let id)) in buckets { pending.append((id, name == "key")) }
        while let (id, isAppended) = pending.popLast() {
            let page: Page = try reader.page(id)
            guard pages.updateValue(Array(page.bytes), forKey: Int(id) * file.pageSize) == nil else {
                throw reader.damage(id, "two other pages refer to the page")
            }
            guard page.header.kind == .branch else { continue }
            var children: [UInt64] = []
            try page.forEachEntry(fault: { reader.damage(id, $0) }, { children.append($0.element.child) })
            pending += children.suffix(isAppended ? 1 : .max).map { ($0, isAppended) }
        }
    }
}

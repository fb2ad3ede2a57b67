/// Writes a bucket from entries in key order, as a B+ tree, page by page.
///
/// Leaf pages are written when they are full. Above them there is one open branch page for each level, so a bucket of
/// any size needs only a few pages of memory. bbolt changes its trees and leaves free space in pages. These pages never
/// change, so they are filled completely.
struct BucketWriter {
    private let output: PageOutput
    private var leaf = PageNode(isLeaf: true)
    private var branches: [PageNode] = []
    /// The last key; bbolt has no empty keys.
    private var last: [UInt8] = []

    init(_ output: PageOutput) {
        self.output = output
    }

    /// Continues a verified tree of the same file: only the pages on the way to its last key are written again.
    init(_ output: PageOutput, continuing root: UInt64, of reader: PageReader) throws(DatabaseError) {
        self.output = output
        var page = try reader.page(root)
        let fault = { (detail: String) in reader.damage(root, detail) }
        while page.header.kind == .branch {
            var branch = PageNode(isLeaf: false)
            try page.forEachEntry(fault: fault) { (entry) throws(DatabaseError) in
                branch.add(Array(entry.key), child: entry.element.child)
            }
            guard !branch.elements.isEmpty else { throw fault("a page of the tree is empty") }
            page = try reader.page(branch.removeLastChild().page)
            branches.insert(branch, at: 0)
        }
        try page.forEachEntry(fault: fault) { (entry) throws(DatabaseError) in try add(entry.key, entry.value) }
    }

    /// Adds an entry.
    ///
    /// Its key must come after all earlier keys.
    mutating func add(
        _ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer, isBucket: Bool = false
    ) throws(DatabaseError) {
        guard last.isEmpty || last.withUnsafeBytes({ $0.precedes(key) }) else {
            throw DatabaseError(.damaged, path: output.path, "the entries to write are not in key order")
        }
        if !leaf.hasRoom(for: key.count + value.count, pageSize: output.pageSize) { try flushLeaf() }
        leaf.add(key, value, isBucket: isBucket)
        last.removeAll(keepingCapacity: true)
        last.append(contentsOf: key)
    }

    mutating func add(_ key: [UInt8], _ value: [UInt8], isBucket: Bool = false) throws(DatabaseError) {
        try key.span.withUnsafeBytes { (key) throws(DatabaseError) in
            try value.span.withUnsafeBytes { (value) throws(DatabaseError) in
                try add(key, value, isBucket: isBucket)
            }
        }
    }

    /// Writes the remaining pages and returns the number of the root page.
    mutating func finish() throws(DatabaseError) -> UInt64 {
        guard !branches.isEmpty else { return try output.write(leaf) }
        if !leaf.elements.isEmpty { try flushLeaf() }
        var level = 0
        while true {
            let branch = branches[level]
            let isTop = level + 1 == branches.count
            // A single page needs no parent page.
            if isTop, branch.elements.count == 1 { return branch.elements[0].child }
            if isTop { return try output.write(branch) }
            try flushBranch(level)
            level += 1
        }
    }

    private mutating func flushLeaf() throws(DatabaseError) {
        let key = leaf.firstKey
        let page = try output.write(leaf)
        leaf.removeAll()
        try add(key, page, level: 0)
    }

    private mutating func flushBranch(_ level: Int) throws(DatabaseError) {
        guard !branches[level].elements.isEmpty else { return }
        let key = branches[level].firstKey
        let page = try output.write(branches[level])
        branches[level].removeAll()
        try add(key, page, level: level + 1)
    }

    private mutating func add(_ key: [UInt8], _ page: UInt64, level: Int) throws(DatabaseError) {
        if level == branches.count { branches.append(PageNode(isLeaf: false)) }
        if !branches[level].hasRoom(for: key.count, pageSize: output.pageSize), branches[level].elements.count > 2 {
            // bbolt panics when it merges a page that has no sibling, so the next branch begins with two children.
            let moved = branches[level].removeLastChild()
            try flushBranch(level)
            branches[level].add(moved.key, child: moved.page)
        }
        branches[level].add(key, child: page)
    }
}

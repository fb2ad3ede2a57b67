import Crypto
import Glibc
import System

/// Writes the pages of a database file in order, starting with page 2.
///
/// Pages 0 and 1 are written last.
///
/// A file that is not finished is deleted with this object.
final class PageOutput {
    let path: String
    let pageSize: Int
    /// The number of the next page.
    private(set) var next: UInt64 = 2

    private let descriptor: Int32
    private var buffer: [UInt8] = []
    private var offset: Int
    private var isFinished = false

    private static let flushSize = 1 << 20

    /// Creates the file, which must not exist.
    init(path: String, pageSize: Int = 4096) throws(DatabaseError) {
        descriptor = LinkGuard.open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        self.path = path
        self.pageSize = pageSize
        offset = 2 * pageSize
        guard descriptor >= 0 else { throw .unreadable(path: path, doing: "creating the file", errno: errno) }
        buffer.reserveCapacity(Self.flushSize + 16 * pageSize)
    }

    /// Continues after the last page of a database, which is at `path`.
    ///
    /// Pages that the new root does not reach become free. No process may use the file, because a crash damages it.
    init(appendingTo base: DatabaseFile, at path: String) throws(DatabaseError) {
        descriptor = LinkGuard.open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW)
        self.path = path
        pageSize = base.pageSize
        next = base.meta.pageCount
        offset = Int(next) * pageSize
        guard descriptor >= 0 else { throw .unreadable(path: path, doing: "opening the file", errno: errno) }
    }

    deinit {
        guard descriptor >= 0 else { return }
        if !isFinished { removeFile() }
        close(descriptor)
    }

    /// Writes a page with the necessary overflow pages and returns its number.
    func write(_ node: PageNode) throws(DatabaseError) -> UInt64 {
        let id = next
        let size = node.byteCount
        let pages = (size + pageSize - 1) / pageSize
        append(id)
        append(node.isLeaf ? UInt16(0x02) : 0x01)
        append(UInt16(node.elements.count))
        append(UInt32(pages - 1))
        var position = node.elements.count * PageElement.size
        for element in node.elements {
            if node.isLeaf {
                append(UInt32(element.isBucket ? 1 : 0))
                append(UInt32(position))
                append(UInt32(element.keySize))
                append(UInt32(element.valueSize))
            } else {
                append(UInt32(position))
                append(UInt32(element.keySize))
                append(element.child)
            }
            // The position is relative to the first byte of the element.
            position += element.keySize + element.valueSize - PageElement.size
        }
        buffer.append(contentsOf: node.data)
        buffer.append(contentsOf: repeatElement(0, count: pages * pageSize - size))
        next += UInt64(pages)
        if buffer.count >= Self.flushSize { try flush() }
        return id
    }

    /// Writes the list of buckets and both meta pages; a snapshot also gets the SHA-256 at its end.
    ///
    /// - Returns: the SHA-256 of the whole file, including the trailer; nothing if it is no snapshot.
    func finish(buckets: [String: BucketRoot], isSnapshot: Bool) throws(DatabaseError) -> [UInt8] {
        var list = BucketWriter(self)
        for (name, root) in buckets.sorted(by: { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }) {
            let (page, content): (UInt64, [UInt8]) =
                switch root {
                case .tree(let page): (page, [])
                case .inline(_, let bytes): (0, bytes)
                }
            // The root page is followed by a sequence number, which etcd does not use.
            let head = withUnsafeBytes(of: page.littleEndian) { Array($0) } + [UInt8](repeating: 0, count: 8)
            try list.add(Array(name.utf8), head + content, isBucket: true)
        }
        let root = try list.finish()
        try flush()
        guard ftruncate(descriptor, off_t(offset)) == 0 else {
            throw .unreadable(path: path, doing: "setting the size", errno: errno)
        }
        var metas: [UInt8] = []
        for number in 0..<UInt64(2) {
            let page = DatabaseMeta.page(number, pageSize: pageSize, root: root, pageCount: next)
            metas += page + [UInt8](repeating: 0, count: pageSize - page.count)
        }
        try write(metas, at: 0)
        isFinished = !isSnapshot
        return isSnapshot ? try appendChecksum() : []
    }

    /// Makes a snapshot of a file whose pages are complete, and returns the SHA-256 of the whole file.
    func appendChecksum() throws(DatabaseError) -> [UInt8] {
        var digest = SHA256()
        let part = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.flushSize, alignment: 16)
        defer { part.deallocate() }
        var done = 0
        while done < offset {
            let piece = UnsafeMutableRawBufferPointer(rebasing: part[0..<min(part.count, offset - done)])
            try PageReader.fill(piece, from: descriptor, at: done, path: path)
            digest.update(UnsafeRawBufferPointer(piece))
            done += piece.count
        }
        let trailer = digest.finalize()
        try write(trailer, at: offset)
        digest.update(trailer)
        isFinished = true
        return digest.finalize()
    }

    /// Deletes the file, unless another file has its path now.
    private func removeFile() {
        if File.isSame(descriptor, path) { LinkGuard.unlink(path) }
    }

    private func flush() throws(DatabaseError) {
        try write(buffer, at: offset)
        offset += buffer.count
        buffer.removeAll(keepingCapacity: true)
        if Task.isCancelled { throw DatabaseError(.cancelled, path: path, "writing was cancelled") }
    }

    private func write(_ bytes: [UInt8], at start: Int) throws(DatabaseError) {
        let code: Int32 = bytes.withUnsafeBytes { PacedWriting.write($0, to: descriptor, at: start) }
        guard code == 0 else { throw .unreadable(path: path, doing: "writing \(bytes.count) bytes", errno: code) }
    }

    private func append<Number: FixedWidthInteger>(_ number: Number) {
        withUnsafeBytes(of: number.littleEndian) { buffer.append(contentsOf: $0) }
    }
}

/// A page that is not written yet: a table of elements, followed by their keys and values.
struct PageNode {
    struct Element {
        var keySize: Int
        var valueSize = 0
        var isBucket = false
        var child: UInt64 = 0
    }

    let isLeaf: Bool
    private(set) var elements: [Element] = []
    private(set) var data: [UInt8] = []

    init(isLeaf: Bool) {
        self.isLeaf = isLeaf
    }

    /// The size of the page in bytes.
    var byteCount: Int { PageHeader.size + elements.count * PageElement.size + data.count }

    var firstKey: [UInt8] { elements.first.map { Array(data[0..<$0.keySize]) } ?? [] }

    /// Whether another entry fits.
    ///
    /// The first entry always fits, with overflow pages if necessary. A leaf also grows while more than a sixteenth of it
    /// would stay empty; otherwise values of a few kilobytes would need more of the quota than they do in etcd's own file.
    func hasRoom(for size: Int, pageSize: Int) -> Bool {
        guard !elements.isEmpty else { return true }
        let span: Int = isLeaf ? (byteCount + pageSize - 1) / pageSize * pageSize : pageSize
        let free: Int = span - byteCount
        return elements.count < 0xFFFE && (PageElement.size + size <= free || isLeaf && free > span / 16)
    }

    mutating func add(_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer, isBucket: Bool = false) {
        elements.append(Element(keySize: key.count, valueSize: value.count, isBucket: isBucket))
        data.append(contentsOf: key)
        data.append(contentsOf: value)
    }

    mutating func add(_ key: [UInt8], child: UInt64) {
        elements.append(Element(keySize: key.count, child: child))
        data.append(contentsOf: key)
    }

    mutating func removeLastChild() -> (key: [UInt8], page: UInt64) {
        let last = elements.removeLast()
        defer { data.removeLast(last.keySize) }
        return (Array(data.suffix(last.keySize)), last.child)
    }

    mutating func removeAll() {
        elements.removeAll(keepingCapacity: true)
        data.removeAll(keepingCapacity: true)
    }
}

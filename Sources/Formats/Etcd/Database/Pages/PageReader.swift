import Glibc
import System

/// Reads the pages of a database file through a small buffer.
///
/// The file is read with `pread` and not mapped. If a mapped file shrinks or its disk or network mount fails, SIGBUS
/// kills the whole process, but a read returns an error that can be reported. The memory use of a verification is also
/// constant for any file size. The buffer grows while pages are read in file order, and shrinks after a jump.
final class PageReader {
    let path: String
    let pageSize: Int
    /// The number of used pages in the database.
    ///
    /// Every page number must be lower.
    let pageCount: UInt64

    private let descriptor: Int32
    /// The places of the pages if the file is an outline.
    private let outline: OutlineIndex?
    private let smallestRead: Int
    private var window: UnsafeMutableRawBufferPointer
    private var start = 0
    private var end = 0
    private var stride: Int

    /// Larger reads leave the processor's cache before they are used, which makes copies several times slower.
    static let largestRead = 64 << 10

    /// Creates a reader for a file descriptor, which the caller keeps open.
    init(descriptor: Int32, path: String, pageSize: Int, pageCount: UInt64, outline: OutlineIndex?) {
        self.descriptor = descriptor
        self.path = path
        self.pageSize = pageSize
        self.pageCount = pageCount
        self.outline = outline
        smallestRead = outline == nil ? 16 << 10 : 2 << 10
        stride = smallestRead
        window = .allocate(byteCount: max(Self.largestRead, pageSize), alignment: 16)
    }

    deinit {
        window.deallocate()
    }

    /// Reads a page with all its overflow pages.
    ///
    /// It is valid until the next page is read.
    func page(_ id: UInt64) throws(DatabaseError) -> Page {
        guard id >= 2, id < pageCount else {
            throw damage(id, "the page does not exist: the database has pages 2 to \(pageCount - 1)")
        }
        var offset: Int = Int(id) * pageSize
        if let outline {
            let place: Range<Int> = outline.place(of: Int(id))
            guard !place.isEmpty else { throw damage(id, "the header of the page has another page number") }
            offset = place.lowerBound
            if outline.isAbridged(Int(id)) {
                let short: UnsafeRawBufferPointer = try bytes(at: offset, count: place.count)
                return Page(header: PageHeader(short), bytes: short, isAbridged: true)
            }
        }
        let header = PageHeader(try bytes(at: offset, count: pageSize))
        guard header.id == id else {
            throw damage(id, "the header of the page has the page number \(header.id)")
        }
        guard UInt64(header.overflow) < pageCount - id else {
            throw damage(id, "the page lists \(header.overflow) overflow pages, more than remain in the file")
        }
        let extent = try extent(of: header, at: offset)
        let span = (Int(header.overflow) + 1) * pageSize
        // bbolt allocates size / pageSize + 1 pages. Newer releases allocate one page less if the size is a multiple.
        // The size of a free list is always overestimated.
        guard extent <= span, extent + pageSize >= span || header.kind == .freelist else {
            throw damage(id, "the page has \(span) bytes, but its content needs \(extent)")
        }
        return Page(header: header, bytes: try bytes(at: offset, count: span))
    }

    /// The number of bytes in the content of a page, calculated from its last element.
    ///
    /// It is checked before the overflow pages are read, so that a damaged count cannot request gigabytes of memory.
    private func extent(of header: PageHeader, at offset: Int) throws(DatabaseError) -> Int {
        let count = Int(header.count)
        switch header.kind {
        case .leaf, .branch:
            guard count > 0 else { return PageHeader.size }
            let last = PageHeader.size + (count - 1) * PageElement.size
            guard last + PageElement.size <= (Int(header.overflow) + 1) * pageSize else {
                throw damage(header.id, "the page lists \(count) elements, more than it can contain")
            }
            let element = PageElement(
                try bytes(at: offset + last, count: PageElement.size), isLeaf: header.kind == .leaf)
            return last + element.position + element.keySize + element.valueSize
        case .freelist:
            guard header.count == .max else { return PageHeader.size + count * 8 }
            let head = try bytes(at: offset + PageHeader.size, count: 8)
            let listed = head.loadUnaligned(as: UInt64.self).littleEndian
            guard listed < pageCount else {
                throw damage(
                    header.id, "the page lists \(listed) free pages, but the database has only \(pageCount) pages")
            }
            return PageHeader.size + 8 + Int(listed) * 8
        case nil:
            throw damage(header.id, "the page has the unknown kind \(header.flags)")
        }
    }

    /// The bytes at an offset of the file, valid until the next call.
    func bytes(at offset: Int, count: Int) throws(DatabaseError) -> UnsafeRawBufferPointer {
        if offset < start || offset + count > end {
            try refill(at: offset, count: count)
        }
        return UnsafeRawBufferPointer(rebasing: window[(offset - start)..<(offset - start + count)])
    }

    private func refill(at offset: Int, count: Int) throws(DatabaseError) {
        let isForward = offset >= start && offset <= end
        stride = isForward ? min(stride * 2, Self.largestRead) : smallestRead
        let limit = outline?.byteCount ?? Int(pageCount) * pageSize
        let wanted = min(max(count, stride), limit - offset)
        if wanted > window.count {
            window.deallocate()
            window = .allocate(byteCount: wanted, alignment: 16)
        }
        start = offset
        end = offset
        let target = UnsafeMutableRawBufferPointer(rebasing: window[0..<wanted])
        try Self.fill(target, from: descriptor, at: offset, path: path)
        end = offset + wanted
    }

    /// Fills the buffer with bytes from the file.
    static func fill(
        _ target: UnsafeMutableRawBufferPointer, from descriptor: Int32, at offset: Int, path: String
    ) throws(DatabaseError) {
        let done: Int
        do { done = try File.read(descriptor, path, into: target, at: offset) } catch {
            throw .unreadable(path: path, doing: "reading \(target.count) bytes at \(offset)", errno: error.code)
        }
        guard done == target.count else {
            throw DatabaseError(
                .damaged, path: path,
                "the file ends at byte \(offset + done), but \(target.count) bytes at \(offset) are needed")
        }
    }

    func damage(_ page: UInt64?, _ detail: String) -> DatabaseError {
        DatabaseError(.damaged, path: path, page: page, detail)
    }
}

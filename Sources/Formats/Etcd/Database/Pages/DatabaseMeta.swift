import Model
import Crypto

/// The content of a meta page: the root of the tree and the number of used pages.
///
/// bbolt has two meta pages, 0 and 1, and writes them alternately, so that one is still valid after an incomplete
/// write. Both contain their own checksum. Data pages have none.
struct DatabaseMeta: Equatable {
    /// The number of bytes from the start of a meta page to the end of its checksum.
    static let size = 80

    let pageSize: Int
    let root: UInt64
    let freelist: UInt64
    /// The number of used pages, which is also the number of the first page that was never used.
    let pageCount: UInt64
    let transaction: UInt64

    /// The value if no free list is stored, which is the case for etcd on Linux.
    static let noFreelist = UInt64.max

    /// The reason why a meta page is not valid, as a clause.
    struct Flaw: Error {
        let isForeign: Bool
        let detail: String
    }

    /// Reads and checks a meta page from at least `size` bytes.
    ///
    /// Its header must contain its number, 0 or 1.
    init(_ bytes: UnsafeRawBufferPointer, number: UInt64) throws(Flaw) {
        func word(_ offset: Int) -> UInt32 { bytes.loadUnaligned(fromByteOffset: offset, as: UInt32.self).littleEndian }
        func long(_ offset: Int) -> UInt64 { bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self).littleEndian }
        guard word(16) == 0xED0C_DAED else {
            throw Flaw(isForeign: true, detail: "meta page \(number) does not start with bbolt's magic number")
        }
        guard word(20) == 2 else {
            throw Flaw(
                isForeign: true, detail: "meta page \(number) has format \(word(20)), but only format 2 is supported")
        }
        let checksum = Self.fnv1a(UnsafeRawBufferPointer(rebasing: bytes[16..<72]))
        guard long(72) == checksum else {
            throw Flaw(isForeign: false, detail: "the checksum of meta page \(number) is wrong")
        }
        let header = PageHeader(bytes)
        guard header.id == number, header.flags == 0x04 else {
            throw Flaw(isForeign: false, detail: "meta page \(number) has the header of page \(header.id)")
        }
        pageSize = Int(word(24))
        root = long(32)
        freelist = long(48)
        pageCount = long(56)
        transaction = long(64)
        guard pageSize >= 1024, pageSize <= 1 << 16, pageSize & (pageSize - 1) == 0 else {
            throw Flaw(isForeign: false, detail: "meta page \(number) has the impossible page size \(pageSize)")
        }
        guard pageCount >= 3, pageCount < 1 << 44 else {
            throw Flaw(isForeign: false, detail: "meta page \(number) has the impossible page count \(pageCount)")
        }
    }

    /// The valid meta page with the latest transaction.
    ///
    /// A snapshot has two valid meta pages that were written together. In the file of a member a crash may have damaged
    /// one.
    static func newest(
        in descriptor: Int32, path: String, byteCount: Int
    ) throws(DatabaseError) -> DatabaseMeta {
        guard byteCount >= 4 * 1024 else {
            throw DatabaseError(.notADatabase, path: path, "the file has only \(byteCount) bytes")
        }
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: DatabaseMeta.size, alignment: 16)
        defer { buffer.deallocate() }
        try PageReader.fill(buffer, from: descriptor, at: 0, path: path)
        let isSnapshot = byteCount % 512 == SHA256.byteCount
        var first: DatabaseMeta?
        var flaw: Flaw?
        do throws(Flaw) {
            first = try DatabaseMeta(UnsafeRawBufferPointer(buffer), number: 0)
        } catch {
            flaw = error
        }
        // The position of the second page depends on the page size, which is unknown if the first page is damaged.
        let sizes = first.map { [$0.pageSize] } ?? (10...16).map { 1 << $0 }
        var second: DatabaseMeta?
        for size in sizes where second == nil && size + DatabaseMeta.size <= byteCount {
            try PageReader.fill(buffer, from: descriptor, at: size, path: path)
            do throws(Flaw) {
                second = try DatabaseMeta(UnsafeRawBufferPointer(buffer), number: 1)
            } catch {
                flaw = flaw ?? error
            }
        }
        let metas = [first, second].compactMap(\.self)
        if let flaw, isSnapshot || metas.isEmpty {
            let isForeign = flaw.isForeign && metas.isEmpty
            throw DatabaseError(isForeign ? .notADatabase : .damaged, path: path, page: nil, flaw.detail)
        }
        guard let newest = metas.max(by: { $0.transaction < $1.transaction }) else {
            throw DatabaseError(.notADatabase, path: path, "the file has no valid meta page")
        }
        if isSnapshot, metas.contains(where: { $0.pageCount != newest.pageCount || $0.root != newest.root }) {
            throw DatabaseError(.damaged, path: path, "the two meta pages do not describe the same snapshot")
        }
        return newest
    }

    /// Creates a meta page up to the end of its checksum, without a free list.
    ///
    /// Page 1 belongs to the later transaction.
    static func page(_ number: UInt64, pageSize: Int, root: UInt64, pageCount: UInt64) -> [UInt8] {
        var bytes: [UInt8] = []
        func append<Number: FixedWidthInteger>(_ number: Number) {
            withUnsafeBytes(of: number.littleEndian) { bytes.append(contentsOf: $0) }
        }
        append(number)
        append(UInt16(0x04))
        append(UInt16(0))
        append(UInt32(0))
        append(UInt32(0xED0C_DAED))
        append(UInt32(2))
        append(UInt32(pageSize))
        append(UInt32(0))
        append(root)
        append(UInt64(0))
        append(noFreelist)
        append(pageCount)
        append(1 + number)
        append(bytes.span.withUnsafeBytes { fnv1a(UnsafeRawBufferPointer(rebasing: $0[16...])) })
        return bytes
    }

    /// The 64-bit FNV-1a hash, which bbolt uses as the checksum of its meta pages.
    private static func fnv1a(_ bytes: UnsafeRawBufferPointer) -> UInt64 {
        StableHash(bytes).value
    }
}

import Model
internal import Crypto

/// A database file of etcd without keys, from which a restore tool makes a write-ahead log.
///
/// The format comes from bbolt `page.go` and `db.go`: two meta pages, an empty list of free pages, and a root with
/// the empty bucket `meta`, which etcd 3.5 expects.
package enum EmptyDatabase {
    private static let pageSize = 4_096

    /// The bytes of the file, without the SHA-256 of a snapshot.
    static var bytes: [UInt8] { file(buckets: ["meta"]) }

    /// The bytes of a snapshot, from which a cluster without data is created.
    package static var snapshot: [UInt8] {
        let database = file(buckets: ["key", "lease", "meta"])
        return database + SHA256.hash(database)
    }

    private static func file(buckets: [String]) -> [UInt8] {
        page(0, flags: 0x04, meta(transaction: 0)) + page(1, flags: 0x04, meta(transaction: 1))
            + page(2, flags: 0x10, []) + page(3, flags: 0x02, count: UInt16(buckets.count), elements(of: buckets))
    }

    /// The elements of the buckets with their positions, and then the name and an empty page of each.
    private static func elements(of buckets: [String]) -> [UInt8] {
        let content = [0, 0].flatMap { littleEndian($0 as UInt64) } + header(0, flags: 0x02, count: 0)
        var (elements, entries): ([UInt8], [UInt8]) = ([], [])
        for (index, name) in buckets.enumerated() {
            let position = 16 * (buckets.count - index) + entries.count
            elements += [1, position, name.utf8.count, content.count].flatMap { littleEndian(UInt32($0)) }
            entries += Array(name.utf8) + content
        }
        return elements + entries
    }

    /// A page header, which ends with the number of overflow pages.
    private static func header(_ number: UInt64, flags: UInt16, count: UInt16) -> [UInt8] {
        littleEndian(number) + littleEndian(flags) + littleEndian(count) + littleEndian(UInt32(0))
    }

    private static func page(_ number: UInt64, flags: UInt16, count: UInt16 = 0, _ content: [UInt8]) -> [UInt8] {
        let page = header(number, flags: flags, count: count) + content
        return page + [UInt8](repeating: 0, count: pageSize - page.count)
    }

    private static func meta(transaction: UInt64) -> [UInt8] {
        let (root, free, pageCount) = (UInt64(3), UInt64(2), UInt64(4))
        let format = [0xED0C_DAED, 2, UInt32(pageSize), 0].flatMap { littleEndian($0) }
        let meta = format + [root, 0, free, pageCount, transaction].flatMap { littleEndian($0) }
        let checksum = StableHash(meta).value
        return meta + littleEndian(checksum)
    }

    private static func littleEndian<Number: FixedWidthInteger>(_ number: Number) -> [UInt8] {
        withUnsafeBytes(of: number.littleEndian) { Array($0) }
    }
}

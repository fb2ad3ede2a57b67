package import Model

/// The database size at which a member rejects writes, and what it means for a restored file.
package struct DatabaseQuota: Sendable, Equatable {
    /// etcd's quota without `--quota-backend-bytes`.
    package static let standard: DatabaseQuota = DatabaseQuota(.gibibytes(2))

    package let size: ByteCount

    package init(_ size: ByteCount) { self.size = size }

    /// Reads the flags of a member; nil if they switch the quota off.
    package init?(flags: [String: String]) {
        let given: Int64 = MemberNumbers.quota(flags["quota-backend-bytes"].flatMap { Int64($0) } ?? 0)
        guard given >= 0 else { return nil }
        self = given == 0 ? .standard : DatabaseQuota(ByteCount(given))
    }

    /// Whether a file of this size leaves a tenth of the quota free, so that it may keep its history.
    package func hasRoom(for bytes: Int64) -> Bool { bytes <= size.bytes / 10 * 9 }

    /// Whether a member takes a write with a file of this size; the restore and the start of etcd add some pages.
    package func takesWrite(at bytes: Int64) -> Bool { bytes < size.bytes - min(256 << 10, size.bytes / 16) }

    /// Why a member cannot serve a file that has only live data; nil if it takes a write.
    package func obstacle(at bytes: Int64) -> String? {
        guard !takesWrite(at: bytes) else { return nil }
        return "the live data needs \(ByteCount(bytes).rounded), so etcd rejects all writes with the quota of \(size)"
    }

    /// A quota under which data of this size can double, in whole mebibytes.
    package static func suggested(for bytes: Int64) -> ByteCount { ByteCount(((2 * bytes) >> 20 + 1) << 20) }
}

import Crypto

/// The form of a file that a person offers as a snapshot, from its first bytes and its name.
enum FileForm: Equatable {
    /// A plain database, or bytes that no other form explains.
    case database
    /// Encrypted by Lodestone.
    case sealed
    case zstd
    /// Compressed with gzip or zlib.
    case deflated
    case zip
    /// A form that cannot be read, as a noun with its article, and the remedy.
    case unsupported(String, remedy: String)

    /// The number of bytes at the start of a file that show its form.
    static let headLength = 512

    init(head: [UInt8], name: String) {
        let text = String(decoding: head, as: UTF8.self)
        if head.starts(with: SealedHeader.magic) {
            self = .sealed
        } else if head.starts(with: ZstdDecompressor.magic) {
            self = .zstd
        } else if head.starts(with: [0x50, 0x4B, 3, 4]) || head.starts(with: [0x50, 0x4B, 5, 6]) {
            self = .zip
        } else if head.starts(with: [0x1F, 0x8B]) || Self.isZlib(head) {
            self = .deflated
        } else if let known = Self.packed(head) ?? Self.encrypted(head, text) ?? Self.foreign(head, text, name) {
            self = known
        } else {
            self = .database
        }
    }

    /// Whether the bytes begin with a zlib header (RFC 1950): method 8, and a check value.
    private static func isZlib(_ head: [UInt8]) -> Bool {
        head.count > 2 && head[0] == 0x78 && (Int(head[0]) << 8 | Int(head[1])) % 31 == 0
    }

    private static func packed(_ head: [UInt8]) -> FileForm? {
        let programs: [(magic: [UInt8], name: String, command: String)] = [
            ([0xFD, 0x37, 0x7A, 0x58, 0x5A, 0], "an xz file", "xz --decompress"),
            (Array("BZh".utf8), "a bzip2 file", "bzip2 --decompress"),
            ([0x04, 0x22, 0x4D, 0x18], "an lz4 file", "lz4 --decompress"),
            ([0xFF, 0x06, 0, 0, 0x73, 0x4E, 0x61, 0x50, 0x70, 0x59], "a snappy file", "snzip --decompress"),
            ([0x1F, 0x9D], "a file of the program compress", "gzip --decompress"),
            ([0x37, 0x7A, 0xBC, 0xAF, 0x27, 0x1C], "a 7z archive", "7z x"),
            (Array("Rar!".utf8), "a rar archive", "unrar x"),
        ]
        if let found = programs.first(where: { head.starts(with: $0.magic) }) {
            return .unsupported(found.name, remedy: "unpack it with `\(found.command)`, and use the unpacked file")
        }
        guard head.dropFirst(257).starts(with: Array("ustar".utf8)) else { return nil }
        return .unsupported("a tar archive", remedy: "unpack it with `tar -xf`, and use the snapshot in it")
    }

    private static func encrypted(_ head: [UInt8], _ text: String) -> FileForm? {
        let programs = [
            ("age-encryption.org/", "age"), ("-----BEGIN AGE ENCRYPTED", "age"), ("-----BEGIN PGP MESSAGE", "GnuPG"),
            ("Salted__", "openssl enc"), ("$ANSIBLE_VAULT", "ansible-vault"),
        ]
        // An OpenPGP message begins with the packet of its encrypted session key (RFC 4880, 4.2 and 5.1).
        let isPGP = [0x84, 0x85, 0x8C, 0xC1].contains(head.first) && head.prefix(8).dropFirst().contains(3)
        guard let program = programs.first(where: { text.hasPrefix($0.0) })?.1 ?? (isPGP ? "GnuPG" : nil) else {
            return nil
        }
        return .unsupported("a file encrypted with \(program)", remedy: "decrypt it, and use the decrypted file")
    }

    private static func foreign(_ head: [UInt8], _ text: String, _ name: String) -> FileForm? {
        let another = "use a file written by `etcdctl snapshot save`"
        guard !head.isEmpty else { return .unsupported("an empty file", remedy: another) }
        if name.hasSuffix(".lzw") {
            return .unsupported("a file compressed with LZW", remedy: "configure gzip there, and take a new snapshot")
        }
        if text.hasPrefix("[{\"etcdEvent\"") || name.hasPrefix("Incr-") {
            return .unsupported(
                "an incremental snapshot of etcd-backup-restore, which contains only changes",
                remedy: "use the file whose name begins with Full-")
        }
        if text.hasPrefix("SQLite format 3") {
            return .unsupported("an SQLite database, which k3s uses without etcd", remedy: another)
        }
        if name.hasSuffix(".wal") || name.hasSuffix(".snap") {
            return .unsupported(
                "a raft file of a member, which does not contain the keys",
                remedy: "use the member's file member/snap/db, or a file written by `etcdctl snapshot save`")
        }
        let start = text.drop { $0.isWhitespace || $0 == "\u{FEFF}" }.prefix(16).lowercased()
        if ["<!doctype", "<html", "<?xml", "<error"].contains(where: { start.hasPrefix($0) }) {
            return .unsupported(
                "a web page or an XML message, probably the error of a download", remedy: "download the snapshot again")
        }
        let isText = head.allSatisfy { $0 >= 0x20 && $0 != 0x7F || (0x09...0x0D).contains($0) }
        return isText ? .unsupported("a text file", remedy: another) : nil
    }
}

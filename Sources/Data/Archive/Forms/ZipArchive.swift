import Transport

/// Unpacks the snapshot from a zip archive, as k3s and rancher write it (PKWARE, APPNOTE.TXT).
///
/// We do not use libarchive. The shared library loads 36 MB of ICU, which adds 2 ms to each start. The static zip
/// reader needs liblzma and libbz2, and would get no security updates from the system.
struct ZipArchive {
    private struct Entry {
        var name: String
        var flags: Int
        var method: Int
        var checksum: Int
        var packedSize: Int
        var size: Int
        /// The offset of its local header.
        var offset: Int

        /// Whether the entry is a directory, or a file that macOS adds to every archive.
        var isIncidental: Bool {
            let last = name.split(separator: "/").last ?? ""
            return name.hasSuffix("/") || name.hasPrefix("__MACOSX/") || last.hasPrefix("._") || last == ".DS_Store"
        }
    }

    /// The maximum size of the list of files.
    ///
    /// An archive of a snapshot has one entry, and the list needs about 100 bytes for each.
    private static let listLimit = 1 << 20

    private let reader: FileReader
    private let byteCount: Int
    private let subject: String

    /// Opens the archive at `path`, which messages name `subject`.
    init(path: String, subject: String) throws(ArchiveError) {
        reader = try FileReader(path: path, subject: subject)
        byteCount = try reader.byteCount()
        self.subject = subject
    }

    /// Writes the content of the only file in the archive to `output`.
    ///
    /// - Throws: `ArchiveError`; what `output` throws.
    func unpack(_ output: @escaping (UnsafeRawBufferPointer) throws -> Void) throws {
        let entry = try soleEntry()
        guard entry.flags & 1 == 0 else {
            throw unsupported("a zip archive with a password", "unpack it with `unzip`, and use the snapshot in it")
        }
        guard entry.method == 0 || entry.method == 8 else {
            throw unsupported(
                "a zip archive with the compression method \(entry.method)",
                "unpack it with `unzip` or `7z x`, and use the snapshot in it")
        }
        let header = try bytes(at: entry.offset, 30)
        guard Self.number(header, 0, 4) == 0x0403_4B50 else { throw damaged("the header of \(entry.name) is missing") }
        var position = entry.offset + 30 + Self.number(header, 26, 2) + Self.number(header, 28, 2)
        let end = position + entry.packedSize
        guard end <= byteCount else { throw damaged("it ends before the end of \(entry.name)") }
        var written = 0
        let counted = { (bytes: UnsafeRawBufferPointer) in
            written += bytes.count
            try output(bytes)
        }
        let inflater = entry.method == 8 ? Inflater(isRaw: true, output: counted) : nil
        while position < end {
            let piece = try bytes(at: position, min(1 << 20, end - position))
            position += piece.count
            try piece.withUnsafeBytes { bytes in
                if let inflater { try inflater.write(bytes) } else { try counted(bytes) }
            }
            try Task.checkCancellation()
        }
        try inflater?.finish()
        guard written == entry.size, inflater.map({ Int($0.checksum) == entry.checksum }) ?? true else {
            throw damaged("the content of \(entry.name) does not match the size and checksum in the archive")
        }
    }

    private func soleEntry() throws(ArchiveError) -> Entry {
        let files = try entries().filter { !$0.isIncidental }
        guard let first = files.first else { throw unsupported("a zip archive without a file", "use another file") }
        guard files.count == 1 else {
            let names = files.prefix(4).map(\.name).joined(separator: ", ") + (files.count > 4 ? ", ..." : "")
            throw unsupported(
                "a zip archive with \(files.count) files (\(names))", "unpack it, and use the snapshot in it")
        }
        return first
    }

    /// Reads the list of files at the end of the archive.
    private func entries() throws(ArchiveError) -> [Entry] {
        // A comment of at most 64 KiB can follow the end record.
        let start = max(0, byteCount - 22 - 0xFFFF)
        let tail = try bytes(at: start, byteCount - start)
        let candidates = stride(from: tail.count - 22, through: 0, by: -1)
        guard let end = candidates.first(where: { Self.number(tail, $0, 4) == 0x0605_4B50 }) else {
            throw damaged("it is incomplete: its list of files is missing")
        }
        var (size, offset) = (Self.number(tail, end + 12, 4), Self.number(tail, end + 16, 4))
        // Archives with files above 4 GiB have a second end record, and its position just before the first one.
        if end >= 20, Self.number(tail, end - 20, 4) == 0x0706_4B50 {
            let large = try bytes(at: Self.number(tail, end - 12, 8), 56)
            (size, offset) = (Self.number(large, 40, 8), Self.number(large, 48, 8))
        }
        guard size <= Self.listLimit else {
            throw unsupported("a zip archive with thousands of files", "unpack it, and use the snapshot in it")
        }
        let list = try bytes(at: offset, size)
        var entries: [Entry] = []
        var position = 0
        while position + 46 <= list.count, Self.number(list, position, 4) == 0x0201_4B50 {
            let lengths = [28, 30, 32].map { Self.number(list, position + $0, 2) }
            let next = position + 46 + lengths.reduce(0, +)
            guard next <= list.count else { break }
            let extra = position + 46 + lengths[0]
            entries.append(entry(list, position, name: 46..<46 + lengths[0], extra: extra..<extra + lengths[1]))
            position = next
        }
        return entries
    }

    private func entry(_ list: [UInt8], _ start: Int, name: Range<Int>, extra: Range<Int>) -> Entry {
        func field(_ offset: Int, _ count: Int) -> Int { Self.number(list, start + offset, count) }
        var entry = Entry(
            name: String(decoding: list[(start + name.lowerBound)..<(start + name.upperBound)], as: UTF8.self),
            flags: field(8, 2), method: field(10, 2), checksum: field(16, 4), packedSize: field(20, 4),
            size: field(24, 4), offset: field(42, 4))
        // Values that need more than 32 bits are in the extra field with the ID 1, in this order.
        var position = extra.lowerBound
        while position + 4 <= extra.upperBound {
            let (id, count) = (Self.number(list, position, 2), Self.number(list, position + 2, 2))
            position += 4
            if id == 1 {
                var value = position
                for field in [\Entry.size, \Entry.packedSize, \Entry.offset]
                where entry[keyPath: field] == 0xFFFF_FFFF && value + 8 <= min(position + count, extra.upperBound) {
                    entry[keyPath: field] = Self.number(list, value, 8)
                    value += 8
                }
            }
            position += count
        }
        return entry
    }

    private func bytes(at offset: Int, _ count: Int) throws(ArchiveError) -> [UInt8] {
        guard offset >= 0, count >= 0, offset <= byteCount - count else {
            throw damaged("it is incomplete: a part of it is missing")
        }
        return try reader.bytes(at: offset, count)
    }

    /// A little-endian number of up to 8 bytes; a value that is too large for a file becomes negative or huge, and is
    /// then rejected as an offset.
    private static func number(_ bytes: [UInt8], _ offset: Int, _ count: Int) -> Int {
        bytes[offset..<offset + count].reversed().reduce(0) { $0 << 8 | Int($1) }
    }

    private func damaged(_ detail: String) -> ArchiveError { ArchiveError(.contradiction, subject, detail) }

    private func unsupported(_ what: String, _ remedy: String) -> ArchiveError {
        ArchiveError(.unsupportedForm, subject, "this is \(what)", remedy: remedy)
    }
}

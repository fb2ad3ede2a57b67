import Model

/// Reads a tar stream in pieces: ustar (POSIX.1-1988), with the long names of GNU tar and of pax.
///
/// It creates no file, so the names in an archive decide nothing but what its caller does with them.
///
/// We do not use libarchive. The shared library loads 36 MB of ICU, which adds 2 ms to each start. A static one would
/// get no security updates from the system.
struct TarReader {
    /// The header of a file, a directory or a link.
    struct Entry: Equatable {
        enum Kind: Equatable {
            case file, directory, other
            case symbolicLink(String)
            case hardLink(String)
        }

        var path: String
        var kind: Kind
    }

    /// What the next bytes of the stream are.
    enum Part {
        case entry(Entry)
        /// A piece of the last entry's content.
        case content(UnsafeRawBufferPointer)
    }

    private static let blockSize: Int = 512
    /// The size limit of a long name and of a pax header.
    private static let extensionLimit: Int = 64 << 10

    private var header: [UInt8] = []
    /// The bytes of content that are still to come, and those that then fill the block.
    private var rest: (content: Int, padding: Int) = (0, 0)
    /// The type and the content of a header that extends the next one.
    private var extending: (type: Character, bytes: [UInt8])?
    /// What such headers have said, by the keywords of pax.
    private var overrides: [String: String] = [:]
    /// Whether the empty block at the end was read.
    private(set) var isAtEnd: Bool = false

    /// Reads the next bytes.
    ///
    /// - Throws: `ReleaseProblem` if they are no tar stream; the errors of `take`.
    mutating func read(_ bytes: UnsafeRawBufferPointer, _ take: (Part) throws -> Void) throws {
        var position = 0
        func next(_ count: Int) -> UnsafeRawBufferPointer {
            let piece = UnsafeRawBufferPointer(rebasing: bytes[position...].prefix(count))
            position += piece.count
            return piece
        }
        while position < bytes.count, !isAtEnd {
            if rest.content > 0 {
                let piece = next(rest.content)
                rest.content -= piece.count
                if extending == nil { try take(.content(piece)) } else { extending?.bytes += piece }
            } else if rest.padding > 0 {
                rest.padding -= next(rest.padding).count
            } else {
                header += next(Self.blockSize - header.count)
                guard header.count == Self.blockSize else { continue }
                if let entry = try readHeader() { try take(.entry(entry)) }
                header = []
            }
        }
    }

    private mutating func readHeader() throws(ReleaseProblem) -> Entry? {
        try applyExtension()
        isAtEnd = header == [UInt8](repeating: 0, count: Self.blockSize)
        guard !isAtEnd else { return nil }
        // The checksum counts its own field as spaces.
        let sum = header.reduce(8 * 32) { $0 + Int($1) } - header[148..<156].reduce(0) { $0 + Int($1) }
        guard number(148..<156) == sum, var size = number(124..<136) else { throw Self.damaged }
        let type = Character(Unicode.Scalar(header[156]))
        if "LKxg".contains(type) {
            guard size <= Self.extensionLimit else { throw Self.damaged }
            (extending, rest) = ((type, []), (size, -size & (Self.blockSize - 1)))
            return nil
        }
        if let text = overrides["size"] {
            guard let given = Int(text), given >= 0 else { throw Self.damaged }
            size = given
        }
        // GNU tar has other fields in the place of the prefix.
        let prefix = text(257..<263) == "ustar" ? text(345..<500) : ""
        let path = overrides["path"] ?? (prefix.isEmpty ? "" : "\(prefix)/") + text(0..<100)
        let target = overrides["linkpath"] ?? text(157..<257)
        (overrides, rest) = ([:], (size, -size & (Self.blockSize - 1)))
        switch type {
        case "0", "\0": return Entry(path: path, kind: .file)
        case "1": return Entry(path: path, kind: .hardLink(target))
        case "2": return Entry(path: path, kind: .symbolicLink(target))
        case "5": return Entry(path: path, kind: .directory)
        default: return Entry(path: path, kind: .other)
        }
    }

    private mutating func applyExtension() throws(ReleaseProblem) {
        guard let (type, bytes) = extending else { return }
        extending = nil
        guard type == "x" || type == "g" else {
            overrides[type == "L" ? "path" : "linkpath"] = String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            return
        }
        // Each record is "LENGTH KEYWORD=VALUE\n".
        var records = bytes[...]
        while !records.isEmpty {
            let digits = records.prefix { $0 != UInt8(ascii: " ") }
            guard let length = Int(String(decoding: digits, as: UTF8.self)), length > digits.count + 1,
                length <= records.count
            else { throw Self.damaged }
            let parts = records.prefix(length).dropFirst(digits.count + 1).dropLast()
                .split(separator: UInt8(ascii: "="), maxSplits: 1).map { String(decoding: $0, as: UTF8.self) }
            if parts.count == 2, ["path", "linkpath", "size"].contains(parts[0]) { overrides[parts[0]] = parts[1] }
            records = records.dropFirst(length)
        }
    }

    private func text(_ field: Range<Int>) -> String {
        String(decoding: header[field].prefix { $0 != 0 }, as: UTF8.self)
    }

    private func number(_ field: Range<Int>) -> Int? {
        UInt(text(field).filter { $0 != " " }, radix: 8).flatMap { Int(exactly: $0) }
    }

    private static let damaged: ReleaseProblem = ReleaseProblem("its content is no tar archive, or is damaged")
}

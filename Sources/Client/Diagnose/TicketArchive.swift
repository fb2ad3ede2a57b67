import Model

/// The files for a ticket, and the list of what could not be collected.
struct TicketArchive: Sendable {
    /// A file, or the reason why it is missing.
    struct Entry: Sendable {
        /// The path below the archive's directory, in ASCII.
        let path: String
        /// The content; nil if the file is missing.
        let bytes: [UInt8]?
        /// What the file contains, or why it is missing.
        let note: String

        init(_ path: String, _ note: String, bytes: [UInt8]) {
            (self.path, self.note, self.bytes) = (path, note, bytes)
        }

        /// Creates the entry of a missing file.
        init(missing path: String, because reason: String) {
            (self.path, note, bytes) = (path, Redaction.text(reason).inert, nil)
        }

        /// Creates an entry from a file's content, or from the error that prevents it.
        init(_ path: String, _ note: String, reading read: () async throws -> [UInt8]) async {
            do {
                self.init(path, note, bytes: try await read())
            } catch {
                self.init(missing: path, because: "\(error)")
            }
        }
    }

    let directory: String
    /// When the collection began.
    let time: Timestamp
    /// The first lines of the index.
    let heading: [String]
    /// The files, also the missing ones.
    let entries: [Entry]

    /// The files that could not be collected.
    var missing: [Entry] { entries.filter { $0.bytes == nil } }

    /// The text of `index.txt`.
    var index: String {
        var lines = heading + ["", "Not collected:"]
        lines += missing.isEmpty ? ["  nothing"] : missing.map { "  \($0.path): \($0.note)" }
        lines += ["", "Files:"]
        lines += entries.compactMap { entry in entry.bytes.map { "  \(entry.path): \(entry.note), \($0.count) bytes" } }
        lines += [
            "", "The archive has no Secrets and no values of keys. \"\(Redaction.mark)\" stands for a removed text.",
            "It has names of keys and users, addresses and paths.",
            "It lacks the log of the controller, which concerns all clusters.",
            "Read a profile with `go tool pprof -top FILE`.",
        ]
        return lines.joined(separator: "\n") + "\n"
    }

    /// The archive in the format ustar (POSIX.1-1988); the index comes first, and only the owner can read the files.
    var tar: [UInt8] {
        var tar = header(of: directory, size: nil)
        for entry in [Entry("index.txt", "", bytes: Array(index.utf8))] + entries {
            guard let bytes = entry.bytes else { continue }
            tar += header(of: "\(directory)/\(entry.path)", size: bytes.count) + bytes
            tar += repeatElement(0, count: (512 - bytes.count % 512) % 512)
        }
        return tar + repeatElement(0, count: 1024)
    }

    /// The header of a file, or of a directory if `size` is nil.
    ///
    /// The last part of the path has at most 100 bytes, and the rest 155.
    private func header(of path: String, size: Int?) -> [UInt8] {
        var header = [UInt8](repeating: 0, count: 512)
        func put(_ text: some StringProtocol, at offset: Int, width: Int) {
            let bytes = text.utf8.prefix(width)
            header.replaceSubrange(offset..<offset + bytes.count, with: bytes)
        }
        func put(_ number: Int, at offset: Int, digits: Int) {
            put(
                (String(repeating: "0", count: digits) + String(number, radix: 8)).suffix(digits), at: offset,
                width: digits)
        }
        let parts = path.split(separator: "/")
        put(parts.last ?? "", at: 0, width: 100)
        put(size == nil ? 0o700 : 0o600, at: 100, digits: 7)
        put(0, at: 108, digits: 7)
        put(0, at: 116, digits: 7)
        put(size ?? 0, at: 124, digits: 11)
        put(Int(max(time.secondsSinceEpoch, 0)), at: 136, digits: 11)
        // The checksum counts its own field as spaces.
        put(String(repeating: " ", count: 8), at: 148, width: 8)
        put(size == nil ? "5" : "0", at: 156, width: 1)
        put("ustar\u{0}00", at: 257, width: 8)
        put(parts.dropLast().joined(separator: "/"), at: 345, width: 155)
        put(header.reduce(0) { $0 + Int($1) }, at: 148, digits: 6)
        header[154] = 0
        return header
    }
}

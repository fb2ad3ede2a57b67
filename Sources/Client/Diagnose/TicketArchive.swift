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

    /// The archive; the index comes first.
    var tar: [UInt8] {
        let all: [Entry] = [Entry("index.txt", "", bytes: Array(index.utf8))] + entries
        return TarWriter(directory: directory, time: time)
            .archive(of: all.compactMap { entry in entry.bytes.map { (entry.path, $0) } })
    }
}

import Model

/// One entry of systemd's journal; the fields are those of systemd.journal-fields.
package struct JournalEntry: Sendable {
    /// The fields that `journalctl` has to print, besides the time.
    package static let fields: [String] = ["MESSAGE", "PRIORITY", "SYSLOG_IDENTIFIER", "_PID", "_TRANSPORT"]

    let message: String
    let time: Timestamp?
    /// Nil if the process had ended before the journal read its line.
    let process: String?
    /// Nil for standard output and standard error, whose lines all get the same priority, even those of a panic.
    let priority: Int?
    /// Whether systemd wrote it, itself or in the process that was to become the program.
    let isOfSystemd: Bool

    /// Reads lines of JSON; a line that is cut off is skipped.
    static func all(in text: String) -> [JournalEntry] {
        text.utf8.split(separator: UInt8(ascii: "\n")).compactMap { try? Value(json: Array($0)) }.compactMap(
            JournalEntry.init)
    }

    private init?(_ entry: Value) {
        // A message with control characters is a list of bytes.
        let bytes: [UInt8]? = entry["MESSAGE"]?.array?.compactMap { $0.integer.flatMap { UInt8(exactly: $0) } }
        guard let text = entry["MESSAGE"]?.string ?? bytes.map({ String(decoding: $0, as: UTF8.self) }) else {
            return nil
        }
        let program: String = entry["SYSLOG_IDENTIFIER"]?.string ?? ""
        let microseconds: Int64? = entry["__REALTIME_TIMESTAMP"]?.string.flatMap { Int64($0) }
        message = text
        time = microseconds.map { Timestamp(secondsSinceEpoch: max(0, min($0 / 1_000_000, 9_000_000_000))) }
        process = entry["_PID"]?.string
        priority = entry["_TRANSPORT"]?.string == "stdout" ? nil : entry["PRIORITY"]?.string.flatMap { Int($0) }
        isOfSystemd = program == "systemd" || program.hasPrefix("(")
    }
}

import Model

/// Limits the text of errors, because one manifest can have a hundred thousand problems, or a value of a megabyte.
public enum ErrorLimit {
    /// The most characters of one line.
    public static let lineLength: Int = 2000

    /// Returns the first `limit` lines of a message, each shortened, and a line with the number of the others.
    public static func lines(of message: String, atMost limit: Int) -> [String] {
        let all = message.utf8.split(separator: UInt8(ascii: "\n"))
        let shown = all.prefix(limit).map { shortened(String(decoding: $0, as: UTF8.self)) }
        return all.count > limit
            ? shown + ["\((all.count - limit).counted("more line is", "more lines are")) not shown"] : shown
    }

    /// Returns a line without its middle if it is too long: its start names the field, and its end the remedy.
    public static func shortened(_ line: String) -> String {
        // Scalars are counted, because one character can have any number of them.
        let scalars = line.unicodeScalars
        guard line.utf8.count > lineLength, scalars.count > lineLength else { return line }
        let part = (lineLength - 5) / 2
        return "\(Substring(scalars.prefix(part))) ... \(Substring(scalars.suffix(part)))"
    }
}

import Model

/// Reads what rclone logs: its progress, and the reason for a failure.
struct RcloneLog {
    private var rest: [UInt8] = []
    private var transferred: Int64 = 0
    private var last: String = ""

    /// Adds a piece of the log, and returns whether it shows that more bytes were transferred.
    mutating func add(_ bytes: [UInt8]) -> Bool {
        let before: Int64 = transferred
        let lines: [ArraySlice<UInt8>] = (rest + bytes).split(separator: 0x0a, omittingEmptySubsequences: false)
        rest = Array(lines.last?.prefix(1 << 16) ?? [])
        for line in lines.dropLast() where !line.isEmpty {
            let entry: Value? = try? Value(json: Array(line))
            if let count = entry?[path: "stats", "bytes"]?.integer {
                transferred = count
            } else if let message = entry?["msg"]?.string {
                last = message
            } else if line.starts(with: "20".utf8) || last.isEmpty {
                // rclone 1.60 writes its last message as text after a date, and a server's answer in further lines.
                last = String(String(decoding: line, as: UTF8.self).drop { !$0.isLetter })
            }
        }
        return transferred != before
    }

    /// The last message, without the passwords and queries of its URLs, which can hold a signature.
    ///
    /// No URL parser fits, because the words have quotes and other signs around their URLs.
    var reason: String {
        let words: [String] = last.split(whereSeparator: \.isWhitespace).map { word in
            guard let scheme = word.firstRange(of: "://") else { return String(word) }
            let address: Substring = word[scheme.upperBound...].prefix { $0 != "?" }
            return "\(word[..<scheme.upperBound])\(address.split(separator: "@").last ?? "")"
        }
        return String(words.joined(separator: " ").prefix(400))
    }
}

/// What a user probably meant by a value that is refused; each function returns nil if it has no good guess.
package enum LikelyValue {
    /// The size for `8GB`, `8 GiB` or `512m`; people who write these mean the binary units.
    package static func size(_ text: String) -> String? {
        let (number, unit): (String, String) = parts(text)
        guard let letter = unit.first, ["", "b", "i", "ib"].contains(unit.dropFirst()) else { return nil }
        let size: String = "\(number)\(letter.uppercased())i"
        return ByteCount(size) == nil ? nil : size
    }

    /// The size for a number that is far too small as bytes of a database or of memory.
    package static func size(withoutUnit size: ByteCount) -> String? {
        (1...16384).contains(size.bytes) ? "\(size.bytes)\(size.bytes < 64 ? "Gi" : "Mi")" : nil
    }

    /// The duration for `30`, `5min`, `7 days` or `2w`.
    package static func duration(_ text: String) -> String? {
        let (number, unit): (String, String) = parts(text)
        // "1M" may be a month.
        guard !text.hasSuffix("M") else { return nil }
        let names: [String] = ["seconds", "secs", "minutes", "mins", "hours", "hrs", "days", "weeks"]
        guard let letter = unit == "ms" ? "ms" : names.first(where: { $0.hasPrefix(unit) })?.prefix(1) else {
            return nil
        }
        let duration: String? = letter == "w" ? Int16(number).map { "\(Int($0) * 7)d" } : "\(number)\(letter)"
        return duration.flatMap { Duration(goText: $0) == nil ? nil : $0 }
    }

    /// The version for `v3.5.30`, which is how etcd names its releases.
    package static func version(_ text: String) -> String? {
        EtcdVersion(String(text.drop { !$0.isNumber }.filter { !$0.isWhitespace }))?.description
    }

    /// The problem of a text that is no version.
    static func problem(ofVersion text: String) -> String {
        "\"\(text)\" is not a version; \(advice(version(text), or: "write it like \"3.5.30\""))"
    }

    /// The end of a message: the question for the likely value, or else general advice.
    package static func advice(_ likely: String?, or general: String) -> String {
        likely.map { "did you mean \"\($0)\"?" } ?? general
    }

    private static func parts(_ text: String) -> (number: String, unit: String) {
        let rest: Substring = text.drop(while: \.isWhitespace)
        let number: Substring = rest.prefix { $0.isNumber || $0 == "." }
        return (String(number), rest.dropFirst(number.count).filter { !$0.isWhitespace }.lowercased())
    }
}

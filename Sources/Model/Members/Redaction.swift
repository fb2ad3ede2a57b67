/// Removes values and credentials from etcd's log before the controller serves it, and from the records of a ticket.
///
/// etcd logs slow and failed requests in the text form of Protocol Buffers. What it hides there depends on the release:
/// 3.5.1 shows the tokens of logins and the values of version 2. It also logs rejected tokens, its command line and its
/// environment. So a quoted field of a request stays only if it is known to be harmless, such as a key.
package enum Redaction {
    /// The text in place of what was removed.
    package static let mark: String = "[removed]"

    /// The quoted fields of requests that stay.
    private static let harmless: Set<String> = [
        "key", "range_end", "name", "user", "username", "role", "method", "path",
    ]
    /// The endings of the names of fields and flags that are removed.
    private static let endings: [String] = ["value", "password", "passwd", "token", "discovery", "discovery-url"]

    /// A record without its managed fields, and without the values of other programs' annotations.
    package static func record(_ record: Value) -> Value {
        var record = record
        record["metadata"]?["managedFields"] = nil
        for name in record[path: "metadata", "annotations"]?.members?.keys ?? []
        where !name.hasPrefix("\(Kind.lodestoneGroup)/") {
            record["metadata"]?["annotations"]?[name] = .string(mark)
        }
        return document(record)
    }

    /// A line of a log without its end, in JSON or text; one with nothing to remove keeps its bytes.
    package static func line(_ bytes: [UInt8]) -> [UInt8] {
        guard bytes.first == UInt8(ascii: "{"), let entry = try? Value(exactJSON: bytes) else { return text(bytes) }
        let shown: Value = document(entry)
        return shown == entry ? bytes : shown.jsonBytes
    }

    /// A document; the names of its fields stay.
    package static func document(_ value: Value) -> Value {
        switch value {
        case .string(let content): return .string(text(content))
        case .array(let elements):
            // In a command line, the value of a flag can be the next argument.
            return .array(
                zip([Value.null] + elements, elements).map { before, element in
                    let flag = before.string ?? ""
                    return flag.hasPrefix("-") && isSensitive(flag) ? .string(mark) : document(element)
                })
        case .object(let members):
            var result = Value.Members()
            for (name, content) in members {
                result.append(name, isSensitive(name) && !content.isVacant ? .string(mark) : document(content))
            }
            return .object(result)
        case .null, .bool, .integer, .double, .numeral: return value
        }
    }

    package static func text(_ line: String) -> String { String(decoding: text(Array(line.utf8)), as: UTF8.self) }

    private static func text(_ bytes: [UInt8]) -> [UInt8] {
        var result: [UInt8] = []
        var (copied, position) = (0, 0)
        while position < bytes.count {
            let start = position
            while position < bytes.count, isInWord(bytes[position]) { position += 1 }
            guard position > start else {
                position += 1
                continue
            }
            guard let (range, isRemoved) = content(after: start..<position, in: bytes) else { continue }
            position = range.upperBound
            guard isRemoved, !range.isEmpty else { continue }
            result += bytes[copied..<range.lowerBound] + mark.utf8
            copied = position
        }
        return copied == 0 ? bytes : result + bytes[copied...]
    }

    /// The text that a word introduces, and whether it is removed; nil if the word introduces none.
    private static func content(after word: Range<Int>, in bytes: [UInt8]) -> (Range<Int>, Bool)? {
        let rest = bytes[word.upperBound...]
        guard let next = rest.first, ":= \"\\".utf8.contains(next) else { return nil }
        let name = String(decoding: bytes[word], as: UTF8.self).lowercased()
        func wordEnd(from start: Int) -> Int { bytes[start...].firstIndex(of: UInt8(ascii: " ")) ?? bytes.count }
        if rest.starts(with: ":\"".utf8) {
            var end = rest.startIndex + 2
            while end < bytes.count, bytes[end] != UInt8(ascii: "\"") {
                end += bytes[end] == UInt8(ascii: "\\") ? 2 : 1
            }
            return (rest.startIndex + 2..<min(end, bytes.count), !harmless.contains(name))
        }
        if rest.starts(with: "://".utf8) {
            let authority = rest.dropFirst(3).prefix { !"/ \"".utf8.contains($0) }
            return authority.lastIndex(of: UInt8(ascii: "@")).map { (authority.startIndex..<$0, true) }
        }
        guard isSensitive(name) else { return nil }
        let start = rest.startIndex + 1
        if next == UInt8(ascii: " ") {
            // `--password x`, and `deleting token x for user root`; other words after "token" are short.
            let range = start..<wordEnd(from: start)
            return name.hasPrefix("-") || name == "token" && range.count >= 16 ? (range, true) : nil
        }
        if next == UInt8(ascii: "="), !(bytes[start...].first.map("\"'\\".utf8.contains) ?? false) {
            return (start..<wordEnd(from: start), true)
        }
        // With other quotes or none, the end of the content is not known.
        guard let sign = rest.firstIndex(where: { !"\"\\".utf8.contains($0) }), ":=".utf8.contains(bytes[sign]) else {
            return nil
        }
        return (sign + 1..<bytes.count, true)
    }

    private static func isSensitive(_ name: String) -> Bool {
        let name = name.lowercased()
        return name == "val" || endings.contains { name.hasSuffix($0) }
    }

    private static func isInWord(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "_"):
            true
        default: false
        }
    }
}

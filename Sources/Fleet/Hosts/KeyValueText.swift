/// Lines of `key=value`.
///
/// All small files that Lodestone writes into the home of a member have this format.
///
/// Line breaks and backslashes in values are escaped, so a value can be any text.
struct KeyValueText: Equatable {
    private(set) var values: [String: String] = [:]

    init() {}

    /// Reads the bytes of a file.
    ///
    /// Comments and other lines without `=` are ignored.
    init(_ bytes: [UInt8]) {
        for line in String(decoding: bytes, as: UTF8.self).split(separator: "\n") where !line.hasPrefix("#") {
            guard let equals = line.firstIndex(of: "=") else { continue }
            values[String(line[..<equals])] = Self.unescaped(line[line.index(after: equals)...])
        }
    }

    subscript(key: String) -> String? {
        get { values[key] }
        set { values[key] = newValue }
    }

    /// The bytes of the file: a comment that explains the file, then the keys in alphabetical order.
    func bytes(comment: String) -> [UInt8] {
        let lines = values.sorted { $0.key < $1.key }.map { "\($0.key)=\(Self.escaped($0.value))" }
        return Array((["# \(comment)"] + lines).joined(separator: "\n").utf8) + [UInt8(ascii: "\n")]
    }

    private static func escaped(_ value: String) -> String {
        value.unicodeScalars.reduce(into: "") { text, scalar in
            switch scalar {
            case "\\": text += "\\\\"
            case "\n": text += "\\n"
            case "\r": text += "\\r"
            default: text.unicodeScalars.append(scalar)
            }
        }
    }

    private static func unescaped(_ value: Substring) -> String {
        var text = String.UnicodeScalarView()
        var escaping = false
        for scalar in value.unicodeScalars {
            if escaping {
                text.append(scalar == "n" ? "\n" : scalar == "r" ? "\r" : scalar)
                escaping = false
            } else if scalar == "\\" {
                escaping = true
            } else {
                text.append(scalar)
            }
        }
        return String(text)
    }
}

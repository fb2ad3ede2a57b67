import Model

/// A file with settings, without its byte-order mark; bytes that are not UTF-8, as in a comment, survive an edit.
package final class SettingsFile: Sendable {
    package let path: String
    let text: [UInt8]
    /// The byte-order mark with which the file is written again; empty for none.
    let mark: [UInt8]

    private static let utf8Mark: [UInt8] = [0xEF, 0xBB, 0xBF]

    package init(_ path: String, _ bytes: [UInt8]) {
        self.path = path
        var rest: ArraySlice<UInt8> = bytes[...]
        while rest.starts(with: Self.utf8Mark) { rest.removeFirst(Self.utf8Mark.count) }
        text = Array(rest)
        // systemd ignores a variable behind a mark. Without the mark, it reads what was read here.
        let first: ArraySlice<UInt8> = text.prefix { $0 != UInt8(ascii: "=") }
        let beginsWithVariable: Bool = first.count < text.count && String(decoding: first, as: UTF8.self).isVariableName
        mark = beginsWithVariable || rest.count == bytes.count ? [] : Self.utf8Mark
    }

    /// The line ending of its first line.
    var newline: String {
        let rest: ArraySlice<UInt8> = text.drop { $0 != 10 && $0 != 13 }
        return rest.starts(with: [13, 10]) ? "\r\n" : rest.first == 13 ? "\r" : "\n"
    }

    /// The place after its last byte.
    var end: FileSpan { FileSpan(file: self, range: text.count..<text.count) }

    /// What must stand at its end before another line.
    var missingNewline: String { [10, 13].contains(text.last ?? 10) ? "" : newline }

    /// Whether it belongs to a package, whose next upgrade replaces it.
    var isPackaged: Bool { path.contains("/lib/systemd/system/") }
}

import Model

/// A file with settings, as text in UTF-8 without a byte-order mark.
package final class SettingsFile: Sendable {
    package let path: String
    let text: [UInt8]
    /// The byte-order mark with which the file is written again; empty for none.
    private let mark: [UInt8]

    private static let littleEndian: [UInt8] = [0xFF, 0xFE]
    private static let bigEndian: [UInt8] = [0xFE, 0xFF]

    package init(_ path: String, _ bytes: [UInt8]) {
        self.path = path
        text = SavedText.utf8(bytes)
        // systemd ignores a variable behind a mark. Without the mark, it reads what was read here.
        let first: ArraySlice<UInt8> = text.prefix { $0 != UInt8(ascii: "=") }
        let beginsWithVariable: Bool = first.count < text.count && String(decoding: first, as: UTF8.self).isVariableName
        let marks: [[UInt8]] = beginsWithVariable ? [] : [[0xEF, 0xBB, 0xBF], Self.littleEndian, Self.bigEndian]
        mark = marks.first { bytes.starts(with: $0) } ?? []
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

    /// Another text in the encoding of this file.
    func encoded(_ text: [UInt8]) -> [UInt8] {
        guard mark == Self.littleEndian || mark == Self.bigEndian else { return mark + text }
        return mark
            + String(decoding: text, as: UTF8.self).utf16.flatMap { unit -> [UInt8] in
                let bytes: [UInt8] = [UInt8(unit >> 8), UInt8(unit & 0xFF)]
                return mark == Self.bigEndian ? bytes : bytes.reversed()
            }
    }
}

/// Some bytes of a file, or a place between two of them.
struct FileSpan: Sendable, Equatable {
    let file: SettingsFile
    let range: Range<Int>

    static func == (left: FileSpan, right: FileSpan) -> Bool { left.file === right.file && left.range == right.range }

    var bytes: ArraySlice<UInt8> { file.text[range] }
    var text: String { String(decoding: bytes, as: UTF8.self) }
    var start: FileSpan { at(range.lowerBound) }
    var end: FileSpan { at(range.upperBound) }

    /// The part of its first line that stands before it.
    var lead: FileSpan {
        let first: Int = file.text[..<range.lowerBound].lastIndex { $0 == 10 || $0 == 13 }.map { $0 + 1 } ?? 0
        return FileSpan(file: file, range: first..<range.lowerBound)
    }

    /// The place before the line ending of its last line.
    var endOfLine: FileSpan {
        at(file.text[range.upperBound...].firstIndex { $0 == 10 || $0 == 13 } ?? file.text.count)
    }

    /// The quote with which it begins; empty if there is none.
    var quote: String { bytes.first.map(Unicode.Scalar.init).flatMap { $0.isQuote ? String($0) : nil } ?? "" }

    /// The bytes from its start to the end of a later span; nil if that is no later span of this file.
    func through(_ later: FileSpan?) -> FileSpan? {
        guard let later, later.file === file, later.range.lowerBound >= range.lowerBound else { return nil }
        return FileSpan(file: file, range: range.lowerBound..<later.range.upperBound)
    }

    private func at(_ offset: Int) -> FileSpan { FileSpan(file: file, range: offset..<offset) }
}

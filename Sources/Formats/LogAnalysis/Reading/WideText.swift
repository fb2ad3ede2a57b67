import Model

/// Converts a stream of UTF-16 or UTF-32, as Windows PowerShell saves it, to UTF-8.
struct WideText {
    /// The byte-order mark, which has the size of one unit.
    private let mark: [UInt8]
    /// The bytes of a character whose end is in the next chunk.
    private var rest: [UInt8] = []

    /// Recognises the encoding by the first four bytes; nil for UTF-8.
    init?(head: [UInt8]) {
        guard head.count >= 4 else { return nil }
        switch (head[0], head[1], head[2], head[3]) {
        case (0xFF, 0xFE, 0, 0): mark = [0xFF, 0xFE, 0, 0]
        case (0, 0, 0xFE, 0xFF): mark = [0, 0, 0xFE, 0xFF]
        case (0xFF, 0xFE, _, _), (1..., 0, 1..., 0): mark = [0xFF, 0xFE]
        case (0xFE, 0xFF, _, _), (0, 1..., 0, 1...): mark = [0xFE, 0xFF]
        default: return nil
        }
    }

    /// The characters that are complete now.
    mutating func utf8(_ chunk: UnsafeRawBufferPointer) -> [UInt8] {
        rest.append(contentsOf: chunk)
        var end = rest.count - rest.count % mark.count
        let isHalfPair = mark.count == 2 && end > 0 && rest[end - (mark[0] == 0xFF ? 1 : 2)] & 0xFC == 0xD8
        if isHalfPair { end -= 2 }
        defer { rest.removeFirst(end) }
        return SavedText.utf8(mark + rest[..<end])
    }
}

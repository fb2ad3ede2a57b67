import Model
import Testing

struct SavedTextTests {
    private static let text = "name: caf\u{E9} \u{1F980}\r\n"
    private static let mark: [UInt8] = [0xEF, 0xBB, 0xBF]

    /// The text in UTF-16 or UTF-32, with the bytes of each unit in both orders.
    private static func encoded<Units: Sequence<Unit>, Unit: FixedWidthInteger>(_ units: Units) -> (
        little: [UInt8], big: [UInt8]
    ) {
        let all = Array(units)
        return (
            all.flatMap { unit in withUnsafeBytes(of: unit.littleEndian) { Array($0) } },
            all.flatMap { unit in withUnsafeBytes(of: unit.bigEndian) { Array($0) } }
        )
    }

    @Test("Text in every encoding that editors and shells write becomes the same UTF-8")
    func encodings() {
        let plain = Array(Self.text.utf8)
        let half = Self.encoded(Self.text.utf16)
        let whole = Self.encoded(Self.text.unicodeScalars.map(\.value))
        let forms: [(String, [UInt8])] = [
            ("UTF-8", plain), ("UTF-8 with a mark", Self.mark + plain), ("UTF-16LE", [0xFF, 0xFE] + half.little),
            ("UTF-16BE", [0xFE, 0xFF] + half.big), ("UTF-16LE without a mark", half.little),
            ("UTF-16BE without a mark", half.big), ("UTF-32LE", [0xFF, 0xFE, 0, 0] + whole.little),
            ("UTF-32BE", [0, 0, 0xFE, 0xFF] + whole.big),
        ]
        for (name, bytes) in forms { #expect(SavedText.utf8(bytes) == plain, "\(name)") }
    }

    @Test("Marks disappear at the start of lines, and stay within a line")
    func joinedFiles() {
        let joined = Self.mark + Array("a: 1\n---\n".utf8) + Self.mark + Array("b: \u{FEFF}x\n".utf8)
        #expect(SavedText.utf8(joined) == Array("a: 1\n---\nb: \u{FEFF}x\n".utf8))
    }

    @Test("Bytes in no known encoding stay unchanged")
    func unknown() {
        for bytes: [UInt8] in [[], [0x61], [0xE9, 0x20], [0xFF, 0xFE, 0x61], [0xFF, 0xFE, 0, 0xD8], [0, 0, 0, 0]] {
            #expect(SavedText.utf8(bytes) == bytes, "\(bytes)")
        }
    }

    @Test("The line breaks that echo adds do not belong to a password, and spaces do")
    func lines() {
        var secret = Secret()
        for (key, text) in [("a", "secret\n"), ("b", "secret\r\n"), ("c", " secret "), ("d", "\n"), ("e", "x\ny\n\n")] {
            secret.data[key] = Base64.encode(Array(text.utf8))
        }
        #expect(
            ["a", "b", "c", "d", "e", "f"].map { secret.line($0) } == ["secret", "secret", " secret ", "", "x\ny", nil])
        #expect(secret.text("a") == "secret\n")
    }
}

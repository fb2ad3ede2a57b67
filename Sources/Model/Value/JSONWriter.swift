struct JSONWriter {
    private(set) var bytes: [UInt8] = []
    private let isPretty: Bool
    private var indentation = 0

    init(pretty: Bool) {
        isPretty = pretty
    }

    mutating func write(_ value: Value) {
        switch value {
        case .null: append("null")
        case .bool(let flag): append(flag ? "true" : "false")
        case .integer(let number): append(String(number))
        case .double(let number): append(number.isFinite ? Self.text(of: number) : "null")
        case .numeral(let text): append(text)
        case .string(let text): write(text)
        case .array(let elements):
            list(elements.count, open: "[", close: "]") { writer, index in writer.write(elements[index]) }
        case .object(let members):
            list(members.count, open: "{", close: "}") { writer, index in
                writer.write(name: members.keys[index])
                writer.write(members.values[index])
            }
        }
    }

    /// Writes an object whose last member is a list, with elements that are made one by one.
    mutating func write(_ members: Value.Members, then name: String, count: Int, element: (Int) -> Value) {
        list(members.count + 1, open: "{", close: "}") { writer, index in
            writer.write(name: index < members.count ? members.keys[index] : name)
            guard index == members.count else { return writer.write(members.values[index]) }
            writer.list(count, open: "[", close: "]") { $0.write(element($1)) }
        }
    }

    private mutating func write(name: String) {
        write(name)
        append(sign: ":")
        if isPretty { append(sign: " ") }
    }

    /// The text of a number with a fraction part, so that it is read back as `.double`.
    private static func text(of number: Double) -> String {
        number == number.rounded() && abs(number) < 1e15 ? String(Int64(number)) + ".0" : String(number)
    }

    private mutating func list(
        _ count: Int, open: Unicode.Scalar, close: Unicode.Scalar, each: (inout JSONWriter, Int) -> Void
    ) {
        append(sign: open)
        guard count > 0 else { return append(sign: close) }
        indentation += 1
        for index in 0..<count {
            if index > 0 { append(sign: ",") }
            newline()
            each(&self, index)
        }
        indentation -= 1
        newline()
        append(sign: close)
    }

    private mutating func newline() {
        guard isPretty else { return }
        bytes.append(UInt8(ascii: "\n"))
        bytes.append(contentsOf: repeatElement(UInt8(ascii: " "), count: indentation * 2))
    }

    private mutating func append(_ text: String) {
        var text: String = text
        text.withUTF8 { bytes.append(contentsOf: $0) }
    }

    private mutating func append(sign: Unicode.Scalar) { bytes.append(UInt8(ascii: sign)) }

    private mutating func write(_ text: String) {
        bytes.append(UInt8(ascii: "\""))
        // The fast path: most strings need no escape sequences and are copied in one step.
        var text = text
        text.withUTF8 { utf8 in
            if JSONParser.endOfPlainText(in: utf8, from: 0) == utf8.count {
                bytes.append(contentsOf: utf8)
            } else {
                escape(utf8)
            }
        }
        bytes.append(UInt8(ascii: "\""))
    }

    private mutating func escape(_ text: UnsafeBufferPointer<UInt8>) {
        for byte in text {
            switch byte {
            case UInt8(ascii: "\""): append("\\\"")
            case UInt8(ascii: "\\"): append("\\\\")
            case 0x0A: append("\\n")
            case 0x0D: append("\\r")
            case 0x09: append("\\t")
            case 0..<0x20:
                let digits = String(byte, radix: 16)
                append("\\u" + String(repeating: "0", count: 4 - digits.count) + digits)
            default: bytes.append(byte)
            }
        }
    }
}

extension Value {
    /// This document as JSON on one line.
    public var jsonBytes: [UInt8] {
        var writer = JSONWriter(pretty: false)
        writer.write(self)
        return writer.bytes
    }

    /// This document as JSON text on one line.
    public var json: String { String(decoding: jsonBytes, as: UTF8.self) }

    /// This document as indented JSON text.
    public var prettyJSON: String {
        var writer = JSONWriter(pretty: true)
        writer.write(self)
        return String(decoding: writer.bytes, as: UTF8.self)
    }
}

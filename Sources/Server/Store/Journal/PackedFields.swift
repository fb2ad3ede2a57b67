/// Bytes of the journal that cannot be read: they are damaged, or have a later format.
struct UnreadablePage: Error {}

/// Writes numbers and fields in the wire format of protobuf; the store does not depend on the module of etcd.
struct Packer {
    private static let format: UInt8 = 1

    private(set) var bytes: [UInt8] = []

    /// The bytes of a page: its format, and what `fill` writes.
    static func page(_ fill: (inout Packer) -> Void) -> [UInt8] {
        var packer: Packer = Packer(bytes: [format])
        fill(&packer)
        return packer.bytes
    }

    static func isCurrent(_ page: [UInt8]) -> Bool { page.first == format }

    mutating func add(_ number: Int64) {
        var rest: UInt64 = UInt64(bitPattern: number)
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }

    mutating func add(_ tag: Int64, number: Int64?) {
        guard let number else { return }
        add(tag << 3)
        add(number)
    }

    mutating func add(_ tag: Int64, text: String?) {
        guard let text else { return }
        add(tag << 3 | 2)
        add(Int64(text.utf8.count))
        bytes.append(contentsOf: text.utf8)
    }

    mutating func add(_ tag: Int64, unlessEmpty text: String) {
        add(tag, text: text.isEmpty ? nil : text)
    }

    mutating func add(_ tag: Int64, message fill: (inout Packer) -> Void) {
        var inner: Packer = Packer()
        fill(&inner)
        add(tag << 3 | 2)
        add(Int64(inner.bytes.count))
        bytes += inner.bytes
    }
}

/// Reads what a ``Packer`` wrote.
struct Unpacker {
    /// A field: a number, or the place of some bytes.
    struct Field {
        let tag: Int64
        let number: Int64
        fileprivate let place: Range<Int>

        /// The number as a count, which can be added to others without an overflow.
        var count: Int { Int(Int32(clamping: number)) }
    }

    private let bytes: [UInt8]
    private var position: Int
    private let end: Int

    init(page: [UInt8]) throws(UnreadablePage) {
        guard Packer.isCurrent(page) else { throw UnreadablePage() }
        self.init(page, 1..<page.count)
    }

    private init(_ bytes: [UInt8], _ place: Range<Int>) {
        self.bytes = bytes
        position = place.lowerBound
        end = place.upperBound
    }

    var isAtEnd: Bool { position == end }

    mutating func number() throws(UnreadablePage) -> Int64 {
        var (value, shift): (UInt64, UInt64) = (0, 0)
        while position < end, shift < 64 {
            let byte: UInt8 = bytes[position]
            position += 1
            value |= UInt64(byte & 0x7F) &<< shift
            if byte < 0x80 { return Int64(bitPattern: value) }
            shift += 7
        }
        throw UnreadablePage()
    }

    /// Returns the next field; nil after the last one.
    mutating func next() throws(UnreadablePage) -> Field? {
        guard !isAtEnd else { return nil }
        let key: Int64 = try number()
        let value: Int64 = try number()
        if key & 7 == 0 { return Field(tag: key >> 3, number: value, place: 0..<0) }
        guard key & 7 == 2, value >= 0, value <= end - position else { throw UnreadablePage() }
        let start: Int = position
        position += Int(value)
        return Field(tag: key >> 3, number: 0, place: start..<position)
    }

    func text(_ field: Field) -> String {
        bytes.withUnsafeBufferPointer {
            String(decoding: UnsafeBufferPointer(rebasing: $0[field.place]), as: UTF8.self)
        }
    }

    func message(_ field: Field) -> Unpacker { Unpacker(bytes, field.place) }
}

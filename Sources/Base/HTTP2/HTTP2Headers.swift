/// The headers or trailers of a stream, in order and in one array.
///
/// A value that is emptied and filled again allocates nothing.
public struct HTTP2Headers: Sendable, Hashable {
    /// For each header: the lengths of name and value in four bytes each, the name and the value.
    private var storage: [UInt8] = []
    public private(set) var count: Int = 0

    public init() {}

    public init(_ fields: [(name: String, value: String)]) {
        for field in fields { append(field.name, field.value) }
    }

    /// The memory that the headers occupy, in bytes.
    public var byteCount: Int { storage.count }

    /// Adds a copy of a header.
    public mutating func append(name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer) {
        let (offset, size) = (storage.count, 8 + name.count + value.count)
        if storage.capacity == 0 { storage.reserveCapacity(max(size, 224)) }
        storage.append(contentsOf: repeatElement(0, count: size))
        storage.withUnsafeMutableBytes { bytes in
            guard let base = bytes.baseAddress?.advanced(by: offset) else { return }
            base.storeBytes(of: UInt32(name.count), as: UInt32.self)
            base.storeBytes(of: UInt32(value.count), toByteOffset: 4, as: UInt32.self)
            if let source = name.baseAddress { (base + 8).copyMemory(from: source, byteCount: name.count) }
            if let source = value.baseAddress {
                (base + 8 + name.count).copyMemory(from: source, byteCount: value.count)
            }
        }
        count += 1
    }

    public mutating func append(_ name: String, _ value: String) {
        var (name, value) = (name, value)
        name.withUTF8 { name in
            value.withUTF8 { append(name: UnsafeRawBufferPointer(name), value: UnsafeRawBufferPointer($0)) }
        }
    }

    /// Adds all headers of another list.
    public mutating func append(contentsOf other: HTTP2Headers) {
        storage += other.storage
        count += other.count
    }

    /// Removes all headers, and keeps the memory.
    public mutating func removeAll() {
        storage.removeAll(keepingCapacity: true)
        count = 0
    }

    /// Calls a function for each header, with bytes that are valid only during the call.
    public func each(_ visit: (_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Void) {
        withFields { fields in
            while let field = fields.next() { visit(field.name, field.value) }
        }
    }

    /// The value of the first header with a name.
    public subscript(name: String) -> String? {
        withFields { fields in
            while let field = fields.next() {
                if field.name.elementsEqual(name.utf8) { return String(decoding: field.value, as: UTF8.self) }
            }
            return nil
        }
    }

    /// Reads the headers in place.
    struct Fields {
        fileprivate var position: UnsafeRawPointer?
        fileprivate var left: Int

        mutating func next() -> (name: UnsafeRawBufferPointer, value: UnsafeRawBufferPointer)? {
            guard left > 0, let base = position else { return nil }
            let name = Int(base.loadUnaligned(as: UInt32.self))
            let value = Int(base.loadUnaligned(fromByteOffset: 4, as: UInt32.self))
            position = base + 8 + name + value
            left -= 1
            return (.init(start: base + 8, count: name), .init(start: base + 8 + name, count: value))
        }
    }

    /// Lends the headers; all their bytes stay valid until the function returns.
    func withFields<Result>(_ use: (inout Fields) -> Result) -> Result {
        storage.withUnsafeBytes { bytes in
            var fields = Fields(position: bytes.baseAddress, left: count)
            return use(&fields)
        }
    }
}

extension UnsafeRawBufferPointer {
    /// Whether the bytes are exactly those of a text.
    @inlinable public func spells(_ text: StaticString) -> Bool {
        guard count == text.utf8CodeUnitCount else { return false }
        let other = text.utf8Start
        var index = 0
        while index < count, self[index] == other[index] { index &+= 1 }
        return index == count
    }
}

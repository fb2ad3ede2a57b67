/// The first 16 bytes of every page, little-endian: number u64, kind u16, element count u16, overflow u32.
struct PageHeader {
    enum Kind { case branch, leaf, freelist }

    static let size = 16

    let id: UInt64
    let flags: UInt16
    let count: UInt16
    /// The number of overflow pages that follow this page.
    let overflow: UInt32

    init(_ bytes: UnsafeRawBufferPointer) {
        id = bytes.loadUnaligned(fromByteOffset: 0, as: UInt64.self).littleEndian
        flags = bytes.loadUnaligned(fromByteOffset: 8, as: UInt16.self).littleEndian
        count = bytes.loadUnaligned(fromByteOffset: 10, as: UInt16.self).littleEndian
        overflow = bytes.loadUnaligned(fromByteOffset: 12, as: UInt32.self).littleEndian
    }

    /// The kind of the page; nil if it is not part of a tree or a free list.
    var kind: Kind? {
        switch flags {
        case 0x01: .branch
        case 0x02: .leaf
        case 0x10: .freelist
        default: nil
        }
    }
}

/// An element of the table after the page header.
///
/// It has 16 bytes in both kinds of pages.
///
/// Leaf: flags u32, position u32, key size u32, value size u32. Branch: position u32, key size u32, page u64. Positions
/// are relative to the first byte of the element.
struct PageElement {
    static let size = 16

    /// 1 for a leaf element that contains a bucket, otherwise 0.
    let flags: Int
    let position: Int
    let keySize: Int
    let valueSize: Int
    let child: UInt64

    init(_ bytes: UnsafeRawBufferPointer, isLeaf: Bool) {
        func word(_ offset: Int) -> Int {
            Int(bytes.loadUnaligned(fromByteOffset: offset, as: UInt32.self).littleEndian)
        }
        if isLeaf {
            flags = word(0)
            position = word(4)
            keySize = word(8)
            valueSize = word(12)
            child = 0
        } else {
            flags = 0
            position = word(0)
            keySize = word(4)
            valueSize = 0
            child = bytes.loadUnaligned(fromByteOffset: 8, as: UInt64.self).littleEndian
        }
    }
}

/// A page with its header and all its overflow pages.
///
/// The bytes belong to the buffer of the reader, or to the enclosing page, and are valid only as long as that buffer.
struct Page {
    let header: PageHeader
    let bytes: UnsafeRawBufferPointer
    /// Whether `LeafAbridger` has written the page.
    var isAbridged: Bool = false

    /// A key with its value, or with its child page in a branch.
    struct Entry {
        let element: PageElement
        let key: UnsafeRawBufferPointer
        let value: UnsafeRawBufferPointer
        /// What the value was before it was abridged; nil if it is whole.
        let original: MessagePrint?
    }

    /// Calls `body` with each entry in order, after checking that the entry is within the page.
    ///
    /// bbolt stores the data of all entries directly after the table without gaps, and the keys in ascending order.
    /// Both are checked, so that most changed bits in a table are found without a checksum. `fault` creates the error
    /// for an inconsistency.
    func forEachEntry(
        fault: (String) -> DatabaseError, _ body: (Entry) throws(DatabaseError) -> Void
    ) throws(DatabaseError) {
        let count = Int(header.count)
        let isLeaf = header.kind == .leaf
        var next = PageHeader.size + count * PageElement.size
        guard next <= bytes.count else { throw fault("the page lists \(count) elements, more than it can contain") }
        var previous = UnsafeRawBufferPointer(start: nil, count: 0)
        for index in 0..<count {
            let offset = PageHeader.size + index * PageElement.size
            let element = PageElement(
                UnsafeRawBufferPointer(rebasing: bytes[offset..<(offset + PageElement.size)]), isLeaf: isLeaf)
            let keyEnd = next + element.keySize
            let end = keyEnd + element.valueSize
            guard element.flags <= 1 else { throw fault("element \(index) has the unknown flags \(element.flags)") }
            guard offset + element.position == next, end <= bytes.count else {
                throw fault(
                    "the data of element \(index) is at byte \(offset + element.position) to "
                        + "\(offset + element.position + element.keySize + element.valueSize) of \(bytes.count), "
                        + "but it should start at \(next)")
            }
            let entry = Entry(
                element: element, key: UnsafeRawBufferPointer(rebasing: bytes[next..<keyEnd]),
                value: UnsafeRawBufferPointer(rebasing: bytes[keyEnd..<end]),
                original: isAbridged
                    ? bytes.loadUnaligned(
                        fromByteOffset: bytes.count - (count - index) * MessagePrint.size, as: MessagePrint.self) : nil)
            guard index == 0 || previous.precedes(entry.key) else {
                throw fault("the key of element \(index) does not follow the key before it")
            }
            try body(entry)
            previous = entry.key
            next = end
        }
    }
}

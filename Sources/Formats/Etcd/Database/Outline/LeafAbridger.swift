/// Rewrites a leaf of records so that each has only the beginning of its value.
///
/// The result is a valid leaf with the same header, followed by a `MessagePrint` of each original message.
final class LeafAbridger {
    private let keeps: DatabaseOutline.KeptBytes?
    private var buffer: UnsafeMutableRawBufferPointer = .allocate(byteCount: 0, alignment: 16)
    private var end: Int = 0
    private var prints: [MessagePrint] = []

    init(keeps: DatabaseOutline.KeptBytes?) { self.keeps = keeps }

    deinit {
        buffer.deallocate()
    }

    /// The short form of a page, valid until the next call.
    ///
    /// - Returns: nil if the page has other entries or any fault, which its reader must see, or if nothing is saved.
    func abridge(_ page: Page, pageSize: Int) -> UnsafeRawBufferPointer? {
        let count: Int = Int(page.header.count)
        if buffer.count < page.bytes.count {
            buffer.deallocate()
            buffer = .allocate(byteCount: page.bytes.count, alignment: 16)
        }
        prints.removeAll(keepingCapacity: true)
        end = 0
        append(page.bytes, 0..<PageHeader.size)
        end += count * PageElement.size
        var extent: Int = end
        do throws(DatabaseError) {
            try page.forEachEntry(fault: Self.fault) { (entry) throws(DatabaseError) in
                add(entry, try DatabaseRecord(entry, fault: Self.fault).content)
                extent += entry.key.count + entry.value.count
            }
        } catch {
            return nil
        }
        guard extent + pageSize >= page.bytes.count, end + count * MessagePrint.size < page.bytes.count else {
            return nil
        }
        prints.withUnsafeBytes { append($0, 0..<$0.count) }
        return UnsafeRawBufferPointer(rebasing: buffer[..<end])
    }

    private static func fault(_ detail: String) -> DatabaseError { DatabaseError(.damaged, path: "", detail) }

    /// No entry grows, so the buffer has room.
    private func add(_ entry: Page.Entry, _ content: KeyValueView) {
        let (element, start): (Int, Int) = (PageHeader.size + prints.count * PageElement.size, end)
        append(entry.key, 0..<entry.key.count)
        append(
            entry.value, cutting: content.value,
            to: max(KubernetesKeys.markLength, keeps?(content.key, content.value) ?? 0))
        store(0, at: element)
        store(start - element, at: element + 4)
        store(entry.key.count, at: element + 8)
        store(end - start - entry.key.count, at: element + 12)
        prints.append(MessagePrint(of: entry.value))
    }

    private func append(_ message: UnsafeRawBufferPointer, cutting value: UnsafeRawBufferPointer, to kept: Int) {
        guard kept < value.count, let base = message.baseAddress, let first = value.baseAddress else {
            return append(message, 0..<message.count)
        }
        let start: Int = first - base
        // Before the value are two varints, its tag and its length. Only the last byte of each is below 0x80.
        var tagEnd: Int = start - 1
        while message[tagEnd - 1] >= 0x80 { tagEnd -= 1 }
        append(message, 0..<tagEnd)
        var length: Int = kept
        repeat {
            buffer[end] = UInt8(length & 0x7F) | (length >= 0x80 ? 0x80 : 0)
            (end, length) = (end + 1, length >> 7)
        } while length > 0
        append(value, 0..<kept)
        append(message, (start + value.count)..<message.count)
    }

    private func append(_ bytes: UnsafeRawBufferPointer, _ range: Range<Int>) {
        precondition(end + range.count <= buffer.count, "an abridged page is not longer than its original")
        UnsafeMutableRawBufferPointer(rebasing: buffer[end...])
            .copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[range]))
        end += range.count
    }

    private func store(_ number: Int, at offset: Int) {
        buffer.storeBytes(of: UInt32(number).littleEndian, toByteOffset: offset, as: UInt32.self)
    }
}

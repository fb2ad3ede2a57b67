/// What HashKV and comparisons need of the stored message of a record.
struct MessagePrint: Equatable, BitwiseCopyable {
    static let size: Int = MemoryLayout<MessagePrint>.size

    /// The CRC32C of the message alone.
    let checksum: UInt32
    let byteCount: UInt32

    /// The print of the record that etcd stores for an event.
    init(of event: WatchEvent) { self = event.storedMessage.withUnsafeBytes { MessagePrint(of: $0) } }

    /// The print of a record's whole message, also in an outline.
    init(of entry: Page.Entry) { self = entry.original ?? MessagePrint(of: entry.value) }

    init(of message: UnsafeRawBufferPointer) {
        var crc: CRC32C = CRC32C()
        crc.update(message)
        (checksum, byteCount) = (crc.value, UInt32(message.count))
    }
}

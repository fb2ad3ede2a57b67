/// What HashKV and comparisons need of the stored message of a record.
struct MessagePrint: Equatable, BitwiseCopyable {
    static let size: Int = MemoryLayout<MessagePrint>.size

    /// The CRC32C of the message alone.
    let checksum: UInt32
    let byteCount: UInt32

    init(of message: UnsafeRawBufferPointer) {
        var crc: CRC32C = CRC32C()
        crc.update(message)
        (checksum, byteCount) = (crc.value, UInt32(message.count))
    }
}

import CPlatform

/// Computes a CRC32C (Castagnoli) checksum, like Go's `crc32.New(crc32.MakeTable(crc32.Castagnoli))`.
///
/// It uses the processor instruction if there is one, and a table otherwise.
package struct CRC32C: Equatable {
    private var state: UInt32 = .max

    /// The checksum of all bytes so far.
    ///
    /// More bytes can follow.
    package var value: UInt32 { ~state }

    /// Creates the checksum of no bytes.
    package init() {}

    /// Creates the checksum of earlier bytes, to which more are added.
    init(continuing value: UInt32) {
        state = ~value
    }

    package mutating func update(_ bytes: UnsafeRawBufferPointer) {
        guard let base = bytes.baseAddress else { return }
        if Self.hasInstruction {
            state = lodestone_crc32c(state, base.assumingMemoryBound(to: UInt8.self), bytes.count)
        } else {
            updateByTable(bytes)
        }
    }

    mutating func updateByTable(_ bytes: UnsafeRawBufferPointer) {
        var crc = state
        for byte in bytes {
            crc = Self.table[Int(UInt8(truncatingIfNeeded: crc) ^ byte)] ^ (crc >> 8)
        }
        state = crc
    }

    private static let hasInstruction = lodestone_has_crc32c() != 0

    /// The remainders of all byte values for the reversed polynomial 0x82F63B78.
    private static let table: [UInt32] = (0..<256).map { byte in
        var crc = UInt32(byte)
        for _ in 0..<8 {
            crc = crc & 1 == 1 ? 0x82F6_3B78 ^ (crc >> 1) : crc >> 1
        }
        return crc
    }
}

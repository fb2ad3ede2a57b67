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

    /// Adds bytes of which only the checksum and the number are known.
    ///
    /// A CRC is the remainder of a polynomial, so each further byte multiplies the part of the earlier ones by x^8.
    mutating func update(checksum: UInt32, byteCount: UInt32) {
        var (shifted, rest, row): (UInt32, Int, Int) = (value, Int(byteCount), 0)
        while rest > 0 {
            shifted = Self.multiply(shifted, Self.powers[row + rest % Self.radix])
            (rest, row) = (rest / Self.radix, row + Self.radix)
        }
        state = ~(shifted ^ checksum)
    }

    mutating func updateByTable(_ bytes: UnsafeRawBufferPointer) {
        var crc = state
        for byte in bytes {
            crc = Self.table[Int(UInt8(truncatingIfNeeded: crc) ^ byte)] ^ (crc >> 8)
        }
        state = crc
    }

    private static let hasInstruction = lodestone_has_crc32c() != 0

    /// Most records are shorter than this, and need one multiplication.
    private static let radix: Int = 2048

    /// x^(8n) for each value n of the three digits of a length; the highest bit stands for x^0.
    private static let powers: [UInt32] = {
        var (powers, step): ([UInt32], UInt32) = ([], 1 << 23)
        for _ in 0..<3 {
            var power: UInt32 = 1 << 31
            for _ in 0..<radix {
                powers.append(power)
                power = multiply(power, step)
            }
            step = power
        }
        return powers
    }()

    /// The product of two remainders.
    private static func multiply(_ left: UInt32, _ right: UInt32) -> UInt32 {
        // Of each number only every fourth bit takes part in one multiplication, so no carry reaches a bit that counts.
        let mask: UInt64 = 0x1111_1111_1111_1111
        var (product, step): (UInt64, UInt64) = (0, 0)
        while step < 16 {
            let (own, other): (UInt64, UInt64) = (step & 3, step &>> 2)
            let part: UInt64 = (UInt64(left) & (mask &<< own)) &* (UInt64(right) & (mask &<< other))
            product ^= part & (mask &<< ((own &+ other) & 3))
            step &+= 1
        }
        // The lower half has the terms from x^32 on, whose remainder is the CRC of their four bytes.
        var excess: CRC32C = CRC32C(continuing: .max)
        withUnsafeBytes(of: UInt32(truncatingIfNeeded: product &<< 1).littleEndian) { excess.update($0) }
        return excess.state ^ UInt32(truncatingIfNeeded: product &>> 31)
    }

    /// The remainders of all byte values for the reversed polynomial 0x82F63B78.
    private static let table: [UInt32] = (0..<256).map { byte in
        var crc = UInt32(byte)
        for _ in 0..<8 {
            crc = crc & 1 == 1 ? 0x82F6_3B78 ^ (crc >> 1) : crc >> 1
        }
        return crc
    }
}

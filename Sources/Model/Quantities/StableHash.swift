/// The 64-bit hash FNV-1a.
///
/// Unlike Swift's own hashes, it is the same in every process, so names and files can depend on it.
public struct StableHash: Sendable {
    public var value: UInt64

    @inlinable public init() { value = 0xcbf2_9ce4_8422_2325 }

    @inlinable public init(_ bytes: some Sequence<UInt8>) {
        self.init()
        for byte in bytes { add(UInt64(byte)) }
    }

    @inlinable public mutating func add(_ number: UInt64) { value = (value ^ number) &* 0x100_0000_01b3 }

    /// Spreads names evenly from 0 to 1; the last step of SplitMix64 mixes the upper bits.
    package static func share(of name: String) -> Double {
        let hash: UInt64 = StableHash(name.utf8).value
        var mixed: UInt64 = (hash ^ (hash >> 30)) &* 0xbf58_476d_1ce4_e5b9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
        return Double((mixed ^ (mixed >> 31)) >> 11) / Double(1 << 53 as UInt64)
    }
}

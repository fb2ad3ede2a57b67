/// A set of keys in two bytes for each (a Bloom filter); it also seems to contain a few other keys.
struct KeyFilter: Sendable {
    private var words: [UInt64]

    init(capacity: Int) { words = [UInt64](repeating: 0, count: capacity / 4 + 1) }

    mutating func insert(_ key: UnsafeRawBufferPointer) {
        let (index, bits): (Int, UInt64) = place(of: key)
        words[index] |= bits
    }

    func mayContain(_ key: UnsafeRawBufferPointer) -> Bool {
        let (index, bits): (Int, UInt64) = place(of: key)
        return words[index] & bits == bits
    }

    private func place(of key: UnsafeRawBufferPointer) -> (index: Int, bits: UInt64) {
        var hasher: Hasher = Hasher()
        hasher.combine(bytes: key)
        let hash: UInt64 = UInt64(truncatingIfNeeded: hasher.finalize())
        // A masking shift uses the lowest six bits.
        let bits: UInt64 = 1 &<< hash | 1 &<< (hash >> 6) | 1 &<< (hash >> 12)
        return (Int(hash >> 18) % words.count, bits)
    }
}

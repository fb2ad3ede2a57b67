/// An open hash table with an entry of 24 bytes for every live key, used while the records of a database are read.
///
/// The table stores only 96 bits of a hash of each key with a random seed. Among 100 million keys, the probability that
/// two have the same bits is 1 in 10^13, far below that of an undetected memory error. A live key needs 30 to 45 bytes.
/// The table consists of parts that grow separately, so that it never exists twice.
struct KeyTable {
    /// The newest record of a key.
    struct Last: Equatable {
        /// The position of the record in the bucket `key`.
        var ordinal: Int
        /// The version of the record modulo 2^24.
        var version: Int
        /// The size of the key and its value.
        var bytes = 0
    }

    private struct Slot {
        var low: UInt64 = 0
        /// The position in the upper 40 bits and the version in the lower 24 bits.
        var packed: UInt64 = 0
        /// Never 0 for a key.
        var high: UInt32 = 0
        var bytes: UInt32 = 0

        init() {}

        init(_ key: KeyFingerprint) { (low, high) = (key.low, max(1, UInt32(truncatingIfNeeded: key.high))) }

        var isFree: Bool { high == 0 }
        var part: Int { Int(low % UInt64(KeyTable.partCount)) }
        var last: Last { Last(ordinal: Int(packed >> 24), version: Int(packed & 0xFF_FFFF), bytes: Int(bytes)) }
    }

    private static let partCount: Int = 64

    private(set) var count: Int = 0
    private var parts: [Part] = Array(repeating: Part(), count: partCount)

    /// Stores the newest record of a key and returns the previous one.
    mutating func put(_ key: KeyFingerprint, ordinal: Int, version: Int64, bytes: Int = 0) -> Last? {
        put(key, UInt64(ordinal) << 24 | UInt64(truncatingIfNeeded: version) & 0xFF_FFFF, bytes)?.last
    }

    /// The newest record of a key; nil if the key is missing.
    func last(of key: KeyFingerprint) -> Last? { find(key)?.last }

    /// Adds a key alone; false if the table contains it already.
    mutating func insert(_ key: KeyFingerprint) -> Bool { put(key, 0) == nil }

    /// The digest that is stored for a key; nil if the key is missing.
    func digest(of key: KeyFingerprint) -> UInt64? { find(key)?.packed }

    /// Stores a digest, or another number, instead of a record.
    ///
    /// A table contains only one of the two.
    mutating func put(_ key: KeyFingerprint, digest: UInt64) {
        _ = put(key, digest)
    }

    /// Removes a key and returns its newest record; nil if the key is missing.
    mutating func remove(_ key: KeyFingerprint) -> Last? { take(key)?.last }

    /// Removes a key and returns the digest of its value; nil if the key is missing.
    mutating func removeDigest(_ key: KeyFingerprint) -> UInt64? { take(key)?.packed }

    private mutating func put(_ key: KeyFingerprint, _ packed: UInt64, _ bytes: Int = 0) -> Slot? {
        var slot: Slot = Slot(key)
        (slot.packed, slot.bytes) = (packed, UInt32(clamping: bytes))
        let old: Slot? = parts[slot.part].put(slot)
        if old == nil { count += 1 }
        return old
    }

    private func find(_ key: KeyFingerprint) -> Slot? { parts[Slot(key).part].find(Slot(key)) }

    private mutating func take(_ key: KeyFingerprint) -> Slot? {
        let old: Slot? = parts[Slot(key).part].take(Slot(key))
        if old != nil { count -= 1 }
        return old
    }

    /// The keys whose hashes end with the same bits; at least one slot is always free.
    private struct Part {
        private var count: Int = 0
        private var slots: [Slot] = Array(repeating: Slot(), count: 16)

        func find(_ key: Slot) -> Slot? {
            let slot: Slot = slots[place(of: key)]
            return slot.isFree ? nil : slot
        }

        mutating func put(_ slot: Slot) -> Slot? {
            if count * 5 >= slots.count * 4 { grow() }
            let index: Int = place(of: slot)
            let old: Slot = slots[index]
            slots[index] = slot
            guard old.isFree else { return old }
            count += 1
            return nil
        }

        mutating func take(_ key: Slot) -> Slot? {
            var hole: Int = place(of: key)
            let old: Slot = slots[hole]
            guard !old.isFree else { return nil }
            count -= 1
            // Move later entries of the same run back, so that the gap does not end a search early.
            var next: Int = after(hole)
            while !slots[next].isFree {
                if steps(from: home(of: slots[next]), to: next) >= steps(from: hole, to: next) {
                    slots[hole] = slots[next]
                    hole = next
                }
                next = after(next)
            }
            slots[hole] = Slot()
            return old
        }

        /// The slot of a key, or the free slot where it would be stored.
        private func place(of key: Slot) -> Int {
            var index: Int = home(of: key)
            while !slots[index].isFree, slots[index].low != key.low || slots[index].high != key.high {
                index = after(index)
            }
            return index
        }

        /// Where the search for a key starts; the order of keys is the same at any size, so growing writes in sequence.
        private func home(of key: Slot) -> Int { Int(key.low.multipliedFullWidth(by: UInt64(slots.count)).high) }

        private func after(_ index: Int) -> Int { index + 1 == slots.count ? 0 : index + 1 }

        private func steps(from start: Int, to end: Int) -> Int { end - start + (end < start ? slots.count : 0) }

        private mutating func grow() {
            let old: [Slot] = slots
            slots = Array(repeating: Slot(), count: old.count + old.count / 2)
            for slot in old where !slot.isFree { slots[place(of: slot)] = slot }
        }
    }
}

/// A 128-bit hash of a key.
struct KeyFingerprint: Equatable {
    var low: UInt64
    var high: UInt64
}

/// A keyed hash function for keys: two lanes of 64 x 64 -> 128 bit multiplications.
///
/// The secrets are random for each use, so that an attacker cannot prepare keys with equal hashes.
struct KeyHasher {
    private let secrets: [6 of UInt64] = [
        .random(in: 1 ... .max), .random(in: 1 ... .max), .random(in: 1 ... .max), .random(in: 1 ... .max),
        .random(in: 1 ... .max), .random(in: 1 ... .max),
    ]

    func fingerprint(of key: UnsafeRawBufferPointer) -> KeyFingerprint {
        var low = secrets[0] ^ UInt64(key.count)
        var high = secrets[1]
        var offset = 0
        while offset + 16 <= key.count {
            let first = key.loadUnaligned(fromByteOffset: offset, as: UInt64.self)
            let second = key.loadUnaligned(fromByteOffset: offset + 8, as: UInt64.self)
            (low, high) = (
                fold(first ^ secrets[2], second ^ low) &+ high, fold(second ^ secrets[3], first ^ high) ^ low
            )
            offset += 16
        }
        var first: UInt64 = 0
        var second: UInt64 = 0
        for index in offset..<key.count {
            (first, second) = (first << 8 | second >> 56, second << 8 | UInt64(key[index]))
        }
        let lane = fold(first ^ secrets[2] ^ low, second ^ secrets[4]) ^ high
        let other = fold(second ^ secrets[3] ^ high, first ^ secrets[5]) &+ low
        return KeyFingerprint(low: fold(lane, secrets[5] ^ other), high: fold(other ^ secrets[4], lane | 1))
    }

    /// A 64-bit hash of a value.
    func digest(of value: UnsafeRawBufferPointer) -> UInt64 { fingerprint(of: value).low }

    private func fold(_ left: UInt64, _ right: UInt64) -> UInt64 {
        let product = left.multipliedFullWidth(by: right)
        return product.high ^ product.low
    }
}

/// An open hash table with an entry of 32 bytes for every live key, used while the records of a database are read.
///
/// The table stores only a 128-bit hash of each key with a random seed. Among a billion keys, the probability that two
/// have the same hash is 1 in 10^20, far below that of an undetected memory error. After its first growth the table is
/// at least 3/8 full, so a live key needs 43 to 85 bytes, and half as much again while the table doubles.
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
        var fingerprint = KeyFingerprint(low: 0, high: 0)
        /// The position in the upper 40 bits and the version in the lower 24 bits.
        var packed: UInt64 = 0
        var bytes = 0

        var isFree: Bool { fingerprint.low == 0 && fingerprint.high == 0 }
        var last: Last { Last(ordinal: Int(packed >> 24), version: Int(packed & 0xFF_FFFF), bytes: bytes) }
    }

    private(set) var count = 0
    private var slots = [Slot](repeating: Slot(), count: 1024)

    /// Stores the newest record of a key and returns the previous one.
    mutating func put(_ key: KeyFingerprint, ordinal: Int, version: Int64, bytes: Int = 0) -> Last? {
        put(key, UInt64(ordinal) << 24 | UInt64(truncatingIfNeeded: version) & 0xFF_FFFF, bytes)?.last
    }

    /// The newest record of a key; nil if the key is missing.
    func last(of key: KeyFingerprint) -> Last? {
        let slot = slots[place(of: key)]
        return slot.isFree ? nil : slot.last
    }

    /// Adds a key alone; false if the table contains it already.
    mutating func insert(_ key: KeyFingerprint) -> Bool { put(key, 0) == nil }

    /// The digest that is stored for a key; nil if the key is missing.
    func digest(of key: KeyFingerprint) -> UInt64? {
        let slot = slots[place(of: key)]
        return slot.isFree ? nil : slot.packed
    }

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
        if count * 4 >= slots.count * 3 { grow() }
        let index = place(of: key)
        let old = slots[index]
        slots[index] = Slot(fingerprint: key, packed: packed, bytes: bytes)
        guard old.isFree else { return old }
        count += 1
        return nil
    }

    private mutating func take(_ key: KeyFingerprint) -> Slot? {
        var hole = place(of: key)
        let old = slots[hole]
        guard !old.isFree else { return nil }
        count -= 1
        // Move later entries of the same run back, so that the gap does not end a search early.
        let mask = slots.count - 1
        var next = (hole + 1) & mask
        while !slots[next].isFree {
            let home = Int(truncatingIfNeeded: slots[next].fingerprint.low) & mask
            if (next - home) & mask >= (next - hole) & mask {
                slots[hole] = slots[next]
                hole = next
            }
            next = (next + 1) & mask
        }
        slots[hole] = Slot()
        return old
    }

    /// The slot of a key, or the free slot where it would be stored.
    private func place(of key: KeyFingerprint) -> Int {
        let mask = slots.count - 1
        var index = Int(truncatingIfNeeded: key.low) & mask
        while !slots[index].isFree, slots[index].fingerprint != key {
            index = (index + 1) & mask
        }
        return index
    }

    private mutating func grow() {
        let old = slots
        slots = [Slot](repeating: Slot(), count: old.count * 2)
        for slot in old where !slot.isFree {
            slots[place(of: slot.fingerprint)] = slot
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
        let result = KeyFingerprint(low: fold(lane, secrets[5] ^ other), high: fold(other ^ secrets[4], lane | 1))
        // The table uses zero for a free slot.
        return result.low == 0 && result.high == 0 ? KeyFingerprint(low: 1, high: 0) : result
    }

    /// A 64-bit hash of a value.
    func digest(of value: UnsafeRawBufferPointer) -> UInt64 { fingerprint(of: value).low }

    private func fold(_ left: UInt64, _ right: UInt64) -> UInt64 {
        let product = left.multipliedFullWidth(by: right)
        return product.high ^ product.low
    }
}

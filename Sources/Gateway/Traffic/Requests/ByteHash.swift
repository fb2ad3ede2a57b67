import Model
import Glibc

/// A hash of keys and names for tables in memory (FNV-1a); it is the same in every process.
struct ByteHash {
    private var state: StableHash = StableHash()

    /// The hash, with its bits mixed so that any of them can select a slot.
    var value: UInt64 {
        let mixed = (state.value ^ (state.value >> 32)) &* 0x9e37_79b9_7f4a_7c15
        return mixed ^ (mixed >> 29)
    }

    mutating func add(_ number: UInt64) {
        state.add(number)
        state.value ^= state.value >> 40
    }

    mutating func add(_ bytes: some Collection<UInt8>) {
        for byte in bytes { state.add(UInt64(byte)) }
        add(UInt64(bytes.count))
    }
}

extension UnsafeRawBufferPointer {
    static var nothing: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: nil, count: 0) }

    /// Negative if these bytes come before others in the order of keys, zero if they are equal, else positive.
    func order(against other: UnsafeRawBufferPointer) -> Int {
        if let mine = baseAddress, let theirs = other.baseAddress {
            let order = memcmp(mine, theirs, Swift.min(count, other.count))
            if order != 0 { return Int(order) }
        }
        return count - other.count
    }

    func isEqual(to other: UnsafeRawBufferPointer) -> Bool {
        count == other.count && order(against: other) == 0
    }

    func begins(with prefix: UnsafeRawBufferPointer) -> Bool {
        count >= prefix.count && UnsafeRawBufferPointer(start: baseAddress, count: prefix.count).isEqual(to: prefix)
    }
}

import Model

/// Room for the starts of a fixed number of keys.
final class KeyShelf {
    private let keyBytes: Int
    private let storage: UnsafeMutableRawPointer
    private let lengths: UnsafeMutablePointer<Int32>

    init(capacity: Int, keyBytes: Int) {
        self.keyBytes = keyBytes
        storage = .allocate(byteCount: max(1, capacity * keyBytes), alignment: 8)
        lengths = .allocate(capacity: capacity)
        lengths.initialize(repeating: 0, count: capacity)
    }

    deinit {
        storage.deallocate()
        lengths.deallocate()
    }

    func store(_ key: UnsafeRawBufferPointer, at slot: Int) {
        lengths[slot] = Int32(clamping: key.count)
        guard let start = key.baseAddress else { return }
        (storage + slot * keyBytes).copyMemory(from: start, byteCount: min(key.count, keyBytes))
    }

    /// The key, as far as it was kept.
    func bytes(at slot: Int) -> [UInt8] {
        Array(UnsafeRawBufferPointer(start: storage + slot * keyBytes, count: min(Int(lengths[slot]), keyBytes)))
    }

    /// The key as printable text, with an ellipsis if it was cut.
    func text(at slot: Int) -> String {
        var bytes = bytes(at: slot)
        guard lengths[slot] > keyBytes else { return EtcdKey(bytes).description }
        // Half of a character would turn the whole name into escapes.
        if let start = bytes.suffix(4).lastIndex(where: { $0 >= 0xC0 }) { bytes.removeSubrange(start...) }
        return EtcdKey(bytes).description + "…"
    }
}

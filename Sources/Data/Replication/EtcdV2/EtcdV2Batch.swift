internal import Etcd

/// Writes of the tail that are sent in one transaction.
///
/// Only the last write of each key is kept, because etcd accepts only one.
struct EtcdV2Batch {
    /// A write to the destination.
    enum Change: Equatable {
        /// A key with its value, and the second in which it expires.
        case put(key: [UInt8], value: [UInt8], ending: Int64?)
        case delete(key: [UInt8])
        case deleteRange(KeyRange)
    }

    /// The maximum number of writes.
    ///
    /// The checkpoint is the 128th operation.
    static let mostOperations = 127
    /// The maximum size in bytes, with space for the checkpoint, below the 1.5 MiB of etcd.
    static let mostBytes = 1 << 20

    /// The index of each key in `slots`.
    private var places: [[UInt8]: Int] = [:]
    private var slots: [Change?] = []
    private var ranges: [KeyRange] = []
    /// The number of writes.
    private(set) var count = 0
    private var byteCount = 0

    /// The writes, in an order that etcd accepts.
    var changes: [Change] { slots.compactMap { $0 } }

    /// Adds a write.
    ///
    /// Returns false if it must wait for the next transaction.
    mutating func add(_ change: Change) -> Bool {
        switch change {
        case .put(let key, let value, _):
            guard hasRoom(for: key, key.count + value.count), !ranges.contains(where: { $0.contains(key) }) else {
                return false
            }
            set(key, change, key.count + value.count)
        case .delete(let key):
            // A range deletion already covers the key.
            guard !ranges.contains(where: { $0.contains(key) }) else { return true }
            guard hasRoom(for: key, key.count) else { return false }
            set(key, change, key.count)
        case .deleteRange(let range):
            let covered = places.filter { range.contains($0.key) }
            guard count - covered.count < Self.mostOperations else { return false }
            for (key, place) in covered {
                slots[place] = nil
                places[key] = nil
            }
            count -= covered.count - 1
            ranges.append(range)
            slots.append(change)
        }
        return true
    }

    private func hasRoom(for key: [UInt8], _ bytes: Int) -> Bool {
        if count == 0 { return true }
        return (count < Self.mostOperations || places[key] != nil) && byteCount + bytes + 64 <= Self.mostBytes
    }

    private mutating func set(_ key: [UInt8], _ change: Change, _ bytes: Int) {
        byteCount += bytes + 64
        if let place = places[key] {
            slots[place] = change
        } else {
            places[key] = slots.count
            slots.append(change)
            count += 1
        }
    }
}

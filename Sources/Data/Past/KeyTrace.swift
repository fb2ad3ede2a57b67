import Etcd
import Model

/// What some successive events did to one key.
struct KeyTrace: BitwiseCopyable, Sendable {
    /// The revision of the last event.
    let revision: Int64
    /// The version after the last event; 0 if that was a deletion.
    let version: Int64
    let createRevision: Int64
    let lease: Int64
    /// The number of writes, without deletions.
    private(set) var writes: Int
    private let nanoseconds: Int64
    private let hasTime: Bool
    /// Whether the key existed before the first event.
    private(set) var existed: Bool
    private var wasDeleted: Bool

    init(_ event: PastEvent) {
        (revision, version, createRevision, lease) = (event.revision, event.version, event.createRevision, event.lease)
        (nanoseconds, hasTime) = (event.time?.nanosecondsSinceEpoch ?? 0, event.time != nil)
        (writes, existed, wasDeleted) = (event.isDeletion ? 0 : 1, event.version != 1, event.isDeletion)
    }

    /// Whether the key exists after the last event.
    var exists: Bool { version != 0 }
    /// When the controller received the last event; nil if that is unknown.
    var time: Timestamp? { hasTime ? Timestamp(nanosecondsSinceEpoch: nanoseconds) : nil }

    var change: ChangedKey.Change {
        switch (existed, exists) {
        case (false, true): .created
        case (false, false): .transient
        case (true, false): .deleted
        case (true, true): wasDeleted ? .recreated : .changed
        }
    }

    /// The trace of earlier events together with these.
    func following(_ earlier: KeyTrace?) -> KeyTrace {
        guard let earlier else { return self }
        var sum: KeyTrace = self
        sum.writes += earlier.writes
        sum.existed = earlier.existed
        sum.wasDeleted = wasDeleted || earlier.wasDeleted
        return sum
    }
}

/// A key with its trace and its last value; the bytes are valid only during the call that receives the row.
struct PastRow {
    private struct Head: BitwiseCopyable {
        let keyCount: UInt32
        let valueCount: UInt32
        let trace: KeyTrace
    }

    let key: UnsafeRawBufferPointer
    let value: UnsafeRawBufferPointer
    var trace: KeyTrace

    /// The size of the row in a block.
    var byteCount: Int { MemoryLayout<Head>.size + key.count + value.count }

    /// The key as etcd returns it.
    var stored: KeyValue {
        KeyValue(
            key: Array(key), value: Array(value), createRevision: trace.createRevision, modRevision: trace.revision,
            version: trace.version, lease: trace.lease)
    }

    /// Adds the row to a block; only this process reads these bytes.
    func append(to block: inout [UInt8]) {
        let head: Head = Head(keyCount: UInt32(key.count), valueCount: UInt32(value.count), trace: trace)
        withUnsafeBytes(of: head) { block.append(contentsOf: $0) }
        block.append(contentsOf: key)
        block.append(contentsOf: value)
    }
}

extension PastRow {
    /// Reads the row that begins at an offset of a block.
    init(in block: UnsafeRawBufferPointer, at offset: Int) {
        let head: Head = block.loadUnaligned(fromByteOffset: offset, as: Head.self)
        let start: Int = offset + MemoryLayout<Head>.size
        let middle: Int = start + Int(head.keyCount)
        self.init(
            key: UnsafeRawBufferPointer(rebasing: block[start..<middle]),
            value: UnsafeRawBufferPointer(rebasing: block[middle..<middle + Int(head.valueCount)]), trace: head.trace)
    }
}

import Archive
import Etcd
import Model

/// A write or a deletion, from a backup or from the log; its bytes are valid only during the call that receives it.
struct PastEvent {
    let key: UnsafeRawBufferPointer
    private(set) var value: UnsafeRawBufferPointer
    let revision: Int64
    /// The number of writes since the creation of the key; 0 for a deletion.
    private(set) var version: Int64
    let createRevision: Int64
    let lease: Int64
    /// When the controller received it; nil in a backup, and if it was caught up.
    let time: Timestamp?

    var isDeletion: Bool { version == 0 }

    /// A deletion of the same key at the same revision.
    var deleting: PastEvent {
        var event: PastEvent = self
        event.version = 0
        return event
    }

    /// The same write with another value.
    func writing(_ value: UnsafeRawBufferPointer) -> PastEvent {
        var event: PastEvent = self
        event.value = value
        return event
    }

    func isOf(_ wanted: [UInt8]) -> Bool { key.equals(wanted) }

    /// A copy of the write; nil for a deletion.
    var write: KeyValue? {
        guard !isDeletion else { return nil }
        return KeyValue(
            key: Array(key), value: Array(value), createRevision: createRevision, modRevision: revision,
            version: version, lease: lease)
    }
}

extension PastEvent {
    init(_ record: DatabaseRecord) {
        let content = record.content
        self.init(
            key: content.key, value: content.value, revision: record.revision.main,
            version: record.isTombstone ? 0 : content.version, createRevision: content.createRevision,
            lease: content.lease, time: nil)
    }

    /// Calls `body` with the events of a segment after one revision, up to and including another.
    static func forEach(in segment: LogSegment, after start: Int64, through end: Int64, _ body: (PastEvent) -> Void) {
        for entry in segment.entries where entry.change.revision > start && entry.change.revision <= end {
            for event in entry.change.events {
                let pair = event.keyValue
                pair.key.withUnsafeBytes { key in
                    pair.value.withUnsafeBytes { value in
                        body(
                            PastEvent(
                                key: key, value: value, revision: entry.change.revision,
                                version: event.kind == .put ? pair.version : 0, createRevision: pair.createRevision,
                                lease: pair.lease, time: entry.knownTime))
                    }
                }
            }
        }
    }
}

extension LogSegment.Entry {
    /// The time of the change; nil if it was caught up so late that its time is unknown.
    var knownTime: Timestamp? {
        !isCaughtUp || RestoreMap.hasTime(received: time, notBefore: notBefore) ? time : nil
    }
}

extension UnsafeRawBufferPointer {
    /// Whether these bytes begin with others.
    func begins(with prefix: [UInt8]) -> Bool {
        prefix.withUnsafeBytes { UnsafeRawBufferPointer(rebasing: self.prefix($0.count)).compare($0) == 0 }
    }

    func equals(_ key: [UInt8]) -> Bool { count == key.count && begins(with: key) }

    /// Whether these bytes come before a key in etcd's order.
    func isBefore(_ key: [UInt8]) -> Bool { key.withUnsafeBytes { compare($0) < 0 } }
}

extension [UInt8] {
    /// Whether this key comes before another in etcd's order.
    func isBefore(_ key: [UInt8]) -> Bool { withUnsafeBytes { $0.isBefore(key) } }
}

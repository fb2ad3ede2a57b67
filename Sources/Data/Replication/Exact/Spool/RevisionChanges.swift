public import Etcd

/// All changes of one revision, in the order in which etcd made them.
///
/// The order is that of etcd's sub-revisions, which `HashKV` covers, so a replay must preserve it.
public struct RevisionChanges: Sendable, Hashable {
    public let revision: Int64
    /// When the changes were received, in nanoseconds since 1970 by the clock of this machine.
    public let seenAt: Int64
    /// The changes.
    ///
    /// There is always at least one, because every revision of etcd contains a change.
    public let events: EventList

    public init(revision: Int64, seenAt: Int64 = 0, events: [WatchEvent]) {
        self.init(revision: revision, seenAt: seenAt, list: EventList(events))
    }

    init(revision: Int64, seenAt: Int64, list: EventList) {
        self.revision = revision
        self.seenAt = seenAt
        events = list
    }

    /// The key that this revision deletes and then writes again; nil if there is none.
    ///
    /// etcd accepts this only from a client that deletes an open range and writes a key inside it. A compaction at such
    /// a revision can erase the key (etcd 3.4.34 and later), so no replay sends such a transaction.
    var rewrittenKey: [UInt8]? {
        guard let written = events.writtenKeysIfMixed else { return nil }
        var deleted: Set<[UInt8]> = []
        for event in events where written.contains(event.keyValue.key) {
            if event.kind == .delete { deleted.insert(event.keyValue.key) }
            if event.kind == .put, deleted.contains(event.keyValue.key) { return event.keyValue.key }
        }
        return nil
    }

    /// The changes without deletions of keys that the same revision writes again.
    ///
    /// The values are the same, but the key keeps its creation revision.
    var withoutRewrites: RevisionChanges {
        guard let written = events.writtenKeysIfMixed else { return self }
        let kept: EventList = events.selecting { events[$0].kind == .put || !written.contains(events[$0].keyValue.key) }
        return RevisionChanges(revision: revision, seenAt: seenAt, list: kept)
    }
}

extension EventList {
    /// The written keys; nil unless there are both writes and deletions.
    var writtenKeysIfMixed: Set<[UInt8]>? {
        guard count > 1 else { return nil }
        let writes: EventList = writes
        return writes.isEmpty || writes.count == count ? nil : Set(writes.lazy.map(\.keyValue.key))
    }
}

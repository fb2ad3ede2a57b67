internal import Etcd

/// The selected keys that some whole revisions of the source have changed after the cut-over.
struct LateChanges {
    /// The last state of each key; nil if it is deleted.
    private(set) var states: [[UInt8]: KeyValue?] = [:]
    /// The revisions of the deletions that look like those of a client: each is the only one of its revision.
    private(set) var deletions: [[UInt8]: Int64] = [:]
    /// The last deletion of any key.
    private var last: (revision: Int64, key: [UInt8]?) = (0, nil)
    private var byteCount: Int = 0

    /// Whether these changes should be settled before more are added.
    var isFull: Bool { states.count >= 1000 || byteCount >= PageLimit.byteCount }

    mutating func put(_ state: KeyValue) {
        byteCount += state.key.count + state.value.count
        states[state.key] = .some(state)
        deletions[state.key] = nil
    }

    /// Adds a deletion, in the order of the source; `key` is nil if it is not selected.
    mutating func delete(_ key: [UInt8]?, at revision: Int64) {
        let isFirst: Bool = revision != last.revision
        if !isFirst, let other = last.key { deletions[other] = nil }
        last = (revision, key)
        guard let key else { return }
        byteCount += key.count
        let former: KeyValue? = states.updateValue(nil, forKey: key) ?? nil
        deletions[key] = isFirst && (former?.lease ?? 0) == 0 ? revision : nil
    }
}

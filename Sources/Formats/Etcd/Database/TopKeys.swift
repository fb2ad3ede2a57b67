/// The keys with the highest rank, found while versions of keys come and go.
struct TopKeys {
    private struct Entry {
        let name: KeyFingerprint
        let rank: Int64
        let key: KeyspaceProfile.Key
    }

    private let count: Int
    private let rank: (KeyspaceProfile.Key) -> Int64
    /// The best keys, the best first; some more than needed, because deleted keys leave the list.
    private var entries: [Entry] = []
    /// The highest rank of a key that found no place.
    private var lost = Int64.min

    private static let reserve = 50

    init(count: Int, by rank: @escaping (KeyspaceProfile.Key) -> Int64) {
        self.count = count
        self.rank = rank
    }

    /// The keys, the best first; of equal ones, the one that was written first.
    var keys: [KeyspaceProfile.Key] { entries.prefix(count).map(\.key) }

    /// Whether no key that found no place belongs to the list now.
    var isComplete: Bool {
        guard count > 0, lost > .min else { return true }
        return entries.count >= count && entries[count - 1].rank >= lost
    }

    mutating func add(_ record: DatabaseRecord, _ name: KeyFingerprint) {
        guard count > 0 else { return }
        let content = record.content
        func key(_ name: [UInt8]) -> KeyspaceProfile.Key {
            KeyspaceProfile.Key(
                key: name, bytes: content.key.count + content.value.count, version: content.version,
                modRevision: content.modRevision)
        }
        let own = rank(key([]))
        if entries.count == count + Self.reserve, let last = entries.last {
            lost = max(lost, min(own, last.rank))
            guard own > last.rank else { return }
            entries.removeLast()
        }
        // The key is copied only if it enters the list.
        entries.insert(
            Entry(name: name, rank: own, key: key(Array(content.key))),
            at: entries.firstIndex { $0.rank < own } ?? entries.count)
    }

    mutating func remove(_ name: KeyFingerprint) {
        if let index = entries.firstIndex(where: { $0.name == name }) { entries.remove(at: index) }
    }

    mutating func removeAll() {
        (entries, lost) = ([], .min)
    }
}

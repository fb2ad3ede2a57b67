package import Etcd
import Model

/// Collects the selected keys from the writes of a file, which it takes in the order of their revisions.
///
/// Its memory is limited, whatever the size of the file.
package struct FileSelection: Sendable {
    /// The largest size of the keys at any revision, in bytes; later writes can still delete most of them.
    private static let mostHeld: Int = 16 * FileKeys.mostBytes

    private let request: KeyRestoreRequest
    private let wholeKeys: Set<[UInt8]>
    private let ranges: [KeyRange]
    private let after: Int64?
    private var written: [[UInt8]: KeyValue] = [:]
    private var writtenSize: Int = 0
    private var deleted: Set<[UInt8]> = []
    private var deletedSize: Int = 0
    private var hasMoreDeletions: Bool = false

    /// Selects the keys of a request; with `after`, only those whose last write is after that revision.
    package init(_ request: KeyRestoreRequest, after: Int64?) {
        (self.request, self.after) = (request, after)
        wholeKeys = Set(request.keys.map(\.bytes))
        ranges = request.ranges.filter { $0 != .key($0.start) }
    }

    /// Selects whole keys.
    package init(keys: [[UInt8]]) {
        var request: KeyRestoreRequest = KeyRestoreRequest()
        request.keys = keys.map { EtcdKey($0) }
        self.init(request, after: nil)
    }

    /// The selected keys that exist, in order.
    package var keys: [KeyValue] { written.values.sorted { $0.key.lexicographicallyPrecedes($1.key) } }

    /// Why one request cannot carry the keys; nil if it can.
    package var excess: String? {
        guard writtenSize > FileKeys.mostBytes else { return nil }
        let bound: String = writtenSize > Self.mostHeld ? "at least " : ""
        return
            "\(bound)\(written.count.counted("key")) with \(ByteCount(Int64(writtenSize)).rounded) are selected, but one restore "
            + "from a file takes at most \(ByteCount(Int64(FileKeys.mostBytes))); restore them in parts, with PREFIX, "
            + "\"--key\", \"--kubernetes-namespace\" or \"--kind\"\(largestPrefixes)"
    }

    /// Takes all records of a database, and then the changes of its log; this blocks the thread.
    package mutating func read(_ file: DatabaseFile, followedBy tail: [RevisionChange]) throws(DatabaseError) {
        try file.forEachRecord { record in
            guard record.revision.main > after ?? 0, writtenSize <= Self.mostHeld else { return }
            take([UInt8](record.content.key), at: record.revision.main) {
                record.isTombstone ? nil : KeyValue(record.content)
            }
        }
        take(tail)
    }

    package mutating func take(_ changes: [RevisionChange]) {
        for change in changes {
            for event in change.events where writtenSize <= Self.mostHeld {
                take(event.keyValue.key, at: change.revision) { event.kind == .delete ? nil : event.keyValue }
            }
        }
    }

    /// The keys for a request, with the `parents` and the deleted keys that fit; the notes count the others.
    package func content(parents: [KeyValue]) -> (keys: FileKeys, notes: [String]) {
        var content: FileKeys = FileKeys()
        var room: Int = FileKeys.mostBytes - writtenSize
        func fits(_ size: Int) -> Bool {
            guard size <= room else { return false }
            room -= size
            return true
        }
        content.afterRevision = after
        content.entries = keys.map(FileKeys.Entry.init)
        content.parents = parents.filter { fits(Self.size(of: $0)) }.map(FileKeys.Entry.init)
        content.deleted = deleted.sorted { $0.lexicographicallyPrecedes($1) }
            .filter { fits(FileKeys.size(key: $0.count)) }.map { EtcdKey($0) }
        var plan: KeyWritePlan = KeyWritePlan()
        plan.note(
            parents.count - content.parents.count, "Namespaces and definitions that do not fit into this restore",
            "if they are missing, restore them first with --kind ns,crd --name NAME.")
        if hasMoreDeletions || content.deleted.count < deleted.count {
            plan.notes.append("Too many keys were deleted in the file to check all. To see the others, select fewer.")
        }
        return (content, plan.notes)
    }

    func selects(_ key: [UInt8], at revision: Int64) -> Bool {
        // A record without a key is the marker of a restore with a higher revision.
        guard revision > after ?? 0, !key.isEmpty else { return false }
        return (wholeKeys.contains(key) || ranges.contains { $0.contains(key) }) && request.selects(key)
    }

    /// `stored` copies the key with its value; it returns nil for a deletion.
    private mutating func take(_ key: [UInt8], at revision: Int64, _ stored: () -> KeyValue?) {
        guard selects(key, at: revision) else { return }
        let size: Int = FileKeys.size(key: key.count)
        if let former = written.removeValue(forKey: key) { writtenSize -= Self.size(of: former) }
        if deleted.remove(key) != nil { deletedSize -= size }
        if let stored = stored() {
            written[key] = stored
            writtenSize += Self.size(of: stored)
        } else if after != nil, deletedSize + size <= FileKeys.mostBytes {
            deleted.insert(key)
            deletedSize += size
        } else if after != nil {
            hasMoreDeletions = true
        }
    }

    private static func size(of stored: KeyValue) -> Int {
        FileKeys.size(key: stored.key.count, value: stored.value.count)
    }

    /// The largest directories below the beginning that all keys share; empty if the keys have none.
    private var largestPrefixes: String {
        let shared: Int = written.keys.reduce(written.keys.first ?? []) { common, key in
            zip(common, key).prefix { $0 == $1 }.map(\.0)
        }.count
        var sizes: [[UInt8]: Int] = [:]
        for (key, stored) in written {
            guard let slash = key[shared...].firstIndex(of: UInt8(ascii: "/")) else { continue }
            sizes[Array(key[...slash]), default: 0] += Self.size(of: stored)
        }
        let largest: [String] = sizes.sorted { $0.value > $1.value }.prefix(5)
            .map { "\(EtcdKey($0.key)) (\(ByteCount(Int64($0.value)).rounded))" }
        return largest.isEmpty ? "" : "; the largest prefixes are \(largest.joined(separator: ", "))"
    }
}

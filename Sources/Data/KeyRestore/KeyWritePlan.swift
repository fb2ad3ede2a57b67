import Crypto
package import Etcd
import Model

/// The writes of a restore or an undo in their order, and the keys that stay as they are.
package struct KeyWritePlan: Sendable {
    package struct Write: Sendable {
        /// The key and the action, as the user sees them.
        package var entry: KeyRestoreEntry
        /// The value to write; nil to delete the key.
        package var value: [UInt8]?
        /// The lease of the key; 0 for none.
        package var lease: Int64
        /// The key when the plan was made; nil if it was missing.
        package var present: KeyValue?
        /// The key of a claim that must have been written first.
        package var claim: [UInt8]?
        /// The value with its owner references, if `value` lacks them.
        var owned: [UInt8]?
        /// How long the garbage collector may need to see the object, before it gets its owners.
        var delay: Duration = .zero
        /// Why Kubernetes may delete the object again; nil if that is not watched.
        var threat: RestoreWatch.Threat?
        /// Successive writes of the same stage may happen in any order; nil if this one keeps its place.
        package var stage: UInt8?

        /// Whether `RestoreWatch` has to follow the write.
        package var isWatched: Bool { threat != nil || owned != nil }

        /// The condition that the key is still as the plan saw it; the revision of a missing key is 0.
        package var condition: Compare { .isUnchanged(entry.key.bytes, since: present?.modRevision ?? 0) }

        package var operation: Transaction.Operation {
            guard let value else { return .deleteRange(DeleteRangeRequest(.key(entry.key.bytes))) }
            return .put(PutRequest(entry.key.bytes, value, lease: lease == 0 ? .none : .id(lease)))
        }

        /// About the number of bytes in a transaction, or in the database.
        package var size: Int { 2 * entry.key.bytes.count + (value?.count ?? 0) + 64 }

        /// A digest of everything that is written, and of the condition.
        package var digest: [UInt8] {
            var hash = SHA256()
            add(to: &hash)
            return hash.finalize()
        }

        fileprivate func add(to hash: inout SHA256) {
            let figures: [Int64] = [
                Int64(entry.key.bytes.count), Int64(value?.count ?? -1), lease, present?.modRevision ?? 0,
            ]
            figures.map(\.littleEndian).withUnsafeBytes { hash.update($0) }
            hash.update(entry.key.bytes)
            hash.update(value ?? [])
        }
    }

    /// The writes in their order.
    package var writes: [Write] = []
    package var left: [KeyRestoreEntry] = []
    /// What the user should know before confirming.
    package var notes: [String] = []

    /// The keys for a report: first those that are written.
    package var entries: [KeyRestoreEntry] {
        var entries: [KeyRestoreEntry] = []
        entries.reserveCapacity(writes.count + left.count)
        for write in writes { entries.append(write.entry) }
        entries += left
        return entries
    }

    /// A digest of all writes, which shows whether a confirmed plan is the one that was shown.
    package var digest: String {
        var hash: SHA256 = SHA256()
        for write in writes { write.add(to: &hash) }
        return Hex.encode(hash.finalize().prefix(16))
    }

    package init() {}

    /// Adds a note about a number of keys, if there are any.
    mutating func note(_ count: Int, _ subject: String, _ text: String) {
        if count > 0 { notes.append("\(subject) (\(count)): \(text)") }
    }

    /// Adds a note about the keys that are left for a reason, if there are any.
    mutating func note(_ reason: KeyRestoreEntry.Reason, _ subject: String, _ text: String) {
        note(left.count { $0.reason == reason }, subject, text)
    }
}

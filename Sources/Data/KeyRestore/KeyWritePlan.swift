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
            let figures = "\(entry.key.bytes.count) \(value?.count ?? -1) \(lease) \(present?.modRevision ?? 0) "
            hash.update(Array(figures.utf8) + entry.key.bytes)
            hash.update(value ?? [])
            return hash.finalize()
        }
    }

    /// The writes in their order.
    package var writes: [Write] = []
    package var left: [KeyRestoreEntry] = []
    /// What the user should know before confirming.
    package var notes: [String] = []

    /// A digest of all writes, which shows whether a confirmed plan is the one that was shown.
    package var digest: String { Hex.encode(SHA256.hash(writes.flatMap(\.digest)).prefix(16)) }

    /// Adds a note about a number of keys, if there are any.
    mutating func note(_ count: Int, _ subject: String, _ text: String) {
        if count > 0 { notes.append("\(subject) (\(count)): \(text)") }
    }

    /// Adds a note about the keys that are left for a reason, if there are any.
    mutating func note(_ reason: KeyRestoreEntry.Reason, _ subject: String, _ text: String) {
        note(left.count { $0.reason == reason }, subject, text)
    }
}

package import Model
package import Store

/// The machines that had a record, kept in a Secret, so that a missing record proves a removal.
///
/// Without the ledger it would prove nothing: the records can come from a backup that is older than the machine, or a
/// controller that follows others may not have the record yet. The ledger does not have the machine then either,
/// because it is written after the record.
package struct HostLedger {
    private static let name = "host-records"
    /// The entry of a machine that has a record; that of a removed one is the time at which the record was missing.
    private static let present = "present"
    /// How long a removal stays known.
    ///
    /// A week after its last order, a machine starts no members without a controller, whatever the answer is.
    static let limit = Duration.seconds(30 * 86_400)

    let store: RecordStore

    package init(store: RecordStore) {
        self.store = store
    }

    func uids() async throws(StoreError) -> [String] {
        guard let secret = try await secret() else { return [] }
        return Array(secret.data.keys)
    }

    /// Adds new machines, and notes which records are missing.
    package func update(at now: Timestamp = .now) async throws(StoreError) {
        // A Pod never asks.
        let joined = try await store.list(EtcdHost.self).filter { !$0.spec.url.isEmpty && $0.spec.pod == nil }
        let existing = try await secret()
        var known: [String: String] = [:]
        if let existing {
            for uid in existing.data.keys { known[uid] = existing.text(uid) }
        }
        let entries = Self.entries(after: known, present: Set(joined.map(\.metadata.uid)), at: now)
        guard entries != known else { return }
        var secret = existing ?? Secret()
        secret.data = entries.mapValues { Base64.encode(Array($0.utf8)) }
        if existing == nil {
            secret.metadata = ObjectMeta(name: Self.name, namespace: HostAccess.namespace)
            try await store.create(secret)
        } else {
            try await store.update(secret)
        }
    }

    /// Compares the entries with the records.
    ///
    /// - Parameters:
    ///   - known: The entries so far, by uid.
    ///   - present: The uids of the records that exist.
    ///   - now: The current time.
    /// - Returns: The new entries.
    static func entries(after known: [String: String], present: Set<String>, at now: Timestamp) -> [String: String] {
        var entries = known
        for uid in present { entries[uid] = Self.present }
        for (uid, text) in known where !present.contains(uid) {
            if let missed = Timestamp(text) {
                if now - missed > limit { entries[uid] = nil }
            } else {
                entries[uid] = now.wholeSeconds.description
            }
        }
        return entries
    }

    private func secret() async throws(StoreError) -> Secret? {
        try await store.find(Secret.self, named: Self.name, in: HostAccess.namespace)
    }
}

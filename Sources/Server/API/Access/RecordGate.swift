import Model
import Store

/// The store with the access rights of one user: hidden values of Secrets are masked, and built-in roles are protected.
///
/// All reads and writes of records by the API go through this type, so it also gives the writes to the history.
struct RecordGate: Sendable {
    let store: RecordStore
    /// The index of roles, bindings and tokens, updated with every write of such a record.
    let index: AccessIndex
    let witness: ChangeWitness
    /// Whether a record's values are hidden from the user.
    let isMasked: @Sendable (RecordID) -> Bool

    /// The newest revision.
    var revision: Int64 { store.revision }

    /// The age of records that several controllers share; nil for a single controller.
    var standing: (age: Duration?, trouble: String?)? { store.standing }

    // MARK: Reading

    func get(_ id: RecordID) async throws(StoreError) -> Record {
        shown(try await store.get(id))
    }

    /// Returns a record with all values, which the caller must not show; nil if it does not exist.
    func unmaskedRecord(_ id: RecordID) async throws(APIStatus) -> Record? {
        do throws(StoreError) {
            return try await store.get(id)
        } catch {
            guard case .notFound = error else { throw APIStatus(error) }
            return nil
        }
    }

    /// Lists records with all values; the caller masks the response with ``AnswerMask``.
    func list(_ query: StoreQuery) async throws(StoreError) -> RecordList {
        try await store.list(query)
    }

    /// Lists records without parsing them, with all values; the caller masks the response with ``AnswerMask``.
    func listing(_ query: StoreQuery) async throws(StoreError) -> RecordListing {
        try await store.listing(query)
    }

    /// Returns the records that are deleted with the record of this uid, with all values; they are not shown to users.
    func dependents(of uid: String) async throws(StoreError) -> [Record] {
        try await store.dependents(of: uid)
    }

    /// Watches records with all values; the caller masks the response with ``AnswerMask``.
    func watch(_ query: StoreQuery, from start: WatchStart) -> RecordWatch {
        store.watch(query, from: start)
    }

    // MARK: Writing

    func create(
        _ document: Value, kind: Kind, isTrial: Bool, provided condition: WriteCondition?
    ) async throws(StoreError) -> Record {
        let document = try unmasked(document, kind, stored: nil)
        let record = try await noting(document, as: Self.id(of: document, kind), isTrial) {
            () async throws(StoreError) in
            try await store.create(document, kind: kind, isTrial: isTrial, provided: condition)
        }
        await index.take(record.id, from: store)
        return shown(isTrial ? record.withVersion(nil) : record)
    }

    func update(
        _ document: Value, kind: Kind, isTrial: Bool, provided condition: WriteCondition?
    ) async throws(StoreError) -> Record {
        let id = Self.id(of: document, kind)
        guard isMasked(id) else {
            let record = try await noting(document, as: id, isTrial) { () async throws(StoreError) in
                try await store.update(document, kind: kind, isTrial: isTrial, provided: condition)
            }
            await index.take(id, from: store)
            return isTrial ? record.withVersion(of: document) : record
        }
        let stored = try await store.get(id).document
        var given = try unmasked(document, kind, stored: stored)
        // The hidden values come from this state, and a newer state may have others. So the write requires this state.
        if given[path: "metadata", "resourceVersion"]?.string ?? "" == "" {
            given = given.merging(
                patch: ["metadata": ["resourceVersion": stored[path: "metadata", "resourceVersion"] ?? nil]])
        }
        let record = try await noting(given, as: id, isTrial) { () async throws(StoreError) in
            try await store.update(given, kind: kind, isTrial: isTrial, provided: condition)
        }
        return shown(isTrial ? record.withVersion(of: given) : record)
    }

    func updateStatus(_ document: Value, kind: Kind, isTrial: Bool) async throws(StoreError) -> Record {
        let record = try await store.updateStatus(document, kind: kind, isTrial: isTrial)
        return shown(isTrial ? record.withVersion(of: document) : record)
    }

    func delete(_ id: RecordID, _ options: DeleteOptions) async throws(StoreError) -> Deletion {
        if let problem = AccessGuard.problem(removing: id) { throw .invalid(id, reason: problem) }
        let outcome = try await noting(.none, as: id, options.isDryRun) { () async throws(StoreError) in
            try await store.delete(id, options)
        }
        await index.take(id, from: store)
        switch outcome {
        case .pending(let record): return .pending(shown(record))
        case .removed(let record): return .removed(shown(record))
        }
    }

    /// Makes a set of writes, whose documents and results have all values; `effects` are in their order.
    func commit(_ writes: [ProposedWrite], effects: [[RecordEffect]], isTrial: Bool) async throws(APIStatus)
        -> SetOutcome
    {
        guard !writes.isEmpty else { return .committed([]) }
        let contexts: [RecordID: UserChange.Context] = isTrial ? [:] : await contexts(of: writes, effects)
        let outcome = try await answering { () async throws(StoreError) in
            try await witness.noting(contexts) { () async throws(StoreError) in
                try await store.commit(writes, isTrial: isTrial)
            }
        }
        for write in writes where !isTrial { await index.take(write.id, from: store) }
        return outcome
    }

    /// Makes the write of one record, and adds it to the history; `new` is nil for a deletion.
    private func noting<Output>(
        _ new: Value?, as id: RecordID, _ isTrial: Bool, _ write: () async throws(StoreError) -> Output
    ) async throws(StoreError) -> Output {
        guard !isTrial, id.kind != Event.kind else { return try await write() }
        let old: Value? = try? await store.get(id).document
        return try await witness.noting([id: await witness.context(new, replacing: old, of: id.kind)], write)
    }

    /// What the writes of a set do; a Secret also concerns the clusters that the set creates.
    private func contexts(of writes: [ProposedWrite], _ effects: [[RecordEffect]]) async -> [RecordID: UserChange
        .Context]
    {
        var stored: [RecordID: Value] = [:]
        for write in writes { stored[write.id] = try? await store.get(write.id).document }
        return await ProposedSet(writes).inForce { () async -> [RecordID: UserChange.Context] in
            var contexts: [RecordID: UserChange.Context] = [:]
            for (write, known) in zip(writes, effects) {
                let new: Value? = try? await store.get(write.id).document
                contexts[write.id] = await witness.context(
                    new, replacing: stored[write.id], of: write.id.kind, effects: known)
            }
            return contexts
        }
    }

    func shown(_ record: Record) -> Record {
        isMasked(record.id) ? SecretMask.masked(record) : record
    }

    func unmasked(_ document: Value, _ kind: Kind, stored: Value?) throws(StoreError) -> Value {
        let id = Self.id(of: document, kind)
        guard isMasked(id) else { return document }
        switch SecretMask.unmasked(document, stored: stored) {
        case .success(let document): return document
        case .failure(let unknown): throw .invalid(id, reason: unknown.message)
        }
    }

    private static func id(of document: Value, _ kind: Kind) -> RecordID {
        RecordID(
            kind, namespace: document[path: "metadata", "namespace"]?.string ?? "",
            name: document[path: "metadata", "name"]?.string ?? "")
    }
}

/// The result of a dry run has the resource version of the stored record, because nothing was written. Otherwise
/// `kubectl diff` would show a change of it.
extension Record {
    /// The record with the resource version of a document that was based on the stored record.
    func withVersion(of document: Value) -> Record { withVersion(document[path: "metadata", "resourceVersion"]) }

    /// The record with another resource version, or without one.
    func withVersion(_ version: Value?) -> Record {
        var metadata = document["metadata"] ?? [:]
        metadata["resourceVersion"] = version
        var document = document
        document["metadata"] = metadata
        return Record(id: id, revision: revision, document: document)
    }
}

import FoundationEssentials
internal import Model

extension RecordTransaction {
    /// Creates a record.
    ///
    /// The server's part of the metadata is set here, whatever the document contains; a status in the document is
    /// ignored.
    func create(_ given: RecordDraft) throws(StoreError) -> Record {
        var draft = given
        try name(&draft)
        try requireNamespace(of: draft)
        try requireOwners(of: draft, beyond: [])
        draft.metadata.uid = UUID().uuidString.lowercased()
        draft.metadata.creationTimestamp = now.wholeSeconds
        draft.metadata.deletionTimestamp = nil
        draft.metadata.generation = draft.spec == nil ? nil : 1
        draft.status = firstStatus(of: draft.kind)
        return try insert(draft)
    }

    /// Returns the status of a new record.
    ///
    /// Tools such as `helm --wait` take a record without conditions for ready (kstatus, "Current").
    private func firstStatus(of kind: Kind) -> Value? {
        guard kind != namespaceKind else { return ["phase": "Active"] }
        guard kind.reportsReady else { return nil }
        var conditions: [Condition] = []
        conditions.set(
            Condition(
                .ready, .unknown, reason: Condition.pendingReason,
                message: "the controller has not reported Ready yet"),
            at: now, generation: nil)
        return ["conditions": conditions.encoded]
    }

    /// Completes `generateName`; rejects a missing name, a wrong namespace, or a name that is in use.
    private func name(_ draft: inout RecordDraft) throws(StoreError) {
        if draft.kind.isNamespaced {
            guard !draft.metadata.namespace.isEmpty else {
                throw .invalid(draft.id, reason: "metadata.namespace: must be given")
            }
        } else {
            draft.metadata.namespace = ""
        }
        if draft.metadata.name.isEmpty {
            guard let prefix = draft.metadata.generateName, !prefix.isEmpty else {
                throw .invalid(nil, reason: "metadata.name: must be given, or metadata.generateName")
            }
            repeat {
                draft.metadata.name = prefix + Self.randomSuffix()
            } while try row(draft.id) != nil
        } else if try row(draft.id) != nil {
            throw .alreadyExists(draft.id)
        }
    }

    /// Rejects owners that do not exist: such a record would never be deleted with its owner.
    ///
    /// This happens when the owner was deleted shortly before.
    func requireOwners(of draft: RecordDraft, beyond known: Set<String>) throws(StoreError) {
        for owner in draft.metadata.ownerReferences where !known.contains(owner.uid) {
            guard try exists(uid: owner.uid) else {
                throw .conflict(
                    draft.id, reason: .other("its owner \(owner.kind) \(owner.name) (\(owner.uid)) does not exist"))
            }
        }
    }

    /// Returns five letters and digits, without vowels, which could form words, and without characters that look alike.
    private static func randomSuffix() -> String {
        let alphabet = Array("bcdfghjklmnpqrstvwxz2456789")
        return String((0..<5).map { _ in alphabet[Int.random(in: alphabet.indices)] })
    }
}

internal import Model

extension RecordTransaction {
    /// Replaces the parts of a record that users may change: spec or content, labels, annotations, owners, finalizers.
    ///
    /// A record without any change is not written and keeps its revision.
    func update(_ given: RecordDraft) throws(StoreError) -> Record {
        let row = try existing(given.id)
        try check(given, against: row)
        var draft = given
        draft.status = row.draft.status
        try keepServerFields(of: row, in: &draft)
        return try save(draft, over: row)
    }

    /// Makes an update that was decided on a state with the metadata `old`, and keeps what the controller wrote since.
    ///
    /// - Throws: `.conflict` if the record is being deleted since, or both have changed a label or an annotation.
    func update(_ given: RecordDraft, since old: ObjectMeta, over row: Row) throws(StoreError) -> Record {
        let present: ObjectMeta = row.draft.metadata
        guard given.metadata.uid.isEmpty || given.metadata.uid == present.uid else {
            throw .conflict(given.id, reason: .otherUID(expected: given.metadata.uid, found: present.uid))
        }
        var (draft, reverse): (RecordDraft, ObjectMeta) = (given, present)
        Self.carry(from: old, to: present, into: &draft.metadata)
        Self.carry(from: old, to: given.metadata, into: &reverse)
        guard draft.metadata.labels == reverse.labels, draft.metadata.annotations == reverse.annotations,
            old.deletionTimestamp == present.deletionTimestamp
        else { throw .stale(given.id) }
        draft.status = row.draft.status
        try keepServerFields(of: row, in: &draft)
        return try save(draft, over: row)
    }

    /// Replaces only the status of a record.
    func updateStatus(_ given: RecordDraft) throws(StoreError) -> Record {
        let row = try existing(given.id)
        guard row.draft.kind.hasStatus else {
            throw .invalid(given.id, reason: "records of this kind have no status")
        }
        try check(given, against: row)
        var draft = row.draft
        draft.status = given.status
        // A client that read the state being replaced may also set the field managers of the new status.
        if !given.metadata.resourceVersion.isEmpty {
            draft.metadata.managedFields = given.metadata.managedFields
        }
        return try save(draft, over: row)
    }

    /// Creates or updates a record as declared.
    ///
    /// Labels, annotations, owners and finalizers that are not in the declaration stay unchanged.
    func apply(_ given: RecordDraft) throws(StoreError) -> Record {
        guard let row = try row(given.id) else { return try create(given) }
        try check(given, against: row)
        var draft = given
        let old = row.draft.metadata
        draft.metadata.labels.merge(old.labels) { declared, _ in declared }
        draft.metadata.annotations.merge(old.annotations) { declared, _ in declared }
        if draft.metadata.ownerReferences.isEmpty { draft.metadata.ownerReferences = old.ownerReferences }
        if draft.metadata.finalizers.isEmpty { draft.metadata.finalizers = old.finalizers }
        if draft.metadata.managedFields.isEmpty { draft.metadata.managedFields = old.managedFields }
        draft.status = row.draft.status
        try keepServerFields(of: row, in: &draft)
        return try save(draft, over: row)
    }

    /// Stores the result of a reconcile pass: the status, and its changes to labels, annotations and finalizers since
    /// `old`, merged with changes that users made meanwhile.
    ///
    /// - Throws: `.notFound`, also when another record has this name now.
    func writeBack(_ given: RecordDraft, since old: ObjectMeta) throws(StoreError) -> Record {
        let row = try existing(given.id)
        guard row.draft.metadata.uid == given.metadata.uid else { throw .notFound(given.id) }
        var draft = row.draft
        draft.status = given.status
        Self.carry(from: old, to: given.metadata, into: &draft.metadata)
        // The pass may have found the status that only the memory has.
        if row.isFresh, draft.says(the: row.draft) { return try replace(row, with: draft) }
        return try save(draft, over: row)
    }

    /// Writes a status that only the memory has.
    func writeFresh(_ id: RecordID) throws(StoreError) {
        let row = try existing(id)
        if row.isFresh { _ = try replace(row, with: row.draft) }
    }

    /// Repeats the changes of labels, annotations and finalizers between two states in a third one.
    private static func carry(from old: ObjectMeta, to new: ObjectMeta, into current: inout ObjectMeta) {
        carry(from: old.labels, to: new.labels, into: &current.labels)
        carry(from: old.annotations, to: new.annotations, into: &current.annotations)
        current.finalizers.removeAll { old.finalizers.contains($0) && !new.finalizers.contains($0) }
        for name in new.finalizers where !old.finalizers.contains(name) && !current.finalizers.contains(name) {
            current.finalizers.append(name)
        }
    }

    private static func carry(
        from old: [String: String], to new: [String: String], into current: inout [String: String]
    ) {
        for (key, value) in new where old[key] != value { current[key] = value }
        for key in old.keys where new[key] == nil { current[key] = nil }
    }

    /// Rejects a write that is based on an older state, or on another record with the same name.
    private func check(_ given: RecordDraft, against row: Row) throws(StoreError) {
        let (claimed, actual) = (given.metadata, row.draft.metadata)
        guard claimed.uid.isEmpty || claimed.uid == actual.uid else {
            throw .conflict(given.id, reason: .otherUID(expected: claimed.uid, found: actual.uid))
        }
        guard claimed.resourceVersion.isEmpty || claimed.resourceVersion == actual.resourceVersion else {
            throw .stale(given.id)
        }
    }

    private func keepServerFields(of row: Row, in draft: inout RecordDraft) throws(StoreError) {
        let old = row.draft.metadata
        draft.metadata.uid = old.uid
        draft.metadata.generateName = old.generateName
        draft.metadata.creationTimestamp = old.creationTimestamp
        draft.metadata.deletionTimestamp = old.deletionTimestamp
        draft.metadata.generation =
            draft.spec == nil ? nil : (old.generation ?? 0) + (draft.spec == row.draft.spec ? 0 : 1)
        try requireOwners(of: draft, beyond: row.draft.owners)
        if row.draft.isDeleting, let new = draft.metadata.finalizers.first(where: { !old.finalizers.contains($0) }) {
            throw .invalid(
                draft.id, reason: "metadata.finalizers: \(new) cannot be added while the record is being deleted")
        }
    }

    /// Writes the draft if it changes the record, and completes a deletion whose last finalizer was removed.
    private func save(_ draft: RecordDraft, over row: Row) throws(StoreError) -> Record {
        if draft.isDeleting, draft.metadata.finalizers.isEmpty, try !hasContent(draft) {
            var last = row
            last.draft = draft
            return try purge(last)
        }
        guard !draft.says(the: row.draft) else {
            return Record(id: draft.id, revision: row.revision, document: row.draft.document)
        }
        return try replace(row, with: draft)
    }
}

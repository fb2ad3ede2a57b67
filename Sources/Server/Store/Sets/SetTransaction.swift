internal import Model

/// The steps of a set inside one transaction.
struct SetTransaction {
    private typealias Row = RecordTransaction.Row

    let transaction: RecordTransaction

    /// Makes all steps of a part of a set, or none if one of them fails.
    ///
    /// - Parameters:
    ///   - part: The steps, in their order.
    ///   - rest: The steps that later commits will make.
    /// - Returns: The records, or every failure.
    /// - Throws: A failure of the store as a whole.
    func perform(_ part: ArraySlice<SetStep>, before rest: ArraySlice<SetStep>) throws(StoreError) -> StepResults {
        try transaction.attempt(keeping: { $0.isMade }) { (_) throws(StoreError) -> StepResults in
            let (records, failures): ([Int: Record], [Int: StoreError]) = try make(part)
            let made: [SetStep] = part.filter { failures[$0.index] == nil }
            var unmet: [Int: StoreError] = try unmetConditions(of: made)
            if !unmet.isEmpty, !rest.isEmpty {
                // The rest may make room, for example in a quota.
                unmet = try transaction.attempt(keep: false) { (_) throws(StoreError) in
                    _ = try make(rest)
                    return try unmetConditions(of: made)
                }
            }
            let all: [Int: StoreError] = failures.merging(unmet) { first, _ in first }
            return all.isEmpty ? .made(records) : .failed(all)
        }
    }

    private func make(_ steps: ArraySlice<SetStep>) throws(StoreError) -> ([Int: Record], [Int: StoreError]) {
        var records: [Int: Record] = [:]
        var failures: [Int: StoreError] = [:]
        var written: [RecordID: Int] = [:]
        for step in steps {
            let start: Int = transaction.changes.count
            do throws(StoreError) {
                records[step.index] = try make(step.write)
            } catch {
                guard error.concernsOneRecord else { throw error }
                failures[step.index] = error
            }
            guard step.write.isDeletion else {
                written[step.write.id] = step.index
                continue
            }
            for change in transaction.changes[start...] {
                guard let index = written[change.record.id] else { continue }
                failures[index] = .invalid(change.record.id, reason: "it would be deleted with \(step.write.id)")
            }
        }
        return (records, failures)
    }

    private func make(_ write: ProposedWrite) throws(StoreError) -> Record {
        switch write.action {
        case .create(let document): return try transaction.create(try RecordDraft(document, kind: write.id.kind))
        case .update(let stored, let document):
            let row: Row = try transaction.existing(write.id)
            let base: RecordDraft = try admitted(stored, nowIn: row)
            return try transaction.update(
                try RecordDraft(document, kind: write.id.kind), since: base.metadata, over: row)
        case .delete(let stored):
            // It may have gone with its owner.
            guard let row = try transaction.row(write.id) else { return stored }
            _ = try admitted(stored, nowIn: row)
            switch try transaction.delete(row) {
            case .removed(let record), .pending(let record): return record
            }
        }
    }

    /// Returns the state that was admitted, if only the controller has changed the record since.
    ///
    /// A user's change of labels or annotations shows in the field managers.
    private func admitted(_ stored: Record, nowIn row: Row) throws(StoreError) -> RecordDraft {
        guard stored.revision != row.revision else { return row.draft }
        var base: RecordDraft = try RecordDraft(stored.document, kind: stored.id.kind)
        let (old, new): (ObjectMeta, ObjectMeta) = (base.metadata, row.draft.metadata)
        guard old.uid == new.uid else {
            throw .conflict(stored.id, reason: .otherUID(expected: old.uid, found: new.uid))
        }
        base.status = row.draft.status
        guard base.body == row.draft.body, old.managedFields == new.managedFields,
            old.ownerReferences == new.ownerReferences
        else { throw .stale(stored.id) }
        return base
    }

    private func unmetConditions(of steps: [SetStep]) throws(StoreError) -> [Int: StoreError] {
        let records: StoredRecords = StoredRecords(transaction)
        var failures: [Int: StoreError] = [:]
        for step in steps {
            do throws(StoreError) {
                try step.write.condition?.check(step.write.id, among: records)
            } catch {
                guard error.concernsOneRecord else { throw error }
                failures[step.index] = error
            }
        }
        return failures
    }
}

extension StoreError {
    fileprivate var concernsOneRecord: Bool {
        switch self {
        case .notFound, .alreadyExists, .conflict, .invalid, .refused: true
        case .expired, .keyMissing, .badKeys, .full, .corrupt, .locked, .unavailable: false
        }
    }
}

import Model
import Store

/// What a set does to the record of one manifest.
struct SettledDraft: Sendable {
    let draft: ManifestDraft
    let outcome: PlannedRecord.Outcome
    /// Nil if nothing is written; an unchanged record is written if only its field managers change.
    let write: ProposedWrite?
    /// Whether the values of a Secret may differ although the outcome does not say so.
    private let isUncompared: Bool

    /// Compares an admitted draft with its stored record, and adds the note of the apply.
    init(_ draft: ManifestDraft, in folder: AppliedFields.Folder?, _ merge: ManifestMerge) throws(APIStatus) {
        let (request, records): (ApplyRequest, RecordEndpoint) = (merge.request, merge.records)
        self.draft = draft
        let stored: Value? = draft.stored?.document
        var whole: Value? = .none
        if let document = draft.document { whole = .some(try merge.unmasked(document, of: draft)) }
        // A dry run must not confirm a guess of values that the user may not see.
        isUncompared = request.isDryRun && whole != .none && stored != .none && records.store.isMasked(draft.id)
        var isSame: Bool = stored != .none
        if let whole, let stored {
            let (new, old): (Value, Value) =
                isUncompared ? (SecretMask.masked(whole), SecretMask.masked(stored)) : (whole, stored)
            isSame = ShownRecord.content(of: new) == ShownRecord.content(of: old)
        }
        outcome = stored == .none ? .created : isSame ? .unchanged : .configured
        let keepsOwners: Bool = whole == .none || isSame && !request.isServerSide
        let base: Value = (keepsOwners ? stored : whole) ?? [:]
        var applied: AppliedFields = keepsOwners ? draft.applied : AppliedFields(of: base)
        if draft.source.index != nil {
            let rules: Ownership = records.ownership(of: draft.source.target)
            if !request.isServerSide { applied.claimKeys(of: draft.source.document, in: base, rules) }
            applied.note(draft.source.document, in: folder, rules)
        }
        guard !isSame || !applied.hasOwners(of: draft.applied) && merge.mayWrite(draft.id) else {
            write = nil
            return
        }
        var proposed: ProposedWrite = draft.write(Ownership.document(base, with: applied.owners))
        if !isSame, let document = draft.document {
            proposed.condition = records.condition(document, replacing: draft.current, draft.id.kind)
        }
        write = proposed
    }

    /// The entry of the plan, without the whole record.
    func planned(_ merge: ManifestMerge) -> PlannedRecord {
        let isDryRun: Bool = merge.request.isDryRun
        var planned: PlannedRecord = PlannedRecord()
        planned.manifest = draft.source.index
        planned.record = draft.source.plannedName(isFinal: !isDryRun)
        planned.outcome = outcome
        planned.kept = draft.kept
        if isUncompared {
            planned.warnings = ["its values are not compared, which needs the right to reveal; apply writes them"]
        }
        guard outcome != .unchanged, var future = draft.document else { return planned }
        planned.effects = draft.effects
        planned.warnings += draft.warnings.filter { $0.agent == .unnamed }.map(\.text)
        planned.outline = draft.warnings.filter(\.isOutline).map(\.text)
        guard isDryRun else { return planned }
        if draft.source.isNameGenerated { future["metadata"]?["name"] = .none }
        if merge.records.store.isMasked(draft.id) { future = SecretMask.masked(future) }
        planned.stored = draft.current.map { ShownRecord.text(of: $0, draft.id.kind, .before, beside: future) }
        planned.future = .some(ShownRecord.text(of: future, draft.id.kind, .after, beside: draft.current))
        return planned
    }
}

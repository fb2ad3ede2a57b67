import Model
import Store

/// Merges the manifests of a set with their stored records, as far as the user has the rights of the single requests.
struct ManifestMerge: Sendable {
    let request: ApplyRequest
    let records: RecordEndpoint
    let rights: UserRights

    /// The verb with which the request changes an existing record.
    var changeVerb: AccessVerb { request.isServerSide ? .patch : .update }

    func mayWrite(_ id: RecordID) -> Bool {
        rights.allow(AccessAttributes(changeVerb, id)) && AccessGuard.problem(removing: id) == nil
    }

    /// A document of a draft with the stored values in place of masks.
    func unmasked(_ document: Value, of draft: ManifestDraft) throws(APIStatus) -> Value {
        guard records.store.isMasked(draft.id) else { return document }
        do throws(StoreError) {
            return try records.store.unmasked(document, draft.id.kind, stored: draft.stored?.document)
        } catch {
            throw APIStatus(error)
        }
    }

    func draft(_ source: NamedManifest) async throws(APIStatus) -> ManifestDraft {
        let id: RecordID = source.id
        let manifest: Value = try records.addressed(source.document, source.target)
        guard source.index != nil else { return try await creation(of: manifest, source, by: AppliedFields.program) }
        guard !source.isNameGenerated, !id.name.isEmpty else {
            guard !request.isServerSide else {
                throw APIStatus(
                    .invalid, "metadata.name is missing; server-side apply does not support metadata.generateName")
            }
            return try await creation(of: manifest, source, by: ObjectMeta.applyManager)
        }
        try rights.require(.get, id)
        let stored: Record? = try await records.store.unmaskedRecord(id)
        let current: Value? = stored.map(rights.shown)
        if let current, current[path: "metadata", "deletionTimestamp"] != nil {
            let metadata: ObjectMeta = ObjectMeta(name: id.name, namespace: id.namespace)
            let wait: ShellCommand = metadata.command("wait \(id.kind.singular)/\(id.name) --for delete")
            throw APIStatus(.conflict, "is being deleted; run \(wait) and apply it again")
        }
        var draft: ManifestDraft = ManifestDraft(source: source, stored: stored, current: current)
        draft.applied = AppliedFields(of: current)
        if request.isServerSide {
            try await mergeByOwners(manifest, into: &draft)
        } else if let current {
            try replace(current, by: manifest, in: &draft)
        } else {
            return try await creation(of: manifest, source, by: ObjectMeta.applyManager)
        }
        draft.kept = Self.notable(in: draft, of: manifest)
        return draft
    }

    /// The kept fields that the former manifest named, or to which this one would give another value in a new record.
    private static func notable(in draft: ManifestDraft, of manifest: Value) -> [ResolvedRecord.KeptField] {
        let kind: RegisteredKind = draft.source.target.kind
        guard !draft.kept.isEmpty,
            let fresh = try? kind.normalised(kind.resolved(manifest, replacing: .none).document)
        else { return draft.kept }
        return draft.kept.filter { field in
            var names: [String] = []
            var kept: Value? = draft.document ?? draft.current
            var usual: Value? = .some(fresh)
            var given: Value? = .some(manifest)
            // An element of a list is compared with its whole list.
            for step in field.path.steps {
                guard case .member(let name) = step else { break }
                names.append(name)
                kept = kept?[name]
                usual = usual?[name]
                given = given?[name]
            }
            // `log: {}` asks for the protection, and omits only the settings that a former manifest had.
            if given?.members?.isEmpty == true, field.reason == nil { return draft.applied.hasNamed(inside: names) }
            return kept != usual || draft.applied.hasNamed(names)
        }
    }

    private func creation(
        of manifest: Value, _ source: NamedManifest, by manager: String
    ) async throws(APIStatus) -> ManifestDraft {
        // A POST has no name in its path, so a right for some names does not allow it.
        try rights.require(AccessAttributes(.create, source.id.kind, namespace: source.id.namespace))
        let parameters: WriteParameters = WriteParameters(manager: manager, isDryRun: request.isDryRun)
        let prepared: PreparedWrite = try await records.prepared(manifest, source.target, parameters)
        return ManifestDraft(source: source, stored: nil, current: .none, document: prepared.owned)
    }

    private func replace(_ current: Value, by manifest: Value, in draft: inout ManifestDraft) throws(APIStatus) {
        let target: RecordTarget = draft.source.target
        let resolved: ResolvedRecord = target.kind.resolved(manifest: manifest, replacing: current)
        // What is invalid is reported below, together with the stored values.
        let whole: Value = (try? target.kind.normalised(resolved.document)) ?? resolved.document
        let desired: Value = Self.merge(whole, into: current, draft.applied)
        draft.kept = resolved.kept
        guard desired != current else { return }
        try rights.require(.update, draft.id)
        let parameters: WriteParameters = WriteParameters(manager: ObjectMeta.applyManager, isDryRun: request.isDryRun)
        draft.document = .some(try records.prepared(desired, replacing: current, target, parameters).owned)
    }

    private func mergeByOwners(_ manifest: Value, into draft: inout ManifestDraft) async throws(APIStatus) {
        let target: RecordTarget = draft.source.target
        try rights.require(.patch, draft.id)
        var applied: AppliedFields = draft.applied
        let own: FieldSet = applied.adopt(as: request.manager, records.ownership(of: target))
        let live: Value? = draft.current.map { Ownership.document($0, with: applied.owners) }
        let (wanted, virtual) = try records.configuration(manifest, target)
        let parameters: WriteParameters = WriteParameters(
            manager: request.manager, isDryRun: request.isDryRun, isForced: request.isForced)
        let merged: Value = try await records.merged(
            wanted, into: live, owning: virtual, allowing: own, target, draft.id, parameters
        ).document
        draft.document = .some(merged)
        guard let found = live?[path: "metadata", "uid"]?.string else { return }
        if let expected = merged[path: "metadata", "uid"]?.string, expected != found {
            throw APIStatus(StoreError.conflict(draft.id, reason: .otherUID(expected: expected, found: found)))
        }
        draft.kept = target.kind.resolved(manifest, replacing: merged).kept
    }

    /// Returns a record with the content of a manifest; the status and the rest of the metadata stay.
    ///
    /// Labels and annotations that the manifest lacks stay too, unless an apply has set them.
    private static func merge(_ manifest: Value, into current: Value, _ applied: AppliedFields) -> Value {
        var result: Value = manifest
        result["status"] = current["status"]
        result["metadata"] = current["metadata"]
        for part in AppliedFields.parts {
            let wanted: Value = manifest[path: "metadata", part].flatMap { $0.isVacant ? .none : .some($0) } ?? [:]
            let gone: Set<String> = applied.removableKeys(in: part).subtracting(wanted.members?.keys ?? [])
            var present: Value.Members = Value.Members()
            for (key, value) in current[path: "metadata", part]?.members ?? [:] where !gone.contains(key) {
                present.append(key, value)
            }
            let merged: Value = Value.object(present).merging(patch: wanted)
            result["metadata"]?[part] = merged.isVacant ? .none : .some(merged)
        }
        return result
    }
}

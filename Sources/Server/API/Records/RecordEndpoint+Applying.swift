import Model
import Store
import Transport

/// Server-side apply: a manager sends all fields that it wants to set, and owns them.
extension RecordEndpoint {
    func apply(
        _ request: HTTPServerRequest, _ target: RecordTarget, _ id: RecordID
    ) async throws(APIStatus) -> HTTPServerResponse {
        // An unknown field could never get an owner, so validation is strict, as for a new record.
        let parameters = try WriteParameters(request, validation: .strict)
        guard parameters.namesManager else {
            throw APIStatus(
                .badRequest,
                "PatchOptions.meta.k8s.io \"\" is invalid: fieldManager: Required value: is required for apply patch")
        }
        let (wanted, virtual) = try configuration(try RequestBody.patch(request, .apply), target)
        for _ in 1...Self.attempts {
            let live = try await present(id, of: target)
            if let (record, warnings) = try await applyOnce(wanted, to: live, owning: virtual, target, id, parameters) {
                return answer(record, target, status: live == nil ? 201 : 200, warnings)
            }
        }
        throw APIStatus(
            .conflict,
            "Operation cannot be fulfilled on \(id.kind.qualifiedPlural) \"\(id.name)\": other clients "
                + "changed it during each of \(Self.attempts) attempts; retry",
            details: APIStatus.Details(id.kind, name: id.name))
    }

    /// Returns the fields that a manager sets, and those that it owns although they are stored under other names.
    func configuration(_ given: Value, _ target: RecordTarget) throws(APIStatus) -> (wanted: Value, virtual: FieldSet) {
        guard given[path: "metadata", "managedFields"]?.isVacant ?? true else {
            throw APIStatus(.badRequest, "metadata.managedFields must be nil")
        }
        let shape = ownership(of: target).shape
        let applied = shape.keepingFieldNulls(of: try addressed(given, target))
        let wanted = AppliedConfiguration.wanted(applied, target)
        var virtual = FieldSet()
        if target.kind.kind == Secret.kind, let texts = applied["stringData"], !texts.isVacant {
            virtual = shape.fields(of: ["stringData": texts])
        }
        return (wanted, virtual)
    }

    /// Returns the valid record after an apply, with its owners; `allowed` are fields that it may take without force.
    func merged(
        _ wanted: Value, into live: Value?, owning virtual: FieldSet, allowing allowed: FieldSet = FieldSet(),
        _ target: RecordTarget, _ id: RecordID, _ parameters: WriteParameters
    ) async throws(APIStatus) -> CheckedDocument {
        if live == nil { try self.rules.checkCreation(of: id) }
        let rules = ownership(of: target)
        let problems = rules.shape.ambiguities(in: wanted)
        guard problems.isEmpty else {
            throw APIStatus(
                InvalidRecord(kind: id.kind.name, name: id.name, problems: problems), of: target.kind.kind)
        }
        let application = ManagedApply(wanted, to: live, by: parameters.manager, rules, owning: virtual)
        var proposed = application.document
        try Self.condition(&proposed, wanted, live, id)
        let former: Value? = live == .none ? await admission.predecessor(proposed, id.kind) : live
        let checked = try target.kind.checked(proposed, replacing: former, parameters.validation)
        var document = checked.document
        do throws(FieldConflicts) {
            let own = LastApplied.fields(of: live, for: parameters.manager, target.kind, rules.shape)
            document = try application.owned(document, isForced: parameters.isForced, allowing: own.union(allowed))
        } catch {
            throw APIStatus(error)
        }
        document = LastApplied.noting(wanted, in: document, for: parameters.manager)
        try requireRules(in: document, replacing: live, rules, target.kind.kind)
        return CheckedDocument(document: document, warnings: checked.warnings)
    }

    /// Applies to a record that was just read; returns nil if another client changed it at the same time.
    func applyOnce(
        _ wanted: Value, to live: Value?, owning virtual: FieldSet = FieldSet(), _ target: RecordTarget, _ id: RecordID,
        _ parameters: WriteParameters
    ) async throws(APIStatus) -> (record: Record, warnings: [APIWarning])? {
        let checked = try await merged(wanted, into: live, owning: virtual, target, id, parameters)
        let document = try await confined(checked.document, replacing: live, target)
        var warnings: [APIWarning] = checked.warnings.map(APIWarning.plain)
        if target.subresource != .status {
            warnings += try await admit(document, replacing: live, target.kind, parameters)
        }
        do throws(StoreError) {
            let record: Record
            if let live {
                record = try await write(document, replacing: live, target, parameters)
            } else {
                record = try await store.create(
                    document, kind: id.kind, isTrial: parameters.isDryRun,
                    provided: condition(document, replacing: nil, id.kind))
            }
            return (record, warnings)
        } catch {
            switch error {
            case .conflict(_, .stale) where live != nil: return nil
            case .conflict(_, .otherUID) where live != nil && wanted[path: "metadata", "uid"] == nil: return nil
            case .alreadyExists where live == nil: return nil
            case .notFound(id) where live != nil && target.subresource == nil: return nil
            default: throw APIStatus(error)
            }
        }
    }

    /// Returns the current record; nil if it does not exist and the request may create it.
    func present(_ id: RecordID, of target: RecordTarget) async throws(APIStatus) -> Value? {
        do throws(StoreError) {
            return try await store.get(id).document
        } catch {
            guard case .notFound = error, target.subresource == nil else { throw APIStatus(error) }
            return nil
        }
    }

    /// Sets the conditions for the write: those of the client, or else the resource version that was read.
    ///
    /// - Throws: A conflict if the client's resource version is not the current one, or if the record does not exist.
    ///   The
    ///   store cannot check this later: the version could match by then, without admission of the newer record.
    private static func condition(
        _ proposed: inout Value, _ wanted: Value, _ live: Value?, _ id: RecordID
    ) throws(APIStatus) {
        let claimed = wanted[path: "metadata", "resourceVersion"] ?? ""
        let uid = wanted[path: "metadata", "uid"] ?? ""
        guard let live else {
            guard claimed.isVacant, uid.isVacant else {
                throw APIStatus(
                    .conflict,
                    "Operation cannot be fulfilled on \(id.kind.qualifiedPlural) \"\(id.name)\": the record with this "
                        + "resourceVersion or uid does not exist",
                    details: APIStatus.Details(id.kind, name: id.name))
            }
            return
        }
        let version = live[path: "metadata", "resourceVersion"] ?? ""
        guard claimed.isVacant || claimed == version else { throw APIStatus(StoreError.stale(id)) }
        proposed = proposed.merging(patch: ["metadata": ["resourceVersion": version]])
        if !uid.isVacant {
            proposed = proposed.merging(patch: ["metadata": ["uid": uid]])
        }
    }

    /// Returns the ownership rules for the records at a path.
    func ownership(of target: RecordTarget) -> Ownership {
        Ownership(
            shape: shared.shape(of: target.kind, ofStatus: target.subresource == .status),
            apiVersion: target.kind.kind.apiVersion, subresource: target.subresource?.rawValue ?? "", now: now())
    }
}

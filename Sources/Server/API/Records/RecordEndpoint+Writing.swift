import Model
import Store
import Transport

/// A valid record that is not admitted yet.
struct PreparedWrite {
    let document: Value
    /// The document with the owners of its fields.
    let owned: Value
    /// Warnings about fields that were dropped or kept.
    let warnings: [String]
}

extension RecordEndpoint {
    /// How often a write without a resource version is tried when other clients write the same record.
    static let attempts = 8

    func create(_ request: HTTPServerRequest, _ target: RecordTarget) async throws(APIStatus) -> HTTPServerResponse {
        // A new record needs a namespace, so the path for all namespaces does not allow POST.
        guard !target.kind.kind.isNamespaced || target.namespace != nil else { throw .methodNotAllowed }
        let parameters = try WriteParameters(request, validation: .strict)
        let given = try addressed(try RequestBody.document(request), target)
        var attempt = 1
        while true {
            let (document, isGenerated) = GeneratedName.added(to: given)
            let checked: PreparedWrite = try await prepared(document, target, parameters)
            let owned = try await confined(checked.owned, replacing: nil, target)
            let warnings = try await admit(checked.document, replacing: nil, target.kind, parameters)
            do throws(StoreError) {
                var record = try await store.create(
                    owned, kind: target.kind.kind, isTrial: parameters.isDryRun,
                    provided: condition(owned, replacing: nil, target.kind.kind))
                if parameters.isDryRun { record = try await admission.preview(record) }
                return answer(record, target, status: 201, checked.warnings.map(APIWarning.plain) + warnings)
            } catch .alreadyExists where isGenerated && attempt < Self.attempts {
                attempt += 1
            } catch {
                throw APIStatus(error)
            }
        }
    }

    func update(
        _ request: HTTPServerRequest, _ target: RecordTarget, _ id: RecordID
    ) async throws(APIStatus) -> HTTPServerResponse {
        let parameters = try WriteParameters(request, validation: .strict)
        let given = try addressed(try RequestBody.document(request), target)
        return try await change(target, id, parameters) { _ in given }
    }

    func patch(
        _ request: HTTPServerRequest, _ target: RecordTarget, _ id: RecordID
    ) async throws(APIStatus) -> HTTPServerResponse {
        let type = try RequestBody.patchType(request)
        guard type != .apply else { return try await apply(request, target, id) }
        // The default for patches is a warning: `kubectl label` and similar commands choose no validation, and the
        // record may have fields of another version.
        let parameters = try WriteParameters(request, validation: .warn)
        guard !parameters.isForced else {
            throw APIStatus(.badRequest, "force: Forbidden: may not be specified for non-apply patch")
        }
        let patch = try RequestBody.patch(request, type)
        switch type {
        case .merge, .apply:
            return try await change(target, id, parameters) { $0.merging(patch: patch) }
        case .strategic:
            return try await change(target, id, parameters) { (current) throws(APIStatus) in
                try StrategicMergePatch.apply(patch, to: current, of: id.kind)
            }
        case .json:
            let operations = try Self.translating { () throws(JSONPatch.Failure) in try JSONPatch(patch) }
            return try await change(target, id, parameters) { (current) throws(APIStatus) in
                try Self.translating { () throws(JSONPatch.Failure) in try operations.applied(to: current) }
            }
        }
    }

    private static func translating<Result>(
        _ body: () throws(JSONPatch.Failure) -> Result
    ) throws(APIStatus) -> Result {
        do {
            return try body()
        } catch {
            throw APIStatus(error)
        }
    }

    private func change(
        _ target: RecordTarget, _ id: RecordID, _ parameters: WriteParameters,
        _ make: (Value) throws(APIStatus) -> Value
    ) async throws(APIStatus) -> HTTPServerResponse {
        let (record, warnings) = try await changed(target, id, parameters, make)
        return answer(record, target, warnings)
    }

    /// Computes a new state from the current one, and stores it only if that state is still current.
    ///
    /// So the stored record is the one that admission has checked. If the client set no resource version, conflicts are
    /// retried here.
    func changed(
        _ target: RecordTarget, _ id: RecordID, _ parameters: WriteParameters,
        _ make: (Value) throws(APIStatus) -> Value
    ) async throws(APIStatus) -> (record: Record, warnings: [APIWarning]) {
        var attempt = 1
        while true {
            let current = try await answering { () async throws(StoreError) in try await store.get(id) }.document
            var proposed = try make(target.subresource == .scale ? Scale.document(of: current) : current)
            guard proposed.members != nil else {
                throw APIStatus(
                    .invalid, "the patch turns the record into \(proposed.typeName), but it must be an object")
            }
            proposed = try addressed(proposed, target)
            if target.subresource == .scale {
                proposed = try Scale.record(current, scaledBy: proposed, of: id.kind)
            }
            let version = current[path: "metadata", "resourceVersion"] ?? ""
            let claimed = proposed[path: "metadata", "resourceVersion"] ?? ""
            // The store cannot check this later: the version could match by then, without admission of the newer
            // record.
            guard claimed.isVacant || claimed == version else {
                throw APIStatus(StoreError.stale(id))
            }
            if proposed["metadata"]?.members != nil {
                proposed = proposed.merging(patch: ["metadata": ["resourceVersion": version]])
            }
            // A change of the status may lack the spec.
            if target.subresource == .status { proposed["spec"] = current["spec"] }
            let checked: PreparedWrite = try prepared(proposed, replacing: current, target, parameters)
            let document: Value = checked.document
            let owned = try await confined(checked.owned, replacing: current, target)
            var warnings: [APIWarning] = checked.warnings.map(APIWarning.plain)
            if target.subresource != .status {
                // It comes before others, because the headers have little room.
                warnings += APIWarning.ofManifest(
                    from: current, written: proposed, stored: document, of: target.kind, by: parameters.manager)
                warnings += try await admit(document, replacing: current, target.kind, parameters)
            }
            do throws(StoreError) {
                return (try await write(owned, replacing: current, target, parameters), warnings)
            } catch .conflict where attempt < Self.attempts {
                attempt += 1
            } catch {
                throw APIStatus(error)
            }
        }
    }

    /// Validates a new record, and gives it its defaults and owners.
    func prepared(
        _ given: Value, _ target: RecordTarget, _ parameters: WriteParameters
    ) async throws(APIStatus) -> PreparedWrite {
        let checked = try target.kind.checked(
            given, replacing: await admission.predecessor(given, target.kind.kind), parameters.validation)
        let ownership = ownership(of: target)
        try requireRules(in: checked.document, replacing: nil, ownership, target.kind.kind)
        return PreparedWrite(
            document: checked.document, owned: ownership.updated(checked.document, from: nil, by: parameters.manager),
            warnings: checked.warnings)
    }

    /// Validates the new state of a record, and gives it its defaults and owners.
    func prepared(
        _ proposed: Value, replacing current: Value, _ target: RecordTarget, _ parameters: WriteParameters
    ) throws(APIStatus) -> PreparedWrite {
        let checked = try target.kind.checked(proposed, replacing: current, parameters.validation)
        // A default that the client gives itself is stored.
        let document =
            proposed["spec"] == current["spec"]
            ? Self.keepingSpec(of: current, in: checked.document, target.kind) : checked.document
        let ownership = ownership(of: target)
        try requireRules(in: document, replacing: current, ownership, target.kind.kind)
        return PreparedWrite(
            document: document, owned: ownership.updated(document, from: current, by: parameters.manager),
            warnings: checked.warnings)
    }

    /// Returns a document with the stored spec if both differ only in defaults.
    ///
    /// A record of an earlier version lacks newer defaults. A change of its labels must not count as a change of them.
    private static func keepingSpec(of current: Value, in document: Value, _ kind: RegisteredKind) -> Value {
        guard let spec = document["spec"], let stored = current["spec"], spec != stored,
            (try? kind.normalised(current))?["spec"] == spec
        else { return document }
        var document = document
        document["spec"] = stored
        return document
    }

    /// Rejects duplicate elements in lists whose elements are identified by a field or by their value, and what
    /// ``KubernetesRules`` forbids.
    ///
    /// Records that already have such problems can still be changed.
    func requireRules(
        in new: Value, replacing old: Value?, _ ownership: Ownership, _ kind: Kind
    ) throws(APIStatus) {
        func found(_ document: Value) -> [FieldProblem] {
            ownership.shape.ambiguities(in: document).filter { $0.reason == .duplicate }
                + KubernetesRules.problems(in: document, kind)
        }
        var problems = found(new)
        guard !problems.isEmpty else { return }
        let known = Set(old.map(found) ?? [])
        problems.removeAll { known.contains($0) }
        guard !problems.isEmpty else { return }
        let name = new[path: "metadata", "name"]?.string ?? ""
        throw APIStatus(InvalidRecord(kind: kind.name, name: name, problems: problems), of: kind)
    }

    /// Returns the response to a write.
    func answer(
        _ record: Record, _ target: RecordTarget, status: Int = 200, _ warnings: [APIWarning]
    ) -> HTTPServerResponse {
        let document = target.subresource == .scale ? Scale.document(of: record.document) : record.document
        return .json(document, status: status, headers: WarningHeaders.headers(warnings, about: record.id))
    }

    func write(
        _ document: Value, replacing old: Value, _ target: RecordTarget, _ parameters: WriteParameters
    ) async throws(StoreError) -> Record {
        let kind = target.kind.kind
        return switch target.subresource {
        case nil, .scale:
            try await store.update(
                document, kind: kind, isTrial: parameters.isDryRun, provided: condition(document, replacing: old, kind))
        case .status: try await store.updateStatus(document, kind: kind, isTrial: parameters.isDryRun)
        }
    }

    /// Returns the condition on all records together with this one.
    func condition(_ new: Value, replacing old: Value?, _ kind: Kind) -> WriteCondition? {
        .all([rules.condition(new, replacing: old, kind), admission.condition(new, old, kind)].compactMap { $0 })
    }

    /// Completes a document with the values from the path; the document may omit them, but not contradict them.
    func addressed(_ document: Value, _ target: RecordTarget) throws(APIStatus) -> Value {
        guard document.members != nil else {
            throw APIStatus(.badRequest, "a record must be an object, not \(document.typeName)")
        }
        var document = document
        let type = target.documentType
        for (field, value) in [("apiVersion", type.apiVersion), ("kind", type.kind)] {
            switch document[field] {
            case nil, .null?, .string("")?: document[field] = .string(value)
            case .string(value)?: break
            default:
                throw APIStatus(
                    .badRequest,
                    "the \(field) of the record must be \"\(value)\" at this path; leave it out or correct it")
            }
        }
        let name = document[path: "metadata", "name"]?.string ?? ""
        if let expected = target.name, !name.isEmpty, name != expected {
            throw APIStatus(
                .badRequest, "the name of the object (\(name)) does not match the name on the URL (\(expected))")
        }
        let namespace = document[path: "metadata", "namespace"]?.string ?? ""
        guard namespace.isEmpty || namespace == target.namespace ?? "" else {
            throw APIStatus(
                .badRequest,
                "the namespace of the provided object (\(namespace)) does not match the namespace sent on the request "
                    + "(\(target.namespace ?? ""))")
        }
        guard document["metadata"]?.members != nil || document["metadata"] == nil else { return document }
        var metadata = document["metadata"] ?? [:]
        if let name = target.name {
            metadata["name"] = .string(name)
        }
        if let namespace = target.namespace {
            metadata["namespace"] = .string(namespace)
        }
        document["metadata"] = metadata
        return document
    }

    /// Rejects a record that names something beyond the user's rights, and returns it with a note of its reach.
    ///
    /// It comes before `admit`, whose rules already use what the record names.
    func confined(_ new: Value, replacing old: Value?, _ target: RecordTarget) async throws(APIStatus) -> Value {
        let (kind, isStatus) = (target.kind.kind, target.subresource == .status)
        let authors = AuthorRules(requester: rules.requester, policy: rules.index.policy)
        let origins: KubernetesOrigins = KubernetesOrigins(requester: rules.requester, policy: rules.index.policy)
        let new =
            kind == EtcdRollout.kind
            ? try authors.signed(new, replacing: old, isStatus: isStatus)
            : try origins.checked(new, replacing: old, kind)
        let (problems, patch) = await admission.reach(new, old, kind, isStatus) { [rules] namespace in
            rules.mayWrite(kind, isStatus: isStatus, in: namespace)
        }
        guard !problems.isEmpty else { return new.merging(patch: patch) }
        let name = new[path: "metadata", "name"]?.string ?? ""
        throw APIStatus(
            .forbidden,
            "\(kind.qualifiedPlural) \"\(name)\" is forbidden for user \"\(rules.requester.user)\": "
                + problems.map(\.description).joined(separator: "; "), details: APIStatus.Details(kind, name: name))
    }

    /// Checks the access and admission rules, and returns warnings for the client.
    func admit(
        _ new: Value, replacing old: Value?, _ registered: RegisteredKind, _ parameters: WriteParameters
    ) async throws(APIStatus) -> [APIWarning] {
        let warnings: [APIWarning] = try rules.check(new, replacing: old, registered).map(APIWarning.plain)
        let problems = await admission.problems(new, old, registered.kind)
        guard problems.isEmpty else {
            let name = new[path: "metadata", "name"]?.string ?? ""
            throw APIStatus(
                InvalidRecord(kind: registered.kind.name, name: name, problems: problems), of: registered.kind)
        }
        // The warnings concern the spec, so they are not repeated for a change of labels.
        guard new["spec"] != old?["spec"] else {
            return warnings + (await admission.dangers(new, replacing: old, registered.kind))
        }
        return warnings + (await admission.allWarnings(new, replacing: old, registered.kind, parameters.isDryRun))
    }
}

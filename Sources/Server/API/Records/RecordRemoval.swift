import Model
import Store
import Transport

/// Deletes records for clients.
struct RecordRemoval: Sendable {
    /// A deletion, and what it means for what still runs.
    typealias Outcome = (deletion: Deletion, warnings: [String])

    let store: RecordGate
    let admission: Admission
    let rules: AccessGuard

    /// The supported propagation policies, in the words of clients.
    ///
    /// Dependents are either deleted or kept. `Foreground` is the same as `Background`, because a record and its
    /// dependents are deleted in one step.
    private static let policies = ["Background", "Foreground", "None", "Orphan"]

    func delete(_ request: HTTPServerRequest, _ id: RecordID) async throws(APIStatus) -> HTTPServerResponse {
        let outcome: Outcome = try await remove(id, try Self.options(request))
        let headers: [HTTPServerField] = WarningHeaders.headers(outcome.warnings.map(APIWarning.plain), about: id)
        switch outcome.deletion {
        case .pending(let record): return .json(record.document, headers: headers)
        case .removed(let record):
            var details = APIStatus.Details(id.kind, name: id.name).document
            details["uid"] = record.document[path: "metadata", "uid"]
            return .json(
                [
                    "kind": "Status", "apiVersion": "v1", "metadata": [:], "status": "Success", "details": details,
                ], headers: headers)
        }
    }

    /// Deletes all selected records of a namespace, and responds with a list of them.
    ///
    /// All deletions run as a dry run first: if one of them is refused, no record is deleted.
    func deleteCollection(
        _ request: HTTPServerRequest, _ target: RecordTarget
    ) async throws(APIStatus) -> HTTPServerResponse {
        // As in Kubernetes, one request cannot delete namespaces, or records of all namespaces.
        guard target.kind.kind != Namespace.kind, target.namespace != nil || !target.kind.kind.isNamespaced else {
            throw .methodNotAllowed
        }
        // Many programs append a name to this path, and an empty one must not delete everything.
        guard !request.rawPath.hasSuffix("/") else {
            throw APIStatus(
                .badRequest, "the name of the record is empty; to delete all, send the path without the last \"/\"")
        }
        let query = try StoreQuery(request, target)
        let options = try Self.options(request)
        let list = try await answering { () async throws(StoreError) in try await store.list(query) }
        var removed: [Value] = []
        var warnings: [(warning: APIWarning, record: RecordID?)] = []
        for isTrial in options.isDryRun ? [true] : [true, false] {
            var step = options
            step.isDryRun = isTrial
            removed = []
            for record in list.records {
                guard let outcome = try await removeIfPresent(record.id, step) else { continue }
                if isTrial { warnings += outcome.warnings.map { (.plain($0), record.id) } }
                switch outcome.deletion {
                case .pending(let last), .removed(let last): removed.append(last.document)
                }
            }
        }
        let kind = target.kind.kind
        return .json(
            [
                "kind": .string("\(kind.name)List"), "apiVersion": .string(kind.apiVersion),
                "metadata": ["resourceVersion": .string(String(store.revision))], "items": .array(removed),
            ], headers: WarningHeaders.headers(warnings))
    }

    /// Deletes a record; returns nil if it does not exist.
    private func removeIfPresent(_ id: RecordID, _ options: DeleteOptions) async throws(APIStatus) -> Outcome? {
        do throws(APIStatus) {
            return try await remove(id, options)
        } catch {
            guard error.reason == .notFound else { throw error }
            return nil
        }
    }

    /// Deletes a record for a client; single deletions, collections and dry runs all use this method.
    ///
    /// - Throws: the error to respond with.
    func remove(_ id: RecordID, _ options: DeleteOptions) async throws(APIStatus) -> Outcome {
        try requireUnreserved(id)
        let record = try await answering { () async throws(StoreError) in try await store.get(id) }.document
        if let why = try await objection(toRemoving: record, of: id.kind, orphansDependents: options.orphansDependents)
        {
            throw Self.forbidden(id, why)
        }
        let warnings: [String] = await admission.removalWarnings(record, id.kind)
        var options = options
        // Only the record that admission has checked may be deleted, not another one that has its name now.
        options.uid = options.uid ?? record[path: "metadata", "uid"]?.string
        let wanted = options
        let outcome = try await answering { () async throws(StoreError) in try await store.delete(id, wanted) }
        guard wanted.isDryRun else { return (outcome, warnings) }
        switch outcome {
        case .pending(let last): return (.pending(last.withVersion(of: record)), warnings)
        case .removed(let last): return (.removed(last.withVersion(of: record)), warnings)
        }
    }

    /// Rejects the deletion of a record that the server needs.
    func requireUnreserved(_ id: RecordID) throws(APIStatus) {
        guard id != RecordID(Namespace.kind, namespace: "", name: "default") else {
            throw Self.forbidden(id, "this namespace may not be deleted")
        }
        try rules.checkRemoval(of: id)
    }

    /// Returns why admission refuses a deletion; nil if it allows it.
    func objection(
        toRemoving record: Value, of kind: Kind, orphansDependents: Bool = false
    ) async throws(APIStatus) -> String? {
        // A deletion that has already started may continue.
        guard record[path: "metadata", "deletionTimestamp"] == nil else { return nil }
        if let objection = await admission.objection(record, kind) { return objection }
        return orphansDependents ? nil : try await objection(toRemovingDependentsOf: record)
    }

    private static func forbidden(_ id: RecordID, _ why: String) -> APIStatus {
        APIStatus(
            .forbidden, "\(id.kind.qualifiedPlural) \"\(id.name)\" is forbidden: \(why)",
            details: APIStatus.Details(id.kind, name: id.name))
    }

    /// Returns why a cluster that would be deleted with its owner must stay; nil if there is none.
    private func objection(toRemovingDependentsOf owner: Value) async throws(APIStatus) -> String? {
        guard let uid = owner[path: "metadata", "uid"]?.string else { return nil }
        let dependents = try await answering { () async throws(StoreError) in try await store.dependents(of: uid) }
        for dependent in dependents where dependent.id.kind == EtcdCluster.kind {
            // The copy of a trial restore exists only as long as its cluster.
            let isDrill = (try? dependent.decoded(as: EtcdCluster.self))?.isDrill ?? false
            guard !isDrill, dependent.document[path: "metadata", "deletionTimestamp"] == nil,
                let reason = await admission.objection(dependent.document, EtcdCluster.kind)
            else { continue }
            return
                "EtcdCluster \"\(dependent.id.name)\" would be deleted with it, but \(reason); to keep the cluster, "
                + "delete its owner with the propagation policy Orphan"
        }
        return nil
    }

    /// Returns the options of a deletion: those in the body, or those in the query if the body has none.
    static func options(_ request: HTTPServerRequest) throws(APIStatus) -> DeleteOptions {
        let body = try RequestBody.options(request)
        var options = DeleteOptions()
        options.uid = body[path: "preconditions", "uid"]?.string
        options.resourceVersion = body[path: "preconditions", "resourceVersion"]?.string
        let policy = body["propagationPolicy"]?.string ?? request.query("propagationPolicy") ?? ""
        guard policy.isEmpty || policies.contains(policy) else {
            throw APIStatus(
                .invalid,
                "DeleteOptions.meta.k8s.io \"\" is invalid: propagationPolicy: Unsupported value: \"\(policy)\": "
                    + "supported values: " + policies.map { "\"\($0)\"" }.joined(separator: ", "))
        }
        let leavesDependents = body["orphanDependents"] == true || request.isOn("orphanDependents")
        options.orphansDependents = policy == "Orphan" || policy.isEmpty && leavesDependents
        // Finalizers decide when a record is deleted, so the grace period is only validated.
        _ = try request.seconds("gracePeriodSeconds")
        let stages = request.query.filter { $0.name == "dryRun" }.map(\.value)
        options.isDryRun = try WriteParameters.isDryRun(stages + (body["dryRun"]?.array ?? []).compactMap(\.string))
        return options
    }
}

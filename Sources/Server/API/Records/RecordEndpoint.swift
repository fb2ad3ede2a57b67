import Model
import Store
import Transport

/// The operations on records over HTTP.
///
/// It parses requests, validates records and writes responses in the form of the Kubernetes API. The store enforces the
/// rules for resource versions, generations, finalizers and owners.
struct RecordEndpoint: Sendable {
    let store: RecordGate
    let admission: Admission
    let rules: AccessGuard
    let now: @Sendable () -> Timestamp
    let watches: WatchBoard
    let shared: SharedForms

    var removal: RecordRemoval { RecordRemoval(store: store, admission: admission, rules: rules) }

    /// Responds to a request for records.
    ///
    /// - Throws: the error to respond with.
    func respond(_ request: HTTPServerRequest, _ target: RecordTarget) async throws(APIStatus) -> HTTPServerResponse {
        guard ["POST", "PUT", "PATCH", "DELETE"].contains(request.method) else {
            return try await perform(request, target)
        }
        // The form is checked first, so that a request that is refused for it changes nothing.
        let isPartial = try AcceptHeader(request).form == .metadata
        let response = try await perform(request, target)
        return isPartial ? PartialRecord.answer(response, of: target.kind.kind) : response
    }

    private func perform(
        _ request: HTTPServerRequest, _ target: RecordTarget
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard let name = target.name else {
            switch request.method {
            case "GET", "HEAD":
                return request.isOn("watch") ? try await watch(request, target) : try await list(request, target)
            case "POST": return try await create(request, target)
            case "DELETE": return try await removal.deleteCollection(request, target)
            default: throw .methodNotAllowed
            }
        }
        let id = RecordID(target.kind.kind, namespace: target.namespace ?? "", name: name)
        switch (request.method, target.subresource) {
        case (_, .scale): return try await scale(request, target, id)
        case ("GET", _), ("HEAD", _): return try await get(request, target, id)
        case ("PUT", _): return try await update(request, target, id)
        case ("PATCH", _): return try await patch(request, target, id)
        case ("DELETE", nil): return try await removal.delete(request, id)
        default: throw .methodNotAllowed
        }
    }

    /// Responds to a request for the scale of a record.
    private func scale(
        _ request: HTTPServerRequest, _ target: RecordTarget, _ id: RecordID
    ) async throws(APIStatus) -> HTTPServerResponse {
        do throws(APIStatus) {
            switch request.method {
            case "GET", "HEAD":
                let record = try await answering { () async throws(StoreError) in try await store.get(id) }
                guard try AcceptHeader(request).form == .table else { return answer(record, target, []) }
                return .json(Scale.table(of: Scale.document(of: record.document), at: now()))
            case "PUT": return try await update(request, target, id)
            case "PATCH": return try await patch(request, target, id)
            default: throw .methodNotAllowed
            }
        } catch {
            throw Scale.renamed(error)
        }
    }
}

import Model
import Store
import Transport

/// A dry run whose body has the field `precededBy`: the records that the client would write before this one.
struct PrecededRequest {
    /// The name of the field, and of the parameter that announces it.
    private static let field: String = "precededBy"
    /// The most records; they are written while other writes wait.
    private static let limit: Int = 256

    /// The request without the field.
    private let request: HTTPServerRequest
    private let records: [Record]

    /// Performs a write; a dry run that names preceding records is performed after them.
    static func serve(
        _ whole: HTTPServerRequest, _ target: RecordTarget,
        with perform: (HTTPServerRequest) async throws(APIStatus) -> HTTPServerResponse
    ) async throws(APIStatus) -> HTTPServerResponse {
        guard let preceded = try PrecededRequest(whole, target) else { return try await perform(whole) }
        let result: Result<HTTPServerResponse, APIStatus> = await PrecedingRecords.$current.withValue(preceded.records)
        {
            do throws(APIStatus) {
                return .success(try await perform(preceded.request))
            } catch {
                return .failure(error)
            }
        }
        return try result.get()
    }

    /// Splits a request; nil if it announces no preceding records.
    ///
    /// - Throws: `.badRequest` unless it is a dry run, and the records are valid and concern its namespace.
    private init?(_ whole: HTTPServerRequest, _ target: RecordTarget) throws(APIStatus) {
        guard whole.isOn(Self.field) else { return nil }
        guard whole.method != "DELETE", try WriteParameters(whole, validation: .strict).isDryRun,
            var body = try? Value(json: whole.body), let given = body[Self.field]?.array, given.count <= Self.limit
        else {
            throw APIStatus(
                .badRequest,
                "\(Self.field): needs dryRun=All, and a JSON body with a list of at most \(Self.limit) records")
        }
        var records: [Record] = []
        for document in given { records.append(try Self.record(document, beside: target.namespace ?? "")) }
        self.records = records
        body[Self.field] = nil
        request = HTTPServerRequest(
            method: whole.method, path: whole.path, rawPath: whole.rawPath, query: whole.query, headers: whole.headers,
            body: body.jsonBytes, client: whole.client)
    }

    /// Reads one record, which must be the namespace, a record in it, or a pool.
    private static func record(_ document: Value, beside namespace: String) throws(APIStatus) -> Record {
        let (version, kind) = (document["apiVersion"]?.string ?? "", document["kind"]?.string ?? "")
        let name = document[path: "metadata", "name"]?.string ?? ""
        guard let registered = RegisteredKind.claimed(apiVersion: version, kind: kind), !name.isEmpty,
            registered.kind.isNamespaced
                ? document[path: "metadata", "namespace"]?.string == namespace
                : registered.kind == EtcdHostPool.kind || registered.kind == Namespace.kind && name == namespace
        else {
            throw APIStatus(
                .badRequest,
                "\(field): \(kind.inert) \"\(name.inert)\" is not the namespace of the request, a record in it, or a pool"
            )
        }
        let record = PrecedingRecords.record(document, as: RecordID(registered.kind, namespace: namespace, name: name))
        do {
            _ = try registered.normalised(record.document)
        } catch {
            throw APIStatus(.badRequest, "\(field): \(error)")
        }
        return record
    }
}

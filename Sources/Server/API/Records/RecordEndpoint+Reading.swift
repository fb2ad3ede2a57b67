import Model
import Store
import Transport

/// Reading records.
///
/// Stored JSON is sent as it is, so a list of ten thousand records needs no parsing and no encoding.
extension RecordEndpoint {
    func get(
        _ request: HTTPServerRequest, _ target: RecordTarget, _ id: RecordID
    ) async throws(APIStatus) -> HTTPServerResponse {
        let form = try RecordForm(request)
        let record = try await answering { () async throws(StoreError) in try await store.get(id) }
        guard let table = table(target.kind, form) else {
            return .json(
                bytes: form.isPartial ? PartialRecord.json(ListedRecord(record)) : record.json, headers: ageWarning)
        }
        return .json(bytes: table.json(of: record, hasColumns: true, at: now()), headers: ageWarning)
    }

    func list(
        _ request: HTTPServerRequest, _ target: RecordTarget
    ) async throws(APIStatus) -> HTTPServerResponse {
        let form = try RecordForm(request)
        let parameters = try ListParameters(request, newest: store.revision)
        var query = try StoreQuery(request, target)
        query.limit = parameters.limit
        query.continuation = parameters.continuation
        query.revision = parameters.revision
        let listing = try await listing(query)
        let metadata = Self.metadata(of: listing)
        guard let table = table(target.kind, form) else {
            return .json(
                bytes: Self.document(listing, metadata, of: target.kind.kind, isPartial: form.isPartial),
                headers: ageWarning)
        }
        let moment = now()
        return .json(
            bytes: try await answering { () async throws(StoreError) in
                try await table.json(of: listing.records, metadata: metadata, at: moment)
            }, headers: ageWarning)
    }

    /// The warning that the records may be old, because this controller cannot follow those in etcd.
    private var ageWarning: [HTTPServerField] {
        guard let standing = store.standing else { return [] }
        guard let age = standing.age else {
            return WarningHeaders.headers([.plain("the age of these records is unknown, because etcd does not answer")])
        }
        guard age > Self.ageLimit else { return [] }
        let text = Duration.seconds(age.components.seconds).goText
        return WarningHeaders.headers([.plain("these records are \(text) old, because etcd does not answer")])
    }

    /// The age from which readers are warned; without changes, etcd confirms the records every few seconds.
    private static let ageLimit = Duration.seconds(10)

    /// Returns the table format that the client requested; nil for plain records.
    func table(_ kind: RegisteredKind, _ form: RecordForm) -> RecordTableWriter? {
        form.table.map { RecordTableWriter(kind: kind, inclusion: $0, cells: shared.cells) }
    }

    private func listing(_ query: StoreQuery) async throws(APIStatus) -> RecordListing {
        do {
            return try await store.listing(query)
        } catch {
            guard case .expired = error else { throw APIStatus(error) }
            throw .expiredList(at: query.continuation)
        }
    }

    /// Returns the list as JSON, built from the JSON of its records.
    private static func document(
        _ listing: RecordListing, _ metadata: Value, of kind: Kind, isPartial: Bool
    ) -> [UInt8] {
        let head: Value = [
            "kind": .string("\(isPartial ? "PartialObjectMetadata" : kind.name)List"),
            "apiVersion": .string(isPartial ? PartialRecord.apiVersion : kind.apiVersion), "metadata": metadata,
        ]
        let documents = listing.records.map { isPartial ? PartialRecord.json($0) : $0.json }
        var bytes = head.jsonBytes
        bytes.reserveCapacity(bytes.count + documents.reduce(16) { $0 + $1.count + 1 })
        bytes.removeLast()
        bytes += #","items":["#.utf8
        for (index, document) in documents.enumerated() {
            if index > 0 {
                bytes.append(UInt8(ascii: ","))
            }
            bytes += document
        }
        bytes += "]}".utf8
        return bytes
    }

    private static func metadata(of listing: RecordListing) -> Value {
        var metadata: Value = ["resourceVersion": .string(String(listing.revision))]
        metadata["continue"] = listing.continuation.map { .string($0.text) }
        metadata["remainingItemCount"] = listing.remaining.map { .integer(Int64($0)) }
        return metadata
    }
}

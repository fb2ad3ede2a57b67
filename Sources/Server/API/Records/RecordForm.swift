import Model
import Store
import Transport

/// The format in which a client gets records; clients with the same format share encoded data.
struct RecordForm: Sendable, Hashable {
    /// The part of a record that is added to its table row.
    enum Inclusion: String {
        case none = "None"
        /// The metadata, from which clients read labels and namespace.
        case metadata = "Metadata"
        /// The whole record.
        case object = "Object"
    }

    /// The part that is added to table rows; nil for other forms.
    let table: Inclusion?
    /// Whether the client gets only the metadata of records.
    let isPartial: Bool

    /// Reads the format from a request.
    ///
    /// - Throws: `.notAcceptable` if the client accepts only unknown forms; `.badRequest` for an unknown
    ///   `includeObject`.
    init(_ request: HTTPServerRequest) throws(APIStatus) {
        let form = try AcceptHeader(request).form
        isPartial = form == .metadata
        guard form == .table else {
            table = nil
            return
        }
        let text = request.query("includeObject") ?? ""
        guard let inclusion = Inclusion(rawValue: text.isEmpty ? Inclusion.metadata.rawValue : text) else {
            throw APIStatus(.badRequest, "includeObject must be None, Metadata or Object, not \"\(text)\"")
        }
        table = inclusion
    }
}

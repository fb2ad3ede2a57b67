import Model
import Store
import Transport

/// Records without everything except their metadata (`meta.k8s.io/v1 PartialObjectMetadata`).
///
/// Garbage collectors and caches that need only names, labels and owners request them.
enum PartialRecord {
    static let apiVersion = "meta.k8s.io/v1"

    static func json(_ record: ListedRecord) -> [UInt8] {
        var bytes = Array(#"{"kind":"PartialObjectMetadata","apiVersion":"\#(apiVersion)","metadata":"#.utf8)
        bytes += record.metadataJSON
        bytes.append(UInt8(ascii: "}"))
        return bytes
    }

    /// Returns the response to a write in this form.
    ///
    /// Other documents, such as the status of a deletion, stay unchanged.
    static func answer(_ response: HTTPServerResponse, of kind: Kind) -> HTTPServerResponse {
        guard response.status < 300, case .bytes(let bytes) = response.body, let document = try? Value(json: bytes),
            document["kind"] == .string(kind.name)
        else { return response }
        var response = response
        let partial: Value = [
            "kind": "PartialObjectMetadata", "apiVersion": .string(apiVersion), "metadata": document["metadata"] ?? [:],
        ]
        response.body = .bytes(partial.jsonBytes + [UInt8(ascii: "\n")])
        return response
    }
}

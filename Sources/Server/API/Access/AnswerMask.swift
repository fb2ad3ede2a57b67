import Model
import Store
import Transport

/// Removes the hidden values of Secrets and notifiers from responses of every form: record, list, table and watch.
///
/// It runs last, before a response is sent, so that no code path can leave it out.
struct AnswerMask: Sendable {
    let kind: Kind
    /// Whether the values of a record are hidden from the user.
    let isMasked: @Sendable (RecordID) -> Bool
    let mask: @Sendable (Value) -> Value

    /// Returns the response without the hidden values.
    func masked(_ response: HTTPServerResponse) -> HTTPServerResponse {
        var response = response
        switch response.body {
        case .bytes(let bytes):
            guard !bytes.isEmpty else { return response }
            response.body = .bytes(masked(line: bytes[...]) + [UInt8(ascii: "\n")])
        case .stream(var stream):
            let produce = stream.produce
            stream.produce = { writer in
                await produce(writer.transforming { masked(lines: $0) })
            }
            response.body = .stream(stream)
        }
        return response
    }

    /// Masks the events of a watch, one on each line.
    private func masked(lines: [UInt8]) -> [UInt8] {
        var result: [UInt8] = []
        for line in lines.split(separator: UInt8(ascii: "\n")) {
            result += masked(line: line) + [UInt8(ascii: "\n")]
        }
        return result
    }

    /// Masks a document; a document that cannot be parsed is dropped.
    private func masked(line: ArraySlice<UInt8>) -> [UInt8] {
        guard let document = try? Value(json: Array(line)) else { return [] }
        return masked(document).jsonBytes
    }

    private func masked(_ document: Value) -> Value {
        var result = document
        // The event of a watch, or the row of a table.
        if let object = document["object"] {
            result["object"] = masked(object)
        }
        for field in ["items", "rows"] {
            if let elements = document[field]?.array {
                result[field] = .array(elements.map(masked))
            }
        }
        guard let name = document[path: "metadata", "name"]?.string else { return result }
        let namespace = document[path: "metadata", "namespace"]?.string ?? ""
        guard isMasked(RecordID(kind, namespace: namespace, name: name)) else { return result }
        return mask(result)
    }
}

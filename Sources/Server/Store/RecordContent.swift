internal import Model
import Synchronization

/// The content of a record in each requested form.
///
/// Each form is made once for all copies of the record.
///
/// A record is read many times between two changes: as a typed value by every reconcile pass, and as a document by
/// every client that lists it.
final class RecordContent: Sendable {
    private struct State {
        var document: Value
        /// Makes the status from `object` if it is not in `document` yet.
        var status: (@Sendable (any Resource) -> Value?)?
        var object: (any Resource)?
        var json: [UInt8]?
        var metadata: [UInt8]?

        /// Completes the document and returns it.
        mutating func finished() -> Value {
            if let object, let new = status?(object) {
                document["status"] = new.isVacant ? nil : new
                status = nil
            }
            return document
        }
    }

    /// The kind, namespace and name of the record.
    let id: RecordID
    private let state: Mutex<State>
    /// Whether the file holds the same content under the record's revision.
    let isCommitted: Bool

    /// Creates content from a document; `json` is the encoded document, if it is available.
    init(_ id: RecordID, _ document: Value, json: [UInt8]? = nil) {
        self.id = id
        state = Mutex(State(document: document, json: json.map(Self.tight)))
        isCommitted = true
    }

    /// Creates content from `base` with the status of `object`; the two may differ in nothing else.
    init<Object: SpecifiedResource>(_ base: RecordContent, withStatusOf object: Object) {
        id = base.id
        var (document, metadata) = base.state.withLock { ($0.document, $0.metadata) }
        // Only the place of the former status is kept.
        if document["status"] != nil { document["status"] = .null }
        state = Mutex(
            State(document: document, status: { ($0 as? Object)?.status.encoded }, object: object, metadata: metadata))
        isCommitted = false
    }

    /// The same bytes without the spare capacity that an array has after it grew.
    private static func tight(_ bytes: [UInt8]) -> [UInt8] {
        bytes.capacity - bytes.count < 64 ? bytes : bytes.withUnsafeBufferPointer { Array($0) }
    }

    var document: Value { state.withLock { $0.finished() } }

    var json: [UInt8] {
        state.withLock { state in
            if let json = state.json { return json }
            let json = Self.tight(state.finished().jsonBytes)
            state.json = json
            return json
        }
    }

    /// The metadata as JSON, which a fresh state shares with the committed one.
    var metadata: [UInt8] {
        state.withLock { state in
            if let metadata = state.metadata { return metadata }
            let metadata = Self.tight((state.document["metadata"] ?? [:]).jsonBytes)
            state.metadata = metadata
            return metadata
        }
    }

    /// Decodes the document as a value of its type.
    ///
    /// - Throws: `InvalidRecord` when the document does not match the type.
    func decoded<Object: Resource>(as type: Object.Type) throws(InvalidRecord) -> Object {
        if let known = state.withLock({ $0.object }) as? Object { return known }
        let object = try Object(document: document)
        state.withLock { $0.object = object }
        return object
    }
}

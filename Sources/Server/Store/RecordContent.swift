internal import Model
import Synchronization

/// The content of a record, for all copies of it.
///
/// A record is read many times between two changes: as a typed value by every reconcile pass, and as JSON by every
/// client that lists it. A document needs more memory than both together, so it is kept only until the record is decoded.
final class RecordContent: Sendable {
    typealias Update = @Sendable (any Resource) -> any Resource

    private struct State {
        var document: Value?
        /// The stored JSON, for a fresh state without the value of its status; nil only beside a document.
        var json: [UInt8]?
        var object: (any Resource)?
        /// Brings the status of `object` up to date, when a reader first needs it.
        var update: Update?

        mutating func stored() -> [UInt8] {
            let bytes: [UInt8] = json ?? tight(document?.jsonBytes ?? [])
            json = bytes
            return bytes
        }

        mutating func current() -> (any Resource)? {
            if let update = update.take() { object = object.map(update) }
            return object
        }
    }

    /// The kind, namespace and name of the record.
    let id: RecordID
    private let state: Mutex<State>
    /// Encodes the status of a fresh state; nil for a committed one.
    private let status: (@Sendable (any Resource) -> Value?)?

    /// Whether the file holds the same content under the record's revision.
    var isCommitted: Bool { status == nil }

    /// Creates content from a document; `json` is the encoded document, if it is available.
    init(_ id: RecordID, _ document: Value, json: [UInt8]? = nil) {
        (self.id, status) = (id, nil)
        state = Mutex(State(document: document, json: json.map(Self.tight)))
    }

    /// Creates the same content, whose decoding leaves the document to the readers of `other`.
    init(copying other: RecordContent) {
        (id, status) = (other.id, other.status)
        state = Mutex(other.state.withLock { $0 })
    }

    /// Creates content from `base` with the status of `object`; the two may differ in nothing else.
    init<Object: SpecifiedResource>(_ base: RecordContent, withStatusOf object: Object) {
        id = base.id
        var json: [UInt8] = base.state.withLock { $0.stored() }
        if base.isCommitted, let place = JSONOutline.member("status", of: json) {
            json.replaceSubrange(place, with: "null".utf8)
        }
        state = Mutex(State(json: Self.tight(json), object: object))
        status = { ($0 as? Object)?.status.encoded }
    }

    /// Creates content from a fresh state, with an update that replaces one that no reader has needed.
    init(_ fresh: RecordContent, updatedBy update: @escaping Update) {
        (id, status) = (fresh.id, fresh.status)
        state = Mutex(fresh.state.withLock { State(json: $0.json, object: $0.object, update: update) })
    }

    /// The same bytes without the spare capacity that an array has after it grew.
    private static func tight(_ bytes: [UInt8]) -> [UInt8] {
        bytes.capacity - bytes.count < 64 ? bytes : bytes.withUnsafeBufferPointer { Array($0) }
    }

    private var stored: [UInt8] { state.withLock { $0.stored() } }

    private var freshStatus: Value? { status.flatMap { encode in state.withLock { $0.current() }.flatMap(encode) } }

    var document: Value {
        if let known = state.withLock({ $0.document }) { return known }
        // The bytes were parsed before, or encoded here.
        var document: Value = (try? Value(json: stored)) ?? [:]
        if let new = freshStatus { document["status"] = new.isVacant ? .none : .some(new) }
        return document
    }

    /// Frees the document; a later reader parses the JSON again.
    func dropDocument() { state.withLock { ($0.json, $0.document) = ($0.stored(), .none) } }

    var json: [UInt8] {
        var json: [UInt8] = stored
        guard let new = freshStatus else { return json }
        guard !new.isVacant, let place = JSONOutline.member("status", of: json) else { return document.jsonBytes }
        json.replaceSubrange(place, with: new.jsonBytes)
        return json
    }

    /// The metadata as JSON.
    var metadata: [UInt8] { Self.metadata(in: stored) }

    static func metadata(in json: [UInt8]) -> [UInt8] {
        JSONOutline.member("metadata", of: json).map { Array(json[$0]) } ?? Array("{}".utf8)
    }

    var labels: Value.Members {
        let object: (any Resource)? = state.withLock { $0.object }
        return (object?.metadata.labels.encoded ?? document[path: "metadata", "labels"])?.members ?? [:]
    }

    /// Decodes the document as a value of its type.
    ///
    /// - Throws: `InvalidRecord` when the document does not match the type.
    func decoded<Object: Resource>(as type: Object.Type) throws(InvalidRecord) -> Object {
        if let known = state.withLock({ $0.current() }) as? Object { return known }
        let object: Object = try Object(document: document)
        guard isCommitted else { return object }
        state.withLock { state in
            state.object = object
            if state.json != nil { state.document = .none }
        }
        return object
    }
}

import Model
import Transport

struct APIWatchEvent: Sendable {
    enum Kind: String, Sendable {
        /// The record was created, or now matches the selection.
        case added = "ADDED"
        case modified = "MODIFIED"
        /// The record was deleted; the event holds its last state.
        case deleted = "DELETED"
        /// There are no further changes up to this revision.
        case bookmark = "BOOKMARK"
    }

    let kind: Kind
    /// The record, or a table with its row.
    let object: Value

    /// The revision of the event; a later watch can continue from it.
    var resourceVersion: String? { object[path: "metadata", "resourceVersion"]?.string }
}

/// Reads the events of one watch.
///
/// The server sends each event as one line of JSON.
struct WatchEventReader {
    private var chunks: HTTPClientStream.Iterator
    private var buffer: [UInt8] = []
    private var hasEnded = false

    init(_ stream: HTTPClientStream) {
        chunks = stream.makeAsyncIterator()
    }

    /// Returns the next event; nil if the server closed the stream or the connection broke.
    ///
    /// A new watch can then continue from the last revision.
    ///
    /// - Throws: `APIError` for an error that the server reports in the stream, such as a compacted revision.
    mutating func next() async throws -> APIWatchEvent? {
        while true {
            if let end = buffer.firstIndex(of: UInt8(ascii: "\n")) {
                let line = Array(buffer[..<end])
                buffer.removeSubrange(...end)
                if line.isEmpty { continue }
                return try event(line)
            }
            guard !hasEnded else { return nil }
            do throws(HTTPClientError) {
                if let chunk = try await chunks.next() { buffer += chunk } else { hasEnded = true }
            } catch {
                guard error.kind != .cancelled else { throw CancellationError() }
                hasEnded = true
            }
        }
    }

    private func event(_ line: [UInt8]) throws -> APIWatchEvent {
        guard let value = try? Value(json: line), let type = value["type"]?.string, let object = value["object"] else {
            throw APIError.unintelligible("the server sent a line in the watch stream that is not an event")
        }
        if type == "ERROR" { throw APIError.refused(APIRejection(status: object)) }
        guard let kind = APIWatchEvent.Kind(rawValue: type) else {
            throw APIError.unintelligible("the server sent a watch event of the unknown type \"\(type)\"")
        }
        return APIWatchEvent(kind: kind, object: object)
    }
}

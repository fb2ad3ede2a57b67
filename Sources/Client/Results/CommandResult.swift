public import Model
import Synchronization

/// What `-o json` and `-o yaml` print for a command that has no formats of its own.
///
/// The result is the documents that the command adds. Without any, it is the records that the command wrote or
/// followed, in their state at its end. As in kubectl, one document stands alone and several form a `List`.
public final class CommandResult: Sendable {
    private struct Tracked: Sendable {
        let identity: String
        let record: Value
        /// Reads the record again; nil if it is not stored like this, as after a dry run.
        let client: APIClient?
    }

    private struct State: Sendable {
        var documents: [Value] = []
        var records: [Tracked] = []
        var isStream: Bool = false
    }

    private let console: Console
    private let format: OutputFormat
    private let state: Mutex<State> = Mutex(State())

    init(console: Console, format: OutputFormat) {
        self.console = console
        self.format = format
    }

    /// Adds a document, which is printed when the command ends.
    public func add(_ document: Value) { state.withLock { $0.documents.append(document) } }

    /// Adds a record, or replaces its former state.
    ///
    /// With a client, the record is read again when the command ends.
    func track(_ record: Value, from client: APIClient? = nil) {
        // The answer to a deletion can be a `Status`, which has the name in its details.
        let place: Value? = record["kind"] == "Status" ? record["details"] : record["metadata"]
        let parts: [Value?] = [record["kind"], place?["kind"], place?["namespace"], place?["name"], place?["uid"]]
        let identity: String = parts.map { $0?.string ?? "" }.joined(separator: "/")
        let tracked = Tracked(identity: identity, record: record, client: client)
        state.withLock { state in
            if let index = state.records.firstIndex(where: { $0.identity == identity }) {
                state.records[index] = tracked
            } else {
                state.records.append(tracked)
            }
        }
    }

    /// Declares that the command prints its documents with `stream`, so that nothing is printed at its end.
    func beginStream() { state.withLock { $0.isStream = true } }

    /// Prints a document at once; in JSON it has one line.
    func stream(_ document: Value) throws {
        try console.write(format == .json ? document.json + "\n" : "---\n" + format.text(of: document))
    }

    /// Prints the result; after a failure only if there is one.
    func finish(afterFailure hasFailed: Bool = false) async throws {
        let last: State = state.withLock { $0 }
        var documents: [Value] = last.documents
        if documents.isEmpty {
            for tracked in last.records { documents.append(await Self.latest(tracked)) }
        }
        guard !last.isStream, !(hasFailed && documents.isEmpty) else { return }
        try console.write(format.text(of: documents.count == 1 ? documents[0] : .list(of: documents)))
    }

    private static func latest(_ tracked: Tracked) async -> Value {
        var record: Value = tracked.record
        let kind = RegisteredKind.claimed(
            apiVersion: record["apiVersion"]?.string ?? "", kind: record["kind"]?.string ?? "")
        if let client = tracked.client, let kind, let name = record[path: "metadata", "name"]?.string {
            let query = RecordQuery(kind.kind, namespace: record[path: "metadata", "namespace"]?.string, name: name)
            // The change is made. If the record is gone or cannot be read, the answer to the change is the result.
            if let present = try? await client.get(query) { record = present }
        }
        record["metadata"]?["managedFields"] = .none
        return record
    }
}

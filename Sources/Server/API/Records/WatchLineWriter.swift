import Model
import Store

/// Encodes the events of watches as lines of JSON; all streams of a kind and format share one writer.
final class WatchLineWriter: Sendable {
    enum EventType: String, Sendable {
        /// The record is new, or started to match the selection.
        case added = "ADDED"
        case modified = "MODIFIED"
        /// The record was deleted, or stopped matching the selection.
        case deleted = "DELETED"
        /// The revision that the watch has reached.
        case bookmark = "BOOKMARK"
        /// The error that ends the watch.
        case error = "ERROR"
    }

    private let kind: Kind
    private let form: RecordForm
    private let table: RecordTableWriter?
    private let lines: WatchLines
    private let now: @Sendable () -> Timestamp

    init(
        _ kind: RegisteredKind, form: RecordForm, cells: RowCells, lines: WatchLines,
        now: @escaping @Sendable () -> Timestamp
    ) {
        self.kind = kind.kind
        self.form = form
        table = form.table.map { RecordTableWriter(kind: kind, inclusion: $0, cells: cells) }
        self.lines = lines
        self.now = now
    }

    /// Returns the line for an event of a record.
    ///
    /// - Parameters:
    ///   - type: The type of the event.
    ///   - record: The record.
    ///   - isFirst: Whether it is the first line of the stream, which has the column definitions of a table.
    ///   - isShared: Whether other streams send the same event.
    /// - Returns: The line with its line feed.
    func line(_ type: EventType, _ record: Record, isFirst: Bool, isShared: Bool) -> [UInt8] {
        let hasColumns = table != nil && isFirst
        guard isShared else { return makeLine(type, record, hasColumns) }
        let key = WatchLines.Key(revision: record.revision, type: type, form: form, hasColumns: hasColumns)
        return lines.line(key) { makeLine(type, record, hasColumns) }
    }

    /// Returns the line with the revision that a watch has reached.
    func bookmark(_ revision: Int64, annotations: Value? = nil) -> [UInt8] {
        var metadata: Value = ["resourceVersion": .string(String(revision)), "creationTimestamp": nil]
        metadata["annotations"] = annotations
        let object: Value = [
            "kind": .string(form.isPartial ? "PartialObjectMetadata" : kind.name),
            "apiVersion": .string(form.isPartial ? PartialRecord.apiVersion : kind.apiVersion), "metadata": metadata,
        ]
        return Self.line(.bookmark, object.jsonBytes)
    }

    /// Returns the line with the error that ends a watch.
    static func line(_ refusal: APIStatus) -> [UInt8] {
        line(.error, refusal.document.jsonBytes)
    }

    private func makeLine(_ type: EventType, _ record: Record, _ hasColumns: Bool) -> [UInt8] {
        if form.isPartial { return Self.line(type, PartialRecord.json(ListedRecord(record))) }
        return Self.line(
            type,
            table?.json(of: record, hasColumns: hasColumns, keepsCells: type != .deleted, at: now()) ?? record.json)
    }

    private static func line(_ type: EventType, _ object: [UInt8]) -> [UInt8] {
        var line: [UInt8] = []
        line.reserveCapacity(object.count + 36)
        line += #"{"type":""#.utf8
        line += type.rawValue.utf8
        line += #"","object":"#.utf8
        line += object
        line += "}\n".utf8
        return line
    }
}

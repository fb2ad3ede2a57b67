import Model
import Synchronization

/// Encoded data that all requests share; each request has its own endpoint, because each has its own user.
///
/// The data includes all values of Secrets; ``AnswerMask`` removes hidden values from each response.
final class SharedForms: Sendable {
    private struct Form: Hashable {
        let kind: Kind
        let form: RecordForm
    }

    let cells = RowCells()
    let lines = WatchLines()
    private let writers = Mutex<[Form: WatchLineWriter]>([:])
    private let shapes: Mutex<[Kind: (record: FieldShape, status: FieldShape)]> = Mutex([:])

    /// Returns the shape of a kind's records or of their status, which every write needs.
    func shape(of kind: RegisteredKind, ofStatus: Bool) -> FieldShape {
        shapes.withLock { shapes in
            let both: (record: FieldShape, status: FieldShape) =
                shapes[kind.kind] ?? (.record(kind.schema, ofStatus: false), .record(kind.schema, ofStatus: true))
            shapes[kind.kind] = both
            return ofStatus ? both.status : both.record
        }
    }

    /// Returns the shared line writer for all watches of a kind in a format.
    func lineWriter(
        _ kind: RegisteredKind, _ form: RecordForm, now: @escaping @Sendable () -> Timestamp
    ) -> WatchLineWriter {
        writers.withLock { writers in
            let key = Form(kind: kind.kind, form: form)
            if let known = writers[key] { return known }
            let writer = WatchLineWriter(kind, form: form, cells: cells, lines: lines, now: now)
            writers[key] = writer
            return writer
        }
    }
}

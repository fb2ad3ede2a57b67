import Model
import Store
import Synchronization

/// What the mirror of custom resources has found, for the report.
final class MirrorBoard: Sendable {
    private let problems: Mutex<[RecordID: Finding]> = Mutex([:])

    /// One finding for each code, because one cause, such as a deleted definition, can concern a whole fleet.
    var findings: [Finding] {
        let all: [(key: String, value: Finding)] = problems.withLock { $0.map { ($0.key.description, $0.value) } }
        return Dictionary(grouping: all, by: \.value.code.rawValue).sorted { $0.key < $1.key }.compactMap { _, same in
            var first: Finding? = same.min { ($1.value.severity, $0.key) < ($0.value.severity, $1.key) }?.value
            if same.count > 1 {
                first?.message +=
                    "; \(same.count - 1) more \(same.count == 2 ? "record has" : "records have") this finding"
            }
            return first
        }
    }

    subscript(id: RecordID) -> Finding? { problems.withLock { $0[id] } }

    /// The finding about an error of the store at a record, or at all records of a kind if the name is empty.
    static func finding(about error: StoreError, of id: RecordID) -> Finding {
        Finding(
            .notFollowed, .warning,
            "changes of custom resources and their status do not arrive, because the record store fails for "
                + "\(id.name.isEmpty ? id.kind.qualifiedPlural : id.description): \(error)",
            remedy: "Correct the record or the store that the error names. The controller retries by itself.")
    }

    /// Notes the finding about a record, or its end; returns whether the record had none before.
    @discardableResult
    func note(_ finding: Finding?, of id: RecordID) -> Bool {
        problems.withLock { problems in
            var finding: Finding? = finding
            finding?.since = problems[id]?.since ?? Timestamp.now.wholeSeconds
            defer { problems[id] = finding }
            return problems[id] == nil
        }
    }
}

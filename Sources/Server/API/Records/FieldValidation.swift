import Manifests
import Model

/// What the server does with unknown fields; clients choose with the query parameter `fieldValidation`.
enum FieldValidation: String {
    /// The record is rejected. This is the default for create, replace and apply: if a misspelt field were dropped, the
    /// user's change would be lost without notice.
    case strict = "Strict"
    /// The fields are dropped with a warning; the default for patches.
    case warn = "Warn"
    case ignore = "Ignore"
}

/// A validated record with its defaults.
struct CheckedDocument {
    let document: Value
    /// Warnings about dropped fields.
    let warnings: [String]
}

extension RegisteredKind {
    /// Validates a document.
    ///
    /// - Throws: `.badRequest` for unknown fields with strict validation; `.invalid` for all other problems.
    func checked(_ document: Value, _ validation: FieldValidation) throws(APIStatus) -> CheckedDocument {
        var document = document
        var warnings: [String] = []
        while true {
            do {
                return CheckedDocument(document: try normalised(document), warnings: warnings)
            } catch {
                let unknown = error.problems.filter { $0.reason == .unknown }
                guard !unknown.isEmpty else { throw APIStatus(error, of: kind) }
                guard validation != .strict else { throw APIStatus(unknownFields: error, of: kind) }
                let pruned = document.removing(unknown.map { $0.path.steps[...] })
                if validation == .warn {
                    warnings += unknown.map { "unknown field \"\($0.path)\"" }
                }
                // Each round must remove at least one unknown field; otherwise the loop would not end.
                guard pruned != document else { throw APIStatus(error, of: kind) }
                document = pruned
            }
        }
    }
}

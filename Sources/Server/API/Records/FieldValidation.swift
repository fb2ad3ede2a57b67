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
    /// Warnings about fields that were dropped or kept.
    let warnings: [String]
}

extension RegisteredKind {
    /// Resolves the protecting fields that a written document omits, and validates it; `stored` is nil for a new record.
    ///
    /// - Throws: `.badRequest` for unknown fields with strict validation; `.invalid` for all other problems.
    func checked(_ written: Value, replacing stored: Value?, _ validation: FieldValidation) throws(APIStatus)
        -> CheckedDocument
    {
        var document: Value = written
        var kept: [String] = []
        if stored == .none || written["spec"] != stored?["spec"] {
            let resolved: ResolvedRecord = resolved(written, replacing: stored)
            guard resolved.problems.isEmpty else {
                let name: String = written[path: "metadata", "name"]?.string ?? ""
                throw APIStatus(InvalidRecord(kind: kind.name, name: name, problems: resolved.problems), of: kind)
            }
            document = resolved.document
            kept = resolved.kept.map { $0.notice() }
        }
        var warnings: [String] = []
        while true {
            do {
                return CheckedDocument(document: try normalised(document), warnings: warnings + kept)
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

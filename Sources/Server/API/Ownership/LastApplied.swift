import Model

/// The annotation in which client-side `kubectl apply` stores the last applied configuration.
///
/// A client that changes from client-side to server-side apply would get conflicts with its own fields. These rules of
/// Kubernetes prevent that. They apply only to the manager `kubectl`.
enum LastApplied {
    static let annotation: String = ObjectMeta.lastAppliedKey
    private static let manager = "kubectl"

    /// Returns the fields that client-side apply set last and that have not changed since; server-side apply may take
    /// them.
    ///
    /// - Parameters:
    ///   - live: The existing record.
    ///   - manager: The manager that applies.
    ///   - kind: The record's kind.
    ///   - shape: The shape of the record's fields.
    /// - Returns: The fields; empty for other managers and for records without the annotation.
    static func fields(
        of live: Value?, for manager: String, _ kind: RegisteredKind, _ shape: FieldShape
    ) -> FieldSet {
        guard manager == self.manager, let live, let note = note(of: live),
            let document = try? Value(json: note), document["apiVersion"]?.string == kind.kind.apiVersion
        else { return FieldSet() }
        // The configuration as the server would store it, so that for example `60s` and `1m` are equal.
        let written = (try? kind.normalised(document)) ?? document
        let changes = FieldChanges(from: written, to: live, shape)
        return shape.fields(of: document).subtracting(changes.written).subtracting(changes.removed)
    }

    /// Updates the annotation if the record has one, so that a later client-side apply finds it correct.
    static func noting(_ applied: Value, in document: Value, for manager: String) -> Value {
        guard manager == self.manager, note(of: document) != nil else { return document }
        var plain = applied
        if var annotations = plain[path: "metadata", "annotations"], annotations[annotation] != nil {
            annotations[annotation] = nil
            plain = plain.merging(patch: ["metadata": ["annotations": nil]])
            if !annotations.isVacant {
                plain = plain.merging(patch: ["metadata": ["annotations": annotations]])
            }
        }
        return document.merging(patch: ["metadata": ["annotations": .object([annotation: .string(plain.json + "\n")])]])
    }

    private static func note(of document: Value) -> String? {
        guard let note = document[path: "metadata", "annotations"]?[annotation]?.string, !note.isEmpty else {
            return nil
        }
        return note
    }
}

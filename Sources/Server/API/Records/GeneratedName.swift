import Model

/// The names that the server makes from `generateName`.
enum GeneratedName {
    /// Generates the name of a document that has `generateName` but no name.
    ///
    /// This happens here and not in the store, so that validation and admission see the name.
    static func added(to document: Value) -> (Value, isGenerated: Bool) {
        let prefix = document[path: "metadata", "generateName"]?.string ?? ""
        guard (document[path: "metadata", "name"]?.string ?? "").isEmpty, !prefix.isEmpty else {
            return (document, false)
        }
        // At most 58 characters plus 5 random ones without vowels: a name has the length of a DNS label at most (63).
        let suffix = (0..<5).map { _ in "bcdfghjklmnpqrstvwxz2456789".randomElement() ?? "x" }
        let name = String(prefix.prefix(58)) + String(suffix)
        return (document.merging(patch: ["metadata": ["name": .string(name)]]), true)
    }
}

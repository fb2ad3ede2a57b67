public import Model

extension Schema.Property {
    private static let checkSettings = Schema.Shape.map(of: CheckSettings.schema)

    /// The description of the field for OpenAPI and `explain`.
    ///
    /// `Model` declares the fields but does not know the checks. Therefore this adds a list of all checks to the fields
    /// with their settings.
    public var documentation: String {
        guard schema.shape == Self.checkSettings else { return description }
        return ([description] + CheckCatalogue.all.map { Self.entry(of: $0) }).joined(separator: "\n")
    }

    /// The entry of a check in the list: what it finds, and its limits with their defaults and ranges.
    private static func entry(of check: any Check) -> String {
        let limits = check.limits.map { limit in
            "\(limit.name) \(limit.standard) (\(limit.range.lowerBound) to \(limit.range.upperBound))"
        }
        let entry = "- \(check.name): \(check.summary)."
        return limits.isEmpty ? entry : "\(entry) Limits: \(limits.joined(separator: ", "))."
    }
}

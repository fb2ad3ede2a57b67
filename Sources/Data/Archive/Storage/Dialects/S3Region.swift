/// The region that the variables of the AWS tools name.
package enum S3Region {
    /// The variables, of which the first one with a value counts.
    package static let variables: [String] = ["AWS_REGION", "AWS_DEFAULT_REGION"]

    /// Nil if no variable has a value.
    package static func named(in environment: [String: String]) -> String? {
        let values: [String] = variables.compactMap { environment[$0]?.filter { !$0.isWhitespace } }
        return values.first { !$0.isEmpty }
    }
}

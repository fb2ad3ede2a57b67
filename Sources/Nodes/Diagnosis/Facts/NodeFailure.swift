/// Why a node cannot be read or changed, with the remedy.
package struct NodeFailure: Error, Sendable, Equatable, CustomStringConvertible {
    package enum Kind: Sendable {
        case failure
        /// The user has to name something that the node leaves open.
        case usage
        case timedOut
    }

    /// The message; several problems have a line each.
    package let description: String
    package let kind: Kind
    /// The values of `--member` with which the same command would work.
    package var choices: [String] = []

    package init(_ description: String, kind: Kind = .failure) {
        self.description = description
        self.kind = kind
    }
}

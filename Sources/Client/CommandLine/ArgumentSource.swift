public import Model

/// The values that a shell can offer for an argument.
public enum ArgumentSource: Sendable, Equatable {
    /// No list of values exists.
    case nothing
    /// One of a few fixed words.
    case words([String])
    case files
    case directories
    case namespaces
    case contexts
    case records(Kind)
    /// The name of a record of this kind that does not exist.
    case newRecord(Kind)
    case kinds
    /// A kind, with or without a record: `ec`, `ec orders`, `ec/orders`.
    case targets
    /// A field of a kind: `ec.spec.size`.
    case fields

    /// Returns an argument without the kinds before the names of records: `ec/orders` is `orders`.
    ///
    /// Where the placeholder has a slash, a prefix can be a namespace, so the command decides.
    func names(in text: String, placeholder: String?) -> String {
        switch self {
        case .records(let kind), .newRecord(let kind):
            guard placeholder?.contains("/") != true else { return text }
            return text.split(separator: ",", omittingEmptySubsequences: false)
                .map { RecordName.bare(String($0), of: kind) }.joined(separator: ",")
        default: return text
        }
    }

    /// The source that the choices or the placeholder of an argument imply.
    static func inferred(choices: [String], placeholder: String?) -> ArgumentSource {
        switch placeholder {
        case _ where !choices.isEmpty: .words(choices)
        case "FILE": .files
        case "DIRECTORY": .directories
        case "CLUSTER", "NEWCLUSTER": .newRecord(EtcdCluster.kind)
        default: .nothing
        }
    }
}

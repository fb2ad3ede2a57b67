/// Names one version of an object in requests.
///
/// A server ignores a parameter that it does not know, and would then read or delete the current version. So an ID is
/// always sent in the dialect in which it was listed.
enum VersionID: Sendable, Hashable {
    /// Amazon's `VersionId`.
    case version(String)
    /// Google's `Generation`, which grows with each write.
    case generation(Int64)

    var query: [String: String] {
        switch self {
        case .version(let id): ["versionId": id]
        case .generation(let number): ["generation": "\(number)"]
        }
    }
}

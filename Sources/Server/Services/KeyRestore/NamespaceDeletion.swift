import Kubernetes
import Model

/// Finds out when the deletion of a Kubernetes namespace began, from the history of its Namespace object.
struct NamespaceDeletion {
    /// Kubernetes writes a Namespace only a few times while it deletes the objects.
    private static let mostVersions: Int = 20

    /// The cluster whose past is read.
    let query: KeyQuery
    let read: (KeyQuery, PastPoint) async throws -> StoredKey

    /// The sentence that names an earlier state; nil unless the stored changes show the deletion before a state.
    func advice(for namespace: String, below registry: String, before state: PastSource) async -> String? {
        var query: KeyQuery = query
        query.prefix = Array("\(registry)namespaces/\(namespace)".utf8)
        query.limit = Self.mostVersions
        query.findsDeleted = true
        // The advice is optional.
        guard let found = try? await read(query, state.point), var first = found.history.first, first.isDeleted else {
            return nil
        }
        query.limit = 0
        for version in found.history.dropFirst() {
            let point: PastPoint = PastPoint(revision: version.modRevision, incarnation: state.incarnation)
            guard !version.isDeleted, let value = try? await read(query, point).value,
                StoredObjectValue(value)?.document[path: "metadata", "deletionTimestamp"]?.string != nil
            else { break }
            first = version
        }
        let time: String? = first.time.map { "--at-time \(shell: ($0 - .milliseconds(1)).text(fractionDigits: 3)) or " }
        return "the deletion of the namespace \(namespace.inert) began at revision \(first.modRevision); for the state "
            + "before it, use \(time ?? "")--at-revision \(first.modRevision - 1)"
    }
}

import Manifests
import Model

/// Reads manifests in the namespace of a command.
extension ConnectionOptions {
    /// Reads the records of manifests.
    ///
    /// - Parameters:
    ///   - sources: The files.
    ///   - namespace: The namespace of records without one.
    ///   - session: The session, which warns of records of another namespace than that of `-n`.
    ///   - pools: The pools for new clusters of Kstone's operator.
    ///   - isDeletion: Whether such a record is an error, because a deletion there was perhaps not meant.
    /// - Returns: The records.
    /// - Throws: `ManifestError` with all problems.
    func manifests(
        in sources: [ManifestSource], namespace: String, _ session: Session, pools: PoolChoice = PoolChoice(),
        isDeletion: Bool = false
    ) throws -> [Manifest] {
        let (manifests, warnings) = try ManifestReader.convert(sources, namespace: namespace, pools: pools)
        for warning in warnings where !isDeletion { try session.warnOnce("\(warning)") }
        guard session.givenOptions.contains("namespace") else { return manifests }
        let remedy = isDeletion ? "remove one of them" : "the manifest decides"
        let problems = Self.strangers(to: namespace, in: manifests, remedy: remedy)
        guard problems.isEmpty || !isDeletion else { throw ManifestError(problems) }
        for problem in problems { try session.warnOnce("\(problem)") }
        return manifests
    }

    /// Returns a problem for each record of another namespace.
    static func strangers(
        to namespace: String, in manifests: [Manifest], remedy: String = "remove one of them"
    ) -> [ManifestProblem] {
        manifests.filter { $0.kind.kind.isNamespaced && $0.namespace != namespace }.map { manifest in
            manifest.problem(
                at: "metadata.namespace",
                "is \"\(manifest.namespace)\", but the command line has -n \(namespace); \(remedy)")
        }
    }
}

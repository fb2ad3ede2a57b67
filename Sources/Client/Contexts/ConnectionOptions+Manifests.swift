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
    ///   - isDeletion: Whether such a record is an error, because a deletion there was perhaps not meant.
    /// - Returns: The records.
    /// - Throws: `ManifestError` with all problems.
    func manifests(
        in sources: [ManifestSource], namespace: String, _ session: Session, isDeletion: Bool = false
    ) throws -> [Manifest] {
        let set: ManifestSet = ManifestReader.survey(sources, namespace: namespace)
        guard set.problems.isEmpty else { throw ManifestError(set.problems) }
        if !isDeletion {
            try warn(of: set, namespace: namespace, session)
        } else if session.givenOptions.contains("namespace") {
            let problems: [ManifestProblem] = Self.strangers(to: namespace, in: set.manifests)
            guard problems.isEmpty else { throw ManifestError(problems) }
        }
        return set.manifests
    }

    /// Warns of what a conversion has left out, and of records of another namespace than that of `-n`.
    func warn(of set: ManifestSet, namespace: String, _ session: Session) throws {
        for warning in set.warnings { try session.warnOnce("\(warning)") }
        guard session.givenOptions.contains("namespace") else { return }
        for problem in Self.strangers(to: namespace, in: set.manifests, remedy: "the manifest decides") {
            try session.warnOnce("\(problem)")
        }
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

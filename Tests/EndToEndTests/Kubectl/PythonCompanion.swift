import Glibc
import TestSupport

/// The Python that the tests' companions were installed for (`scripts/fetch-companions`), and what is in it.
enum PythonCompanion {
    private static let directory = "\(Companions.directory)/python"

    /// A program of the companion's environment; nil if it is not installed.
    static func program(_ name: String, needing package: String) -> String? {
        let path = "\(directory)/bin/\(name)"
        let libraries = directoryEntries("\(directory)/lib").map { "\(directory)/lib/\($0)/site-packages/\(package)" }
        guard access(path, X_OK) == 0, libraries.contains(where: { access($0, R_OK) == 0 }) else { return nil }
        return path
    }

    /// The interpreter, if kopf is there, a framework for operators.
    static let kopf = program("python", needing: "kopf")
    /// The interpreter, if the Kubernetes client is there.
    static let kubernetes = program("python", needing: "kubernetes")
    /// schemathesis, if it is there.
    static let schemathesis = program("schemathesis", needing: "schemathesis")
    /// The package of a newer Patroni than Debian's.
    static let patroni = "\(Companions.directory)/patroni-4.1.6/patroni"
}

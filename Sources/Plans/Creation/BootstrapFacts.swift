package import Model

/// What a new cluster needs read before it may start; the answers are in ``BootstrapFacts``.
package enum BootstrapEffect: Equatable, Sendable {
    /// Takes the result of a job that reads the storages of the spec (`survey`), or starts that job.
    case survey
    /// Fails beside members of the same name, whose data is newer than any backup.
    case requireNoLeftovers
}

/// What a pass has learned about the backups with the name of a new cluster.
package struct BootstrapFacts: RoundFacts {
    package var done: [BootstrapEffect] = []
    /// Nil while the job runs.
    package var survey: BootstrapSurvey?

    /// Whether a migration that has not ended names the cluster as its destination.
    let isDestination: Bool

    package init(isDestination: Bool = false) { self.isDestination = isDestination }
}

/// What the storages of a new cluster have of its namespace and name.
package struct BootstrapSurvey: Sendable {
    /// A storage that could not be read.
    package struct Failure: Sendable {
        package let field: String
        package let problem: String

        package init(field: String, problem: String) {
            self.field = field
            self.problem = problem
        }
    }

    /// When the reading began.
    package let time: Timestamp
    /// The storages that were read, as people write them.
    package var locations: [String] = []
    /// The incarnations in the first storage, and then those in each copy.
    package var found: [StoredIncarnation] = []
    package var failures: [Failure] = []

    package init(at time: Timestamp) { self.time = time }

    /// Whether all storages were read, and none has a backup.
    package var isBlank: Bool { found.isEmpty && failures.isEmpty }
}

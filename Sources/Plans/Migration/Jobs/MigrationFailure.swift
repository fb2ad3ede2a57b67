package import Model

/// Why a job of a migration failed, and what the migration does next.
package struct MigrationFailure: Error, Sendable, Equatable, CustomStringConvertible {
    package enum Course: Sendable, Equatable {
        /// The job is retried.
        case again
        case refill
        /// The migration ends.
        case over
    }

    // The reasons on which steps and jobs decide.
    package static let clusterMissing: String = "ClusterMissing"
    package static let clusterUnavailable: String = "ClusterUnavailable"
    package static let sourceReplaced: String = "SourceReplaced"
    package static let destinationReplaced: String = "DestinationReplaced"
    package static let userMissing: String = "UserMissing"

    /// The reason, in one word for programs.
    package var reason: String
    /// What happened, and what to do about it.
    package var description: String
    var course: Course
    /// The comparison that caused the failure, if there was one.
    var proof: MigrationProof?

    package init(_ reason: String, _ description: String, _ course: Course, proof: MigrationProof? = nil) {
        self.reason = reason
        self.description = description
        self.course = course
        self.proof = proof
    }
}

/// Why a restore failed: a condition's reason, a message with the remedy, and whether the restore is retried.
package struct RestoreFailure: Error, Equatable, CustomStringConvertible {
    package enum Course: Equatable, Sendable {
        /// The phase is retried; until it succeeds, the cluster's phase is Failed.
        case again
        case fetchAgain
        /// The restore ends, and no member is started.
        case over
    }

    /// The reason, in one word for programs.
    package var reason: String
    /// What happened, and what to do about it.
    package var description: String
    package var course: Course

    package init(_ reason: String, _ description: String, _ course: Course) {
        self.reason = reason
        self.description = description
        self.course = course
    }

    /// The failure for an error that says nothing about the backup.
    package init(delayedBy error: any Error) { self.init("RestoreDelayed", "\(error)", .again) }
}

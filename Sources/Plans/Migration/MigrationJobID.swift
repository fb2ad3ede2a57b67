package import Model

/// Names a job of a migration on its board.
///
/// The name of the replication job contains the number of the filling and the kind of addresses. So a replication to
/// former addresses is never mistaken for the current one. The same applies to the renewal of leases.
package struct MigrationJobID: Sendable, Equatable {
    package enum Kind: Sendable {
        case check, record, follow, applyRecorded, keepLeases, prove, freeze, cutOver, lateWrites, remove, tidy, thaw,
            checkFreeze, verify, keepSourceLeases
        case sealGateways, releaseGateways, switchGateways
        case lookAtDestination, thawDestination, countNewerKeys
        case lookAtSource, watchSource, stopGateways, bridgeLeases
    }

    package let kind: Kind
    package let name: String

    /// Names the current job of a kind; `isOpen` says whether the destination runs at its final addresses.
    init(_ kind: Kind, _ status: EtcdMigrationStatus, isOpen: Bool) {
        let addresses = "\(status.seeding)-\(isOpen ? "open" : "fenced")"
        self.kind = kind
        name =
            switch kind {
            case .check: "check"
            case .record: "record-\(status.seeding)"
            case .follow: "follow-\(addresses)"
            case .applyRecorded: "apply-\(addresses)"
            case .keepLeases: "keep leases \(addresses)"
            case .prove: "prove-\(status.seeding)"
            // An abandoned attempt may still succeed; it must not be mistaken for the next one.
            case .freeze: "freeze \(status.seeding).\(status.cutoverFailures)"
            case .cutOver: "cut over \(status.seeding).\(status.cutoverFailures)"
            case .verify: "verify \(status.seeding).\(status.cutoverFailures)"
            case .keepSourceLeases: "keep the source's leases"
            case .bridgeLeases: "bridge leases"
            case .lookAtSource: "check the source"
            case .watchSource: "watch the source"
            case .stopGateways: "stop gateways"
            case .lateWrites: "late writes"
            case .remove: "remove"
            case .tidy: "tidy"
            case .thaw: "thaw"
            case .checkFreeze: "check freeze"
            case .lookAtDestination: "check the destination"
            case .thawDestination: "thaw the destination"
            case .countNewerKeys: "count newer keys"
            case .releaseGateways: "release gateways"
            case .sealGateways: "seal gateways \(status.cutoverFailures)"
            case .switchGateways: "switch gateways to \(status.gateways?.to ?? "")"
            }
    }

    /// Whether the job of this name is a replication, whichever addresses it uses.
    static func follows(_ name: String) -> Bool { name.hasPrefix("follow-") }

    /// Whether the job of this name raises the alarm.
    static func freezes(_ name: String) -> Bool { name.hasPrefix("freeze ") || name.hasPrefix("cut over ") }
}

package indirect enum MigrationJobState: Sendable, Equatable {
    /// The job does not run.
    case none
    case underway
    case done(MigrationResult)
    case failed(MigrationFailure)

    var isUnderway: Bool { self == .underway }
}

package indirect enum MigrationResult: Sendable, Equatable {
    /// The migration may start; with the cluster IDs of the source and of an existing destination.
    case fit(source: String, destination: String)
    /// The job was stopped.
    case ended
    /// The source is frozen at that revision.
    case frozen(Int64)
    /// Source and destination were compared.
    case proof(MigrationProof)
    /// Source and destination are equal at that revision, and the source is frozen.
    case cutOver(revision: Int64, pause: Duration, MigrationProof)
    /// The source accepts writes again.
    case thawed
    /// Whether the migration freezes the source.
    case freeze(isActive: Bool)
    /// The number of migrated keys that were removed from the source.
    case removed(Int64)
    /// The source is at that revision after the cut-over; with the writes that came late.
    case late(revision: Int64, MigrationLateWrites?)
    /// The source is at that revision after the cut-over, and has lost the freeze that the record mentions.
    case unfrozen(revision: Int64)
    /// The destination of a rollback was checked.
    case destination(DestinationLook)
    /// The keys that only the destination has were counted, in that time.
    case newerKeys(MigrationNewerKeys, duration: Duration)
    /// All recorded changes are applied; the destination is at that revision.
    case applied(Int64)
    /// No instance of the destination's gateways serves any more.
    case sealed
    /// The gateways point to their new cluster; with the time that writes waited, and the instances that did not confirm.
    case switched(pause: Duration?, late: [String])
    /// The old source is at that revision after the way back, and its history is the destination's up to `common`.
    case closed(revision: Int64, common: Int64, isFrozen: Bool)
}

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

import Model

/// Identifies a job of a migration: its kind, and the part of the migration to which it belongs.
///
/// So a replication to former addresses is never mistaken for the current one, nor an abandoned attempt for the next.
package struct MigrationJobID: Sendable, Hashable, Comparable {
    package enum Kind: Sendable {
        case check, record, follow, applyRecorded, keepLeases, prove, freeze, cutOver, lateWrites, remove, tidy, thaw,
            checkFreeze, verify, keepSourceLeases
        case sealGateways, releaseGateways, switchGateways
        case lookAtDestination, thawDestination, countNewerKeys, countLoss, raiseRevision
        case lookAtSource, watchSource, stopGateways, bridgeLeases, survey, awaitQuiet

        var raisesAlarm: Bool { self == .freeze || self == .cutOver }
    }

    private enum Scope: Hashable {
        case migration
        case filling(Int64)
        case addresses(filling: Int64, isOpen: Bool)
        case attempt(filling: Int64, Int64)
        case cluster(String)
    }

    package let kind: Kind
    private let scope: Scope

    /// Identifies the current job of a kind; `isOpen` says whether the destination runs at its final addresses.
    init(_ kind: Kind, _ status: EtcdMigrationStatus, isOpen: Bool) {
        self.kind = kind
        scope =
            switch kind {
            case .record, .prove: .filling(status.seeding)
            case .follow, .applyRecorded, .keepLeases: .addresses(filling: status.seeding, isOpen: isOpen)
            case .freeze, .cutOver, .verify, .sealGateways: .attempt(filling: status.seeding, status.cutoverFailures)
            case .switchGateways: .cluster(status.gateways?.to ?? "")
            case .check, .lateWrites, .remove, .tidy, .thaw, .checkFreeze, .keepSourceLeases, .releaseGateways,
                .lookAtDestination, .thawDestination, .countNewerKeys, .countLoss, .raiseRevision, .lookAtSource,
                .watchSource, .stopGateways, .bridgeLeases, .survey, .awaitQuiet:
                .migration
            }
    }

    /// The name on the board of jobs and in the log; no decision reads it.
    package var name: String {
        switch scope {
        case .migration: "\(kind)"
        case .filling(let filling): "\(kind) \(filling)"
        case .addresses(let filling, let isOpen): "\(kind) \(filling) \(isOpen ? "open" : "fenced")"
        case .attempt(let filling, let attempt): "\(kind) \(filling).\(attempt)"
        case .cluster(let name): "\(kind) \(name)"
        }
    }

    package static func < (left: MigrationJobID, right: MigrationJobID) -> Bool { left.name < right.name }
}

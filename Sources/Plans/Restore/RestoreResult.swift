package import Model

/// The progress of a phase's work.
package struct RestoreProgress: Sendable, Equatable {
    /// The completed part of the phase, from 0 to 1.
    package var part: Double
    package var message: String

    package init(part: Double, message: String) { (self.part, self.message) = (part, message) }
}

/// The result of a phase's work.
package struct RestoreResult: Sendable {
    /// The backup that was fetched, which can be another one than the chosen one, or in another storage.
    package var backup: ClusterRestoreStatus?
    /// The figures of a snapshot that is no backup, such as the one that starts a migration.
    package var seed: DataFigures?
    /// The figures after the change log was replayed or the revision was raised.
    package var replayed: DataFigures?
    /// By how much the revision was raised, if the record does not say it.
    package var revisionBump: Int64?
    /// The new cluster's ID, after its members have reported it.
    package var clusterID: ClusterID?
    /// The data that is left of a cluster without quorum, after it was compared.
    package var choices: [RecoveryChoice]
    /// The members of that cluster that have data, but cannot serve with it.
    package var damagedMembers: [String]
    /// What the data lacks or guesses, beyond the warnings of `backup`.
    package var warnings: [String] = []

    package init(
        backup: ClusterRestoreStatus? = nil, seed: DataFigures? = nil, replayed: DataFigures? = nil,
        revisionBump: Int64? = nil,
        clusterID: ClusterID? = nil, choices: [RecoveryChoice] = [],
        damagedMembers: [String] = []
    ) {
        (self.backup, self.seed, self.replayed, self.revisionBump) = (backup, seed, replayed, revisionBump)
        self.clusterID = clusterID
        (self.choices, self.damagedMembers) = (choices, damagedMembers)
    }
}

extension ClusterRestoreStatus {
    /// Takes from another status which backup is restored, from where, and with which figures.
    package mutating func take(_ choice: ClusterRestoreStatus) {
        (storage, copy, cluster) = (choice.storage, choice.copy, choice.cluster)
        (backup, encryption) = (choice.backup, choice.encryption)
        warnings = choice.warnings
        backupRevision = nil
        revisionBump = nil
        figures = choice.figures
    }

    /// Copies the figures that the work has found; `wish` is the raise of the revision that the record asks for.
    package mutating func take(_ result: RestoreResult, bumpedBy wish: Int64?) {
        if let backup = result.backup { take(backup) }
        if let seed = result.seed { figures = seed }
        warnings += result.warnings.filter { !warnings.contains($0) }
        guard let replayed = result.replayed else { return }
        let bump = result.revisionBump ?? wish
        (backupRevision, revisionBump) = (revision, bump == 0 ? nil : bump)
        figures = replayed
    }
}

import Model

/// Shows the destination of a rollback in the status of its migration.
///
/// A rollback waits 15 seconds for a silent destination. It does not freeze the destination while the source does not
/// serve, because that is the only cluster that takes writes.
enum RollbackFigures {
    /// The condition DestinationFrozen; nil before a rollback, and while a way back looks after the destination.
    static func condition(of migration: EtcdMigration, _ state: MigrationFacts.DestinationState) -> Condition? {
        guard let rollback = migration.status.rollback else { return nil }
        let name: String = migration.spec.destinationRef.name
        func condition(_ status: ConditionStatus, _ reason: String, _ message: String) -> Condition {
            Condition(.destinationFrozen, status, reason: reason, message: message)
        }
        guard state != .gone else { return condition(.false, "DestinationGone", "EtcdCluster \(name) is deleted") }
        guard state != .stopped else {
            return condition(.true, "Stopped", "\(name) is retired, and its members are stopped")
        }
        return switch rollback.freezeState {
        case .frozen: condition(.true, "FrozenByMigration", "\(name) is frozen, and rejects all writes")
        case .lifted: condition(.false, "FreezeLifted", "\(name) accepts writes, because its freeze was lifted by hand")
        case .notFrozen:
            condition(.false, "NotFrozen", "\(name) may accept writes: it is not frozen, because \(rollback.message)")
        case .unknown: condition(.unknown, "DestinationSilent", "\(name) does not answer, and may accept writes")
        case .pending:
            condition(
                .unknown, "Freezing",
                "\(name) is not frozen yet" + (rollback.message.isEmpty ? "" : ", because \(rollback.message)"))
        }
    }

    /// The comparison that the count of the newer keys stands for; nil if no newer key is known.
    static func proof(of migration: EtcdMigration) -> MigrationProof? {
        guard let keys = migration.status.rollback?.newerKeys, keys.count > 0 else { return nil }
        var proof: MigrationProof = MigrationProof()
        (proof.verdict, proof.message) = (.different, summary(keys, of: migration.spec))
        (proof.time, proof.destinationRevision, proof.differenceCount) = (keys.time, keys.revision, keys.count)
        proof.leases = migration.status.proof?.leases
        return proof
    }

    /// The counts that are not 0, as a clause.
    static func summary(_ keys: MigrationNewerKeys, of spec: EtcdMigrationSpec) -> String {
        let name: String = spec.destinationRef.name
        let counts: [(Int64, String)] = [
            (keys.created, "\(keys.created.counted("key exists", "keys exist")) only in \(name)"),
            (keys.changed, "\(keys.changed.counted("key has", "keys have")) a newer value in \(name)"),
            (keys.deleted, "\(keys.deleted.counted("key was", "keys were")) deleted only in \(name)"),
        ]
        return counts.filter { $0.0 > 0 }.map(\.1).joined(separator: ", ")
            + (keys.time.map { " (counted at \($0))" } ?? "")
    }
}

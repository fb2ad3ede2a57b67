import Model

/// Decides when source and destination are compared while the destination follows.
enum ProofSchedule {
    /// The longest time until a difference that blocks the cut-over is looked for again.
    static let longestBlock = Duration.seconds(600)

    /// Whether a new comparison is due: after the interval, or shortly after one that was not possible.
    static func isDue(
        _ proof: MigrationProof, _ spec: EtcdMigrationSpec, _ status: EtcdMigrationStatus, at now: Timestamp
    ) -> Bool {
        guard let time = proof.time else { return true }
        // A destination that had to free its space waits for the source's next compaction, and hashes are costly.
        let waitsForCompaction = spec.cutover.mode == .never && proof.differences.contains { $0.code == "Compaction" }
        if proof.verdict == .unknown { return now - time > (waitsForCompaction ? .seconds(60) : .seconds(10)) }
        // The interval is that of a standby. A repaired difference must not block the cut-over for days.
        let isBlocking =
            proof.verdict == .different && !MigrationPlan.allows(proof, spec) && spec.cutover.mode != .never
        // The replication of users has auth revisions only while it finds the users equal.
        let isRepaired: Bool =
            proof.differences.allSatisfy { $0.code == "Users" } && status.users?.sourceRevision ?? 0 > 0
        let block: Duration = isRepaired ? .seconds(30) : longestBlock
        return now - time > (isBlocking ? min(block, spec.verification.interval) : spec.verification.interval)
    }

    /// The size of a database from which a comparison takes long enough to save one.
    private static let largeSize: Int64 = 128 << 20

    /// Whether the first comparison is left to the verification before the cut-over, because no person waits for it.
    ///
    /// That verification compares all members after the restart of the destination. An earlier result adds nothing to it.
    static func leavesToVerification(_ migration: EtcdMigration, _ facts: MigrationFacts) -> Bool {
        let (spec, status): (EtcdMigrationSpec, EtcdMigrationStatus) = (migration.spec, migration.status)
        let isWanted: Bool = spec.cutover.mode == .automatic || spec.cutover.mode == .manual && spec.cutover.approved
        return isWanted && !spec.paused && spec.method == .exact && facts.sourceSize >= largeSize
            && status.proof == nil && status.cutoverFailures == 0 && facts.proof == .none
    }
}

import Model

/// Decides by the last comparison of source and destination.
extension MigrationPlan {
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
        let isBlocking = proof.verdict == .different && !allows(proof, spec) && spec.cutover.mode != .never
        return now - time > (isBlocking ? min(longestBlock, spec.verification.interval) : spec.verification.interval)
    }

    /// Whether source and destination are equal or differ only in accepted ways.
    static func allows(_ proof: MigrationProof, _ spec: EtcdMigrationSpec) -> Bool {
        proof.verdict == .equal || spec.accepts(proof)
    }

    /// Why the last comparison does not allow a cut-over, with the remedy.
    static func objection(_ proof: MigrationProof, _ migration: EtcdMigration) -> String {
        let accepted = migration.spec.verification.accept
        let codes = Set(proof.differences.map(\.code)).filter { !accepted.contains($0) }.sorted()
        // A comparison that was not possible is repeated by itself, and unlisted differences cannot be accepted.
        guard proof.verdict == .different, proof.differenceCount == Int64(proof.differences.count), !codes.isEmpty
        else {
            return proof.message
        }
        let command = migration.metadata.command("edit em \(migration.metadata.name)")
        return
            "\(proof.message); to accept such differences, run \(command) and add \(codes.joined(separator: ", ")) to "
            + "spec.verification.accept"
    }
}

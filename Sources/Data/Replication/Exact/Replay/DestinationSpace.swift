import Etcd

/// Keeps room in the database of a destination, which does not compact by itself.
///
/// The destination is compacted where the source is, so that their hashes stay comparable. A full destination is also
/// defragmented, and its alarm is disarmed.
struct DestinationSpace: Sendable {
    /// What is known when a compaction is decided.
    struct Facts {
        /// The revision of the destination.
        var revision: Int64
        /// The revision at which the source is compacted; nil if it does not answer.
        var sourceCompaction: Int64?
        /// How long the destination has been full without any progress; nil if it has room.
        var fullFor: Duration?
    }

    /// How long a destination without a source may stay full until its replay fails.
    private static let limit: Duration = .seconds(20)
    /// How many checks of the alarm are made for each check of the source's compaction.
    private static let checksPerCompaction: Int = 10
    /// How many checks without an alarm show that the destination has room.
    private static let checksWithoutAlarm: Int = 3

    /// The source; nil if it does not answer.
    let source: EtcdEndpoints?
    let destination: EtcdEndpoints
    let options: ExactReplication.Space

    /// The revision at which the destination is compacted; nil for none.
    static func compaction(_ facts: Facts, _ options: ExactReplication.Space) -> Int64? {
        // The newest data is more important than a history that can be compared.
        if let fullFor = facts.fullFor, let patience = options.patience, fullFor >= patience { return facts.revision }
        return facts.sourceCompaction.map { min($0, facts.revision) }
    }

    /// Runs until the task is cancelled.
    ///
    /// - Throws: `ReplicationError` with `refused` if the destination stays full and there is no source to wait for.
    func run(_ board: ReplayBoard) async throws {
        var full: (since: ContinuousClock.Instant, revision: Int64)?
        var (compacted, atSource): (Int64, Int64) = (0, 0)
        var lastAlarm = 0
        for round in 1... {
            try await Task.sleep(for: options.interval)
            do throws(EtcdError) {
                let status = try await destination.perform { (client) throws(EtcdError) in try await client.status() }
                var facts = Facts(revision: status.header.revision)
                // A disarmed alarm returns with the next write if there is still no room.
                if facts.revision != full?.revision || round - lastAlarm > Self.checksWithoutAlarm { full = nil }
                if status.errors.contains(where: { $0.contains("NOSPACE") }) {
                    lastAlarm = round
                    full = full ?? (.now, facts.revision)
                    facts.fullFor = full.map { .now - $0.since }
                }
                board.change { $0.isFull = full != nil }
                guard facts.fullFor != nil || round % Self.checksPerCompaction == 0 else { continue }
                facts.sourceCompaction = await sourceCompaction(from: atSource)
                atSource = facts.sourceCompaction ?? atSource
                if let target = Self.compaction(facts, options), target > compacted {
                    try await compact(at: target, isPhysical: facts.fullFor != nil)
                    compacted = target
                }
                if facts.fullFor != nil { try await free() }
            } catch {
                // The replay reports a destination that does not answer, and the next round continues.
                guard error.code != .cancelled else { throw CancellationError() }
            }
            if source == nil, let full, .now - full.since > Self.limit {
                throw ReplicationError(
                    .refused, ClusterHead.name(destination), "its database has reached its quota",
                    remedy: "raise the quota of the destination")
            }
        }
    }

    /// The revision at which the source is compacted, if it was at `known` before; nil if it does not answer.
    private func sourceCompaction(from known: Int64) async -> Int64? {
        guard let source else { return nil }
        return try? await ClusterHead.compaction(of: source, from: known)
    }

    private func compact(at revision: Int64, isPhysical: Bool) async throws(EtcdError) {
        do throws(EtcdError) {
            try await destination.perform { (client) throws(EtcdError) in
                try await client.compact(at: revision, isPhysical: isPhysical, timeout: .seconds(600))
            }
        } catch {
            guard error.code == .compacted else { throw error }
        }
    }

    /// Defragments the members that have free pages, and disarms the alarm, which returns if there is still no room.
    private func free() async throws(EtcdError) {
        for member in destination.clients {
            // A member that does not answer raises its own alarm later.
            guard let status = try? await member.status(), status.databaseSizeInUse < status.databaseSize / 20 * 19
            else { continue }
            let turn: SnapshotRegister.Turn? = SnapshotAccess.turn(at: member.reading(as: .defragmentation))
            defer { turn?.end() }
            do { try await turn?.wait() } catch { return }
            try await member.defragment(timeout: .seconds(60 + status.databaseSize >> 24))
        }
        try await destination.perform { (client) throws(EtcdError) in
            for alarm in try await client.alarms() where alarm.kind == .noSpace {
                try await client.deactivateAlarm(alarm)
            }
        }
    }
}

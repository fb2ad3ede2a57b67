import Model

@testable import Plans

/// The jobs of a migration and what they report: all that a killed controller loses.
///
/// Unlike those of ``Jobs``, they work in parts, and a cancelled one may do another part before it stops.
final class MigrationJobModel {
    /// Does a part of the work; nil while more is to be done.
    typealias Work = () throws -> MigrationResult?

    private struct Entry {
        let name: String
        let work: Work
        var state = MigrationJobState.underway
        var isCancelled = false
    }

    private let world: MigrationClusters
    private var life: Life { world.life }
    private var entries: [Entry] = []
    var progress: MigrationProgress?
    /// Whether the last verification has done its bulk.
    private(set) var isVerified = false
    /// The work of a scenario that has its own clusters.
    var otherWork: ((MigrationJobID.Kind, EtcdMigration) -> Work)?
    /// Whether jobs are slow and answers are lost.
    var hasFaults = true

    private let gateways: MigrationGatewayModel?

    init(_ world: MigrationClusters, gateways: MigrationGatewayModel?) {
        (self.world, self.gateways) = (world, gateways)
    }

    /// The states by name; a job that was cancelled is seen once.
    func read() -> [String: MigrationJobState] {
        defer { entries.removeAll { $0.state == .none } }
        return Dictionary(uniqueKeysWithValues: entries.map { ($0.name, $0.state) })
    }

    func start(_ id: MigrationJobID, of migration: EtcdMigration) {
        forget(id.name)
        guard !entries.contains(where: { $0.name == id.name }) else { return }
        life.count("job \(id.kind)", "the job \"\(id.name)\" starts")
        entries.append(Entry(name: id.name, work: otherWork?(id.kind, migration) ?? work(id.kind, migration)))
    }

    /// Discards a result, or cancels a job; all of them without a name.
    func forget(_ name: String? = nil) {
        entries.removeAll { $0.name == name ?? $0.name && !$0.state.isUnderway }
        for index in entries.indices where entries[index].name == name ?? entries[index].name {
            entries[index].isCancelled = true
        }
    }

    /// Loses all jobs and reports; a request that was sent may still take effect.
    func kill() {
        for entry in entries where entry.state.isUnderway && life.chance(50) { _ = try? entry.work() }
        (entries, progress) = ([], nil)
    }

    /// Lets the jobs work.
    ///
    /// - Returns: Whether one has ended, which wakes the migration.
    func run() -> Bool {
        var hasEnded = false
        for index in entries.indices where entries[index].state.isUnderway {
            let entry = entries[index]
            let reports = entry.name.hasPrefix("record") || MigrationJobID.follows(entry.name)
            if !reports, hasFaults, life.chance(25) { continue }
            var state = MigrationJobState.none
            if !entry.isCancelled || hasFaults && life.chance(50) {
                do {
                    guard let result = try entry.work() else { continue }
                    state = .done(result)
                } catch let failure as MigrationFailure where !entry.isCancelled {
                    life.note("the job \"\(entry.name)\" fails: \(failure)")
                    state = .failed(failure)
                } catch {
                    life.note("the job \"\(entry.name)\" stops")
                }
            }
            if reports, progress?.hearsSource == true || progress?.failure != nil { progress = nil }
            entries[index].state = state
            hasEnded = true
        }
        return hasEnded
    }

    // MARK: The work

    private func work(_ kind: MigrationJobID.Kind, _ migration: EtcdMigration) -> Work {
        switch kind {
        case .record: recording(migration)
        case .follow: following(migration)
        case .cutOver: cuttingOver(migration)
        case .sealGateways: sealing(migration)
        case .switchGateways: { [unowned self] in gateways?.switchNext(for: migration) }
        case .thaw:
            { [unowned self] in
                defer { gateways?.releaseAbandonedHolds(of: migration) }
                return try once(kind, migration)
            }
        case .verify: verifying()
        case .keepLeases: { [unowned self] in progress?.isFollowing == true ? .ended : nil }
        case .applyRecorded: { [unowned self] in .applied(try applyRecorded(migration)) }
        default: { [unowned self] in try once(kind, migration) }
        }
    }

    private func once(_ kind: MigrationJobID.Kind, _ migration: EtcdMigration) throws -> MigrationResult? {
        if kind == .tidy { return .ended }
        if kind == .thaw, !migration.isSourceFrozen || world.sourceRecord == nil { return .thawed }
        // A lost source is waited for.
        if kind == .lateWrites, migration.status.hasFailedOver, !world.isSourceUp {
            return life.chance(10) ? .ended : nil
        }
        try world.requireSource()
        switch kind {
        case .check: return .fit(source: "a", destination: migration.spec.method == .copy ? "b" : "")
        case .prove:
            try world.requireDestination()
            return .proof(proof(isEqual: !hasFaults || life.chance(90)))
        case .freeze:
            if !migration.status.hasFailedOver, var ballot = gateways?.ballot(for: migration) {
                try gateways?.hold(&ballot)
            }
            if !migration.status.hasFailedOver || !world.isFrozen { try raiseAlarm(migration) }
            return .frozen(world.sourceRevision)
        case .checkFreeze: return .freeze(isActive: world.isFrozen)
        case .thaw:
            let isLost = hasFaults && life.chance(20)
            if !isLost || life.chance(50) { world.lift() }
            if isLost { throw lostAnswer() }
            return .thawed
        case .lateWrites: return try findLateWrites(migration)
        default:
            life.require(false, .modelled, "the job \(kind)")
            return nil
        }
    }

    private func verifying() -> Work {
        isVerified = false
        return { [unowned self] in
            guard !isVerified else { return life.chance(10) ? .ended : nil }
            try world.requireSource()
            try world.requireDestination()
            isVerified = !hasFaults || life.chance(90)
            return isVerified ? nil : .proof(proof(isEqual: false))
        }
    }

    private func lostAnswer() -> MigrationFailure {
        life.count("lost answer")
        return MigrationFailure("ClusterUnavailable", "the answer is lost", .again)
    }

    private func proof(isEqual: Bool) -> MigrationProof {
        var proof = MigrationProof()
        (proof.verdict, proof.time) = (isEqual ? .equal : .unknown, life.now)
        return proof
    }

    /// Adds the source's new revisions to the recorded changes.
    private func record(_ seeding: Int64, after base: Int64) throws {
        let spool = world.spools[seeding] ?? base...base
        guard spool.upperBound >= world.compacted else {
            throw MigrationFailure(
                "HistoryCompacted", "the source has compacted changes that are not recorded", .refill)
        }
        world.spools[seeding] = spool.lowerBound...world.sourceRevision
    }

    private func recording(_ migration: EtcdMigration) -> Work {
        var report = MigrationProgress()
        return { [unowned self] in
            if report.recordedAfter == nil { try world.requireSource() }
            if world.isSourceUp {
                try record(migration.status.seeding, after: world.sourceRevision)
                report.sourceRevision = world.sourceRevision
            }
            report.hearsSource = world.isSourceUp
            report.recordedAfter = world.spools[migration.status.seeding]?.lowerBound
            progress = report
            return nil
        }
    }

    private func following(_ migration: EtcdMigration) -> Work {
        let (isExact, seeding) = (migration.spec.method == .exact, migration.status.seeding)
        var report = MigrationProgress()
        var addresses: Bool??
        return { [unowned self] in
            if addresses == nil {
                if isExact, !world.isSourceUp { _ = try? applyRecorded(migration) }
                try world.requireSource()
                try world.requireDestination()
                addresses = .some(world.restore?.isOpen)
            }
            if world.isSourceUp {
                if isExact { try record(seeding, after: world.copied) }
                report.sourceRevision = world.sourceRevision
            }
            let reaches = world.destinationAnswers && addresses == .some(world.restore?.isOpen)
            if reaches, isExact || world.isSourceUp, !hasFaults || life.chance(80) {
                world.copied = max(
                    world.copied, isExact ? world.spools[seeding]?.upperBound ?? 0 : world.sourceRevision)
            }
            if reaches { report.applied = world.copied }
            report.recorded = isExact ? world.spools[seeding]?.upperBound : nil
            (report.isFollowing, report.hearsSource) = (report.applied > 0, world.isSourceUp)
            report.lag = report.lagRevisions > 0 ? .milliseconds(20) : .zero
            report.failure = reaches && world.isSourceUp ? nil : "a cluster does not answer"
            report.lastingFailure = progress?.failure == nil ? nil : report.failure
            progress = report
            return nil
        }
    }

    private func applyRecorded(_ migration: EtcdMigration) throws -> Int64 {
        let last = world.spools[migration.status.seeding]?.upperBound ?? 0
        progress = MigrationProgress()
        progress?.recorded = last
        try world.requireDestination()
        world.copied = max(world.copied, last)
        progress?.applied = world.copied
        return world.copied
    }

    /// Whether the stored record still asks for the freeze of this attempt.
    private func isWanted(_ migration: EtcdMigration) -> Bool {
        guard let stored = world.migration else { return false }
        return stored.metadata.deletionTimestamp == nil && stored.wantsFreeze
            && stored.status.phase == migration.status.phase
            && stored.status.cutoverFailures == migration.status.cutoverFailures
    }

    private func raiseAlarm(_ migration: EtcdMigration) throws {
        guard migration.spec.cutover.freeze == .alarm else { return }
        guard isWanted(migration) else { throw MigrationFailure("CutOverEnded", "the cut-over has ended", .again) }
        if hasFaults, life.chance(25) {
            world.delayedAlarms.append(life.now + .seconds(life.draw(1...25)))
            throw lostAnswer()
        }
        life.note("the source is frozen at revision \(world.sourceRevision)")
        (world.isFrozen, world.isFrozenLate) = (true, false)
        if hasFaults, life.chance(10) { throw lostAnswer() }
    }

    private func cuttingOver(_ migration: EtcdMigration) -> Work {
        var frozen: Int64?
        var ballot: GatewayBallot?
        var (isVerified, isSealed) = (false, false)
        return { [unowned self] in
            if frozen == nil {
                try world.requireSource()
                try world.requireDestination()
            }
            do {
                guard let revision = frozen else {
                    if let gateways {
                        var new = gateways.ballot(for: migration)
                        try gateways.prepare(new)
                        try gateways.hold(&new)
                        ballot = new
                    }
                    try raiseAlarm(migration)
                    frozen = world.sourceRevision
                    return nil
                }
                guard migration.spec.method == .snapshot || progress?.applied ?? 0 >= revision else { return nil }
                try world.requireSource()
                try world.requireDestination()
                if let gateways, let ballot, !isSealed {
                    if isVerified { try gateways.seal(ballot) } else { gateways.verify() }
                    (isVerified, isSealed) = (true, isVerified)
                    return nil
                }
                guard world.copied == revision, world.sourceRevision == revision else {
                    throw MigrationFailure("EndsDiffer", "source and destination differ", .again)
                }
                return .cutOver(revision: revision, pause: .seconds(1), proof(isEqual: true))
            } catch {
                if isWanted(migration), world.isSourceUp, life.chance(50) { world.lift() }
                throw error
            }
        }
    }

    private func sealing(_ migration: EtcdMigration) -> Work {
        var held: GatewayBallot?
        return { [unowned self] in
            if let held {
                try gateways?.seal(held)
                return .sealed
            }
            guard var ballot = gateways?.ballot(for: migration) else { return .sealed }
            try world.requireSource()
            try gateways?.prepare(ballot)
            try gateways?.hold(&ballot, isDrained: false)
            held = ballot
            return nil
        }
    }

    private func findLateWrites(_ migration: EtcdMigration) throws -> MigrationResult? {
        let status = migration.status
        if status.hasFailedOver, migration.mayFreezeReturned { return .freeze(isActive: false) }
        if status.hasFailedOver || migration.isSourceFrozen {
            return .late(revision: world.sourceRevision, status.lateWrites)
        }
        try world.requireDestination()
        var writes = status.lateWrites ?? MigrationLateWrites()
        writes.carried += world.sourceRevision - max(writes.revision, status.frozenRevision ?? 0)
        writes.revision = world.sourceRevision
        world.copied = world.sourceRevision
        return .late(revision: world.sourceRevision, writes)
    }
}

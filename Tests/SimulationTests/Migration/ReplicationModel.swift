import Model

@testable import Plans

/// One job that records the changes of a source, or brings them to the destination.
final class ReplicationModel {
    private let work: MigrationWork
    private var source: MigrationEnd?
    private var destination: MigrationEnd?
    private var report = MigrationProgress()

    init(_ work: MigrationWork) { self.work = work }

    private var migration: EtcdMigration { work.migration }
    private var isWayBack: Bool { migration.spec.reverses != nil }
    private var spool: MigrationModel.Spool? {
        get { work.model.spools[migration.metadata.uid]?[migration.status.seeding] }
        set { work.model.spools[migration.metadata.uid, default: [:]][migration.status.seeding] = newValue }
    }

    func recording() -> MigrationJob { MigrationJob(proceed: record, end: endReports) }
    func following() -> MigrationJob { MigrationJob(proceed: follow, end: endReports) }

    /// A job that has not found its source leaves the note of the recorded changes.
    private func endReports() {
        if source != nil { work.jobs.progress = nil }
    }

    /// The old source of a way back cannot be refilled.
    private func loss(_ reason: String, _ text: String) -> MigrationFailure {
        MigrationFailure(reason, text, isWayBack ? .over : .refill)
    }

    // MARK: Recording

    private func record() throws -> MigrationResult? {
        let source = try source ?? work.source()
        self.source = source
        if source.serves {
            let keys = source.raft.state.keys
            try record(keys, after: isWayBack ? migration.status.applied ?? 0 : keys.revision)
        }
        report.hearsSource = source.serves
        report.recordedAfter = spool?.base
        if isWayBack { report.recorded = spool?.keys.revision }
        work.jobs.progress = report
        return nil
    }

    private func record(_ keys: Keyspace, after start: Int64) throws {
        guard spool?.keys.revision ?? start >= keys.compactRevision else {
            throw loss("HistoryCompacted", "the source has compacted changes that are not recorded")
        }
        spool = MigrationModel.Spool(base: spool?.base ?? start, keys: keys)
        report.sourceRevision = keys.revision
    }

    // MARK: Following

    private func follow() throws -> MigrationResult? {
        let (source, destination) = try findEnds()
        let isExact = migration.spec.method == .exact
        let (keys, copy) = (source.raft.state.keys, destination.raft)
        if source.serves {
            if isExact { try record(keys, after: copy.state.keys.revision) }
            report.sourceRevision = keys.revision
        }
        if destination.serves {
            // Without its source, a replication knows only the revisions that it has written itself.
            let isExpected =
                source.serves
                ? keys.continues(copy.state.keys) : [0, copy.state.keys.revision].contains(report.applied)
            guard !isExact || isExpected else {
                throw loss("DestinationDiverged", "the destination has a revision of its own")
            }
            if !work.strikes(20) {
                if isExact { try apply(to: copy) } else if source.serves { copyChanges(of: keys, to: copy) }
            }
            if isExact, source.serves, copy.state.keys.users != keys.users {
                copy.commit { $0.keys.users = keys.users }
            }
            report.applied = work.copied(to: copy)
        }
        report.recorded = spool?.keys.revision
        report.isFollowing = report.applied > 0
        report.hearsSource = source.serves
        report.lag = report.lagRevisions > 0 ? .milliseconds(20) : .zero
        report.failure = source.serves && destination.serves ? nil : "a cluster does not answer"
        report.lastingFailure = work.jobs.progress?.failure == nil ? nil : report.failure
        work.jobs.progress = report
        return nil
    }

    private func findEnds() throws -> (MigrationEnd, MigrationEnd) {
        if let source, let destination { return (source, destination) }
        let ends: (source: MigrationEnd, destination: MigrationEnd)
        do {
            ends.source = try work.source()
        } catch {
            if migration.spec.method == .exact { _ = try? applyRecorded() }
            throw error
        }
        do {
            ends.destination = try work.destination()
        } catch let failure as MigrationFailure where failure.reason == "UserMissing" {
            let passwords = [work.sourceRecord, work.destinationRecord].map {
                $0.flatMap { work.controller.connections.client(of: $0).password }
            }
            throw passwords[0] == passwords[1] ? loss("UsersChanged", "the password has changed") : failure
        }
        (source, destination) = ends
        return ends
    }

    /// Applies the recorded changes without the source, and returns the destination's revision.
    func applyRecorded() throws -> Int64 {
        var note = MigrationProgress()
        note.recorded = spool?.keys.revision ?? 0
        work.jobs.progress = note
        let copy = try work.destination().raft
        try apply(to: copy)
        work.jobs.progress?.applied = copy.state.keys.revision
        return copy.state.keys.revision
    }

    private func apply(to copy: Raft) throws {
        guard let spool, spool.keys.revision > copy.state.keys.revision else { return }
        guard spool.base <= copy.state.keys.revision else { throw loss("ChangesMissing", "changes are not recorded") }
        guard spool.keys.continues(copy.state.keys) else {
            throw loss("DestinationDiverged", "the destination has a revision of its own")
        }
        guard copy.state.alarms.isEmpty else { throw MigrationFailure("RequestRefused", "it is frozen", .again) }
        copy.append(Array(spool.keys.writes.dropFirst(copy.state.keys.writes.count)))
    }

    private func copyChanges(of keys: Keyspace, to copy: Raft) {
        let changes = keys.writes.suffix(Int(keys.revision - work.copied(to: copy)))
        if !changes.isEmpty { copy.append(Array(changes)) }
        work.model.checkpoints[migration.metadata.uid] = keys.revision
    }
}

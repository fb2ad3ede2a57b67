package import Model
import Threads

/// The states of one cluster that its backups and change logs in a storage can give.
package struct StoredStates: Sendable {
    package let storage: any BackupStorage
    private let keys: BackupKeyring?
    private let namespace: String
    private let cluster: String
    /// The incarnation that the record of the cluster accepts; nil without a record.
    package var present: String?
    /// How far the change log of one incarnation is known to be complete.
    package var recorded: (incarnation: String, progress: ChangeLogRecorder.Progress)?
    /// The highest revision that the record has seen.
    package var seenRevision: Int64 = 0
    /// Whether the node files of the backup follow the plan.
    package var sendsNodeFiles: Bool = false

    /// Opens the states of a cluster; encrypted objects need `keys`.
    package init(of cluster: String, namespace: String, in storage: any BackupStorage, keys: BackupKeyring?) {
        (self.storage, self.keys, self.namespace, self.cluster) = (storage, keys, namespace, cluster)
    }

    /// Passes on the plan for a point and, unless only the plan is wanted, its data.
    package func feed(at point: PastPoint, isPlanOnly: Bool = false) -> StatePart.Feed {
        { take in
            let plan = try await BlockingTask.run { try await self.plan(at: point) }
            try await take(.plan(plan))
            if sendsNodeFiles {
                try await take(.nodeFiles(try await NodeFileObject(of: plan.backup, in: storage).sets(keys: keys)))
            }
            if !isPlanOnly { try await send(plan, to: take) }
            try await take(.end)
        }
    }

    /// Reads all stored bytes of a state without passing them on, so that another storage can still be chosen.
    package func verify(_ plan: StatePlan) async throws {
        try await BackupArchive(storage: storage).verifyStoredBytes(of: plan.backup.id, withNodeFiles: sendsNodeFiles)
        let log = log(of: plan.backup)
        for (name, key) in try await log.objects()
        where name.through > plan.backup.content.revision && name.after < plan.revision {
            _ = try await log.read(name, at: key, selecting: .times)
        }
    }

    private var subject: String { "cluster \(namespace)/\(cluster) in \(storage.location)" }

    private func log(of backup: BackupManifest) -> ChangeLog {
        ChangeLog(of: backup.id.cluster, in: storage, keys: keys)
    }

    private func plan(at point: PastPoint) async throws -> StatePlan {
        let archive = BackupArchive(storage: storage, keys: keys)
        let listing = try await archive.backups(namespace: namespace, cluster: cluster)
        let all = listing.backups.filter { $0.cluster.incarnation == point.incarnation ?? $0.cluster.incarnation }
        let named = point.backup.flatMap { BackupChoice.named($0, among: all) }
        guard !all.isEmpty, point.backup == nil || named != nil else {
            let what = point.backup.map { " \"\($0)\"" } ?? point.incarnation.map { " of incarnation \($0)" } ?? ""
            let unreadable = listing.unreadable.first.map { "; an unusable one was found (\($0.detail))" } ?? ""
            throw ArchiveError(.notFound, subject, "it has no backup\(what)\(unreadable)")
        }
        let chosen = BackupChoice.incarnation(at: point, present: present, among: all)
        guard let incarnation = named?.cluster.incarnation ?? point.incarnation ?? chosen else { throw unclear(all) }
        var plan = StatePlan()
        (plan.backup, plan.revision) = try await base(
            at: point, named, among: all.filter { $0.cluster.incarnation == incarnation })
        _ = try await archive.confirm(plan.backup.id)
        plan.location = try archive.location(of: plan.backup.id)
        let segments: [LogSegmentName: ObjectKey] = try await log(of: plan.backup).objects()
        let logged: [Int64] = segments.keys.map(\.through)
        // A state can be read although its lock is unknown.
        plan.lockedUntil = try? await lock(of: plan, segments)
        plan.highestRevision = (listing.backups.map(\.reached) + logged + [seenRevision]).max() ?? 0
        return plan
    }

    /// The first end of a lock among the backup and both ends of its changes; the locks between them end in order.
    private func lock(of plan: StatePlan, _ segments: [LogSegmentName: ObjectKey]) async throws -> Timestamp? {
        let chain: [LogSegmentName] =
            LogSegmentName.chain(segments.keys.sorted(), from: plan.backup.content.revision, through: plan.revision)
            ?? []
        var needed: [ObjectKey] = Set(chain.prefix(1) + chain.suffix(1)).compactMap { segments[$0] }
        for name in [BackupID.manifestName, plan.backup.stored.name] { needed.append(try plan.backup.id.key(of: name)) }
        return try await ObjectProtection.of(needed, in: storage).lockedUntil
    }

    private func base(
        at point: PastPoint, _ named: BackupManifest?, among backups: [BackupManifest]
    ) async throws -> (BackupManifest, Int64) {
        let wanted = point.revision.map(PointInTime.revision) ?? point.time.map(PointInTime.time)
        if let named {
            guard let wanted else { return (named, named.content.revision) }
            // A backup that is too new, or that a gap follows, still names the incarnation.
            if BackupChoice.base(revision: point.revision, time: point.time, among: [named]) != nil {
                do {
                    return (named, try await revision(at: wanted, behind: named))
                } catch let error as ArchiveError where error.code == .incomplete {}
            }
        }
        if let wanted {
            guard let base = BackupChoice.base(revision: point.revision, time: point.time, among: backups) else {
                let oldest = backups.min { $0.isEarlier(than: $1) }
                throw ArchiveError(
                    .incomplete, subject,
                    "it has no backup from before \(wanted)"
                        + (oldest.map { ": the oldest one has revision \($0.content.revision), from \($0.finished)" }
                            ?? ""),
                    remedy: "choose a later point in time")
            }
            return (base, try await revision(at: wanted, behind: base))
        }
        guard var newest = backups.max(by: { $0.isEarlier(than: $1) }) else { throw unclear(backups) }
        // The changes since an older backup give the same state without the doubtful data.
        if let sound = BackupChoice.soundBackup(before: newest, in: backups),
            try await log(of: sound).reach(behind: sound.content.revision) >= newest.content.revision
        {
            newest = sound
        }
        return (newest, try await revision(at: .latest, behind: newest))
    }

    private func revision(at point: PointInTime, behind backup: BackupManifest) async throws -> Int64 {
        let (log, own) = (log(of: backup), backup.content.revision)
        // Changes that were stored before the backup was made belong to data that was replaced.
        let objects = try await log.objects()
        let isFormer = objects.keys.allSatisfy { $0.through <= backup.replaced?.log ?? own }
        if point == .latest, isFormer { return own }
        let known = recorded.flatMap { $0.incarnation == backup.cluster.incarnation ? $0.progress : nil }
        let end = try await log.revision(at: point, own, objects, knownThrough: known)
        let reach = isFormer ? own : LogSegmentName.reach(Array(objects.keys), from: own)
        guard end <= reach else {
            throw ArchiveError(
                .incomplete, subject,
                "from the backup \(backup.name), its change log reaches revision \(reach), not \(end)",
                remedy: "restore revision \(reach) or an earlier one")
        }
        return end
    }

    private func send(_ plan: StatePlan, to take: (StatePart) async throws -> Void) async throws {
        try await StoredContent(plan.backup, in: storage, keys: keys).send { try await take(.content($0)) }
        guard plan.revision > plan.backup.content.revision else { return }
        let log = log(of: plan.backup)
        let objects = try await log.objects()
        let names = objects.keys.sorted()
        guard let chain = LogSegmentName.chain(names, from: plan.backup.content.revision, through: plan.revision) else {
            throw ArchiveError(
                .incomplete, subject, "a part of its change log was deleted meanwhile", remedy: "use a newer backup")
        }
        for name in chain {
            guard let key = objects[name] else { continue }
            try await take(.segment(name, try await log.plainBytes(at: key)))
        }
        // A lease that was granted just before the end of the last segment is noted in the next one.
        guard let next = names.first(where: { $0.after == chain.last?.through }), let key = objects[next],
            let bytes = try? await log.plainBytes(at: key), (try? LogSegment(bytes: bytes, as: next)) != nil
        else { return }
        try await take(.segment(next, bytes))
    }

    private func unclear(_ backups: [BackupManifest]) -> ArchiveError {
        let newest = Dictionary(backups.map { ($0.cluster.incarnation, $0) }) { $0.finished < $1.finished ? $1 : $0 }
        let list = newest.values.sorted { $0.finished < $1.finished }.map {
            "\($0.cluster.incarnation) (\($0.content.liveKeys) keys at \($0.finished.wholeSeconds))"
        }
        return ArchiveError(
            .notFound, subject, "its backups belong to the incarnations \(list.joined(separator: ", "))",
            remedy: "choose one with --incarnation")
    }
}

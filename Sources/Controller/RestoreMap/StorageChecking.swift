import Admission
import Archive
import ControllerRuntime
import Etcd
import Members
import Model
import Plans
import Store
import Threads

/// Performs the actions of a `StorageCheck`.
struct StorageChecking: Job {
    /// The storage that is checked, with its last listing.
    private struct Place {
        let storage: any BackupStorage
        let trust: StorageTrust
        let log: ChangeLog
        var manifests: [BackupManifest] = []
        var segments: SegmentIndex = SegmentIndex()

        var keys: BackupKeyring? { trust.keys }
    }

    let order: CheckOrder
    let cluster: EtcdCluster
    @Box var keeper: RestoreMapKeeper

    var name: String { order.former.job }
    var resource: String { order.former.storage.place }

    private var id: ClusterIncarnation {
        ClusterIncarnation(
            namespace: cluster.metadata.namespace, name: cluster.metadata.name, incarnation: order.former.incarnation)
    }

    private var folder: FolderGuard {
        FolderGuard(of: cluster, id.incarnation, in: order.former.storage, keeper.origins, keeper.archives)
    }

    @concurrent func run(_ handle: JobHandle<Never>) async throws -> StorageCheck {
        var check: StorageCheck = StorageCheck(order)
        var opened: Place?
        while let action = check.next {
            try Task.checkCancellation()
            do {
                var place: Place = if let opened { opened } else { try await open() }
                let answer: StorageCheck.Answer = try await perform(action, of: check, in: &place)
                opened = place
                check.take(.success(answer))
            } catch  where !Task.isCancelled {
                check.take(.failure(error))
            }
        }
        return check
    }

    private func open() async throws -> Place {
        if let owner = order.owner {
            try await keeper.access.reach.require(owner)
        } else {
            try await keeper.access.reach.require(cluster)
        }
        let storage: any BackupStorage = try await storage(
            order.former.storage, recall: LogRecall(doubting: order.doubts))
        let trust: StorageTrust = try await ClusterKeyring(store: keeper.store).trust(of: id.name, in: id.namespace)
        return Place(storage: storage, trust: trust, log: ChangeLog(of: id, in: storage, keys: trust.keys))
    }

    private func storage(_ spec: BackupStorageSpec, recall: LogRecall? = nil) async throws -> any BackupStorage {
        try await keeper.archives.storage(spec, with: keeper.access.secrets(of: cluster), recall: recall)
    }

    private func perform(_ action: StorageCheck.Action, of check: StorageCheck, in place: inout Place) async throws
        -> StorageCheck.Answer
    {
        var archive: BackupArchive = keeper.archives.archive(in: place.storage)
        archive.trust = place.trust
        switch action {
        case .fill(let hole, let index):
            try await archive.requireOwnership(of: id, by: cluster.status.clusterID)
            try await keeper.origins.withdraw(id, of: cluster, in: try await storage(check.donor(index)))
            let ends: CopyEnds = CopyEnds(
                route: CopyRoute(from: check.donor(index), to: order.former), cluster: cluster, store: keeper.store,
                access: keeper.access, archives: keeper.archives, origins: keeper.origins)
            let isFilled: Bool = try await ends.log().fill(after: hole.after, through: hole.through)
            guard isFilled else { return .bad(.missing, "the other storage lacks these revisions too") }
            // The other storage may have the revisions under other names, so that a damaged segment is not replaced.
            try await place.log.setAsideDamaged(after: hole.after, through: hole.through)
            return .done
        case .refill(let hole):
            try await archive.requireOwnership(of: id, by: cluster.status.clusterID)
            try await refill(hole, in: place)
            return .done
        case .list:
            if !cluster.status.doubtedMembers.isEmpty { try await folder.require(.backUp, in: place.storage) }
            try await keeper.origins.withdraw(id, of: cluster, in: place.storage)
            let listing: BackupListing = try await archive.backups(of: id)
            try await folder.review(listing, in: place.storage)
            if let backup = listing.backups.first, let directory = place.storage as? DirectoryStorage {
                try await BlockingTask.run { try directory.remember(backup.id) }
            }
            (place.manifests, place.segments) = (listing.backups, listing.log(of: id).segments)
            var found: StorageCheck.Listing = StorageCheck.Listing(
                listing, place.segments, keys: place.keys, for: order)
            for (name, times) in archive.memory?.takeReceipts(for: place.segments, of: place.log) ?? [:] {
                found.receipts[StorageCheck.Segment(name)] = StorageCheck.Reading(name, times)
            }
            // The versions say nothing about what can be restored, so an error leaves the former answer.
            if order.examinesVersions { found.isPiling = try? await VersionPile.grows(of: id, in: place.storage) }
            found.withdrawn =
                listing.withdrawn.map {
                    RestoreGap(
                        .withdrawn, "the backup \($0.name) was \($0.doubt)", ofBackup: $0.name,
                        revision: $0.content.revision)
                }
                + listing.log(of: id).withdrawn.map {
                    RestoreGap(.withdrawn, "", after: $0.name.after, through: $0.name.through)
                }
            found.unproven = listing.proof.unproven.map(\.problem)
            found.unauthenticated = listing.proof.unauthenticated.count { $0.stored.encryption != nil }
            // The members of an Imported cluster are restored with their own etcd.
            if cluster.spec.provider == .local {
                found.contents.installed = await keeper.installed.versionsOfFleet().compactMap { EtcdVersion($0) }
            }
            return .listed(found)
        case .readBackup(let name, let isWhole):
            guard let manifest = place.manifests.first(where: { $0.name == name }) else { return .done }
            return try await judging("the backup \(name)") {
                try await isWhole ? archive.verifyStoredBytes(of: manifest.id) : archive.probe(manifest)
                return .done
            }
        case .readSegment(let segment):
            let name: LogSegmentName = LogSegmentName(after: segment.after, through: segment.through)
            let log: ChangeLog = place.log
            let listed: ObjectKey? = place.segments.object(of: name)?.key
            return try await judging("the segment \(name)") {
                let times: LogSegment = try await log.times(in: name, listedAs: listed)
                await folder.review(times, at: listed, in: log)
                return .read(StorageCheck.Reading(times))
            }
        }
    }

    /// The answer of a read, also if the object is bad.
    private func judging(_ object: String, _ read: () async throws -> StorageCheck.Answer) async throws
        -> StorageCheck.Answer
    {
        do {
            return try await read()
        } catch let error as ArchiveError where !Task.isCancelled {
            return .bad(error.gapCause, "\(object) cannot be used (\(error.detail))", isTransient: error.isRetryable)
        }
    }

    /// Records a hole again from etcd's history; its changes happened between those of the segments around it.
    private func refill(_ hole: StorageCheck.Segment, in place: Place) async throws {
        guard let policy = cluster.spec.backup else { throw CancellationError() }
        let members = try await keeper.origins.members(of: cluster, incarnation: cluster.status.incarnation)
        // A damaged segment stays where it is if etcd has compacted its revisions.
        _ = try await members.endpoints.perform { (client) throws(EtcdError) in
            try await client.get([0], revision: hole.after + 1, isSerializable: true, timeout: .seconds(5))
        }
        let current: BackupKeyring? = try await BackupKeys(store: keeper.store).keyring(
            policy.encryption, in: id.namespace)
        var log: ChangeLog = ChangeLog(
            of: id, in: place.storage, form: StoredForm(compression: policy.compression, key: try current?.current()),
            keys: place.keys)
        log.stamp = try await folder.require(.record, in: place.storage)
        log.marks = try await MarkPrints(beside: log)
        try await log.setAsideDamaged(after: hole.after, through: hole.through)
        let names: [LogSegmentName] = try await log.segments()
        var (notBefore, notAfter): (Timestamp?, Timestamp?) = (nil, nil)
        // Without a neighbour, more times stay unknown.
        if let before = names.first(where: { $0.through == hole.after }) {
            notBefore = try? await log.times(in: before, listedAs: nil).completeTime
        }
        if let next = names.first(where: { $0.after == hole.through }) {
            notAfter = try? await log.times(in: next, listedAs: nil).entries.first?.time
        }
        var options: ChangeLogRecorder.Options = ChangeLogRecorder.Options()
        options.care = MemberCare(of: cluster, in: keeper.store, scratch: keeper.archives.scratchDirectory)
        try await ChangeLogRecorder(log, of: members.endpoints, clusterID: members.clusterID, options: options).refill(
            after: hole.after, through: hole.through, notBefore: notBefore, notAfter: notAfter ?? .now)
    }
}

extension StorageCheck.Listing {
    fileprivate init(_ listing: BackupListing, _ segments: SegmentIndex, keys: BackupKeyring?, for order: CheckOrder) {
        self.init()
        let all: [BackupManifest] = listing.manifests.sorted { $0.isEarlier(than: $1) }
        let start: Int = all.lastIndex { $0.replaced != nil } ?? 0
        (contents, replaced) = (
            StorageContents(Array(all[start...]), segments: segments.names), Set(all[..<start].map(\.name))
        )
        // The changes up to there belong to the replaced data.
        let former: Int64 = all.last?.replaced?.log ?? 0
        contents.segments.removeAll { $0.through <= former }
        self.keys = keys?.entries.keys.filter { $0 != BackupKeyring.currentEntry }.sorted() ?? []
        var last: LogSegmentName?
        for (name, object) in segments where name != last {
            last = name
            let segment: StorageCheck.Segment = StorageCheck.Segment(name)
            if order.mayMerge { self.objects.append(MergeOrder.Object(StoredSegment(object, name))) }
            if order.needsTime(of: segment, written: object.modified) { segmentTimes[segment] = object.modified }
            if object.isArchived { archivedSegments.insert(segment) }
        }
        for (name, revision) in segments.repetitions(
            behind: contents.backups.map(\.revision).filter { $0 >= order.former.checks.logStart ?? 0 })
        {
            repetitions[StorageCheck.Segment(name)] = revision
        }
        func note(_ cause: GapCause, _ detail: String, _ name: String, _ manifest: BackupManifest?) {
            guard !replaced.contains(name) else { return }
            contents.faults.append(
                RestoreGap(
                    cause, "the backup \(name) cannot be used (\(detail))", ofBackup: name,
                    revision: manifest?.content.revision ?? 0))
        }
        let objects: [String: [StoredObject]] = listing.objectsByBackup
        for backup in listing.unusable {
            let isListed: Bool =
                objects[backup.id.name]?.contains { $0.key.components.last == backup.manifest?.stored.name } ?? false
            let cause: GapCause = backup.manifest != nil && !isListed ? .missing : backup.error.gapCause
            note(cause, backup.error.detail, backup.id.name, backup.manifest)
        }
        for manifest in listing.backups {
            let own: [StoredObject] = objects[manifest.name] ?? []
            modified[manifest.name] = own.map(\.modified).max()
            if own.contains(where: \.isArchived) { archivedBackups.insert(manifest.name) }
            if let key = manifest.stored.encryption?.keyID, !self.keys.contains(key) {
                note(.keyMissing, "no Secret has its key \"\(key)\"", manifest.name, manifest)
            } else if manifest.nodeFiles != nil,
                !own.contains(where: { $0.key.components.last?.hasPrefix("node-files") ?? false })
            {
                note(.missing, "its node files are missing", manifest.name, manifest)
            }
        }
    }
}

extension StorageCheck.Segment {
    fileprivate init(_ name: LogSegmentName) { self.init(after: name.after, through: name.through) }
}

extension StorageCheck.Reading {
    fileprivate init(_ name: LogSegmentName, _ times: SegmentTimes) {
        self.init()
        (changes, completeTime) = ([(name.after + 1, times.earliest), (name.through, times.latest)], times.covered)
    }

    fileprivate init(_ segment: LogSegment) {
        self.init()
        completeTime = segment.completeTime
        for entry in segment.entries {
            let revision: Int64 = entry.change.revision
            if changes.last?.time != entry.time { changes.append((revision, entry.time)) }
            guard entry.isCaughtUp else { continue }
            if caughtUp.last?.to == entry.time {
                caughtUp[caughtUp.count - 1].throughRevision = revision
                continue
            }
            var gap: RestoreGap = RestoreGap(
                .timesUnknown, "these changes were recorded later, without their times", after: revision - 1,
                through: revision)
            (gap.from, gap.to) = (entry.notBefore, entry.time)
            caughtUp.append(gap)
        }
    }
}

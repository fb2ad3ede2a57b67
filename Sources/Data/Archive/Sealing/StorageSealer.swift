import Crypto
package import Model
import Threads

/// Replaces the unencrypted objects of a cluster in one storage by encrypted ones, and removes their former versions.
///
/// It also authenticates the manifests and marks of earlier releases, and so vouches for what it finds. It leaves what a
/// restore would not use, because that must not gain trust.
///
/// An object is deleted only after its successor was read back. So a run can be interrupted at any step, and the next
/// one continues it. What is locked or damaged stays as it is.
package struct StorageSealer: Sendable {
    /// Whether objects with a former key get the current one too.
    package var includesFormerKeys: Bool = false
    /// The backups whose keys are in a former Secret, by name.
    ///
    /// Only their records lead a restore to that Secret, so they keep it while the log may need it.
    package var ofFormerSecrets: Set<String> = []
    /// What the objects must prove to be sealed.
    package var trust: StorageTrust
    /// The directory in which a database is verified.
    package var scratch: String = "/var/tmp"
    /// Is called with the verified manifest before a backup is replaced, and with whether it gets the current key.
    package var willSeal: @Sendable (BackupManifest, Bool) async throws -> Void = { _, _ in }
    /// Is called with the manifest of each backup that has the current key, also of one that an interrupted run has sealed.
    package var didSeal: @Sendable (BackupManifest) async throws -> Void = { _ in }

    /// What has happened to some objects.
    private struct Result: Sendable {
        var tally: SealingTally = SealingTally()
        /// The objects that may still be needed, whose versions must stay too.
        var kept: Set<ObjectKey> = []
        var sealedBackups: [BackupID] = []

        mutating func add(_ other: Result) {
            tally.add(other.tally)
            kept.formUnion(other.kept)
            sealedBackups += other.sealedBackups
        }

        func keepsUnencrypted(besides refused: Set<ObjectKey>) -> Bool {
            kept.contains { ClusterObjects.isPlain($0) && !refused.contains($0) }
        }

        mutating func keep(_ keys: [ObjectKey], because error: any Error) throws {
            try Task.checkCancellation()
            kept.formUnion(keys)
            // Retention may have removed them meanwhile.
            guard !keys.isEmpty, (error as? ArchiveError)?.code != .notFound else { return }
            tally.leave(keys.count, because: "\(error)")
        }
    }

    /// How many small objects are handled at once; a log of a week has more than 100,000.
    private static let atOnce: Int = 8
    /// How many deleted versions are in memory at once.
    private static let mostVersions: Int = 20_000

    private let objects: ClusterObjects
    private let keys: BackupKeyring
    private let sealer: ObjectSealer
    private let choices: HistoryChoices
    private var storage: any BackupStorage { objects.storage }

    package init(_ objects: ClusterObjects, keys: BackupKeyring, former: [BackupKeyring] = []) {
        self.objects = objects
        self.keys = keys
        sealer = ObjectSealer(keys: keys, former: former)
        trust = StorageTrust(keys: keys)
        choices = objects.choices(keys: keys)
    }

    /// Seals all that can be sealed.
    ///
    /// - Throws: `ArchiveError` if the storage cannot be listed, or a location belongs to another cluster.
    package func run() async throws -> SealingTally {
        try await BlockingTask.run {
            let (all, listing): ([ObjectKey], BackupListing) = try await objects.listing(by: trust)
            for first in Dictionary(grouping: all, by: { $0.components[2] }).values.compactMap(\.first) {
                guard let (incarnation, id) = objects.owner(of: first) else { continue }
                try await BackupClaim.require(id, of: incarnation, in: storage)
                // The staging file of an interrupted backup has data too.
                _ = try? await storage.removeLeftovers(below: try incarnation.key())
            }
            var result: Result = try refuse(among: all, by: listing.proof)
            let refused: Set<ObjectKey> = result.kept
            // A reader accepts these without a proof only while no backup is encrypted or authenticated.
            do {
                try await choices.renew()
                try await proveMarks(of: listing.proof)
            } catch let error as ArchiveError {
                result.tally.leave(1, because: "\(error)")
            }
            var (backups, others): (Set<BackupID>, [String: [ObjectKey]]) = ([], [:])
            for key in all where !refused.contains(key) {
                if let id = BackupID(objectKey: key), id.name != ChangeLog.place {
                    backups.insert(id)
                } else if ClusterObjects.hasData(key), isSuspect(key) {
                    // The forms of one object are successors of each other, so they must take turns.
                    let stem: Substring = key.components.last?.prefix { $0 != "." } ?? ""
                    others["\(key.components[2])/\(stem)", default: []].append(key)
                }
            }
            result.add(try await each(Array(others.values)) { try await seal(single: $0) })
            let waiting: Set<String> = result.tally.left > 0 ? ofFormerSecrets : []
            let judged: [BackupID: BackupManifest] = Dictionary(
                (listing.manifests + listing.withdrawn).map { ($0.id, $0) }
            ) { first, _ in first }
            var leavesUnencrypted: Bool = result.keepsUnencrypted(besides: refused)
            for id in backups.sorted(by: { $0.name > $1.name }) {
                var authentication: ManifestAuthentication = ManifestAuthentication()
                authentication.marks = listing.proof.marks[id.cluster] ?? []
                authentication.precedesUnencrypted = leavesUnencrypted
                let changesKey: Bool = includesFormerKeys && !waiting.contains(id.name)
                let own: Result = try await seal(
                    backup: id, as: judged[id], changesKey: changesKey, stating: authentication)
                leavesUnencrypted = leavesUnencrypted || own.keepsUnencrypted(besides: refused)
                result.add(own)
            }
            result.add(try await removeVersions(after: result))
            return result.tally
        }
    }

    /// Keeps the unencrypted objects that a restore would not use.
    private func refuse(among all: [ObjectKey], by proof: ListingProof) throws -> Result {
        var result: Result = Result()
        for unproven in proof.unproven {
            let own: [ObjectKey] = all.filter(unproven.includes)
            result.kept.formUnion(own)
            try result.keep(own.filter(ClusterObjects.isPlain), because: unproven.error)
        }
        for key in all where trust.expectsEncryption && trust.unencryptedUntil == nil && UndoArchive.id(of: key) != nil
        {
            do {
                try UndoArchive.requireExpected(key, among: all, in: storage)
            } catch {
                try result.keep([key], because: error)
            }
        }
        for entry in RightsArchive.Entry.all(among: all) {
            do {
                try RightsArchive.requireExpected(entry, among: all, in: storage, trust)
            } catch {
                try result.keep([entry.key], because: error)
            }
        }
        return result
    }

    /// Gives each mark that counts a proof with the current key.
    private func proveMarks(of proof: ListingProof) async throws {
        for (cluster, paths) in proof.marks {
            for path in paths where objects.owner(of: try cluster.key().appending(ChangeLog.place)) != nil {
                let mark: ObjectKey = try ObjectKey(
                    cluster.key().components + path.split(separator: "/").map(String.init))
                try await Withdrawal.state(.withdrawn, of: mark, in: storage, key: try keys.current())
            }
        }
    }

    /// Seals a backup; `judged` is its manifest in the listing that has passed the rules for unencrypted objects.
    private func seal(
        backup id: BackupID, as judged: BackupManifest?, changesKey: Bool,
        stating authentication: ManifestAuthentication
    )
        async throws -> Result
    {
        // The first listing can be hours old, and a backup that was being stored then has its manifest now.
        let stored: [StoredObject] = try await storage.list(below: try id.key())
        let keys: [ObjectKey] = stored.map(\.key)
        let backup: BackupSealer = BackupSealer(id: id, storage: storage, scratch: scratch)
        let data: [ObjectKey] = keys.filter(ClusterObjects.hasData)
        var result: Result = Result()
        var open: [ObjectKey] = data.filter(isSuspect)
        do {
            guard var manifest = try await backup.manifest(among: keys) else {
                // This may be all that is left of a backup. If it is encrypted and new, its manifest may follow.
                let isNew: Bool = stored.contains { $0.modified > Timestamp.now - BackupArchive.orphanAge }
                return try await seal(single: isNew ? open.filter(ClusterObjects.isPlain) : open)
            }
            let database: ObjectKey = try id.key(of: manifest.stored.name)
            let lost: [ObjectKey] = try backup.parts(of: manifest).filter { !keys.contains($0) && isSuspect($0) }
            if let first = lost.first {
                open += lost
                throw ArchiveError(
                    .contradiction, storage.address(of: first), "it is missing", remedy: "delete the backup")
            }
            let current: SealingKey = try self.keys.current()
            let getsKey: Bool = !ObjectSealer.isSealed(database) || changesKey && objects.followsKey(database)
            var present: SealingKey?
            do {
                if ObjectSealer.isSealed(database) { present = try await sealer.key(of: database, in: storage) }
            } catch let error as ArchiveError where error.code == .keyMissing && !getsKey {
                // It keeps its key, and the report names that as missing.
                result.sealedBackups = [id]
                return result
            }
            let wanted: SealingKey = getsKey ? current : present ?? current
            var superseded: [ObjectKey] = []
            if try await wanted != present ? true : !backup.isAuthenticated(by: wanted) {
                superseded = try backup.parts(of: manifest)
                open = Array(Set(open + superseded))
                manifest = try await backup.seal(from: present, to: wanted, stating: authentication) {
                    guard present != nil || $0.file == judged?.file && $0.finished == judged?.finished else {
                        throw ArchiveError(
                            .incomplete, id.description, "it has appeared or changed during the sealing",
                            remedy: "run the command again")
                    }
                    try await willSeal($0, wanted != present)
                }
            }
            result.sealedBackups = [id]
            if wanted == current { try await didSeal(manifest) }
            for key in superseded { try await storage.delete(key) }
            result.tally.sealed += superseded.count
            let parts: [ObjectKey] = try backup.parts(of: manifest)
            // An interrupted run or attempt has left these beside the backup.
            open = data.filter { !(parts + superseded).contains($0) && (isSuspect($0) || wanted == current) }
            for part in parts where !open.isEmpty { try await sealer.verify(part, in: storage) }
            for key in open {
                try await storage.delete(key)
                result.tally.sealed += 1
            }
        } catch {
            try result.keep(open.isEmpty ? data : open, because: error)
            result.kept.formUnion(data)
        }
        return result
    }

    /// Whether an object is not encrypted, or may have a key that it is to lose.
    private func isSuspect(_ key: ObjectKey) -> Bool {
        !ObjectSealer.isSealed(key) || includesFormerKeys && objects.followsKey(key)
    }

    /// Seals objects that no manifest names, one after the other.
    private func seal(single keys: [ObjectKey]) async throws -> Result {
        var result: Result = Result()
        for key in keys {
            do {
                if ObjectSealer.isSealed(key),
                    try await !sealer.hasFormerKey(storage.read(key), at: storage.address(of: key))
                {
                    continue
                }
                try ObjectSealer.requireUnlocked(key, in: storage, until: await storage.keptUntil(key))
                try await sealer.seal(key, in: storage, to: storage)
                try await storage.delete(key)
                result.tally.sealed += 1
            } catch {
                try result.keep([key], because: error)
            }
        }
        return result
    }

    private func removeVersions(after done: Result) async throws -> Result {
        guard let bucket = storage as? any VersionedStorage else { return Result() }
        var (result, batch): (Result, [FormerVersion]) = (Result(), [])
        var isWhole: Bool?
        func flush() async throws {
            guard !batch.isEmpty else { return }
            let hasBackup: Bool = if let isWhole { isWhole } else { await hasWhole(among: done.sealedBackups) }
            result.add(try await remove(batch, from: bucket, hasBackup: hasBackup))
            (batch, isWhole) = ([], hasBackup)
        }
        do {
            try await objects.scanFormerVersions { version in
                if !done.kept.contains(version.object.key), isSuspect(version.object.key) { batch.append(version) }
                if batch.count >= Self.mostVersions { try await flush() }
            }
        } catch is ArchiveError {
            // The survey that follows reports versions that cannot be listed.
        }
        try await flush()
        return result
    }

    private func remove(_ versions: [FormerVersion], from bucket: any VersionedStorage, hasBackup: Bool) async throws
        -> Result
    {
        let missed: Set<ObjectKey> = Self.missed(versions.map(\.object.key), among: try await objects.all().map(\.key))
        return try await each(versions) { version in
            let key: ObjectKey = version.object.key
            var result: Result = Result()
            do {
                if ObjectSealer.isSealed(key),
                    try await !sealer.hasFormerKey(bucket.beginning(of: version), at: storage.address(of: key))
                {
                    return result
                }
                guard !missed.contains(key) else {
                    throw ArchiveError(
                        .incomplete, bucket.address(of: key),
                        "only its deleted version can fill a gap in the change log",
                        remedy: "remove its delete marker, or seal it after retention has removed the older changes")
                }
                guard hasBackup else {
                    throw ArchiveError(
                        .incomplete, bucket.address(of: key),
                        "its deleted version may be needed, because the storage has no whole encrypted backup",
                        remedy: "seal it after the next backup")
                }
                try ObjectSealer.requireUnlocked(key, in: bucket, until: await bucket.keptUntil(version))
                try await bucket.remove(version)
                result.tally.removed += 1
            } catch {
                try result.keep([key], because: error)
            }
            return result
        }
    }

    private func hasWhole(among backups: [BackupID]) async -> Bool {
        for id in backups where (try? await BackupArchive(storage: storage).verifyStoredBytes(of: id)) != nil {
            return true
        }
        return false
    }

    /// The deleted segments whose revisions the present ones lack; retention deletes only the beginning of a log.
    private static func missed(_ deleted: [ObjectKey], among present: [ObjectKey]) -> Set<ObjectKey> {
        func name(_ key: ObjectKey) -> LogSegmentName? { LogSegmentName(key: key) }
        var missed: Set<ObjectKey> = []
        for (directory, keys) in Dictionary(grouping: deleted.filter { name($0) != nil }, by: \.directory) {
            let runs: [StorageContents.Segment] = StorageContents.Segment.runs(
                of: present.filter { $0.directory == directory }.compactMap(name).map {
                    StorageContents.Segment(after: $0.after, through: $0.through)
                })
            for key in keys {
                guard let own = name(key), own.after >= runs.first?.after ?? .max else { continue }
                if !runs.contains(where: { $0.after <= own.after && own.through <= $0.through }) { missed.insert(key) }
            }
        }
        return missed
    }

    private func each<Item: Sendable>(_ items: [Item], _ work: @escaping @Sendable (Item) async throws -> Result)
        async throws -> Result
    {
        try await withThrowingTaskGroup(of: Result.self) { group in
            var all: Result = Result()
            for (index, item) in items.enumerated() {
                if index >= Self.atOnce, let result = try await group.next() { all.add(result) }
                group.addTask { try await work(item) }
            }
            while let result = try await group.next() { all.add(result) }
            return all
        }
    }
}

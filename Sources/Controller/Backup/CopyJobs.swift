import Admission
import Archive
import ControllerRuntime
import Model
import Plans
import Store
import Synchronization
import System

/// Opens the storages at both ends of a copy, with the present Secrets.
struct CopyEnds: Sendable {
    let route: CopyRoute
    @Box var cluster: EtcdCluster
    let store: RecordStore
    let access: ClusterAccess
    let archives: BackupArchives
    let origins: BackupOrigins

    var id: ClusterIncarnation {
        ClusterIncarnation(
            namespace: cluster.metadata.namespace, name: cluster.metadata.name, incarnation: route.incarnation)
    }

    func open(_ storage: BackupStorageSpec) async throws -> any BackupStorage {
        try await access.reach.require(cluster)
        return try await archives.storage(storage, with: access.secrets(of: cluster), recall: LogRecall())
    }

    func folder(in place: BackupStorageSpec) -> FolderGuard {
        FolderGuard(of: cluster, route.incarnation, in: place, origins, archives)
    }

    /// Opens a storage whose folder is not that of another cluster.
    private func open(_ place: BackupStorageSpec, for work: FolderGuard.Work) async throws -> any BackupStorage {
        let storage: any BackupStorage = try await open(place)
        try await folder(in: place).require(work, in: storage)
        return storage
    }

    /// The keys of the change log; a missing key must not stop the copy.
    func keys() async -> BackupKeyring? {
        try? await BackupKeys(store: store).keyring(cluster.spec.backup?.encryption, in: cluster.metadata.namespace)
    }

    func backups() async throws -> BackupCopier {
        var copier: BackupCopier = try await BackupCopier(
            of: id, from: open(route.source, for: .backUp), to: open(route.target), writer: archives.writer)
        copier.keys = await keys()
        return copier
    }

    func log() async throws -> LogCopier {
        var copier: LogCopier = try await LogCopier(
            of: id, from: open(route.source, for: .record), to: open(route.target, for: .record), keys: keys(),
            isEncrypted: cluster.spec.backup?.encryption != nil)
        guard cluster.spec.backup?.encryption != nil else { return copier }
        let store: RecordStore = store
        let id: ClusterIncarnation = id
        copier.trust = { try await ClusterKeyring(store: store).trust(of: id.name, in: id.namespace) }
        return copier
    }
}

/// Performs the actions of a `CopyRound`.
struct BackupCopying: Job {
    let order: CopyOrder
    let ends: CopyEnds
    let turns: Limiter

    var name: String { CopyJob.round(copy: order.route.name).name }

    @concurrent func run(_ handle: JobHandle<Never>) async throws -> CopyResult {
        // Two rounds run at a time between two storages. A limit for all would let one that hangs delay the others.
        let lane: UInt8 = ends.cluster.metadata.uid.utf8.reduce(0, ^) % 2
        return try await turns.run("\(lane) \(order.route.source.place) \(order.route.target.place)") {
            var round: CopyRound = CopyRound(order)
            while let action = round.next {
                try Task.checkCancellation()
                do {
                    let answer: CopyRound.Answer = try await perform(action)
                    round.take(.success(answer), of: action)
                } catch  where !Task.isCancelled {
                    round.take(.failure(BackupArchives.classify(error)), of: action)
                }
            }
            return .round(round)
        }
    }

    private func perform(_ action: CopyRound.Action) async throws -> CopyRound.Answer {
        let target: any BackupStorage = try await ends.open(order.route.target)
        let archive: BackupArchive = BackupArchive(storage: target)
        func id(_ name: String) -> BackupID { BackupID(cluster: ends.id, name: name) }
        switch action {
        case .list:
            let inventory: CopyInventory = try await CopyInventory(of: ends.id, in: target, keys: ends.keys())
            // The retention of a copy removes what this listing shows.
            try await ends.folder(in: order.route.target).require(.remove, in: target, inventory.folder)
            return .listed(inventory.manifests.map(\.figures), damaged: inventory.damaged)
        case .compare(let names):
            let copier: BackupCopier = try await ends.backups()
            try await copier.requireTwoPlaces()
            var omissions: [String: String] = [:]
            for name in names { omissions[name] = try await copier.omission(in: name) }
            return .incomplete(omissions)
        case .transfer(let name): try await ends.backups().copy(name)
        case .verify(let name): try await archive.verifyStoredBytes(of: id(name))
        case .copyLog(let after, let newest, let comparesBytes):
            let batch: LogCopier.Batch = try await ends.log().complete(
                after: after, newest: newest, comparesBytes: comparesBytes)
            if let damage = batch.damaged.first(where: { $0.name.through > newest }) { throw damage.error }
            return .copiedLog(isComplete: batch.isComplete)
        case .readReach(let name): return .reach(try await archive.lastRevision(of: id(name)))
        case .readLock(let name):
            let protection: ObjectProtection = try await archive.protection(of: id(name))
            return .lock(protection.lockedUntil, isHidden: protection.isHidden)
        case .readRestores:
            return .inUse(BackupsInUse(of: ends.cluster, by: try await ends.store.list(EtcdCluster.self)))
        case .remove(let name): try await archive.delete(id(name), of: ends.cluster.status.clusterID)
        case .pruneLog(let revision):
            try await archive.requireOwnership(of: ends.id, by: ends.cluster.status.clusterID)
            _ = try await archive.removeLeftovers(of: ends.id)
            try await ChangeLog(of: ends.id, in: target).remove(through: revision)
        }
        return .done
    }
}

/// Copies the newest segments of a change log, and then each further one, until a pass has something to decide.
struct LogCopying: Job {
    /// How often the job looks for new segments, which needs no request.
    private static let interval: Duration = .seconds(5)
    /// The shortest time between two batches, each of which opens both storages.
    private static let pause: Duration = .seconds(15)

    let follower: LiveLogs.Follower = LiveLogs.Follower()
    /// The recording that the job follows; nil if none runs.
    let recording: LiveLogs.Log?
    private let order: LogCopyOrder
    private let ends: CopyEnds
    private let logs: LiveLogs
    private let wakeups: Wakeups

    init(order: LogCopyOrder, ends: CopyEnds, logs: LiveLogs, wakeups: Wakeups) {
        (self.order, self.ends, self.logs, self.wakeups) = (order, ends, logs, wakeups)
        recording = logs[ends.cluster.metadata.uid].flatMap { $0.isSource(of: order.route) ? $0 : nil }
    }

    var name: String { CopyJob.log(copy: order.route.name).name }

    @concurrent func run(_ handle: JobHandle<Never>) async throws -> CopyResult {
        var present: LogCopyOrder = order
        while true {
            let batch: LogCopier.Batch = try await copy(present)
            let result: CopyResult = .log(
                present, segments: batch.copied.map { ($0.after + 1)...$0.through }, isComplete: batch.isComplete)
            guard batch.isComplete, LogSegmentName.reach(batch.copied, from: present.after) >= present.through else {
                return result
            }
            let copied: LogCopyOrder = order.extended(to: present)
            follower.copied.withLock { $0 = copied }
            // The status may still have the error of the job before.
            if present == order { wakeups.wake(ends.cluster) }
            guard let next = try await successor(of: present, handle) else { return result }
            present = next
        }
    }

    /// Waits for further segments; nil if the recording has ended.
    private func successor(of last: LogCopyOrder, _ handle: JobHandle<Never>) async throws -> LogCopyOrder? {
        var waited: Duration = .zero
        while let recording, logs[ends.cluster.metadata.uid] === recording {
            try await handle.clock.sleep(for: Self.interval)
            waited += Self.interval
            if waited >= Self.pause, let next = recording.progress.flatMap(last.successor) { return next }
        }
        return nil
    }

    private func copy(_ order: LogCopyOrder) async throws -> LogCopier.Batch {
        let recent: [Int64] = recording?.progress?.segmentEnds.filter { $0 <= order.through } ?? []
        let form: StoredForm = StoredForm(
            compression: ends.cluster.spec.backup?.compression ?? .zstd, key: try? await ends.keys()?.current())
        // Only a listing shows whether a name belongs to a withdrawn segment.
        let areNamed: Bool = recent.last == order.through && ends.cluster.status.doubtedMembers.isEmpty
        return try await ends.log().copy(after: order.after, recent: areNamed ? recent : [], form: form)
    }
}

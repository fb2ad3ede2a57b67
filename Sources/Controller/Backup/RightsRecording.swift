import Admission
import Archive
import ControllerRuntime
import Etcd
import Model
import Observers
import Plans
import Store
import Synchronization

/// Stores the users and roles of a cluster beside its backups whenever they change, in the first storage and in each copy.
///
/// It works with and without a change log. Each storage has a task of its own, so one that hangs delays no other.
struct RightsRecording: Job {
    static let name: String = "rights"
    /// How often a storage is asked whether it still has the last note.
    private static let checkInterval: Duration = .seconds(3600)

    @Box var cluster: EtcdCluster
    let store: RecordStore
    let access: ClusterAccess
    let renewals: JobRenewals
    let archives: BackupArchives
    let origins: BackupOrigins
    let wakeups: Wakeups

    var name: String { Self.name }

    /// What the tasks of one attempt share.
    private final class Shared: Sendable {
        let note: Mutex<RightsNote?> = Mutex(nil)
        /// Why each storage lacks the note, by its location.
        let failures: Mutex<[String: String]> = Mutex([:])
    }

    @concurrent func run(_ handle: JobHandle<RightsPlan.Progress>) async throws -> Bool {
        let source: JobSource<EtcdCluster> = JobSource(
            record: cluster, clusters: [cluster.metadata.name], keepsSecrets: true
        ) { [$0.spec.backup?.encoded ?? .null, .string($0.backupIncarnation), .string($0.status.clusterID)] }
        let isRenewal: Mutex<Bool> = Mutex(false)
        return try await renewals.hold(source) { start in
            // The backup that has started the job has the present rights, but new settings must not put a round off.
            if !isRenewal.withLock({ exchange(&$0, with: true) }) {
                try await handle.clock.sleep(for: RightsRecorder.interval)
            }
            guard let policy = start.record.spec.backup, let id = ClusterID(text: start.record.status.clusterID) else {
                return false
            }
            try await record(start.record, id, by: policy, handle)
            return true
        }
    }

    private func record(
        _ cluster: EtcdCluster, _ id: ClusterID, by policy: BackupPolicy, _ handle: JobHandle<RightsPlan.Progress>
    ) async throws {
        let shared: Shared = Shared()
        let places: [BackupStorageSpec] = ([policy.storage] + policy.copies.map(\.storage)).map(archives.resolved)
        let signals: [(stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation)] = places.map { _ in
            AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
        }
        var sources: RightsRecorder.Sources = RightsRecorder.Sources()
        sources.stored = { try await archive(of: cluster, in: places[0]).newest() }
        sources.knowsAuthStatus = { await present().map(UserReading.knowsAuthStatus) ?? false }
        sources.take = { note in
            let whole: RightsNote = await withSpec(note)
            shared.note.withLock { $0 = whole }
            for signal in signals { signal.continuation.yield() }
        }
        let recorder: RightsRecorder = RightsRecorder(
            clusterID: id, scratch: archives.scratchDirectory, sources: sources)
        await withTaskGroup(of: Void.self) { group in
            for (place, signal) in zip(places, signals) {
                group.addTask { await keep(of: cluster, in: place, shared, on: signal.stream) }
            }
            var members: EtcdEndpoints?
            var progress: RightsPlan.Progress = RightsPlan.Progress()
            repeat {
                members = try? await BriefTask.run { [members] in await look(at: members, of: cluster, with: recorder) }
                if shared.note.withLock({ $0 != nil }) { for signal in signals { signal.continuation.yield() } }
                // A copy that fails has a condition of its own.
                let problem: String? = await recorder.problem ?? shared.failures.withLock { $0[places[0].location] }
                let former: RightsPlan.Progress = exchange(&progress, with: progress.next(problem: problem, at: .now))
                handle.report(progress)
                if progress.isLasting != former.isLasting { wakeups.wake(cluster) }
            } while (try? await handle.clock.sleep(for: RightsRecorder.interval)) != nil
            await recorder.finish(cancelled: true)
        }
        throw CancellationError()
    }

    /// Takes one round, and returns the members for the next one; nil if they must be found again.
    private func look(at known: EtcdEndpoints?, of cluster: EtcdCluster, with recorder: RightsRecorder) async
        -> EtcdEndpoints?
    {
        guard let members = known == nil ? await members(of: cluster) : known else { return nil }
        // Health reports members that do not answer, and the recorder keeps a refusal as its problem.
        return (try? await recorder.look(at: members)) == nil ? nil : members
    }

    private func members(of cluster: EtcdCluster) async -> EtcdEndpoints? {
        if let found = try? await origins.members(of: cluster, incarnation: cluster.status.incarnation) {
            return found.endpoints
        }
        // Members that refuse the controller do not count as serving, but their refusal must be noted.
        guard cluster.status.doubtedMembers.isEmpty, let target = try? await access.target(for: cluster) else {
            return nil
        }
        let clients: [EtcdClient] = cluster.status.members.compactMap {
            try? origins.finder.client(for: $0.endpoint, of: target)
        }
        return clients.first.map { EtcdEndpoints($0, Array(clients.dropFirst())) }
    }

    /// Gives a storage the last note after each signal, unless it is known to have it.
    private func keep(
        of cluster: EtcdCluster, in place: BackupStorageSpec, _ shared: Shared, on signals: AsyncStream<Void>
    )
        async
    {
        var stored: (note: RightsNote, time: ContinuousClock.Instant)?
        for await _ in signals {
            guard let note = shared.note.withLock({ $0 }) else { continue }
            if let stored, stored.note == note, .now - stored.time < Self.checkInterval { continue }
            do {
                try await BriefTask.run {
                    try await archive(of: cluster, in: place).keep(note, clusterID: cluster.status.clusterID)
                }
                stored = (note, .now)
                shared.failures.withLock { $0[place.location] = nil }
            } catch {
                shared.failures.withLock { $0[place.location] = "\(error)" }
            }
        }
    }

    private func archive(of cluster: EtcdCluster, in place: BackupStorageSpec) async throws -> RightsArchive {
        let metadata: ObjectMeta = cluster.metadata
        let id: ClusterIncarnation = ClusterIncarnation(
            namespace: metadata.namespace, name: metadata.name, incarnation: cluster.backupIncarnation)
        try await access.reach.require(cluster)
        let keys: BackupKeyring? = try await BackupKeys(store: store).keyring(
            cluster.spec.backup?.encryption, in: id.namespace)
        let storage: any BackupStorage = try await archives.storage(place, with: access.secrets(of: cluster))
        try await FolderGuard(of: cluster, id.incarnation, in: place, origins, archives).require(.record, in: storage)
        // The checksum of the compression shows damage in a note without a key.
        let form: StoredForm = StoredForm(compression: .zstd, key: try keys?.current())
        return RightsArchive(of: id, in: storage, form: form, trust: StorageTrust(keys: keys))
    }

    private func present() async -> EtcdCluster? {
        try? await store.find(EtcdCluster.self, named: cluster.metadata.name, in: cluster.metadata.namespace)
    }

    /// Adds what a restore without the record needs to know about the users of the spec.
    private func withSpec(_ note: RightsNote) async -> RightsNote {
        guard let cluster = await present(), let book = try? await UserBook.read(of: cluster, store) else {
            return note
        }
        var whole: RightsNote = note
        // The book still has a user that was deleted a moment ago.
        whole.droppedUsers = book.formerUsers.union(book.users.keys.filter { !note.state.has(user: $0) }).sorted()
        whole.auth = SourceSettings(of: cluster).spec.auth
        return whole
    }
}

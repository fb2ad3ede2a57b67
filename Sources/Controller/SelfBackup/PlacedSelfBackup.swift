package import Archive
import ControllerRuntime
package import Model
package import Store
import Synchronization
import System

/// Runs the controller's backups at a ``SelfBackupPlace``, which an administrator can set while the controller runs.
package final class PlacedSelfBackup: Component {
    /// The storage and the key of a place; the credentials follow the changes of their Secret.
    package struct Access: Sendable {
        package let place: SelfBackupPlace
        fileprivate let store: RecordStore
        fileprivate let archives: BackupArchives

        package func storage() async throws -> any BackupStorage {
            let cluster: RecordID = RecordID(EtcdCluster.kind, namespace: place.namespace, name: place.cluster)
            return try await archives.storage(
                place.storage, with: RecordSecrets(store: store, users: SecretUsers(), record: cluster))
        }

        package func keys() async throws -> BackupKeyring {
            let secret: Secret = try await store.get(Secret.self, named: place.keySecret, in: place.namespace)
            return try place.approved(among: try BackupKeyring(secret))
        }
    }

    package typealias Maker = @Sendable (Access) async throws -> SelfBackupKeeper

    package let name: String = "placed self-backup"
    private let store: RecordStore
    private let archives: BackupArchives
    private let make: Maker
    private let current: Mutex<(place: SelfBackupPlace, keeper: SelfBackupKeeper)?> = Mutex(nil)
    private let keepers:
        (stream: AsyncStream<SelfBackupKeeper>, continuation: AsyncStream<SelfBackupKeeper>.Continuation) =
            AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    private let turn: Limiter = Limiter()

    private var path: String { "\(store.directory)/\(SelfBackupPlace.file)" }
    package var place: SelfBackupPlace? { current.withLock { $0?.place } }
    package var keeper: SelfBackupKeeper? { current.withLock { $0?.keeper } }

    /// Continues at the stored place, if there is one.
    package init(store: RecordStore, archives: BackupArchives, make: @escaping Maker) async throws {
        (self.store, self.archives, self.make) = (store, archives, make)
        guard File.size(path) != nil else { return }
        var decoding: Decoding = .ignoringUnknownFields
        guard let document = try? Value(json: try File.read(path) ?? []),
            let place = SelfBackupPlace.decode(document, &decoding)
        else {
            // Without its storage, the controller cannot know whether another one has replaced it.
            throw TerminalError("\(path) cannot be read; remove it, then run \"lodestone import\" with --to again")
        }
        begin(try await make(Access(place: place, store: store, archives: archives)), at: place)
    }

    /// Takes the storage and the key of a cluster, unless the backups are beside those of another one that exists.
    ///
    /// - Throws: The error of the storage, or `TerminalError`; the former place stays then.
    package func move(beside cluster: EtcdCluster) async throws {
        guard let policy = cluster.spec.backup, let secret = policy.encryption?.secretRef.name else {
            throw TerminalError("EtcdCluster \"\(cluster.metadata.name)\" has no encrypted backups")
        }
        var wanted: SelfBackupPlace = SelfBackupPlace()
        (wanted.namespace, wanted.cluster) = (cluster.metadata.namespace, cluster.metadata.name)
        (wanted.storage, wanted.keySecret) = (archives.resolved(policy.storage), secret)
        try wanted.approve(try BackupKeyring(try await store.get(Secret.self, named: secret, in: wanted.namespace)))
        try await turn.run(name) {
            if let place, (place.namespace, place.cluster) != (wanted.namespace, wanted.cluster),
                try await store.find(EtcdCluster.self, named: place.cluster, in: place.namespace) != nil
            {
                return
            }
            let keeper: SelfBackupKeeper = try await make(Access(place: wanted, store: store, archives: archives))
            try await keeper.successors.storage.use { archive, signals in
                _ = try await archive.names(claimedBy: signals.installation)
            }
            try File.replace(path, with: wanted.encoded.jsonBytes)
            begin(keeper, at: wanted)
        }
    }

    private func begin(_ keeper: SelfBackupKeeper, at place: SelfBackupPlace) {
        current.withLock { $0 = (place, keeper) }
        keepers.continuation.yield(keeper)
    }

    package func run() async {
        var work: Task<Void, Never>?
        for await keeper in keepers.stream {
            // All keepers have the same scratch directory.
            work?.cancel()
            await work?.value
            work = Task {
                async let watching: Void = keeper.successors.run()
                await keeper.run()
                await watching
            }
        }
        work?.cancel()
        await work?.value
    }
}

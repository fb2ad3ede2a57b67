public import Archive
internal import Etcd
import Glibc
public import Model
import System
internal import Threads

/// Snapshots are kept in the `StagingRoom` until the members have their data.
extension LocalHost {
    package var room: StagingRoom { StagingRoom(below: root.path) }

    package func staging(of cluster: String) -> String { room.directory(of: cluster) }

    package func snapshot(of cluster: String) -> String { "\(staging(of: cluster))/snapshot.db" }

    private func sentSnapshot(of cluster: String, named name: String) -> SentSnapshot {
        SentSnapshot(at: "\(staging(of: cluster))/sent.db", named: name)
    }

    /// The number of bytes of a sent snapshot that the host has.
    public func receivedBytes(for cluster: String) -> Int64 { sentSnapshot(of: cluster, named: "").received }

    /// Stores a piece of a sent snapshot, and returns the position after it.
    public func receive(_ bytes: [UInt8], at offset: Int64, for cluster: String) async throws -> Int64 {
        if offset == 0 { try LocalFiles.makeDirectory(staging(of: cluster)) }
        return try await sentSnapshot(of: cluster, named: "the snapshot").write(bytes, at: offset)
    }

    /// Gets a snapshot and verifies it.
    public func stage(
        _ source: SnapshotSource, for cluster: String, progress: @escaping @Sendable (Int, Int) -> Void
    ) async throws -> StagedSnapshot {
        let (directory, path) = (staging(of: cluster), snapshot(of: cluster))
        var staged = StagedSnapshot()
        var summary: DatabaseSummary?
        verified.forget(path)
        switch source {
        case .backup(let id, let place, let keys):
            try await makeEmpty(directory)
            let archive = BackupArchive(
                storage: try place.open(staging: directory, engine: engine), scratch: directory, keys: keys)
            let fetched: StateFile = try await archive.fetch(id, to: path, progress: progress)
            staged.manifest = fetched.plan.backup
            staged.rights = try AuthState(of: try DatabaseFile(path: path))
            summary = fetched.summary
            staged.isKubernetes = summary?.isKubernetes
        case .member(let endpoint, let credentials, let version, let subject):
            try await makeEmpty(directory)
            let client = EtcdClient(engine: engine, endpoint: endpoint, credentials: credentials)
            defer { client.close() }
            let stream = try await client.snapshot()
            defer { stream.cancel() }
            staged.figures = try await SnapshotDownload(to: path, from: subject).receive(
                stream, etcdVersion: version, progress: progress)
        case .sent(let file):
            let figures = try await sentSnapshot(of: cluster, named: file.name).prepare(
                at: path, sha256: file.sha256, etcdVersion: file.etcdVersion, bumpedBy: file.revisionBump,
                quota: file.quota, defersRaise: file.defersRaise)
            (staged.figures, staged.bumped) = (figures.original, figures.bumped)
            staged.clusterVersion = figures.clusterVersion
        }
        if staged.manifest?.content.authEnabled ?? staged.figures?.content.authEnabled ?? false {
            staged.users = try DatabaseFile(path: path).users()
        }
        verified.note(path, isBackup: staged.manifest != nil, summary: summary)
        return staged
    }

    /// Replays a change log onto the staged snapshot.
    public func replay(
        _ changes: SnapshotChanges, for cluster: String, progress: @escaping @Sendable (Double) -> Void
    ) async throws -> SnapshotFigures {
        if let raised = try await verified.deferredRaise(changes, of: snapshot(of: cluster)) { return raised }
        let storage = try changes.place.open(staging: staging(of: cluster), engine: engine)
        var log: ChangeLog = ChangeLog(of: changes.cluster, in: storage, keys: changes.keys)
        log.kept = changes.kept
        if let segments = changes.segments { try log.follow(segments) }
        let path: String = snapshot(of: cluster)
        let figures: SnapshotFigures = try await log.replay(
            through: changes.revision, onto: path, verified.summary(of: path), etcdVersion: changes.etcdVersion,
            bumpedBy: changes.revisionBump, quota: changes.quota.map(DatabaseQuota.init), after: changes.backup,
            rights: changes.rights, progress: progress)
        verified.note(path, isBackup: true, summary: figures.summary)
        return figures
    }

    /// Creates the data of new members from the staged snapshot, and verifies it.
    ///
    /// The first member gets the snapshot. The others get a copy of its verified database.
    public func createData(
        of members: [MemberSpec], matching figures: DataFigures,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws {
        guard let first = members.first else { return }
        // Other hosts may ask this one for the snapshot.
        let isAlone = members.count == first.initialCluster.count
        let use = verified.use(of: snapshot(of: first.identity.clusterUID), isNeededElsewhere: !isAlone)
        try await createData(of: first, twin: nil, use: use, matching: figures)
        progress(1)
        let twin = try home(of: first.identity).databasePath
        try await withThrowingTaskGroup(of: Void.self) { group in
            for member in members.dropFirst() {
                group.addTask { try await self.createData(of: member, twin: twin, use: nil, matching: figures) }
            }
            var made = 1
            for try await _ in group {
                made += 1
                progress(made)
            }
        }
    }

    private func createData(
        of member: MemberSpec, twin: String?, use: VerifiedSnapshots.Use?, matching figures: DataFigures
    ) async throws {
        let restore: DataDirectoryRestore = DataDirectoryRestore(
            spec: try await place(member), snapshot: snapshot(of: member.identity.clusterUID),
            etcdVersion: try await installedVersion(for: member.version), twin: twin, shortcut: use,
            raisedRevision: figures.raisedRevision)
        let known: DatabaseSummary? = verified.summary(of: restore.snapshot)
        try await restore.run { path, isMoved in
            try await RestoredDatabase(member: member.identity.member, path: path, expected: figures)
                .proveFresh(known: isMoved && known?.revision == figures.revision ? known : nil)
        }
    }

    /// Verifies the data of a stopped member that has run since it was created.
    public func verifyData(of member: MemberIdentity, matching figures: DataFigures) async throws {
        try await RestoredDatabase(
            member: member.member, path: try home(of: member).databasePath, expected: figures
        ).proveUsed()
    }

    /// Reads a piece of the staged snapshot, which another host needs.
    public func staged(for cluster: String, from offset: Int64, limit: Int) async throws -> StagedPiece {
        let path = snapshot(of: cluster)
        let size = LocalFiles.size(path) ?? 0
        guard offset < size, limit > 0 else { return StagedPiece(bytes: [], size: Int64(size)) }
        let bytes = try await BlockingTask.run { try LocalFiles.read(path, from: Int(offset), upTo: limit) ?? [] }
        return StagedPiece(bytes: bytes, size: Int64(size))
    }

    /// Removes the staged snapshot of a cluster, and the copies of surveyed data.
    public func removeStaged(for cluster: String) async throws {
        let (directory, objects) = (staging(of: cluster), room.objects(for: cluster))
        verified.forget(snapshot(of: cluster))
        try await SurvivorCopy.remove(directory)
        try await BlockingTask.run { try LocalFiles.removeTree(objects) }
        rmdir(LocalFiles.parent(directory))  // Fails while other restores use it, as intended.
    }

    private func makeEmpty(_ directory: String) async throws {
        try await SurvivorCopy.remove(directory)
        try await BlockingTask.run { try LocalFiles.makeDirectory(directory) }
    }

    /// Stores a piece of an object that a controller sends.
    func receiveObject(_ message: Value) throws -> SentObject {
        let (key, cluster) = (try ObjectKey(.read(message["key"])), try String.read(message["staging"]))
        let (position, size) = (try Int.read(message["position"]), try Int.read(message["size"]))
        let (directory, bytes) = (room.objects(for: cluster), try WireBytes.read(message["bytes"]).bytes)
        let path = "\(directory)/\(key)"
        var present = LocalFiles.size(path) ?? 0
        // Such a file belongs to another object with the same name.
        if present > size {
            try LocalFiles.removeTree(path)
            present = 0
        }
        guard !bytes.isEmpty, position == present else { return SentObject(position: present, directory: directory) }
        try LocalFiles.makeDirectory(LocalFiles.parent(path))
        try LocalFiles.append(bytes, to: path)
        return SentObject(position: present + bytes.count, directory: directory)
    }
}

import Archive
import Crypto
import Model
import Nodes
import Plans

/// How the snapshot from which members are created comes to their machines.
extension LocalProvider {
    /// The size of a piece that crosses from one machine to another, in bytes.
    private static let pieceSize = 2 << 20

    /// The number of bytes that a client has sent of the snapshot for the cluster.
    func receivedBytes(of cluster: EtcdCluster) async throws -> Int64 {
        try await home.receivedBytes(for: cluster.metadata.uid)
    }

    /// Stores a piece of the snapshot that a client sends, and returns the position after it.
    func receive(_ bytes: [UInt8], at offset: Int64, for cluster: EtcdCluster) async throws -> Int64 {
        try await home.receive(bytes, at: offset, for: cluster.metadata.uid)
    }

    /// Brings a verified snapshot to a machine; see `MemberHost.stage`.
    ///
    /// Each machine of a member fetches a backup itself. Other snapshots exist once, and `createData` passes them on.
    func stage(
        _ source: SnapshotSource, for cluster: EtcdCluster,
        progress: @escaping @Sendable (Int, Int) -> Void = { _, _ in }
    ) async throws -> StagedSnapshot {
        let (uid, machines) = (cluster.metadata.uid, try placed(cluster).map(\.host))
        switch source {
        case .backup:
            do {
                return try await everywhere(machines) { host, isFirst in
                    try await host.stage(source, for: uid) { if isFirst { progress($0, $1) } }
                }
            } catch let error as ArchiveError
                where error.code == .invalidManifest && machines.contains(where: { $0.name != home.name })
            {
                // An agent of an earlier version rejects newer members of a manifest; `createData` passes the snapshot on.
                try await removeStaging(of: cluster, besides: home)
                return try await home.stage(source, for: uid, progress: progress)
            }
        case .member:
            let first = machines.first ?? home
            // An agent of an earlier version cannot pass it on.
            let canPassOn = machines.count < 2 ? true : try await stagedSize(of: uid, on: first) != nil
            let target = canPassOn ? first : home
            try await removeStaging(of: cluster, besides: target)
            return try await target.stage(source, for: uid, progress: progress)
        case .sent:
            try await removeStaging(of: cluster, besides: home)
            return try await home.stage(source, for: uid, progress: progress)
        }
    }

    /// Replays a change log onto the staged backup; see `MemberHost.replay`.
    func replay(
        _ changes: SnapshotChanges, for cluster: EtcdCluster, progress: @escaping @Sendable (Double) -> Void
    ) async throws -> SnapshotFigures {
        let uid = cluster.metadata.uid
        var holders: [any MemberHost] = []
        for (host, _) in try placed(cluster) where try await stagedSize(of: uid, on: host) != 0 { holders.append(host) }
        return try await everywhere(holders) { host, isFirst in
            try await host.replay(changes, for: uid) { if isFirst { progress($0) } }
        }
    }

    /// Does the same on several machines at the same time, and returns the result of the first one.
    private func everywhere<Result: Sendable>(
        _ machines: [any MemberHost],
        _ work: @escaping @Sendable (any MemberHost, _ isFirst: Bool) async throws -> Result
    ) async throws -> Result {
        let first = machines.first ?? home
        return try await withThrowingTaskGroup(of: Void.self) { group in
            for host in machines.dropFirst() { group.addTask { _ = try await work(host, false) } }
            let result = try await work(first, true)
            try await group.waitForAll()
            return result
        }
    }

    /// Sends the staged snapshot of a cluster to a machine that has none.
    ///
    /// - Throws: `ArchiveError` if the sent bytes differ from the snapshot.
    func passOn(to host: any MemberHost, for cluster: EtcdCluster) async throws {
        let uid = cluster.metadata.uid
        guard try await stagedSize(of: uid, on: host) ?? 0 == 0 else { return }
        for origin in machines where origin.name != host.name {
            // A machine that does not answer may have the snapshot, but another one can too.
            guard let size = try await reach(origin.name, { try await stagedSize(of: uid, on: $0) }) ?? nil, size > 0
            else { continue }
            try await host.removeStaged(for: uid)
            let digest = try await send(stagedOf: uid, size: size, from: origin, to: host)
            let file = SnapshotSource.SentFile(
                name: "the snapshot from \(origin.name)", sha256: digest,
                etcdVersion: cluster.plannedMembers.first?.settings?.version ?? "", revisionBump: 0)
            _ = try await host.stage(.sent(file), for: uid) { _, _ in }
            return
        }
    }

    /// Raises the revision of the snapshot of a member, which only one machine has.
    func raiseStaged(of cluster: EtcdCluster, by bump: Int64, etcdVersion: String, on holder: (any MemberHost)? = nil)
        async throws -> SnapshotFigures
    {
        let uid = cluster.metadata.uid
        for host in try holder.map({ [$0] }) ?? placed(cluster).map(\.host) + [home] {
            guard let size = try await stagedSize(of: uid, on: host), size > 0 else { continue }
            let file = SnapshotSource.SentFile(
                name: "the snapshot", sha256: try await send(stagedOf: uid, size: size, from: host, to: host),
                etcdVersion: etcdVersion, revisionBump: bump)
            if let figures = try await host.stage(.sent(file), for: uid, progress: { _, _ in }).bumped {
                return figures
            }
        }
        throw ArchiveError(.stalled, "the snapshot", "it was removed before its revision was raised")
    }

    /// Sends the staged snapshot of one machine to a machine, as a client sends a file; returns its SHA-256.
    private func send(
        stagedOf uid: String, size: Int64, from origin: any MemberHost, to host: any MemberHost
    ) async throws -> String {
        var (position, digest): (Int64, SHA256) = (0, SHA256())
        while position < size {
            let piece = try await origin.staged(for: uid, from: position, limit: Self.pieceSize).bytes
            guard !piece.isEmpty else {
                throw ArchiveError(.stalled, "the snapshot", "it was removed while it was sent to \(host.name)")
            }
            position = try await host.receive(piece, at: position, for: uid)
            digest.update(piece)
        }
        return Hex.encode(digest.finalize())
    }

    /// The size of the staged snapshot on a machine; 0 if there is none, nil if its agent is of an earlier version.
    private func stagedSize(of cluster: String, on host: any MemberHost) async throws -> Int64? {
        do {
            return try await host.staged(for: cluster, from: 0, limit: 0).size
        } catch let error as HostError where error.code == .unsupported {
            return nil
        }
    }

    /// Removes the staged snapshot from all machines, or from all but one.
    ///
    /// A machine would use an older snapshot that a former leader has sent to it.
    func removeStaging(of cluster: EtcdCluster, besides other: (any MemberHost)? = nil) async throws {
        for host in machines where host.name != other?.name {
            try await reach(host.name) { try await $0.removeStaged(for: cluster.metadata.uid) }
        }
    }
}

package import Archive
import Crypto
package import Etcd
package import Model
package import Hosts
import Plans
import Synchronization
import Transport

/// Brings the snapshot from which members are created to their hosts, and creates their data from it.
package struct SnapshotStaging: Sendable {
    /// The size of a piece that crosses from one host to another, in bytes.
    private static let pieceSize: Int = 2 << 20

    let hosts: HostBoard
    let processes: MemberProcesses

    /// The number of bytes that a client has sent of the snapshot for the cluster.
    package func receivedBytes(of cluster: EtcdCluster) async throws -> Int64 {
        try await hosts.own.receivedBytes(for: cluster.metadata.uid)
    }

    /// Stores a piece of the snapshot that a client sends, and returns the position after it.
    package func receive(_ bytes: [UInt8], at offset: Int64, for cluster: EtcdCluster) async throws -> Int64 {
        try await hosts.own.receive(bytes, at: offset, for: cluster.metadata.uid)
    }

    /// Brings a verified snapshot to a host; see `MemberHost.stage`.
    ///
    /// Each host of a member fetches a backup itself. Other snapshots exist once, and `createData` passes them on.
    package func stage(
        _ source: SnapshotSource, for cluster: EtcdCluster,
        progress: @escaping @Sendable (Int, Int) -> Void = { _, _ in }
    ) async throws -> StagedSnapshot {
        let (uid, places) = (cluster.metadata.uid, try hosts.placed(cluster).map(\.host))
        func onOwnHost(_ other: SnapshotSource? = nil) async throws -> StagedSnapshot {
            try await removeStaging(of: cluster, besides: hosts.own)
            return try await hosts.own.stage(other ?? source, for: uid, progress: progress)
        }
        switch source {
        case .backup:
            return try await everywhere(places) { host, isFirst in
                try await host.stage(source, for: uid) { if isFirst { progress($0, $1) } }
            }
        case .member(let endpoint, _, _, _):
            guard let first = places.first, first.name != hosts.own.name,
                Self.isSamePlace(endpoint.host, forHostAt: first.address)
            else { return try await onOwnHost() }
            try await removeStaging(of: cluster, besides: first)
            do {
                return try await first.stage(source, for: uid, progress: progress)
            } catch is EtcdError {
                // The host may have no way to the member, which the controller reaches.
                return try await onOwnHost()
            }
        case .sent(var file):
            // Other hosts would each have to raise the revision again.
            file.defersRaise = places.allSatisfy { $0.name == hosts.own.name }
            return try await onOwnHost(.sent(file))
        }
    }

    /// Whether an address means the same to a host as to the controller.
    ///
    /// On another machine, a loopback address can be that of another etcd, which must not get the credentials.
    static func isSamePlace(_ address: String, forHostAt own: String) -> Bool {
        !HostName.isLoopback(address) || HostName.isLoopback(own)
    }

    /// Stages a snapshot without data, whose revision is raised; it is first written in the directory `scratch`.
    package func stageEmpty(
        for cluster: EtcdCluster, etcdVersion: String, bumpedBy bump: Int64, scratch: String
    ) async throws -> StagedSnapshot {
        try await removeStaging(of: cluster)
        let bytes: [UInt8] = try await PlainSnapshot.empty(scratch: scratch)
        _ = try await receive(bytes, at: 0, for: cluster)
        let file = SnapshotSource.SentFile(
            name: "the empty snapshot", sha256: Hex.encode(SHA256.hash(bytes)), etcdVersion: etcdVersion,
            revisionBump: bump)
        return try await stage(.sent(file), for: cluster)
    }

    /// Replays a change log onto the staged backup; see `MemberHost.replay`.
    package func replay(
        _ changes: SnapshotChanges, for cluster: EtcdCluster, progress: @escaping @Sendable (Double) -> Void
    ) async throws -> SnapshotFigures {
        let uid = cluster.metadata.uid
        var holders: [any MemberHost] = []
        for (host, _) in try hosts.placed(cluster) where try await stagedSize(of: uid, on: host) != 0 {
            holders.append(host)
        }
        return try await everywhere(holders) { host, isFirst in
            try await host.replay(changes, for: uid) { if isFirst { progress($0) } }
        }
    }

    /// Does the same on several hosts at the same time, and returns the result of the first one.
    private func everywhere<Result: Sendable>(
        _ places: [any MemberHost],
        _ work: @escaping @Sendable (any MemberHost, _ isFirst: Bool) async throws -> Result
    ) async throws -> Result {
        let first = places.first ?? hosts.own
        return try await withThrowingTaskGroup(of: Void.self) { group in
            for host in places.dropFirst() { group.addTask { _ = try await work(host, false) } }
            let result = try await work(first, true)
            try await group.waitForAll()
            return result
        }
    }

    /// Sends the staged snapshot of a cluster to a host that has none.
    ///
    /// - Throws: `ArchiveError` if the sent bytes differ from the snapshot.
    private func passOn(to host: any MemberHost, for cluster: EtcdCluster) async throws {
        let uid = cluster.metadata.uid
        guard try await stagedSize(of: uid, on: host) == 0 else { return }
        for origin in hosts.all(for: cluster) where origin.name != host.name {
            // A host that does not answer may have the snapshot, but another one can too.
            guard let size = try await hosts.reach(origin.name, { try await stagedSize(of: uid, on: $0) }), size > 0
            else { continue }
            try await host.removeStaged(for: uid)
            let digest = try await send(stagedOf: uid, size: size, from: origin, to: host)
            let file: SnapshotSource.SentFile = SnapshotSource.SentFile(
                name: "the snapshot from \(origin.name)", sha256: digest,
                etcdVersion: cluster.plannedMembers.first?.settings?.version ?? "", revisionBump: 0)
            _ = try await host.stage(.sent(file), for: uid) { _, _ in }
            return
        }
    }

    /// Raises the revision of the snapshot of a member, which only one host has, and fits it into the quota.
    package func raiseStaged(
        of cluster: EtcdCluster, by bump: Int64, etcdVersion: String, on holder: (any MemberHost)? = nil
    )
        async throws -> SnapshotFigures
    {
        let uid = cluster.metadata.uid
        for host in try holder.map({ [$0] }) ?? hosts.placed(cluster).map(\.host) + [hosts.own] {
            let size: Int64 = try await stagedSize(of: uid, on: host)
            guard size > 0 else { continue }
            var file = SnapshotSource.SentFile(
                name: "the snapshot", sha256: try await send(stagedOf: uid, size: size, from: host, to: host),
                etcdVersion: etcdVersion, revisionBump: bump)
            file.quota = cluster.restoredQuota.size
            if let figures = try await host.stage(.sent(file), for: uid, progress: { _, _ in }).bumped {
                return figures
            }
        }
        throw ArchiveError(.stalled, "the snapshot", "it was removed before its revision was raised")
    }

    /// Sends the staged snapshot of one host to a host, as a client sends a file; returns its SHA-256.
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

    /// The size of the staged snapshot on a host; 0 if there is none.
    private func stagedSize(of cluster: String, on host: any MemberHost) async throws -> Int64 {
        try await host.staged(for: cluster, from: 0, limit: 0).size
    }

    /// Removes the staged snapshot from all hosts, or from all but one.
    ///
    /// A host would use an older snapshot that a former leader has sent to it.
    func removeStaging(of cluster: EtcdCluster, besides other: (any MemberHost)? = nil) async throws {
        for host in hosts.all(for: cluster) where host.name != other?.name {
            try await hosts.reach(host.name) { try await $0.removeStaged(for: cluster.metadata.uid) }
        }
    }

    // MARK: The members' data

    /// Requires enough disk space for a restore: for a copy of the backup, and for each member's database and etcd's
    /// own files.
    ///
    /// Members whose host does not answer get another one, which has enough.
    package func requireRoom(for cluster: EtcdCluster, backupSize: Int, isReplayed: Bool) async throws {
        for (name, members) in cluster.plannedMembers.byHost {
            let needed =
                backupSize * (members.count + (isReplayed ? 2 : 1)) + members.count * FileSystemSpace.memberOverhead
            guard let space = try await hosts.reach(name, { try await $0.space() }) else { continue }
            guard space.available >= needed else {
                throw NodeError.insufficientSpace(
                    directory: space.directory, available: space.available, needed: needed)
            }
        }
    }

    /// Checks that each host of a cluster answers and has its version of etcd.
    ///
    /// - Throws: `AccessProblem` if etcd is missing on a host.
    package func requireEtcd(for cluster: EtcdCluster) async throws {
        let version = try await hosts.version(for: cluster)
        for (host, _) in try hosts.placed(cluster) { _ = try await hosts.version(version, on: host) }
    }

    /// Creates every member's data from the staged snapshot, and verifies it.
    ///
    /// - Throws: `AccessProblem` if etcd is missing; `NodeError`; `ArchiveError` if the data differs.
    package func createData(
        of cluster: EtcdCluster, matching figures: DataFigures,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws {
        try await requireEtcd(for: cluster)
        let finished = FinishedMembers()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (host, members) in try hosts.placed(cluster) {
                let specs = members.map { processes.spec(of: $0, in: cluster) }
                group.addTask {
                    try await passOn(to: host, for: cluster)
                    try await host.createData(of: specs, matching: figures) { count in
                        progress(finished.note(count, on: host.name))
                    }
                }
            }
            try await group.waitForAll()
        }
    }

    /// Verifies the data of a stopped member; see `MemberHost.verifyData`.
    package func verifyData(
        of member: MemberStatus, in cluster: EtcdCluster, matching figures: DataFigures
    ) async throws {
        try await hosts.host(of: member).verifyData(of: cluster.identity(of: member), matching: figures)
    }
}

extension EtcdCluster {
    /// The quota with which the members of a restored cluster start.
    package var restoredQuota: DatabaseQuota { appliedSpec.storage.quota.map(DatabaseQuota.init) ?? .standard }
}

/// How many members of a cluster have their data, on all its hosts.
private final class FinishedMembers: Sendable {
    private let counts: Mutex<[String: Int]> = Mutex([:])

    /// Notes the number on one host, and returns that on all of them.
    func note(_ count: Int, on host: String) -> Int {
        counts.withLock { counts in
            counts[host] = count
            return counts.values.reduce(0, +)
        }
    }
}

import Archive
import Model
import Nodes
import Observers
import Plans
import Synchronization

/// How many members of a cluster have their data, on all its machines.
private final class FinishedMembers: Sendable {
    private let counts = Mutex<[String: Int]>([:])

    /// Notes the number on one machine, and returns that on all of them.
    func note(_ count: Int, on machine: String) -> Int {
        counts.withLock { counts in
            counts[machine] = count
            return counts.values.reduce(0, +)
        }
    }
}

extension LocalProvider {
    /// The maximum size of a request to a member while a migration fills it, in bytes.
    static let fencedRequestSize = 64 << 20

    /// Plans private client URLs for the members until they are verified; no client knows these ports.
    ///
    /// - Throws: `AccessProblem` if no ports are free.
    func planFence(of cluster: EtcdCluster) async throws -> [String: String] {
        var fence: [String: String] = [:]
        for (host, members) in try placed(cluster) {
            let ports = try await allocate(members.count, on: host)
            for (member, port) in zip(members, ports) {
                fence[member.name] = "\(member.usesTLS ? "https" : "http")://\(host.address):\(port)"
            }
        }
        return fence
    }

    /// Releases the ports of the private client URLs; a machine that does not answer reserves its own until its next
    /// start.
    func release(fence: [String: String], of cluster: EtcdCluster) async throws {
        for (name, members) in byMachine(cluster.plannedMembers) {
            let ports = members.compactMap { fence[$0.name]?.split(separator: ":").last.flatMap { Int($0) } }
            try await reach(name) { try await $0.releasePorts(ports) }
        }
    }

    /// Requires enough disk space for a restore: for a copy of the backup, and for each member's database and etcd's
    /// own files.
    ///
    /// Members whose machine does not answer get another one, which has enough.
    func requireRoom(for cluster: EtcdCluster, backupSize: Int, isReplayed: Bool) async throws {
        for (name, members) in byMachine(cluster.plannedMembers) {
            let needed =
                backupSize * (members.count + (isReplayed ? 2 : 1)) + members.count * FileSystemSpace.memberOverhead
            guard let space = try await reach(name, { try await $0.space() }) else { continue }
            guard space.available >= needed else {
                throw NodeError.insufficientSpace(
                    directory: space.directory, available: space.available, needed: needed)
            }
        }
    }

    // MARK: The members' data

    /// Checks that the members of a cluster can be created from a snapshot.
    ///
    /// - Throws: `AccessProblem` or `NodeError` if etcd or its tool is missing on a machine.
    func requireRestoreTool(for cluster: EtcdCluster) async throws {
        let version = try await version(for: cluster)
        for (host, _) in try placed(cluster) { try await host.requireRestoreTool(for: version) }
    }

    /// Creates every member's data from the staged snapshot, and verifies it.
    ///
    /// - Throws: `AccessProblem` or `NodeError` if etcd or its tool is missing; `ArchiveError` if the data differs.
    func createData(
        of cluster: EtcdCluster, matching figures: RestoredDatabase.Figures,
        progress: @escaping @Sendable (Int) -> Void
    ) async throws {
        try await requireRestoreTool(for: cluster)
        let finished = FinishedMembers()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (host, members) in try placed(cluster) {
                let specs = members.map { spec(of: $0, in: cluster) }
                group.addTask {
                    try await self.passOn(to: host, for: cluster)
                    try await host.createData(of: specs, matching: figures) { count in
                        progress(finished.note(count, on: host.name))
                    }
                }
            }
            try await group.waitForAll()
        }
    }

    /// Verifies the data of a stopped member; see `MemberHost.verifyData`.
    func verifyData(
        of member: MemberStatus, in cluster: EtcdCluster, matching figures: RestoredDatabase.Figures
    ) async throws {
        try await host(of: member).verifyData(of: identity(of: member, in: cluster), matching: figures)
    }

    /// Quarantines the members' data, which is a copy of a migration's source, so that they can be created again.
    func quarantineData(_ cluster: EtcdCluster, reason: String, _ copy: Quarantine.Copy) async throws {
        try await stop(cluster)
        for member in cluster.plannedMembers {
            try await host(of: member).quarantine(
                identity(of: member, in: cluster), reason: reason, copy: copy, record: nil)
        }
    }

    /// Starts every member that is not running, at its private client URL, on all machines that answer.
    ///
    /// The member advertises only this URL and does not compact by itself. One that cannot be started does not stop the
    /// others from starting.
    ///
    /// - Throws: The first error.
    func runFenced(_ cluster: EtcdCluster, _ fence: [String: String]) async throws {
        try await reserve(cluster)
        var problem: (any Error)?
        for member in cluster.plannedMembers {
            var spec = spec(of: member, in: cluster)
            guard let url = fence[member.name] else { continue }
            spec.clientURL = url
            spec.extraArguments = spec.extraArguments.filter { !$0.key.hasPrefix("auto-compaction") }
            if cluster.spec.restore?.migrationRef != nil {
                // One processor and requests in order double the speed of a replay. A replayed revision contains
                // conditions, so its request is larger than the original one.
                spec.processors = 1
                spec.extraArguments["max-request-bytes"] = "\(Self.fencedRequestSize)"
                spec.extraArguments["max-txn-ops"] = "100000"
            }
            do {
                let host = try host(of: member)
                try await reach(host.name) { [spec] in try await start(spec, on: $0) }
            } catch  where !(error is CancellationError) {
                problem = problem ?? error
            }
        }
        if let problem { throw problem }
    }
}

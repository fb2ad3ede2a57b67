import Model

@testable import Plans

/// The members of a source or a destination that served when a job looked for them.
///
/// The job keeps their addresses, so it loses members that restart at other ones.
struct MigrationEnd {
    let record: EtcdCluster
    let raft: Raft
    private let urls: [String]
    private let world: World

    /// - Throws: `MigrationFailure`, with the reasons of `MigrationEnds`.
    init(_ record: EtcdCluster?, _ controller: ControllerModel) throws {
        guard let record else { throw MigrationFailure("ClusterMissing", "the cluster has no record", .again) }
        let world = controller.world
        let known = record.spec.endpoints + record.status.members.map(record.status.address)
        let serving = known.filter { world.listener(at: $0)?.serves ?? false }
        guard let raft = serving.first.flatMap(world.listener)?.data?.raft else { throw Self.silence(of: record) }
        guard controller.connections.client(of: record).isLoggedIn(by: raft.state.keys.users) else {
            throw MigrationFailure("UserMissing", "\(record.metadata.name) rejects the password", .again)
        }
        (self.record, self.raft, self.world, urls) = (record, raft, world, serving)
    }

    private static func silence(of record: EtcdCluster) -> MigrationFailure {
        MigrationFailure("ClusterUnavailable", "no member of \(record.metadata.name) serves", .again)
    }

    var serves: Bool {
        urls.contains { world.listener(at: $0).map { $0.serves && $0.data?.raft === raft } ?? false }
    }

    /// Whether all voting members served.
    var isWhole: Bool { urls.count >= raft.voters.count }

    /// The cluster, for one request.
    @discardableResult
    func reach() throws -> Raft {
        guard serves else { throw Self.silence(of: record) }
        return raft
    }

    func keys() throws -> Keyspace { try reach().state.keys }
}

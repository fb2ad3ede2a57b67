import Model

/// The authentication of etcd, of whose users only root is modelled.
struct Users: Equatable {
    var isEnabled = false
    /// Nil if root does not exist.
    var rootPassword: String?

    /// Without authentication, etcd accepts any password and none.
    func accept(_ password: String?) -> Bool { !isEnabled || password == rootPassword }
}

/// The keys of a cluster at one moment, as far as clients can notice a difference.
struct Keyspace: Equatable {
    /// The writes that it contains, in their order; no two writes of a life have the same number.
    var writes: [Int] = []
    var revision: Int64 = 1
    /// A client that asks for an earlier revision is made to read everything again.
    var compactRevision: Int64 = 0
    /// They are in the same database, so a snapshot has them; a change of them has no revision.
    var users = Users()

    /// Whether it contains all writes of an earlier state.
    func continues(_ earlier: Keyspace) -> Bool {
        guard let last = earlier.writes.last else { return true }
        return writes.count >= earlier.writes.count && writes[earlier.writes.count - 1] == last
    }

    /// How many writes of another state it lacks.
    func lacks(_ other: Keyspace) -> Int { other.writes.count - zip(writes, other.writes).count { $0 == $1 } }

    /// The same keys at a higher revision, before which everything is compacted.
    func raised(by amount: Int64) -> Keyspace {
        guard amount > 0 else { return self }
        return Keyspace(writes: writes, revision: revision + amount, compactRevision: revision + amount, users: users)
    }
}

/// One etcd cluster: what its quorum has committed.
///
/// Raft itself is trusted. A majority that is connected has the whole log at once, and elects a leader at once; a member
/// that is away keeps the state that it had.
final class Raft {
    /// An entry of the member list.
    struct Member: Equatable {
        let id: MemberID
        /// Empty until the member has started for the first time.
        var name: String
        var peerURL: String
        var clientURL = ""
        var isLearner = false
    }

    /// What the log has made of the cluster up to an index.
    struct State {
        var index: UInt64 = 1
        var members: [Member]
        var keys = Keyspace()
        var alarms: [RaisedAlarm] = []
        /// The bytes of the database that are in use.
        var inUse: Int64 = 1 << 20
        /// The release line of a downgrade that is enabled.
        var downgrade: EtcdVersion?
    }

    /// Why etcd rejects a change of the member list for a moment.
    struct NotYet: Error, CustomStringConvertible { let description: String }

    let id: ClusterID
    /// What decides the cluster ID: members with the same token and the same peers belong together.
    let origin: [String]
    /// The name of the record for which it was formed.
    let cluster: String
    var state: State
    /// The members that have had data, which must never take part again without it.
    var started: Set<MemberID> = []
    /// How much of the log the leader has sent to each member.
    var copied: [MemberID: UInt64] = [:]
    /// 0 without a quorum.
    var leader: MemberID = 0
    var term: UInt64 = 1
    /// The release line of the cluster, which follows the oldest member once all of them run.
    var line = EtcdVersion(0, 0, 0)
    /// Whether the cluster has had the version 3.6, from which a downgrade leads back.
    var hasRun36 = false
    /// When the version of such a cluster changes next.
    var conversionTime: Timestamp?
    /// The homes whose processes take part now.
    var connected: [Home] = []

    init(id: ClusterID, origin: [String], cluster: String, members: [Member]) {
        (self.id, self.origin, self.cluster, state) = (id, origin, cluster, State(members: members))
    }

    var voters: [Member] { state.members.filter { !$0.isLearner } }
    var hasQuorum: Bool { leader != 0 }

    subscript(id: MemberID) -> Member? { state.members.first { $0.id == id } }

    /// The home of a member that takes part now.
    func home(of id: MemberID) -> Home? { connected.first { $0.data?.id == id } }

    /// Whether more than half of these members take part.
    func isQuorum(among voters: [Member], without absent: MemberID = 0) -> Bool {
        voters.count { $0.id != absent && home(of: $0.id) != nil } * 2 > voters.count
    }

    /// When an alarm last rejected the write of a client.
    var lastRejection: Timestamp?

    /// Commits one entry.
    func commit(_ change: (inout State) -> Void) {
        change(&state)
        state.index += 1
        for home in connected {
            home.data?.state = state
            copied[home.data?.id ?? 0] = state.index
        }
    }

    func update(_ id: MemberID, _ change: (inout Member) -> Void) {
        guard let index = state.members.firstIndex(where: { $0.id == id }) else { return }
        commit { change(&$0.members[index]) }
    }

    /// Enables a downgrade to a minor version, or cancels it for nil.
    func downgrade(to version: String?) throws {
        let target = version.flatMap { EtcdVersion("\($0).0") }
        if let target, target.minor != line.minor - 1 { throw ModelError("invalid downgrade target version") }
        commit { $0.downgrade = target }
    }

    // MARK: Changes of the member list

    /// How long members must have been connected before etcd counts on them.
    private static let healthInterval = Duration.seconds(5)

    private func isSteady(_ member: Member, at now: Timestamp) -> Bool {
        guard let since = home(of: member.id)?.process?.connectedSince else { return false }
        return member.id == leader || now - since >= Self.healthInterval
    }

    func addLearner(_ id: MemberID, at peerURL: String, now: Timestamp) throws {
        guard voters.allSatisfy({ isSteady($0, at: now) }) else { throw NotYet(description: "unhealthy cluster") }
        if state.members.contains(where: \.isLearner) { throw ModelError("too many learner members in cluster") }
        if state.members.contains(where: { $0.peerURL == peerURL }) { throw ModelError("Peer URLs already exists") }
        commit { $0.members.append(Member(id: id, name: "", peerURL: peerURL, isLearner: true)) }
    }

    /// The leader knows only how much of the log a learner has, not whether it still runs.
    func promote(_ id: MemberID, hasIndex index: UInt64) throws {
        guard self[id]?.isLearner ?? false else { throw ModelError("can only promote a learner member") }
        guard index * 10 >= state.index * 9 else { throw NotYet(description: "the learner is not in sync with leader") }
        update(id) { $0.isLearner = false }
    }

    /// A member that is away can always be removed.
    func remove(_ id: MemberID, now: Timestamp) throws {
        guard let member = self[id] else { throw ModelError("member not found") }
        if !member.isLearner, home(of: id) != nil {
            let steady = voters.count { isSteady($0, at: now) }
            guard steady - 1 >= 1 + (voters.count - 1) / 2 else { throw NotYet(description: "unhealthy cluster") }
        }
        commit { $0.members.removeAll { $0.id == id } }
    }
}

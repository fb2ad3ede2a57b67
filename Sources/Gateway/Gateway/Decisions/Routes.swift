import Model

/// What the gateway knows about a member.
struct MemberView: Equatable {
    enum Health: Equatable {
        /// It has no connection, or it must not be used.
        case down
        /// It is connected, but its status is overdue.
        case slow
        case up
    }

    var health: Health = .down
    /// Its ID; `noMember` if it has never reported its status.
    var id: MemberID = .noMember
    /// The ID of its leader; `noMember` if it has none, or if the gateway may not read its status.
    var leader: MemberID = .noMember
    var term: UInt64 = 0
    var hasLeader: Bool = false
    var isDrained: Bool = false
    /// When it last answered with a leader.
    var servedAt: Int64 = 0

    /// Whether it can serve every call.
    var serves: Bool { health == .up && hasLeader }
}

/// Decides which member gets a call.
struct Routes: Equatable {
    /// How long calls wait for an election after the leader was lost, in nanoseconds.
    ///
    /// Followers name a dead leader until their election timeout, and what they forward to it is lost. After this
    /// time, the leader is probably alive and only the gateway cannot reach it.
    static let electionTime: Int64 = 3 * .second

    /// The leader, if it answers.
    private(set) var leader: Int?
    /// The member for calls that need a leader: the leader, else a follower that forwards them.
    private(set) var primary: Int?
    /// The followers that serve.
    private(set) var followers: [Int] = []
    /// A member that answers, even without a leader.
    private(set) var reachable: Int?
    /// Whether members answer, but none of them has had a leader for the time of an election.
    private(set) var isLeaderless: Bool = false

    /// Creates routes that lead nowhere.
    init() {}

    /// Finds the routes to these members.
    init(_ members: [MemberView], now: Int64) {
        let serving = members.indices.filter { members[$0].serves }
        // A leader that was cut off keeps its role for a while, but in a lower term.
        let term = serving.map { members[$0].term }.max() ?? 0
        let current = serving.filter { members[$0].term == term || members[$0].id == .noMember }
        leader = current.first { members[$0].id != .noMember && members[$0].id == members[$0].leader }
        followers = current.filter { index in
            let follower = members[index]
            let awaitsElection = members.contains {
                $0.id != .noMember && $0.id == follower.leader && !$0.serves && now - $0.servedAt < Self.electionTime
            }
            return index != leader && !follower.isDrained && !awaitsElection
        }
        let usable = members.indices.filter { !members[$0].isDrained }
        let slow = usable.filter { members[$0].health == .slow }
        if let leader, !members[leader].isDrained {
            primary = leader
        } else {
            // If all members are overloaded, calls wait at a member as they would without a gateway.
            let isAnyUp = usable.contains { members[$0].health == .up }
            primary = followers.first ?? (isAnyUp ? nil : slow.first { members[$0].hasLeader })
        }
        reachable = primary ?? usable.first { members[$0].health == .up } ?? slow.first
        isLeaderless =
            primary == nil && reachable != nil && members.allSatisfy { now - $0.servedAt >= Self.electionTime }
    }

    /// The member for the removal of the member at a position; nil if the call must wait.
    ///
    /// A member that removes itself can stop before it answers, so another one gets the call if any serves.
    func member(removing leaving: Int) -> Int? {
        primary == leaving ? followers.first { $0 != leaving } ?? primary : primary
    }

    /// The member for a call; nil if the call must wait.
    ///
    /// - Parameters:
    ///   - kind: What the call does.
    ///   - routing: The setting of the gateway.
    ///   - turn: A number that rises with each call, and so spreads calls over the followers.
    /// - Returns: The position of the member.
    func member(for kind: CallKind, routing: GatewayRouting, turn: Int) -> Int? {
        if routing == .balanced, kind == .range || kind == .watch, !followers.isEmpty {
            return followers[turn % followers.count]
        }
        if let primary { return primary }
        return kind == .inspection || (kind.worksWithoutLeader && isLeaderless) ? reachable : nil
    }
}

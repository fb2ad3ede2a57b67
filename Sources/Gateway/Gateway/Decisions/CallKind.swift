import Model
import Traffic

/// What a call does, as far as routing, holding and repeating depend on it.
enum CallKind: CaseIterable {
    /// A linearizable range, or a transaction of ranges. Every member with a leader gives the same answer.
    case range
    /// A serializable range. A follower may lack the client's own write, so it goes to the leader if there is one.
    case serializableRange
    /// Another call that changes nothing and needs a leader.
    case read
    /// A call that changes no data but passes through raft, such as a login; a change of the leader can drop it.
    case proposal
    /// A call that a member answers from its own state, also without a leader.
    case inspection
    /// A call that may change something.
    case write
    /// Lock and Campaign, which write and then wait without end.
    case blockingWrite
    /// A stream of answers without end that cannot move.
    case observation
    case watch
    /// Another stream that can move: keep-alives, or the leaders of an election.
    case stream

    /// The kind of a call.
    ///
    /// - Parameters:
    ///   - method: The method of the call.
    ///   - isWrite: Whether its request may change something.
    ///   - isSerializable: Whether its request has only serializable ranges.
    init(_ method: EtcdMethod, isWrite: Bool, isSerializable: Bool) {
        switch method {
        case .watch: self = .watch
        case .leaseKeepAlive, .observe: self = .stream
        case .lock, .campaign: self = .blockingWrite
        case .healthWatch: self = .observation
        // A login changes no key, and clients need one to read during a hold.
        case .authenticate: self = .proposal
        case .status, .memberList, .hash, .hashKV, .snapshot, .healthCheck: self = .inspection
        case _ where isWrite: self = .write
        case .range, .rangeStream, .txn: self = isSerializable ? .serializableRange : .range
        default: self = method == .alarm || method.verb == .auth ? .proposal : .read
        }
    }

    /// Whether a hold stops the call, and whether a second attempt could change something twice.
    var isWrite: Bool { self == .write || self == .blockingWrite }

    /// Whether the call passes through raft.
    var isProposal: Bool { isWrite || self == .proposal }

    /// Whether the gateway can move the call to another member after its answer has begun.
    var isStream: Bool { self == .watch || self == .stream }

    /// Whether a member without a leader can serve the call.
    var worksWithoutLeader: Bool { self == .serializableRange || self == .inspection || self == .watch }
}

import Model

/// The hold and the drain of an instance: which calls must wait, and how orders change that.
struct Pauses: Equatable {
    /// How long a hold or a drain lasts if its order names no duration.
    static let usualDuration: Duration = .seconds(60)

    /// A hold or a drain.
    struct Pause: Equatable {
        var id: String
        /// Never `complete`, which depends on the calls under way.
        var phase: GatewayPause.Phase = .beginning
        var end: Int64 = .max

        var isActive: Bool { phase == .beginning || phase == .sealed }
    }

    private(set) var hold: Pause?
    private(set) var drain: Pause?
    private var members: [String] = []
    private var drainHoldsWrites: Bool = false
    /// The last holds that have ended, so that a late order cannot begin one again.
    private var ended: [String] = []

    /// Creates the state of a process that starts, with the seal that it has stored.
    init(seal: String?) { hold = seal.map { Pause(id: $0, phase: .sealed) } }

    /// Whether all calls wait.
    var isSealed: Bool { hold?.phase == .sealed }
    /// Whether a cut-over lets writes wait.
    var isHolding: Bool { hold?.isActive == true }
    var isDraining: Bool { drain?.isActive == true }
    /// Whether a drain lets everything wait that passes through raft, because the leader changes.
    var holdsProposals: Bool { isDraining && drainHoldsWrites }
    /// The names of the members that get no calls.
    var drained: [String] { isDraining ? members : [] }

    /// Whether a call of this kind must wait.
    func stops(_ kind: CallKind) -> Bool {
        isSealed || (kind.isWrite && isHolding) || (kind.isProposal && holdsProposals)
    }

    /// Begins a drain, in place of any other.
    mutating func beginDrain(_ order: GatewayOrder, now: Int64) {
        drain = Pause(id: order.id, end: now + (order.duration ?? Self.usualDuration).clampedNanoseconds)
        (members, drainHoldsWrites) = (order.members, order.holdsWrites)
    }

    /// Begins a hold; returns the reason if it cannot.
    mutating func beginHold(_ order: GatewayOrder, now: Int64) -> String? {
        guard hold?.id != order.id else { return nil }
        if let hold, isSealed { return "the hold \"\(hold.id)\" is sealed and waits for the controller's decision" }
        guard !ended.contains(order.id) else { return "the hold \"\(order.id)\" has ended" }
        if let hold { ended = ended.suffix(63) + [hold.id] }
        hold = Pause(id: order.id, end: now + (order.duration ?? Self.usualDuration).clampedNanoseconds)
        return nil
    }

    /// Seals a hold; returns the reason if it cannot.
    mutating func seal(_ id: String) -> String? {
        guard hold?.id == id else { return "the instance does not know the hold \"\(id)\"; it may have restarted" }
        guard isHolding else { return "the hold \"\(id)\" has ended" }
        hold = Pause(id: id, phase: .sealed)
        return nil
    }

    /// Ends the hold or the drain with this name.
    mutating func release(_ id: String) {
        if hold?.id == id, isHolding { hold?.phase = .released }
        if drain?.id == id, isDraining { drain?.phase = .released }
        // The release may have overtaken its hold.
        if hold?.id != id, drain?.id != id, !ended.contains(id) { ended = ended.suffix(63) + [id] }
    }

    /// Ends both, because the gateway has another cluster.
    mutating func releaseAll() {
        if isHolding { hold?.phase = .released }
        if isDraining { drain?.phase = .released }
    }

    /// Ends what has had its time; a seal has no end.
    mutating func expire(now: Int64) {
        if let end = hold?.end, isHolding, end <= now { hold?.phase = .expired }
        if let end = drain?.end, isDraining, end <= now { drain?.phase = .expired }
    }
}

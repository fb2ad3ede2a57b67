import Model

/// What a cluster has answered about one lease.
package struct LeaseReading: Sendable {
    let granted: Duration
    let remaining: Duration
    let term: UInt64

    /// Creates a reading; etcd cuts `remaining` to whole seconds, and a frozen cluster counts on below zero.
    package init(granted: Duration, remaining: Duration, term: UInt64) {
        (self.granted, self.remaining, self.term) = (granted, remaining, term)
    }
}

/// What a ``LeaseLedger`` knows of one lease.
///
/// etcd does not report renewals. One shows only in an end that is later than at the last look, in the same raft term.
struct MovedLease: Sendable {
    /// How long a lease is carried beyond its last known end while the former cluster does not answer.
    private static let silence: Duration = .seconds(30)
    /// The time without a renewal after which a holder counts as gone, unless half its time to live is longer.
    static let patience: Duration = .seconds(45)

    let firstSeen: Timestamp
    /// Whether the lease existed when the ledger began, or was copied since.
    var hasMoved: Bool
    /// Whether a client of the former cluster may rely on the lease.
    var isHeld: Bool

    // The former cluster.
    /// Nil while the lease has ended there.
    var nextLook: Timestamp?
    private(set) var granted: Duration?
    /// The lease lives there at least until this time.
    private(set) var earliestEnd: Timestamp?
    /// It ends by this time unless a client renews it; nil if another renewal may have come between.
    var latestEnd: Timestamp?
    private var term: UInt64 = 0
    /// Until when the lease may have been confirmed to a client.
    private var promise: Timestamp
    private var lastLook: Timestamp?
    /// The two looks between which a client last renewed it.
    private var clientRenewal: (after: Timestamp, before: Timestamp)?

    // The serving cluster.
    var missingSince: Timestamp?
    var carriage: (time: Timestamp, life: Duration)?

    init(at now: Timestamp, hasMoved: Bool, isHeld: Bool) {
        (firstSeen, promise, nextLook, self.hasMoved, self.isHeld) = (now, now, now, hasMoved, isHeld)
    }

    /// The time between two readings of a lease, and between two renewals for its holder.
    static func interval(_ life: Duration) -> Duration { min(life / 6, max(.seconds(5), life / 60)) }

    /// When other jobs of a way back renew the lease, because the ledger has failed to.
    var claimEnd: Timestamp? { earliestEnd.flatMap { end in granted.map { end - $0 / 4 } } }

    /// Whether a client has renewed the lease at the former cluster although the serving one lacks it.
    var isSplit: Bool {
        guard hasMoved, let missingSince, let clientRenewal else { return false }
        return clientRenewal.after >= missingSince
    }

    /// Whether a client was seen to renew the lease at the former cluster, and was not seen to stop.
    var hasKnownHolder: Bool { isHeld && clientRenewal != nil }

    /// Whether a holder's renewal can be expected within ``patience``.
    var isShort: Bool { granted ?? carriage?.life ?? .zero <= Self.patience * 2 }

    func isRenewed(at now: Timestamp) -> Bool {
        guard isPromised(at: now), let clientRenewal, let granted else { return false }
        return now - clientRenewal.before < max(Self.patience, granted / 2)
    }

    /// Whether a renewal at the former cluster may still show within ``patience``.
    func isUndecided(at now: Timestamp) -> Bool { isPromised(at: now) && isShort }

    /// Only a look ends a promise in time, because the holder may have renewed the lease since the last one.
    func isPromised(at now: Timestamp) -> Bool {
        isHeld && now < promise + Self.silence + Self.interval(granted ?? .zero)
    }

    /// Whether the copy at the serving cluster must be renewed now, to outlive the promise and `arrivalEnd`.
    func needsCarriage(until arrivalEnd: Timestamp, at now: Timestamp) -> Bool {
        guard let (time, life) = carriage else { return true }
        let needed: Timestamp = max(now, arrivalEnd, isHeld ? promise : now)
        return now - time >= Self.interval(life) && time + life < needed + Self.interval(life) * 2 + .seconds(2)
    }

    /// Takes the answer of the former cluster, which was made at some time of `span`.
    mutating func take(_ reading: LeaseReading?, during span: ClosedRange<Timestamp>, isKept: Bool) {
        let (asked, now): (Timestamp, Timestamp) = (span.lowerBound, span.upperBound)
        // A new leader first knows no lease, and then no end. The next list shows a lease that is gone.
        guard let reading, reading.remaining < reading.granted + .seconds(3600) else {
            nextLook = now + .milliseconds(500)
            return
        }
        granted = reading.granted
        guard reading.remaining >= .zero else { return noteEnd() }
        let earliest: Timestamp = asked + (reading.remaining > .zero ? reading.remaining : .seconds(-1))
        let latest: Timestamp = now + reading.remaining + .seconds(1)
        let known: Timestamp? = term == reading.term ? latestEnd : nil
        // The clocks of two machines drift.
        let isRenewed: Bool = known.map { earliest > $0 + reading.granted / 1000 } ?? false
        if isRenewed { (isHeld, clientRenewal) = (true, (lastLook ?? asked, now)) }
        if isRenewed || known == nil {
            // A renewal by the controller hides one of a client in the same second, so the next one is waited for.
            promise = latest + (isKept ? min(reading.granted / 2, .seconds(60)) : .zero)
            latestEnd = latest
        }
        if isKept, asked > promise { isHeld = false }
        earliestEnd = max(earliest, earliestEnd ?? earliest)
        (term, lastLook, nextLook) = (reading.term, asked, now + Self.interval(reading.granted))
    }

    /// Notes that the controller has renewed the lease at the former cluster.
    mutating func noteKeeping(for life: Duration, during span: ClosedRange<Timestamp>, isWatched: Bool) {
        (earliestEnd, latestEnd) = (span.lowerBound + life, isWatched ? span.upperBound + life : nil)
    }

    /// Notes that the former cluster confirms no renewal any more.
    mutating func noteEnd() { (isHeld, nextLook, earliestEnd, latestEnd) = (false, nil, nil, nil) }
}

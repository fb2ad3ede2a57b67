/// What the limiter decides about a request.
public enum LimitVerdict {
    /// The request can be sent; the ticket must be given back when its call ends.
    case pass(LimitTicket)
    /// The request waits until `TrafficLimiter.poll` releases it.
    case wait
    /// The call ends with `ResourceExhausted` and `etcdserver: too many requests`.
    case reject
}

/// The end of a request's wait.
public struct LimitRelease {
    public let call: UInt64
    /// Whether it passes or is rejected; never `wait`.
    public let verdict: LimitVerdict
    /// How long it waited, in nanoseconds.
    public let waited: Int64
}

/// What a running request has taken from the limiter.
public struct LimitTicket {
    /// What a request has taken from the rules of one mode.
    struct Charge {
        var bucket: LimitBucket?
        /// The bytes that were charged for the answer before it was known.
        var advance: Int = 0
        /// The rule that applies if the unknown range turns out to be large, and the key of its bucket.
        var suspect: LimitRule?
        var suspectKey: UInt64 = 0
        /// Whether the request was limited by that rule in advance.
        var isPresumed: Bool = false
    }

    var serial: UInt64 = 0
    var start: Int64 = 0
    var client: UInt64 = 0
    /// The name under which the answer is remembered; nil if no rule needs it.
    var subject: AnswerCosts.Subject?
    var enforced: Charge = Charge()
    var observed: Charge = Charge()
}

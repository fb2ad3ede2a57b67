import Model

/// Something that acts by itself as time passes.
protocol Activity: AnyObject {
    /// When it next has something to do; nil if only others cause that.
    var nextEvent: Timestamp? { get }
    /// How its part of the world differs from what was asked for; nil if it does not.
    var gap: String? { get }

    /// Does what is due; it is called in every step.
    func work()
}

extension Activity {
    var nextEvent: Timestamp? { nil }
    var gap: String? { nil }
}

/// The earlier of two times, of which nil is never.
func earlier(_ first: Timestamp?, _ second: Timestamp?) -> Timestamp? {
    guard let first, let second else { return first ?? second }
    return min(first, second)
}

/// How long calls of Lodestone have held one member.
///
/// Each call counts from its request to its answer, so the figures are upper bounds.
public struct HeldTime: Sendable, Equatable {
    /// The names of the figures in the evidence of a consistency inspection.
    public static let totalFigure: String = "held"
    public static let longestFigure: String = "longestHold"

    public private(set) var total: Duration = .zero
    public private(set) var longest: Duration = .zero

    public init() {}

    public mutating func add(_ duration: Duration) {
        total += duration
        longest = max(longest, duration)
    }
}

public import Model

/// A point in time to restore a cluster to: a revision, a time, or the latest state.
public enum PointInTime: Sendable, Hashable, CustomStringConvertible {
    case revision(Int64)
    /// The state at a time of the controller's clock.
    case time(Timestamp)
    /// The latest recorded state.
    case latest

    /// The point in time as messages name it.
    public var description: String {
        switch self {
        case .revision(let revision): "revision \(revision)"
        case .time(let time): "\(time)"
        case .latest: "the latest revision"
        }
    }
}

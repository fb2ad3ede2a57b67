/// A change that the controller made to a cluster, which may explain a change of its figures.
public struct TrendMark: Structure {
    public var time: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var end: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var cause: String = ""
    /// What was changed first.
    public var message: String = ""

    public init() {}

    public init(_ cause: String, _ message: String, at time: Timestamp, until end: Timestamp? = nil) {
        (self.time, self.end, self.cause, self.message) = (time, end ?? time, cause, message)
    }

    public static let fields: [Field<TrendMark>] = [
        Field("time", \.time, "When the change began."),
        Field("end", \.end, "When the controller last worked on the change."),
        Field("cause", \.cause, "What the change was made for, such as Version, Size, Repair or Restore."),
        Field("message", \.message, "What was changed first."),
    ]
}

/// How far a learner is behind the voting members.
public struct LearnerLag: Structure {
    /// The committed entries of the raft log that it has not applied; nil if that is unknown.
    public var entries: Int64?
    /// The revisions that it lacks; nil if that is unknown.
    public var revisions: Int64?
    public var syncedTime: Timestamp?
    /// A committed raft index that it has not reached yet.
    public var awaitedIndex: Int64?
    public var awaitedTime: Timestamp?

    /// Creates an unknown lag.
    public init() {}

    public static let fields: [Field<LearnerLag>] = [
        Field("entries", \.entries, "The committed raft entries that the learner has not applied; missing if unknown."),
        Field("revisions", \.revisions, "The revisions that the learner lacks; missing if unknown."),
        Field("syncedTime", \.syncedTime, "The time up to which the learner is known to have every write."),
        Field("awaitedIndex", \.awaitedIndex, "A committed raft index that the learner has not reached yet."),
        Field("awaitedTime", \.awaitedTime, "When the voting members had that index."),
    ]
}

/// The keys in which the data of one member differs from another member at the same revision.
public struct DataDifference: Structure {
    public var comparedWith = ""
    public var revision: Int64 = 0
    public var count: Int64 = 0
    /// The first of these keys.
    public var keys: [DifferingKey] = []

    /// The number of keys that a record lists.
    public static let mostKeys = 1000

    public init() {}

    public static let fields: [Field<DataDifference>] = [
        Field("comparedWith", \.comparedWith, "The member that this one is compared with."),
        Field("revision", \.revision, "The revision at which both were read."),
        Field("count", \.count, "The number of keys that differ."),
        Field("keys", \.keys, "The first 1000 of these keys; values are never shown."),
    ]
}

/// A key that is not the same on two members.
public struct DifferingKey: Structure {
    /// How the key of this member differs from the other one.
    public enum Difference: String, Choice {
        /// Only the other member has the key.
        case missing = "Missing"
        /// Only this member has the key.
        case extra = "Extra"
        /// Both have the key, with different values.
        case changed = "Changed"
        /// The newest values are equal, but revisions or older versions differ.
        case history = "History"
    }

    /// The name as text; bytes that are not text are written as `\xNN`.
    public var key = ""
    public var difference = Difference.changed
    /// The revision of the last write on this member; nil if the key is missing here.
    public var revision: Int64?
    /// The revision of the last write on the other member; nil if the key is missing there.
    public var otherRevision: Int64?

    public init() {}

    public static let fields: [Field<DifferingKey>] = [
        Field("key", \.key, #"The name as text; bytes that are not text are written as \xNN."#),
        Field("difference", \.difference, "How the key differs: Missing, Extra, Changed or History."),
        Field("revision", \.revision, "The revision of the last write on this member."),
        Field("otherRevision", \.otherRevision, "The revision of the last write on the other member."),
    ]
}

/// Revisions and times that a storage restores without a gap.
public struct RestoreSpan: Structure {
    /// The name in the storage of the oldest backup from which the span is restored.
    public var backup: String = ""
    public var firstRevision: Int64 = 0
    public var lastRevision: Int64 = 0
    public var from: Timestamp = Timestamp(secondsSinceEpoch: 0)
    public var to: Timestamp = Timestamp(secondsSinceEpoch: 0)

    public init() {}

    public static let fields: [Field<RestoreSpan>] = [
        Field("backup", \.backup, "The oldest backup from which the span is restored, by its name in the storage."),
        Field("firstRevision", \.firstRevision, "The first revision."),
        Field("lastRevision", \.lastRevision, "The last revision."),
        Field("from", \.from, "The first time that a restore accepts."),
        Field("to", \.to, "The last time that a restore accepts; if it is before `from`, only revisions are accepted."),
    ]

    /// Whether a restore accepts any time in it.
    package var hasTimes: Bool { from <= to }
}

/// Why something cannot be restored.
public enum GapCause: String, Choice {
    /// The storage had the object, and does not list it any more.
    case missing = "Missing"
    /// The stored bytes are wrong.
    case damaged = "Damaged"
    /// The storage lists the object, but does not deliver it.
    case unreadable = "Unreadable"
    /// The object is in an archive class of the storage, from which a user must retrieve it first.
    case archived = "Archived"
    /// No Secret has the key of the object.
    case keyMissing = "KeyMissing"
    /// The backup is from a newer minor version of etcd than the cluster runs, or than any host has.
    case newerVersion = "NewerVersion"
    /// The change log was off, or etcd compacted the changes before they were recorded.
    case notRecorded = "NotRecorded"
    /// Only a member that may have held wrong data has sent it.
    case withdrawn = "Withdrawn"
    /// The changes are stored and their revisions can be restored, but their times are unknown.
    case timesUnknown = "TimesUnknown"

    /// Whether the storage or the keys have lost something.
    package var isHarm: Bool { ![.newerVersion, .notRecorded, .withdrawn, .timesUnknown].contains(self) }

    /// Whether a new object can take the place of the lost one.
    package var isLoss: Bool { self == .missing || self == .damaged }
}

/// What cannot be restored, and why: a gap between two spans, or the stored objects that cause one.
public struct RestoreGap: Structure {
    public var cause: GapCause = .notRecorded
    public var missingVersion: String?
    /// Nil unless the times have passed twice.
    public var isClockSetBack: Bool?
    public var message: String = ""
    /// The name of the backup in the storage; empty if the change log is the cause.
    public var backup: String = ""
    public var afterRevision: Int64 = 0
    public var throughRevision: Int64 = 0
    public var from: Timestamp?
    public var to: Timestamp?
    public var foundTime: Timestamp?

    public init() {}

    package init(_ cause: GapCause, _ message: String, after: Int64 = 0, through: Int64 = 0) {
        (self.cause, self.message, afterRevision, throughRevision) = (cause, message, after, through)
    }

    /// Creates the fault of a backup.
    package init(_ cause: GapCause, _ message: String, ofBackup name: String, revision: Int64) {
        self.init(cause, message, after: revision - 1, through: revision)
        backup = name
    }

    public static let fields: [Field<RestoreGap>] = [
        Field(
            "cause", \.cause,
            "Missing, Damaged, Unreadable, Archived, KeyMissing, NewerVersion, NotRecorded, Withdrawn or TimesUnknown."),
        Field("missingVersion", \.missingVersion, "The backup's version of etcd, if no installed etcd can read it."),
        Field("clockSetBack", \.isClockSetBack, "True if the times are unknown because a clock was set back."),
        Field("message", \.message, "The cause, with the object and the error."),
        Field("backup", \.backup, "The backup, by its name in the storage; empty if the change log is the cause."),
        Field("afterRevision", \.afterRevision, "The revision before the first one that is affected."),
        Field("throughRevision", \.throughRevision, "The last revision that is affected."),
        Field("from", \.from, "The last time before it that can be restored; missing if there is none."),
        Field("to", \.to, "The first time after it that can be restored; missing if there is none."),
        Field("foundTime", \.foundTime, "When a check first found it."),
    ]

    /// Whether it shares a revision with those after one revision, up to and including another.
    package func overlaps(after: Int64, through: Int64) -> Bool { afterRevision < through && after < throughRevision }

    /// Its revisions for people, such as "revisions 5 to 9".
    package var revisionText: String { StorageContents.Segment(after: afterRevision, through: throughRevision).text }
}

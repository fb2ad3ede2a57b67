/// Whose history an entry belongs to: a cluster by its name, or the controller with its machines.
public struct JournalSubject: Sendable, Hashable {
    public var namespace: String
    public var name: String

    /// With an empty name, the subject is the namespace: it has the changes of records that belong to no cluster.
    public init(namespace: String, name: String) {
        self.namespace = namespace
        self.name = name
    }

    public static let controller: JournalSubject = JournalSubject(namespace: "", name: "")
}

/// One addition to the history.
public struct JournalWrite: Sendable, Equatable {
    public enum Entry: Sendable, Equatable {
        /// The cluster exists, with this uid and these labels. Repeating it writes nothing.
        case identity(uid: String, labels: [String: String])
        /// The cluster is gone; this ends its open incidents.
        case removal(at: Timestamp)
        /// Opens an incident, or replaces the open one with the same code, members, source and start; one with an end
        /// is closed permanently.
        case incident(Incident)
        case change(RecordedChange)
        /// Adds to the figures at a time.
        case tally(BackupTally, at: Timestamp)
        /// A controller watched during this time; only for ``JournalSubject/controller``.
        case watched(TimeSpan)
    }

    public var subject: JournalSubject
    public var entry: Entry

    public init(_ subject: JournalSubject, _ entry: Entry) {
        self.subject = subject
        self.entry = entry
    }
}

/// The history of one subject during a period.
public struct ClusterJournal: Sendable, Equatable {
    public var subject: JournalSubject
    /// The uid and labels of the last cluster with this name.
    public var uid: String = ""
    public var labels: [String: String] = [:]
    /// When that cluster was removed; nil while it exists.
    public var removalTime: Timestamp?
    /// When the history first heard of the subject.
    public var firstTime: Timestamp?
    /// Before this time, entries are missing, because of a limit or damage; nil if none is.
    public var completeSince: Timestamp?
    /// The incidents that touch the period, by their start; they are not clipped to it.
    public var incidents: [Incident] = []
    /// The changes that touch the period, by their time.
    public var changes: [RecordedChange] = []
    /// The sum over the period.
    public var tally: BackupTally = BackupTally()

    public init(_ subject: JournalSubject) {
        self.subject = subject
    }
}

/// What the history says about a period.
public struct JournalExcerpt: Sendable, Equatable {
    /// How long the history keeps an entry after its end.
    public static let retention: Duration = .seconds(90 * 86400)

    /// By namespace and name, so that of the controller comes first.
    public var journals: [ClusterJournal] = []
    /// The times of the period in which a controller watched, in order; all other time is Unknown.
    public var watched: [TimeSpan] = []

    public init(journals: [ClusterJournal] = [], watched: [TimeSpan] = []) {
        self.journals = journals
        self.watched = watched
    }
}

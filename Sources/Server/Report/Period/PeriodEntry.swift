public import Model

/// One line of the timeline of a period.
public struct PeriodEntry: Structure {
    public enum EntryType: String, Choice {
        /// A finding from its beginning to its end.
        case incident = "Incident"
        /// A user changed a record.
        case change = "Change"
        /// The controller finished some work.
        case work = "Work"
        /// A time in which no controller watched.
        case unknown = "Unknown"
    }

    /// The word beside an entry, which also decides its colour.
    public enum Label: String, Choice {
        case critical = "Critical"
        case unknown = "Unknown"
        case warning = "Warning"
        case change = "Change"
        case planned = "Planned"
        case info = "Info"
    }

    public var type: EntryType = .incident
    public var label: Label = .info
    /// The beginning, which can be before the period.
    public var time: Timestamp = Timestamp(secondsSinceEpoch: 0)
    /// Nil for a change, and for an entry that continues.
    public var end: Timestamp?
    /// The time that it lasted, without the pauses between its repetitions; nil for a change.
    public var seconds: Int64?
    public var count: Int = 1
    public var isContinuing: Bool = false
    public var beganEarlier: Bool = false
    public var isPlanned: Bool = false
    /// Empty for the controller's own entries.
    public var namespace: String = ""
    public var cluster: String = ""
    public var code: FindingCode = ""
    public var severity: Severity?
    public var members: [String] = []
    /// The inspection, machine or other record that the finding comes from.
    public var source: String = ""
    public var impact: Incident.Impact?
    public var user: String = ""
    /// The codes of the incidents that this one explains, which have no entries of their own.
    public var symptoms: [FindingCode] = []
    /// The time as text: `02:14:05`, or `2026-11-21 02:14:05` in a period that spans days.
    public var when: String = ""
    /// The duration as text: `1m 30s`, `2h 5m, continuing`.
    public var lasted: String = ""
    /// The name of the cluster as the report shows it, `controller`, or `all clusters`.
    public var subject: String = ""
    public var message: String = ""
    public var details: [String] = []
    /// Nil unless a user or the controller changed something.
    public var change: RecordedChange?

    public init() {}

    public static let fields: [Field<PeriodEntry>] = [
        Field("type", \.type, "Incident, Change by a user, Work of the controller, or an Unknown time."),
        Field("label", \.label, "The word that the report shows beside the entry."),
        Field("time", \.time, "The beginning, which can be before the period."),
        Field("end", \.end, "The end; missing for a change, and for an entry that continues."),
        Field("seconds", \.seconds, "The time that it lasted, without the pauses between its repetitions."),
        Field("count", \.count, "How often it happened."),
        Field("continuing", \.isContinuing, "Whether it has not ended."),
        Field("beganEarlier", \.beganEarlier, "Whether it began before the period."),
        Field("planned", \.isPlanned, "Whether it is planned work, or a part of planned work."),
        Field("namespace", \.namespace, "The namespace of the cluster."),
        Field("cluster", \.cluster, "The cluster; missing if the entry is about the controller."),
        Field("code", \.code, "The code of the finding."),
        Field("severity", \.severity, "The worst severity of the finding."),
        Field("members", \.members, "The affected members."),
        Field("source", \.source, "The inspection, machine or other record that the finding comes from."),
        Field("impact", \.impact, "What the incident meant for clients: Serving, Unknown, NoWrites or NoQuorum."),
        Field("user", \.user, "The user who made the change."),
        Field("symptoms", \.symptoms, "The codes of the findings that this one explains."),
        Field("when", \.when, "The beginning as text, in UTC."),
        Field("lasted", \.lasted, "The duration as text."),
        Field("subject", \.subject, "What the entry is about, as text."),
        Field("message", \.message, "What happened."),
        Field("details", \.details, "Further lines, such as changed fields and what ended an incident."),
        Field("change", \.change, "The record and its fields, for the types Change and Work."),
    ]
}

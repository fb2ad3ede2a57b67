/// The state of the controller's own backup.
public struct SelfBackupReport: Structure {
    public enum State: String, Choice {
        /// The controller does not back itself up.
        case off = "Off"
        /// The first backup since the controller began to lead is not complete.
        case pending = "Pending"
        case stored = "Stored"
        case failing = "Failing"
        case overdue = "Overdue"
        /// The controller that leads has not answered recently.
        case unknown = "Unknown"
    }

    /// How late a backup may be before it is overdue.
    package static let grace: Duration = .seconds(300)

    public var state: State = .unknown
    public var location: String = ""
    public var time: Timestamp?
    public var interval: Duration?

    public init() {}

    public init(_ state: State) { self.state = state }

    /// Reads the answer of `/findings`; nil if it has no report of the backup.
    package init?(inFindings document: Value) {
        guard let value = document["selfBackup"] else { return nil }
        var decoding: Decoding = .ignoringUnknownFields
        self = Self.decode(value, &decoding) ?? SelfBackupReport()
    }

    public static let fields: [Field<SelfBackupReport>] = [
        Field("state", \.state, "The state: Off, Pending, Stored, Failing, Overdue or Unknown."),
        Field("location", \.location, "The storage of the backups."),
        Field("time", \.time, "When the newest backup began; missing until the first one after a start."),
        Field("interval", \.interval, "The longest time between two backups."),
    ]

    /// What an earlier report still shows at a time: its backup counts only until the next one is overdue.
    package func aged(to now: Timestamp) -> SelfBackupReport {
        guard state == .stored, let time, let interval, now - time > interval + Self.grace else { return self }
        var report: SelfBackupReport = self
        report.state = .unknown
        return report
    }
}

import Inspectors
public import Model

/// A copy of a cluster's backups in the report.
public struct BackupCopyReport: Structure {
    public var name: String = ""
    public var state: BackupCopyStatus.State = .unknown
    public var lag: Duration?
    public var kept: Int?
    public var revision: Int64?
    public var recoverableFrom: Timestamp?
    public var recoverableTo: Timestamp?
    public var lockedUntil: Timestamp?

    public init() {}

    public static let fields: [Field<BackupCopyReport>] = [
        Field("name", \.name, "The name of the copy."),
        Field("state", \.state, "The state: Copied, Pending, Behind, Failing, Damaged or Unknown."),
        Field("lag", \.lag, "How long a backup or a change has waited to be copied; missing if that is unknown."),
        Field("kept", \.kept, "The number of good backups in the copy."),
        Field("revision", \.revision, "The last revision that the copy can restore."),
        Field("recoverableFrom", \.recoverableFrom, "When the oldest good backup in the copy was completed."),
        Field("recoverableTo", \.recoverableTo, "The latest point in time that the copy can restore."),
        Field("lockedUntil", \.lockedUntil, "Until when the storage refuses to delete the newest backup."),
    ]

    init(_ copy: BackupCopyStatus, at now: Timestamp) {
        (name, kept, revision) = (copy.name, copy.kept, copy.revision)
        (recoverableFrom, recoverableTo) = (copy.recoverableFrom, copy.recoverableTo)
        lockedUntil = copy.lockedUntil.flatMap { $0 > now ? $0 : nil }
        state = copy.state(at: now)
        lag = copy.lag(at: now)
        if state == .copied { lag = lag ?? .zero }
    }

    /// The report without what the last check of the copy has found to be lost.
    func limited(by map: RestoreMapStatus?) -> BackupCopyReport {
        var report: BackupCopyReport = self
        guard let map else { return report }
        if map.failures > 0, state == .copied { (report.state, report.lag) = (.unknown, nil) }
        if let first = map.gaps.first, first.from == nil { report.recoverableFrom = first.to }
        guard let gap = map.openGap, gap.cause.isHarm else { return report }
        (report.revision, report.recoverableTo) = (map.spans.last?.lastRevision, gap.from)
        if state == .copied { (report.state, report.lag) = (.damaged, nil) }
        return report
    }
}

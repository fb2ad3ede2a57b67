package import Model

/// When the controller backs itself up, and what the report says about it.
package struct SelfBackupSchedule: Sendable {
    private let interval: Duration
    private let location: String
    /// When this controller began to lead.
    private let start: Timestamp
    private var savedOutline: [String] = []
    private var failure: (message: String, since: Timestamp)?
    /// The time of the newest backup that this process has made and read back.
    package private(set) var lastSuccess: Timestamp?

    package init(interval: Duration, location: String, start: Timestamp) {
        (self.interval, self.location, self.start) = (interval, location, start)
    }

    /// The time between two attempts; with that of two backups, a change is stored within a minute.
    package var pause: Duration { min(interval, .seconds(40)) }

    package var isFailing: Bool { failure != nil }

    /// What a restored controller should know soon: the specs, identities and nodes of clusters, and how far migrations are.
    package static func outline(_ clusters: [EtcdCluster], _ migrations: [EtcdMigration]) -> [String] {
        let ofClusters: [String] = clusters.filter { !$0.isDrill }.map {
            "\($0.metadata.uid) \($0.metadata.generation ?? 0) \($0.status.clusterID) \($0.acceptedIncarnation) "
                + (UnfinishedWork.of($0) ?? "") + $0.nodes.map { $0.token + $0.files }.joined()
        }
        return ofClusters
            + migrations.map { "\($0.metadata.uid) \($0.metadata.generation ?? 0) \($0.status.phase.isOver)" }
    }

    /// The same for records that give access: each change counts, and so does a deletion.
    package static func outline(ofRights records: [ObjectMeta]) -> [String] {
        records.map { "\($0.uid) \($0.resourceVersion)" }
    }

    package func isDue(_ outline: [String], at now: Timestamp) -> Bool {
        guard let lastSuccess, !isFailing, outline == savedOutline else { return true }
        // The second case is a clock that was set back.
        return now - lastSuccess >= interval || now < lastSuccess
    }

    /// Notes a backup that began at a time.
    package mutating func succeed(_ outline: [String], at time: Timestamp) {
        (lastSuccess, savedOutline, failure) = (time, outline, nil)
    }

    package mutating func fail(_ message: String, at time: Timestamp) {
        failure = (message, failure?.since ?? time)
    }

    package func report(at now: Timestamp) -> SelfBackupReport {
        var report: SelfBackupReport = SelfBackupReport(lastSuccess == nil ? .pending : .stored)
        if finding(at: now) != nil { report.state = isFailing ? .failing : .overdue }
        (report.location, report.time, report.interval) = (location, lastSuccess?.wholeSeconds, interval)
        return report
    }

    package func finding(at now: Timestamp) -> Finding? {
        let last: String =
            lastSuccess.map { "its last backup is \((now - $0).ageText) old" } ?? "it has made none since \(start)"
        let limit: Timestamp = (lastSuccess.map { $0 + interval } ?? start) + SelfBackupReport.grace
        var finding: Finding
        if let failure {
            finding = Finding(
                .selfBackupFailing, .warning, "the controller cannot back itself up, and \(last): \(failure.message)",
                remedy:
                    "Correct the storage, its Secrets, or the controller's options --self-backup and --self-backup-key-file. "
                    + "The controller retries every \(pause.goText).")
        } else if now > limit {
            finding = Finding(
                .selfBackupOverdue, .warning, "the backup of the controller is late; \(last)",
                remedy: "Check that \(location) answers, and read the log of the controller.")
        } else {
            return nil
        }
        finding.since = (failure?.since ?? limit).wholeSeconds
        return finding
    }
}

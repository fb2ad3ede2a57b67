import KeyText
import Model

/// The options that name a state of a cluster in its backups and its change log.
struct PastOptions {
    var time: PastTime?
    var revision: Int?
    var backup: String?
    var incarnation: String?

    static let options: [CommandOption<PastOptions>] = [
        CommandOption("at-time", \.time, "Time of the state, such as 2026-11-21T14:00:00Z, or 10m for 10 minutes ago"),
        CommandOption("at-revision", \.revision, placeholder: "REVISION", "Revision of the state"),
        CommandOption(
            "from-backup", \.backup, placeholder: "NAME", completing: .records(EtcdBackup.kind),
            "Backup with the state; with --at-time or --at-revision, the backup to start from"),
        CommandOption(
            "incarnation", \.incarnation, placeholder: "TOKEN",
            "Incarnation whose backups are read; the present one if not given"),
    ]

    /// Why `--revision` cannot be given beside these options.
    static let revisionComplaint: String =
        "\"--revision\" reads the cluster, and cannot be used with \"--at-time\", \"--at-revision\" or \"--from-backup\""

    /// Why the options do not fit together; nil if they do.
    var complaint: String? {
        if let revision, revision < 1 { return "--at-revision: \(revision) is not a revision" }
        if revision != nil, time != nil { return "\"--at-revision\" and \"--at-time\" cannot be used together" }
        if incarnation != nil, point == nil {
            return "\"--incarnation\" needs \"--at-time\", \"--at-revision\" or \"--from-backup\""
        }
        return nil
    }

    /// The state; nil if no option names one.
    var point: PastPoint? {
        guard time != nil || revision != nil || backup != nil else { return nil }
        return PastPoint(
            time: time?.time, revision: revision.map { Int64($0) }, backup: backup, incarnation: incarnation)
    }
}

extension PastPoint {
    /// The parameters of a request for this state.
    var parameters: [(String, String?)] {
        [
            ("atTime", time?.text(fractionDigits: 3)), ("atRevision", revision.map { "\($0)" }), ("backup", backup),
            ("incarnation", incarnation),
        ]
    }
}

extension PastSource {
    /// Says on standard error which state is shown.
    func announce(in session: Session) throws {
        try session.console.note("the state at \(sentence)")
        try session.warn(ofState: warnings)
    }
}

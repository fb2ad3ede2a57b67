import Model

extension PeriodCluster {
    /// Creates the figures of a cluster.
    ///
    /// `present` has its exposure, which the history gets only from time to time; nil for a deleted cluster.
    init(_ journal: ClusterJournal, present: ClusterReport?, _ time: HistoryCoverage) {
        self.init()
        let loss: PossibleLoss? = present?.loss
        namespace = journal.subject.namespace
        name = journal.subject.name
        isDeleted = journal.removalTime != nil
        subject = PeriodWords.name(of: journal.subject) + (isDeleted ? " (deleted)" : "")
        let life: [TimeSpan] = time.life(of: journal)
        let unwatched: [TimeSpan] = time.unwatched(life, of: journal)
        let troubles: [Incident] = journal.incidents.filter { $0.impact != .serving }
        func seconds(_ impacts: Incident.Impact...) -> Int64 {
            Self.seconds(of: troubles.filter { impacts.contains($0.impact) }, in: time.period, without: unwatched)
        }
        let withoutWrites: Int64 = seconds(.noQuorum, .noWrites)
        secondsUnknown = unwatched.total.components.seconds + seconds(.noQuorum, .noWrites, .unknown) - withoutWrites
        // Less than a second is not known either.
        if !unwatched.isEmpty, unwatched.total == life.total { secondsUnknown = max(secondsUnknown, 1) }
        let lived: Int64 = life.total.components.seconds
        if secondsUnknown == 0 || secondsUnknown < lived {
            secondsWithoutQuorum = seconds(.noQuorum)
            secondsWithoutWrites = withoutWrites
        }
        let tally: BackupTally = journal.tally
        if unwatched.isEmpty || unwatched.total.components.seconds < lived || tally != BackupTally() {
            backups = Runs(made: tally.backupsMade, failed: tally.backupsFailed, missed: tally.backupsMissed)
            trialRestores = Runs(made: tally.drillsMade, failed: tally.drillsFailed, missed: tally.drillsMissed)
        }
        let exposures: [Duration?] = [tally.worstExposure, loss?.duration(at: time.period.end)]
        worstExposureSeconds = exposures.compactMap { $0?.components.seconds }.max()
        if worstExposureSeconds == 0, secondsWithoutWrites == nil { worstExposureSeconds = nil }
        wasWithoutBackup = tally.wasUnprotected || loss?.extent == .everything
        let hasLapses: Bool = [backups, trialRestores].contains { $0.map { $0.failed + $0.missed > 0 } ?? false }
        state = ReportState(worstOf: journal.incidents, needsAttention: hasLapses, isPartlyUnknown: secondsUnknown > 0)
        cells = [
            text(ofOutage: secondsWithoutQuorum), text(ofOutage: secondsWithoutWrites),
            secondsUnknown == 0 ? "none" : PeriodWords.text(.seconds(secondsUnknown)), exposureText(now: loss),
            text(of: backups, isScheduled: present?.backup.isScheduled),
            text(of: trialRestores, isScheduled: present.map { $0.drill?.isScheduled ?? false }),
        ]
    }

    /// An incident stays open while no controller watches, but that time is unknown.
    private static func seconds(of incidents: [Incident], in period: TimeSpan, without unwatched: [TimeSpan]) -> Int64 {
        guard !incidents.isEmpty else { return 0 }
        var total: Duration = incidents.time(in: period)
        for gap in unwatched where incidents.contains(where: { $0.start < gap.end && $0.end ?? gap.end > gap.start }) {
            total -= incidents.time(in: gap)
        }
        return max(0, total.components.seconds)
    }

    private var nothing: String { secondsUnknown > 0 ? "none seen" : "none" }

    private func text(ofOutage seconds: Int64?) -> String {
        guard let seconds else { return "Unknown" }
        return seconds == 0 ? nothing : PeriodWords.text(.seconds(seconds))
    }

    private func text(of runs: Runs?, isScheduled: Bool?) -> String {
        guard let runs else { return "Unknown" }
        let counts: [(count: Int, word: String)] = [
            (runs.made, "made"), (runs.failed, "failed"), (runs.missed, "missed"),
        ]
        let parts: [String] = counts.filter { $0.count > 0 }.map { "\($0.count) \($0.word)" }
        guard parts.isEmpty else { return parts.joined(separator: ", ") }
        if isScheduled == false { return "not scheduled" }
        return secondsUnknown > 0 ? nothing : "0 made, 0 missed"
    }

    private func exposureText(now loss: PossibleLoss?) -> String {
        guard let seconds = worstExposureSeconds else {
            return wasWithoutBackup ? "all data" : loss?.extent == .notServing ? "no clients" : "Unknown"
        }
        // The history does not get every peak that is shorter than a minute.
        let short: String = secondsUnknown > 0 ? "under 1m seen" : "under 1m"
        let text: String = seconds < 60 ? short : PeriodWords.text(.seconds(seconds))
        if wasWithoutBackup { return "all data; \(text) with a backup" }
        return loss?.extent == .unknown ? "\(text); Unknown now" : text
    }
}

extension PeriodCluster.Runs {
    init(made: Int, failed: Int, missed: Int) {
        self.init()
        self.made = made
        self.failed = failed
        self.missed = missed
    }
}

extension ReportState {
    /// The states of a period, worst first: a short unknown time must not hide a warning.
    static let ofPeriods: [ReportState] = [.critical, .attention, .unknown, .ok]

    init(worstOf incidents: [Incident], needsAttention: Bool = false, isPartlyUnknown: Bool) {
        let worst: Severity? = incidents.lazy.filter { $0.impact != .unknown || $0.severity == .critical }
            .map(\.severity).max()
        if worst == .critical {
            self = .critical
        } else if worst == .warning || needsAttention {
            self = .attention
        } else {
            self = isPartlyUnknown ? .unknown : .ok
        }
    }
}

import Model

/// Shows the progress of a restore or a trial restore on standard error.
///
/// A terminal gets one updated line, a log a few lines.
struct RestoreProgressLine {
    private var line: StatusLine

    init(console: Console) {
        line = StatusLine(console: console)
    }

    mutating func show(_ restore: ClusterRestoreStatus) throws {
        try show(restore.phase.rawValue, restore.progress, restore.message)
    }

    /// Shows the current progress of a trial restore.
    mutating func show(_ drill: DrillRun) throws {
        try show(drill.step.rawValue, drill.progress, drill.message)
    }

    /// Shows a phase with its progress in percent.
    mutating func show(_ phase: String, _ progress: Int64, _ message: String) throws {
        // The value comes from a server.
        let progress = min(max(progress, 0), 100)
        let full = Int(progress * 30 / 100)
        let bar = String(repeating: "#", count: full) + String(repeating: ".", count: 30 - full)
        let detail = message.isEmpty ? "" : ": \(message)"
        try line.show("\(phase) [\(bar)] \(progress)%\(detail)", in: phase)
    }

    /// Ends the progress line on a terminal.
    mutating func finish() throws { try line.finish() }
}

extension RestoreProgressLine {
    mutating func show(_ status: EtcdMigrationStatus) throws {
        let percent: Int64 =
            switch status.phase {
            case .preflight: 0
            case .seeding: status.progress * 80 / 100
            case .replaying: 85
            case .ready: 90
            case .opening: 92
            case .cutOver: 96
            case .completed, .failed, .cancelled, .rolledBack: 100
            }
        let message = status.message.isEmpty ? "waiting for the controller" : status.presentWork
        let lag: String = status.lagRevisions.map { "\($0.counted("revision")) behind" } ?? ""
        let needsLag: Bool = !status.phase.isOver && !lag.isEmpty && !message.hasPrefix(lag)
        try show(status.phase.rawValue, percent, needsLag ? "\(message); \(lag)" : message)
    }
}

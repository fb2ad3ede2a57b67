import Model

/// Shows the progress of a backup on standard error: one updated line on a terminal, a few lines in a log.
struct ProgressLine {
    private var line: StatusLine

    init(console: Console) {
        line = StatusLine(console: console)
    }

    mutating func show(_ status: EtcdBackupStatus) throws {
        try line.show(Self.text(status), in: status.phase.rawValue)
    }

    /// Ends the progress line on a terminal.
    mutating func finish() throws { try line.finish() }

    private static func text(_ status: EtcdBackupStatus) -> String {
        var line = status.phase.rawValue
        if status.phase == .running, let done = status.transferred {
            if let all = status.expected, all.bytes > 0 {
                let part = min(1, Double(done.bytes) / Double(all.bytes))
                let full = Int((part * 30).rounded())
                let bar = String(repeating: "#", count: full) + String(repeating: ".", count: 30 - full)
                line += " [\(bar)] \(Int(part * 100))%, \(done.rounded) of \(all.rounded)"
            } else {
                line += " \(done.rounded)"
            }
        }
        if !status.message.isEmpty { line += ": \(status.message)" }
        return line
    }
}

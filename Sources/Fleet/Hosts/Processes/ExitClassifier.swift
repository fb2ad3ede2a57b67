package import Model

/// Finds the reason why etcd ended, from its exit status and the end of its log.
package enum ExitClassifier {
    /// Finds the reason of an exit.
    ///
    /// - Returns: the reason, and the log lines that show it. If none does, the last lines that can be a cause are
    ///   returned.
    package static func classify(_ status: ProcessExitStatus, log lines: [Substring]) -> (
        reason: ExitReason, evidence: [String]
    ) {
        if case .signal(let number) = status, let reason = reasonOfSignal(number) {
            return (reason, evidence(lines.suffix(1)))
        }
        let recent = lines.suffix(400)
        for words in EtcdLastWords.all {
            let shown: [Substring] = recent.filter { isEntry($0, from: words.level) && words.occur(in: $0) }
            if !shown.isEmpty { return (words.reason, evidence(shown.suffix(2))) }
        }
        let panics = recent.filter { $0.hasPrefix("panic:") || $0.hasPrefix("fatal error:") }
        if !panics.isEmpty { return (.panicked, evidence(panics.suffix(2))) }
        return (.unexplained, evidence(recent.filter(canBeCause).suffix(3)))
    }

    /// Whether a line can show why etcd ended: log entries below the level error cannot.
    private static func canBeCause(_ line: Substring) -> Bool {
        !line.hasPrefix("{") || ["info", "warn", "debug"].allSatisfy { !line.contains("\"level\":\"\($0)\"") }
    }

    /// Whether a line has at least a level; lines that are no JSON have each one.
    private static func isEntry(_ line: Substring, from level: EtcdLastWords.Level) -> Bool {
        guard line.hasPrefix("{"), level != .info else { return true }
        if level == .warning && line.contains(#""level":"warn""#) { return true }
        return line.contains(#""level":"fatal""#) || line.contains(#""level":"panic""#)
    }

    private static func reasonOfSignal(_ number: Int32) -> ExitReason? {
        switch number {
        case 9: .killed
        case 1, 2, 15: .terminated
        case 25: .fileTooLarge
        default: nil
        }
    }

    private static func evidence(_ lines: some Collection<Substring>) -> [String] {
        lines.suffix(5).map { String(readable($0).prefix(300)) }
    }

    /// Converts a JSON log entry to `message: error`.
    ///
    /// Other lines stay unchanged.
    package static func readable(_ line: Substring) -> String {
        guard line.hasPrefix("{"), let message = field("msg", line) else { return String(line) }
        guard let error = field("error", line) ?? field("environment-variable", line) else { return message }
        return "\(message): \(error)"
    }

    /// The value of a text field in a JSON log entry.
    private static func field(_ name: String, _ line: Substring) -> String? {
        guard let start = line.firstRange(of: "\"\(name)\":\"")?.upperBound else { return nil }
        var value = ""
        var isEscaped = false
        for character in line[start...] {
            if isEscaped {
                value.append(character == "n" || character == "t" ? " " : character)
                isEscaped = false
            } else if character == "\\" {
                isEscaped = true
            } else if character == "\"" {
                return value
            } else {
                value.append(character)
            }
        }
        return nil
    }
}

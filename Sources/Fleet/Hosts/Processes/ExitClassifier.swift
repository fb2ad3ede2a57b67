/// Finds the reason why etcd ended, from its exit status and the end of its log.
package enum ExitClassifier {
    /// Finds the reason of an exit.
    ///
    /// The search texts come from observed logs of etcd 3.4.23 and 3.5.1. The exit code alone is not enough: etcd exits
    /// with 1 after fatal errors, with 2 after panics and invalid flags, and with 0 after its removal from the cluster.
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
        for rule in rules {
            let shown = recent.filter { line in rule.words.contains { line.contains($0) } && rule.admits(line) }
            if !shown.isEmpty { return (rule.reason, evidence(shown.suffix(2))) }
        }
        if recent.contains(where: { $0.contains("received signal; shutting down") }) {
            return (.terminated, evidence(lines.suffix(1)))
        }
        let panics = recent.filter { $0.hasPrefix("panic:") || $0.hasPrefix("fatal error:") }
        if !panics.isEmpty { return (.panicked, evidence(panics.suffix(2))) }
        return (.unexplained, evidence(recent.filter(canBeCause).suffix(3)))
    }

    /// Whether a line can show why etcd ended: log entries below the level error cannot.
    private static func canBeCause(_ line: Substring) -> Bool {
        !line.hasPrefix("{") || ["info", "warn", "debug"].allSatisfy { !line.contains("\"level\":\"\($0)\"") }
    }

    private struct Rule {
        var reason: ExitReason
        var words: [String]
        /// Whether a warning is enough.
        ///
        /// Most of the texts also occur in warnings that do not end the process.
        var includesWarnings = false

        func admits(_ line: Substring) -> Bool {
            guard line.hasPrefix("{") else { return true }
            if includesWarnings && line.contains(#""level":"warn""#) { return true }
            return line.contains(#""level":"fatal""#) || line.contains(#""level":"panic""#)
        }
    }

    /// The rules in order of priority: a certain cause comes before a possible consequence.
    private static let rules = [
        Rule(
            reason: .removedFromCluster, words: ["the member has been permanently removed from the cluster"],
            includesWarnings: true),
        // From 3.6 on, etcd first checks the storage version: `version "3.7.0" is not supported`.
        Rule(
            reason: .invalidDowngrade,
            words: ["invalid downgrade;", "cluster cannot be downgraded", #".0\" is not supported"#]),
        Rule(
            reason: .invalidFlag,
            words: [
                "flag provided but not defined", "for flag -", "failed to verify flags", "error verifying flags",
                "conflicting environment variable is shadowed",
            ], includesWarnings: true),
        Rule(reason: .portInUse, words: ["bind: address already in use"]),
        Rule(reason: .inconsistentData, words: ["found data inconsistency with peers"]),
        Rule(reason: .diskFull, words: ["no space left on device", "disk quota exceeded"]),
        Rule(reason: .fileTooLarge, words: ["file too large"]),
        Rule(reason: .diskFailure, words: ["input/output error", "read-only file system"]),
        Rule(
            reason: .logCorrupt,
            words: [
                "crc mismatch", "wal: max entry size limit exceeded", "wal: file not found", "wal: slice bounds",
                "wal: conflicting metadata", "failed to read WAL", "Was the raft log corrupted",
            ]),
        Rule(
            reason: .databaseCorrupt,
            words: [
                "invalid database", "freepages:", "failed to get all reachable pages", "checksum error",
                "failed to recover v3 backend from snapshot", "failed to find database snapshot file",
                "page already freed",
                "unexpected page type",
            ]),
        Rule(reason: .alreadyBootstrapped, words: ["has already been bootstrapped"]),
        Rule(
            reason: .membershipMismatch,
            words: [
                "couldn't find local name", "member count is unequal", "error validating peerURLs",
                "unmatched member while checking PeerURLs", "has unequal",
            ]),
        Rule(reason: .peersUnreachable, words: ["cannot fetch cluster info from peer urls"]),
        Rule(reason: .permissionDenied, words: ["permission denied", "operation not permitted"]),
        Rule(
            reason: .tooManyOpenFiles,
            words: ["too many open files", "file descriptor limit of etcd process is too low"]),
        Rule(reason: .outOfMemory, words: ["out of memory", "cannot allocate memory"]),
    ]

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

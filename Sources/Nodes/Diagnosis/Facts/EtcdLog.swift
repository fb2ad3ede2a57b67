import Hosts
package import Model

/// The end of a member's log, divided into the runs of etcd.
package struct EtcdLog: Sendable {
    private enum Level {
        case fatal
        case error
        case warning
        case info

        /// `priority` is that of syslog.
        init(priority: Int) { self = [3: .error, 4: .warning][priority] ?? (priority < 3 ? .fatal : .info) }
    }

    private struct Line {
        let text: Substring
        let time: Timestamp?
        /// The level that etcd gave to the journal; etcd 3.4 then writes none into the text.
        let level: Level?

        var isWarning: Bool {
            level == .warning || level == .error
                || [#""level":"warn""#, #""level":"error""#, " W | ", " E | ", "\twarn\t"].contains(
                    where: text.contains)
        }

        /// Whether it cannot be the cause of an end, in a format whose levels `ExitClassifier` does not know.
        var isHarmless: Bool {
            let marks: [String] = [" I | ", " N | ", " D | ", " W | ", " INFO: ", "\tinfo\t", "[WARNING] "]
            return (level == .info || level == .warning || marks.contains(where: text.contains)) && !shows(.terminated)
                && !shows(.removedFromCluster)
        }

        /// Whether it only names damage that etcd has passed over, such as that of an older snapshot file.
        var isSurvivedDamage: Bool { isWarning && EtcdLastWords.of(text)?.reason.origin == .data }

        /// Whether etcd cannot have survived it.
        var isFinal: Bool {
            level.map { $0 == .fatal }
                ?? (!text.hasPrefix("{") && !text.contains(" E | ") || text.contains(#""level":"fatal""#))
        }

        func shows(_ reason: ExitReason) -> Bool {
            EtcdLastWords.all.contains { $0.reason == reason && $0.occur(in: text) }
        }
    }

    private let command: ShellCommand
    private var runs: [[Line]] = [[]]
    private var starterLines: [String] = []
    /// Whether systemd has started etcd since it wrote these lines.
    private var isRestarted: Bool = false

    /// Warnings that are older say nothing about the present.
    private static let recent: Duration = .seconds(60)
    /// The first line of each start, with zap and with the logger of etcd 3.4.
    private static let starts: [String] = [#""msg":"Running: ""#, "etcd Version: "]
    /// The words of systemd and of the kubelet for a kill for lack of memory.
    private static let kills: [String] = ["OOM", "oom-kill"]
    /// The warnings that a sound etcd writes at each start.
    private static let atEachStart: [String] = [
        "not recommended for production", "not cryptographically signed", "recommended permission", "deprecated",
    ]

    /// `command` shows the log to a person.
    package init(command: ShellCommand) { self.command = command }

    /// Adds lines as etcd writes them.
    package mutating func add(plain text: String) {
        for line in Self.lines(of: text) { add(line, at: nil) }
    }

    /// Adds the log of one container: lines of `TIME stderr F TEXT`, or Docker's JSON.
    package mutating func add(container text: String) {
        beginRun()
        for line in Self.lines(of: text) {
            let fields: [Substring] = line.split(separator: " ", maxSplits: 3, omittingEmptySubsequences: false)
            if fields.count == 4, fields[1].hasPrefix("std") {
                add(fields[3], at: Timestamp(String(fields[0])))
            } else if line.hasPrefix(#"{"log":"#), let entry = try? Value(json: Array(line.utf8)) {
                add((entry["log"]?.string ?? "").trimmed[...], at: entry["time"]?.string.flatMap { Timestamp($0) })
            } else {
                add(line, at: nil)
            }
        }
    }

    /// Adds the journal of a unit, as `journalctl --output json` prints it.
    ///
    /// The unit of a server of k3s also has the lines of Kubernetes, of which only those that end it count.
    package mutating func add(journal text: String, isOfServer: Bool = false) {
        var writer: String?
        for entry in JournalEntry.all(in: text) {
            let message: String = entry.message
            if entry.isOfSystemd {
                addOfSystemd(message[...])
            } else if !isOfServer || message.hasPrefix("{")
                || ["panic:", "level=fatal"].contains(where: message.contains)
            {
                if let process = entry.process, process != writer {
                    beginRun()
                    writer = process
                }
                // A line of zap has its exact level in the text.
                let level: Level? = message.hasPrefix("{") ? nil : entry.priority.map(Level.init)
                for line in Self.lines(of: message) { add(line, at: entry.time, level: level) }
            }
        }
    }

    /// Adds the journal of the kubelet, which says why it does not start a Pod, or does not run.
    ///
    /// Without etcd, each call to the API server fails; these errors are effects, and they are many.
    package mutating func add(kubelet text: String) {
        let all: [JournalEntry] = JournalEntry.all(in: text).filter { !$0.isOfSystemd }
        let present: [JournalEntry] = all.dropLast(200).filter { $0.process == all.last?.process } + all.suffix(200)
        let errors: [String] = present.map(\.message).filter { line in
            line.contains("command failed")
                || line.hasPrefix("E") && line.contains("etcd")
                    && !["/api/v1/", "/apis/"].contains(where: line.contains)
        }
        guard let line = errors.last?.split(separator: "] ", maxSplits: 1).last else { return }
        // A structured line has a general message, and the cause in the field `err`.
        let cause: Substring = line.firstRange(of: "err=").map { line[$0.upperBound...] } ?? line
        starterLines.append(String(cause.filter { !#"\""#.contains($0) }.prefix(300)))
    }

    /// The words of the last run that has ended, and the warnings of the present one.
    package func lastWords(isRunning: Bool, at time: Timestamp) -> MachineFacts.LastWords {
        var words: MachineFacts.LastWords = MachineFacts.LastWords(command: command)
        let all: [[Line]] = runs.filter { !$0.isEmpty }
        words.starterLines = starterLines.suffix(2)
        // A process that has just started may not have written a line yet.
        for run in all.suffix(isRunning ? 2 : 1).reversed() where words.lines.isEmpty {
            (words.reason, words.lines) = Self.end(of: run)
        }
        // A process that is killed writes nothing.
        if words.lines.isEmpty, let kill = starterLines.first(where: { Self.kills.contains(where: $0.contains) }) {
            words.reason = .outOfMemory
            words.lines = [kill]
        }
        guard isRunning else { return words }
        let warnings: [Line] = (all.last ?? []).suffix(200).filter { line in
            line.isWarning && !Self.atEachStart.contains(where: line.text.contains)
                && line.time.map { time - $0 <= Self.recent } ?? true
        }
        let texts: [String] = warnings.reversed().map { String(ExitClassifier.readable($0.text).prefix(200)) }
        words.warnings = texts.distinct.prefix(8).reversed()
        return words
    }

    private static func end(of run: [Line]) -> (ExitReason, [String]) {
        let lines: [Substring] = run.filter { !$0.isHarmless && !$0.isSurvivedDamage }.map(\.text)
        // The stacks of a panic would push its message out of the lines that are judged.
        let stacks: Int = lines.firstIndex { $0.hasPrefix("goroutine ") } ?? lines.count
        let (reason, evidence): (ExitReason, [String]) = ExitClassifier.classify(.unknown, log: Array(lines[..<stacks]))
        if let stop = run.last(where: { $0.shows(.terminated) })?.text, reason != .removedFromCluster {
            return (.terminated, [ExitClassifier.readable(stop)])
        }
        guard reason == .unexplained else { return (reason, evidence) }
        // An error that etcd has survived is not its cause of death, and a kill leaves no line.
        return (reason, run.last { !$0.isHarmless }?.isFinal == true ? evidence : [])
    }

    private mutating func addOfSystemd(_ message: Substring) {
        if message.hasPrefix("Stopping ") { starterLines = [] }
        if message.hasPrefix("Start") && !message.hasPrefix("Start request") { isRestarted = true }
        let isCause: Bool = ["Failed ", "status=", "OOM killer", "timed out", "repeated too quickly"].contains(
            where: message.contains)
        let isSummary: Bool = ["Failed with result", "Failed to start"].contains(where: message.contains)
        guard isCause else { return }
        if isRestarted { starterLines = [] }
        isRestarted = false
        if !isSummary || starterLines.isEmpty || message.contains("oom-kill") {
            starterLines.append(String(message.prefix(300)))
        }
    }

    private mutating func add(_ text: Substring, at time: Timestamp?, level: Level? = nil) {
        if Self.starts.contains(where: text.contains) { beginRun() }
        // etcd logs its variables with their values, which can be passwords.
        let showsValue: Bool = text.contains("environment variable") && !text.contains("shadowed")
        if !text.isEmpty, !showsValue { runs[runs.count - 1].append(Line(text: text, time: time, level: level)) }
    }

    private mutating func beginRun() { runs.append([]) }

    private static func lines(of text: String) -> [Substring] { text.split(whereSeparator: \.isNewline) }
}

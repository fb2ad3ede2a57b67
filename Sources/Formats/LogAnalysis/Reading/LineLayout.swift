import Model

/// A line, divided into the text of etcd and what other programs have put before it.
///
/// Journald, syslog, `kubectl logs`, Docker Compose and `grep` each have a prefix of their own, and people combine
/// them. So the prefix is whatever precedes the first word at which one of etcd's formats begins.
struct LineLayout {
    enum Format {
        /// `{"level":"warn",...}`, or such a line inside the JSON of a collector.
        case json
        /// zap's `TIME warn CALLER MESSAGE {"took": ...}`.
        case console
        /// capnslog's `TIME W | PACKAGE: MESSAGE`, or raft's `raftTIME INFO: MESSAGE`.
        case text
        /// `panic: MESSAGE` or `fatal error: MESSAGE` of the runtime of Go.
        case runtime(CrashLine)
        /// Only a message, as capnslog sends it to journald; also any text of another program.
        case bare(isOfEtcd: Bool)
    }

    private(set) var format: Format = .bare(isOfEtcd: false)
    private(set) var prefix: Bytes
    /// The JSON object, or the text after time and level.
    private(set) var content: Bytes
    /// The time that etcd wrote before the content.
    private(set) var time: Int64?
    /// The level that etcd wrote before the content.
    private(set) var level: Bytes?

    private static let longestPrefix: Int = 600

    init(_ line: Bytes) {
        (prefix, content) = (line.prefix(0), line)
        var head = line.prefix(Self.longestPrefix)
        var isAtMessage = true
        while !head.isEmpty {
            let text = Bytes(head.start, line.end)
            if recognise(text) || (isAtMessage && recogniseCrash(text)) {
                prefix.end = head.start
                return
            }
            let word = head.take { !$0.isBlank && $0 != .colon }
            // Other programs mention a panic in the middle of a sentence; only these words end a prefix.
            isAtMessage =
                word.hasPrefix("[pod/") || word.equals("|") || (word[0].isDigit && word.last != UInt8(ascii: "]"))
                || (head[0] == .colon && !head[1].isBlank)
            let isProgram = head.hasPrefix(": ") && (word.last.isAscii("]") || word.equals("etcd"))
            head.take { $0.isBlank || $0 == .colon }
            guard isProgram else { continue }
            prefix.end = head.start
            let rest = Bytes(head.start, line.end)
            // k3s runs etcd in its own process.
            if word.hasPrefix("etcd") || word.hasPrefix("k3s["), recogniseCrash(rest) { return }
            if !recognise(rest) { (format, content) = (.bare(isOfEtcd: word.hasPrefix("etcd")), rest) }
            return
        }
    }

    private mutating func recognise(_ text: Bytes) -> Bool {
        var rest = text
        if rest.hasPrefix("{\"") || rest.hasPrefix("{ \"") {
            (format, content) = (.json, rest)
            return true
        }
        let isRaft = rest.skip("raft")
        guard let written = LogTime.take(&rest), rest[0].isBlank else { return false }
        let level = rest.takeWord()
        if isRaft {
            format = .text
        } else if level.count == 1, rest.skip("| ") {
            (format, rest) = (.text, rest.prefix(60).split(at: ": ").map { Bytes($0.after.start, rest.end) } ?? rest)
        } else if Self.isLevel(level) {
            format = .console
        } else {
            return false
        }
        (content, time, self.level) = (rest, written, level)
        return true
    }

    private mutating func recogniseCrash(_ text: Bytes) -> Bool {
        guard let crash = CrashLine(ofRuntime: text) else { return false }
        (format, content) = (.runtime(crash), text)
        return true
    }

    private static func isLevel(_ word: Bytes) -> Bool {
        word.equals("info") || word.equals("warn") || word.equals("debug") || word.equals("error")
            || word.equals("fatal") || word.equals("panic") || word.equals("dpanic")
    }

    func prefixTime(now: Timestamp) -> Int64? {
        var rest = prefix
        while !rest.isEmpty {
            if let time = LogTime.take(&rest) ?? LogTime.syslog(rest, now: now) { return time }
            _ = rest.takeWord()
        }
        return nil
    }

    /// The host, pod or member that a prefix names; nil if it names none.
    static func source(in prefix: Bytes) -> Bytes? {
        if let pod = prefix.after("[pod/"), let slash = pod.find(.slash) { return Bytes(pod.start, slash) }
        var (rest, name, previous): (Bytes, Bytes?, Bytes?) = (prefix, nil, nil)
        while !rest.isEmpty {
            var word = rest.takeWord()
            // In syslog, the host is before the program.
            if word.hasSuffix("]:") || word.equals("etcd:") { return previous }
            previous = word
            // `grep` writes `FILE:LINE:`.
            word = word.take { $0 != .colon }
            guard word[0].isLetter || word[0] == .slash || word[0].isAscii(".") else { continue }
            if word.equals("stderr") || word.equals("stdout") { break }
            name = Bytes(name?.start ?? word.start, word.end)
        }
        return name
    }
}

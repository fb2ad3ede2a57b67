import Model

/// Finds etcd's message in a line of a file, and joins the lines that a container runtime has divided.
struct LineReader {
    /// What a line says, and who wrote it.
    struct Line {
        var entry: LogEntry
        var time: Int64?
        /// The text that may name the host, pod or member.
        var prefix: Bytes?
    }

    /// Docker divides lines after 16 KiB.
    private static let dockerPart: Int = 16_000

    private let now: Timestamp
    private let plain: Scratch = Scratch()
    private let unwrapped: Scratch = Scratch()
    private let requests: RequestText = RequestText()
    /// The first parts of a divided line, for standard output and standard error.
    private var parts: [LineSplitter] = [LineSplitter(), LineSplitter()]

    /// `now` gives the year to times that have none.
    init(now: Timestamp) { self.now = now }

    /// Hands on what a line says; nothing for an empty line, or for a part whose line continues.
    mutating func read(_ line: Bytes, _ take: (Line) -> Void) {
        let text = plain.withoutColours(line)
        let trimmed = text.trimmed
        guard !trimmed.isEmpty else { return }
        if let part = Self.runtimePart(Bytes(trimmed.start, text.last == 0x0D ? text.end - 1 : text.end)) {
            return join(part.content, isLast: part.isLast, isError: part.isError, take)
        }
        let layout = LineLayout(trimmed)
        guard case .json = layout.format else { return take(Self.line(layout, requests, now)) }
        let fields = ZapFields(layout.content)
        guard let wrapped = fields.wrapped, fields.message == nil, fields.isComplete else {
            return take(Self.line(layout, fields, requests, now))
        }
        let content = unwrapped.unescaped(wrapped)
        let isLast = content.last == 0x0A || content.count < Self.dockerPart
        join(content, isLast: isLast, isError: fields.stream?.equals("stderr") ?? true) { inner in
            let prefix = fields.host ?? (layout.prefix.isEmpty ? inner.prefix : layout.prefix)
            take(Line(entry: inner.entry, time: inner.time ?? fields.time, prefix: prefix))
        }
    }

    /// Ends a file, and returns the number of divided lines whose last part is missing.
    mutating func finish() -> Int {
        defer { parts = [LineSplitter(), LineSplitter()] }
        return parts.count { !$0.isBetweenLines }
    }

    private mutating func join(_ content: Bytes, isLast: Bool, isError: Bool, _ take: (Line) -> Void) {
        let (requests, now, stream) = (requests, now, isError ? 1 : 0)
        func read(_ whole: Bytes?) {
            guard let whole = whole?.trimmed else { return take(Line(entry: .unreadable(.tooLong))) }
            if !whole.isEmpty { take(Self.line(LineLayout(whole), requests, now)) }
        }
        if isLast, parts[stream].isBetweenLines { return read(content) }
        parts[stream].keep(content.buffer)
        if isLast { parts[stream].finish { read($0.flatMap { Bytes($0) }) } }
    }

    /// Divides a line of containerd or CRI-O, `TIME stderr F TEXT`, in which `P` marks a part before the last.
    private static func runtimePart(_ line: Bytes) -> (content: Bytes, isLast: Bool, isError: Bool)? {
        guard line[0].isDigit, let space = line.prefix(40).find(.space) else { return nil }
        var rest = Bytes(space, line.end)
        let isError = rest.skip(" stderr ")
        guard isError || rest.skip(" stdout "), rest[0].isAscii("F") || rest[0].isAscii("P") else { return nil }
        return (rest.dropFirst(2), rest[0].isAscii("F"), isError)
    }

    private static func line(_ layout: LineLayout, _ requests: RequestText, _ now: Timestamp) -> Line {
        var entry: LogEntry
        switch layout.format {
        case .json: return line(layout, ZapFields(layout.content), requests, now)
        case .console: entry = ZapFields(console: layout.content, level: layout.level).entry(requests)
        case .runtime(let crash): entry = crash.entry
        // capnslog has one level for panics and fatal errors.
        case .text where layout.level?.equals("C") == true:
            entry = CrashLine(logged: layout.content, isPanic: true).entry
        case .text: entry = TextMessage.entry(layout.content, requests)
        case .bare(let isOfEtcd):
            entry = TextMessage.entry(layout.content, requests)
            // etcd 3.4 warns of its flags before it has a logger.
            let isKnown = isOfEtcd || layout.content.after("[WARNING] Deprecated '--") != nil
            if case .other = entry, !isKnown { entry = .unreadable(.unknownFormat) }
        }
        return Line(entry: entry, time: layout.time ?? layout.prefixTime(now: now), prefix: layout.prefix)
    }

    private static func line(
        _ layout: LineLayout, _ fields: ZapFields, _ requests: RequestText, _ now: Timestamp
    ) -> Line {
        Line(entry: fields.entry(requests), time: fields.time ?? layout.prefixTime(now: now), prefix: layout.prefix)
    }
}

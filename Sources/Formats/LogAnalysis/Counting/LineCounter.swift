import Model

/// Counts lines, and passes their requests and events on to the tables and the timeline.
struct LineCounter {
    /// The number of the present line in its file.
    var lineNumber: Int64 = 0

    private let options: LogAnalyzer.Options
    private let merger: RequestMerger = RequestMerger()
    private var tables: RequestTables
    private var timeline: Timeline = Timeline()
    private var file: String = ""
    /// The number of the file as a source; nil until a line needs it.
    private var fileSource: Int?
    private var readable: Int64 = 0
    private var unreadable: Int64 = 0
    private var first: Int64 = .max
    private var last: Int64 = .min
    /// The time of the last line of the file that has one.
    private var latest: Int64?
    /// Whether the last line of etcd began the stacks of a crash, whose lines have no format.
    private var isInStacks: Bool = false
    private var counted: LogReport

    init(_ options: LogAnalyzer.Options) {
        (self.options, tables) = (options, RequestTables(options))
        counted = LogReport(slow: options.slow, large: options.large)
    }

    mutating func begin(_ name: String) {
        (file, fileSource, lineNumber, readable, unreadable) = (name, nil, 0, 0, 0)
        (latest, isInStacks) = (nil, false)
    }

    mutating func add(_ line: LineReader.Line) {
        let wasInStacks = isInStacks
        isInStacks = false
        switch line.entry {
        case .unreadable(.unknownFormat) where wasInStacks: isInStacks = true
        case .unreadable(let problem):
            unreadable += 1
            counted.unreadable[problem, default: 0] += 1
            counted.firstUnreadable = counted.firstUnreadable ?? LogReport.Position(file: file, line: lineNumber)
            return
        case .request(let request):
            let (source, client) = (source(of: line), tables.clients.number(of: request.client))
            merger.add(request, at: line.time, source: source, client: client) { tables.add($0) }
        case .event(let event):
            isInStacks = event.crash != nil
            // The runtime of Go writes no time.
            let time = line.time ?? (isInStacks ? latest : nil)
            if options.covers(time) { timeline.add(event, at: time, source: source(of: line)) }
        case .other: break
        }
        readable += 1
        latest = line.time ?? latest
        if let time = line.time, options.covers(time) { (first, last) = (min(first, time), max(last, time)) }
    }

    mutating func end() -> (readable: Int64, unreadable: Int64) {
        merger.flush { tables.add($0) }
        counted.lines += readable + unreadable
        return (readable, unreadable)
    }

    var report: LogReport {
        var report = counted
        if first <= last {
            (report.from, report.to) = (Timestamp(nanosecondsSinceEpoch: first), Timestamp(nanosecondsSinceEpoch: last))
        }
        tables.fill(&report)
        timeline.fill(&report, count: options.events, source: tables.source)
        return report
    }

    private mutating func source(of line: LineReader.Line) -> Int {
        if let prefix = line.prefix, !prefix.isEmpty, let name = LineLayout.source(in: prefix) {
            return tables.sources.number(of: name)
        }
        if let fileSource { return fileSource }
        let number = Array(file.utf8).withUnsafeBytes { tables.sources.number(of: Bytes($0)) }
        fileSource = number
        return number
    }
}

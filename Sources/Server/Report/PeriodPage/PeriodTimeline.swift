import Model

/// The drawing of a period, with a lane for each cluster.
///
/// Places are percentages, so it fits every screen and paper.
struct PeriodTimeline {
    private struct Lane {
        let title: String
        let entries: [PeriodEntry]
        /// A cluster that was never observed can have no entry that says so.
        var isUnobserved: Bool = false
    }

    /// The most lanes of clusters; they fit on the first page of A4.
    static let laneLimit: Int = 20
    /// The least width of a bar, in hundredths of a percent: an outage of seconds must be visible in a month.
    private static let leastWidth: Int64 = 40
    private static let day: Int64 = 86400
    /// The possible times between two ticks, in seconds.
    private static let steps: [Int64] =
        [1, 5, 15, 30, 60, 120, 300, 600, 900, 1800] + [1, 2, 3, 6, 12].map { $0 * 3600 }
        + [1, 2, 4, 7, 14].map { $0 * day }

    private let report: PeriodReport
    /// A history that is much shorter than the period would be squeezed against its end, so the drawing begins with it.
    private let start: Timestamp
    private let length: Int64

    init(_ report: PeriodReport) {
        self.report = report
        let known: Duration = report.until - report.knownSince
        start = known > .zero && known < report.knownSince - report.since ? report.knownSince : report.since
        length = max(1, report.until.secondsSinceEpoch - start.secondsSinceEpoch)
    }

    /// Nil if there is nothing to draw.
    var section: MarkupNode? {
        let byCluster: [[String]: [PeriodEntry]] = Dictionary(grouping: report.entries) { [$0.namespace, $0.cluster] }
        let general: [PeriodEntry] = report.entries.filter(\.cluster.isEmpty)
        let all: [Lane] = report.clusters.map {
            Lane(title: $0.subject, entries: byCluster[[$0.namespace, $0.name]] ?? [], isUnobserved: $0.isUnobserved)
        }
        // An empty lane says that nothing happened, which is known only if no entry was left out.
        let isWhole: Bool = all.count <= Self.laneLimit && report.omittedEntries == 0
        let busy: [Lane] = isWhole ? all : all.filter { !$0.entries.isEmpty || $0.isUnobserved }
        var lanes: [Lane] = Array(busy.prefix(Self.laneLimit))
        var notes: [String] = []
        if start > report.since { notes.append("The timeline begins with the history, at \(start.pageText) UTC.") }
        if lanes.count < all.count, busy.count > lanes.count || report.omittedEntries > 0 {
            notes.append(
                "The timeline shows the listed entries of \(lanes.count) of \(all.count) clusters, worst state first.")
        } else if lanes.count < all.count {
            let rest: Int = all.count - lanes.count
            let title: String = "\(rest) \(lanes.isEmpty ? "" : "other ")cluster\(rest == 1 ? "" : "s")"
            lanes.append(Lane(title: title, entries: []))
        }
        let unwatched: [PeriodEntry] = general.filter { $0.type == .unknown }
        let own: [PeriodEntry] = general.filter { $0.type != .unknown }
        if !own.isEmpty || lanes.isEmpty && !unwatched.isEmpty { lanes.append(Lane(title: "controller", entries: own)) }
        guard !lanes.isEmpty else { return nil }
        let rows: [MarkupNode] = lanes.map { draw($0, unwatched: unwatched) }
        return MarkupNode(
            .section, "lanes",
            [MarkupNode(.h2, text: "Timeline"), TimelineSign.patterns, axis] + rows + [legend]
                + notes.map { MarkupNode(.p, "note", text: $0) })
    }

    /// The place of a time, in hundredths of a percent.
    private func place(_ time: Timestamp) -> Int64 {
        min(max(time.secondsSinceEpoch - start.secondsSinceEpoch, 0), length) * 10000 / length
    }

    private static func percent(_ hundredths: Int64) -> String { "\(Double(hundredths) / 100)%" }

    /// At most eight round times, with their texts.
    private var ticks: [(place: Int64, text: String)] {
        let step: Int64 = Self.steps.first { length / $0 < 8 } ?? (length / Self.day / 7 + 1) * Self.day
        let first: Int64 = (start.secondsSinceEpoch + step - 1) / step * step
        return stride(from: first, through: start.secondsSinceEpoch + length, by: Int(step)).map { second in
            let time: Timestamp = Timestamp(secondsSinceEpoch: second)
            let text: Substring =
                second % Self.day == 0
                ? time.pageText.prefix(10) : time.pageText.dropFirst(11).prefix(step < 60 ? 8 : 5)
            return (place: place(time), text: String(text))
        }
    }

    private var axis: MarkupNode {
        let texts: [MarkupNode] = ticks.map {
            MarkupNode(
                .text, $0.place > 9500 ? "last" : "", with: [.x: Self.percent($0.place), .y: "12"], [.text($0.text)])
        }
        let scale: MarkupNode = MarkupNode(.svg, with: [.height: "17"], texts)
        return MarkupNode(.div, "lane scale", [MarkupNode(.span, text: "UTC"), scale])
    }

    private func draw(_ lane: Lane, unwatched: [PeriodEntry]) -> MarkupNode {
        var shapes: [MarkupNode] = ticks.map {
            let x: String = Self.percent($0.place)
            return MarkupNode(.line, "rule", with: [.x1: x, .x2: x, .y1: "0", .y2: "100%"])
        }
        let known: Timestamp = lane.isUnobserved ? report.until : report.knownSince
        if known > start {
            shapes.append(TimelineSign.unknown.draw(x: "0", width: Self.percent(place(known)), []))
        }
        let entries: [PeriodEntry] = unwatched + lane.entries
        var counts: [String] = []
        for sign in TimelineSign.allCases {
            let matching: [PeriodEntry] = entries.filter { TimelineSign($0) == sign }
            shapes += matching.map { draw($0, as: sign) }
            if !matching.isEmpty { counts.append("\(sign.meaning): \(matching.count)") }
        }
        let text: String = counts.isEmpty ? "No entries" : counts.reversed().joined(separator: ", ")
        let picture: MarkupNode = MarkupNode(
            .svg, with: [.height: TimelineSign.laneHeight, .role: "img", .label: text], shapes)
        return MarkupNode(.div, "lane", [MarkupNode(.span, text: lane.title), picture])
    }

    private func draw(_ entry: PeriodEntry, as sign: TimelineSign) -> MarkupNode {
        let lasted: String = entry.lasted.isEmpty ? "" : " (\(entry.lasted))"
        let tip: [MarkupNode] = [MarkupNode(.title, text: "\(entry.when)\(lasted): \(entry.message)")]
        let begin: Int64 = place(entry.time)
        guard !sign.isMark else { return sign.draw(x: Self.percent(begin), width: "0", tip) }
        let end: Int64 = place(entry.end ?? (entry.isContinuing ? report.until : entry.time))
        let width: Int64 = max(end - begin, Self.leastWidth)
        let bar: MarkupNode = sign.draw(x: Self.percent(min(begin, 10000 - width)), width: Self.percent(width), tip)
        // A full bar would turn a few short outages into a long one.
        return entry.count > 1 ? MarkupNode(.svg, "repeated", [bar]) : bar
    }

    /// Explains the signs that the report has.
    private var legend: MarkupNode {
        var used: Set<TimelineSign> = Set(report.entries.map { TimelineSign($0) })
        if report.knownSince > start || report.clusters.contains(where: \.isUnobserved) { used.insert(.unknown) }
        var items: [MarkupNode] = TimelineSign.allCases.reversed().filter(used.contains).map {
            MarkupNode(.li, "", [$0.sample, .text($0.meaning)])
        }
        if report.entries.contains(where: { $0.count > 1 && !TimelineSign($0).isMark }) {
            let sample: MarkupNode = MarkupNode(.span, "repeated", [TimelineSign.critical.sample])
            items.append(MarkupNode(.li, "", [sample, "Repeated, with pauses"]))
        }
        return MarkupNode(.ul, "key", items + [MarkupNode(.li, text: "An empty lane means that nothing was recorded.")])
    }
}

extension PeriodCluster {
    fileprivate var isUnobserved: Bool { secondsUnknown > 0 && secondsWithoutQuorum == nil }
}

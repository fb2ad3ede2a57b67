package import Model
package import Report

/// The lines of one watched report: first the whole report, then once a second what has changed.
///
/// The report of thousands of clusters takes a browser a while. On request, the first line has only the most urgent
/// clusters, and the second line the others.
///
/// In a fleet of thousands of clusters, times change all the time. They are sent apart from the clusters: `times` has the
/// numbers of clusters by field and time, and a cluster's number is its place in the order in which the stream first
/// named it.
package struct ReportFeed {
    /// The largest number of clusters in a line of which only figures have changed.
    ///
    /// Such changes wait for their turn, so that a line stays small. All other changes are sent at once.
    private static let refreshed = 50

    private struct Sent {
        let number: Int
        var report: ClusterReport
        var turn: Int
    }

    private var sent: [String: Sent] = [:]
    private var turn = 0
    /// The number of clusters that the stream has named so far.
    private var named = 0
    /// The largest number of clusters in the first line; nil for all.
    private let first: Int?

    /// Creates a feed that has sent nothing yet.
    package init(first: Int? = nil) {
        self.first = first
    }

    /// Whether clusters of a report were left out of the lines so far.
    package func lacks(_ report: StatusReport) -> Bool { sent.count < report.clusters.count }

    /// Returns the next line as a document.
    package mutating func next(_ report: StatusReport) -> Value {
        defer { turn += 1 }
        var line = report
        var dated: [(turn: Int, report: ClusterReport)] = []
        var (observed, recoverable, kept) = (TimeGroups(), TimeGroups(), TimeGroups())
        line.clusters = []
        var names: Set<String> = []
        let urgent = turn == 0 ? first.map { report.mostUrgent($0) } : nil
        for (place, cluster) in report.clusters.enumerated() where urgent?.contains(place) ?? true {
            let name = Self.name(of: cluster)
            names.insert(name)
            let bare = cluster.withoutAges
            guard var former = sent[name] else {
                send(cluster, bare, as: named, in: &line)
                named += 1
                continue
            }
            guard former.report != bare else { continue }
            guard former.report.gist == bare.gist, former.report.loss.isAtRisk == bare.loss.isAtRisk,
                let seen = bare.observedTime
            else {
                send(cluster, bare, as: former.number, in: &line)
                continue
            }
            if former.report.observedTime != seen {
                observed.add(former.number, at: seen)
                former.report.observedTime = seen
            }
            if let end = bare.backup.recoverableTo, former.report.backup.recoverableTo != end {
                recoverable.add(former.number, at: end)
                former.report.backup.recoverableTo = end
            }
            if let end = bare.loss.keptUntil, former.report.loss.keptUntil != end {
                kept.add(former.number, at: end)
                former.report.loss.keptUntil = end
            }
            sent[name] = former
            if former.report != bare { dated.append((former.turn, cluster)) }
        }
        for (_, cluster) in dated.sorted(by: { $0.turn < $1.turn }).prefix(Self.refreshed) {
            guard let number = sent[Self.name(of: cluster)]?.number else { continue }
            send(cluster, cluster.withoutAges, as: number, in: &line)
        }
        let removed = sent.keys.filter { !names.contains($0) }.sorted()
        for name in removed { sent[name] = nil }
        return [
            "type": turn == 0 ? "REPORT" : "CHANGES", "report": line.encoded,
            "removed": .array(removed.map { .string($0) }),
            "times": [
                "observedTime": observed.document, "recoverableTo": recoverable.document, "keptUntil": kept.document,
            ],
        ]
    }

    private mutating func send(
        _ cluster: ClusterReport, _ bare: ClusterReport, as number: Int, in line: inout StatusReport
    ) {
        sent[Self.name(of: cluster)] = Sent(number: number, report: bare, turn: turn)
        line.clusters.append(cluster)
    }

    private static func name(of cluster: ClusterReport) -> String { "\(cluster.namespace)/\(cluster.name)" }
}

/// The numbers of clusters by time.
private struct TimeGroups {
    private var numbers: [Timestamp: [Value]] = [:]

    mutating func add(_ number: Int, at time: Timestamp) {
        numbers[time, default: []].append(.integer(Int64(number)))
    }

    var document: Value {
        var members = Value.Members()
        for (time, numbers) in numbers.sorted(by: { $0.key < $1.key }) {
            members.append(time.description, .array(numbers))
        }
        return .object(members)
    }
}

import Glibc
import Model
import Store
import TestSupport

/// A fleet with 90 days of history: a month's report beside the present one, and the controller's CPU beside that of
/// the executable `--baseline`, which gets no history.
struct PeriodBenchmark {
    private static let days: Int = 90
    private static let day: Duration = .seconds(86_400)

    private let options: BenchOptions

    init(_ options: BenchOptions) {
        self.options = options
    }

    func run() async throws -> String {
        let count: Int = options.clusters
        let directory: String = "\(options.directory)/controller"
        defer { removeTree(directory) }
        return try await Fleet.with(
            count, share: count <= 100 ? 10 : min(count / 20, 250), interval: options.interval, options
        ) { fleet in
            var table: Table = Table("\(count) clusters, \(Self.days) days of history", "time", "baseline", "ratio")
            var baseline: Double?
            if let executable = options.baseline {
                var other: BenchOptions = options
                other.lodestone = executable
                removeTree(directory)
                baseline = try await Controller.with(in: directory, other) { try await processorTime(of: $0, fleet) }
            }
            removeTree(directory)
            try await fill(directory)
            return try await Controller.with(in: directory, options) { controller in
                let own: Double = try await processorTime(of: controller, fleet)
                table.add(
                    "CPU of the controller in a minute", Text.seconds(own), baseline.map(Text.seconds) ?? "–",
                    baseline.map { Text.fixed(own / $0, 3) } ?? "–")
                for format in ["table", "json"] {
                    let present: Double = try await time(of: ["report", "-o", format], controller)
                    let month: Double = try await time(of: ["report", "--since", "30d", "-o", format], controller)
                    table.add(
                        "`report --since 30d -o \(format)` beside `report`", Text.seconds(month), Text.seconds(present),
                        Text.ratio(month / present))
                }
                return table.text
            }
        }
    }

    private func fill(_ directory: String) async throws {
        options.say("writing the history")
        let store: RecordStore = try await RecordStore.open(StoreOptions(directory: directory))
        let start: Timestamp = Timestamp.now.wholeSeconds - Self.day * Self.days
        // The controller restarted once a week.
        let weeks: [JournalWrite] = stride(from: 0, to: Self.days, by: 7).map { first in
            let end: Timestamp = start + Self.day * min(first + 7, Self.days) - .seconds(20)
            return JournalWrite(.controller, .watched(TimeSpan(start + Self.day * first, end)))
        }
        try await store.record(weeks)
        for index in 0..<options.clusters {
            let subject: JournalSubject = JournalSubject(namespace: "default", name: Fleet.name(index))
            let entries: [JournalWrite.Entry] = (0..<Self.days).flatMap { number in
                Self.entries(of: subject.name, onDay: number + index, from: start + Self.day * number + .seconds(index))
            }
            try await store.record(entries.map { JournalWrite(subject, $0) })
        }
        await store.close()
    }

    /// Each day has hourly backups; each third one an incident, and each week a change and an outage with a symptom.
    private static func entries(of name: String, onDay number: Int, from start: Timestamp) -> [JournalWrite.Entry] {
        var backup: BackupTally = BackupTally()
        backup.backupsMade = 1
        backup.worstExposure = .seconds(3600)
        var entries: [JournalWrite.Entry] = (0..<23).map { .tally(backup, at: start + .seconds(3600 * $0)) }
        func add(_ code: FindingCode, _ severity: Severity, _ message: String, _ impact: Incident.Impact) {
            let end: Timestamp = start + .seconds(30 + number % 200)
            entries.append(.incident(Incident(code, severity, message, start: start, end: end, impact: impact)))
        }
        if number % 3 == 0 { add(.slowProbe, .warning, "\(name) answered a read after \(number % 9 + 1)s", .serving) }
        if number % 7 == 0 {
            add(.quorumLost, .critical, "1 of 3 members answer, and the cluster needs 2", .noQuorum)
            add(.memberUnreachable, .warning, "\(name)-1 does not answer: connection refused", .serving)
            let field: RecordedChange.ChangedField = .init(
                "spec.backup.interval", from: "1h", to: "\(number % 50 + 2)m")
            entries.append(
                .change(
                    RecordedChange(.changed, kind: "EtcdCluster", name: name, by: "alice", at: start, fields: [field])))
        }
        return entries
    }

    /// Applies the records, waits for the first inspections, and returns the seconds of CPU in a minute.
    private func processorTime(of controller: Controller, _ fleet: Fleet) async throws -> Double {
        try await controller.client(["apply", "-f", fleet.manifest])
        let last: String = Fleet.name(fleet.endpoints.count - 1)
        for type in options.inspections == "all" ? ["health", "consistency", "checkup"] : ["health"] {
            let path: String = "/apis/lodestone.dev/v1alpha1/namespaces/default/etcdinspections/\(last)-\(type)"
            try await eventually("the last cluster was inspected", timeout: .seconds(1800), poll: .seconds(1)) {
                try await Value(json: controller.get(path).body)[path: "status", "lastRunTime"] != nil
            }
        }
        try await eventually("the controller has caught up", timeout: .seconds(600), poll: .seconds(1)) {
            try await !controller.get("/findings").body.contains(FindingCode.controllerBehind.rawValue)
        }
        try await Task.sleep(for: .seconds(2 * options.interval))
        let before: ProcessFigures = try controller.figures()
        try await Task.sleep(for: .seconds(options.window))
        return (try controller.figures().processor - before.processor).seconds * 60 / Double(options.window)
    }

    /// The median time of a command.
    private func time(of arguments: [String], _ controller: Controller) async throws -> Double {
        var seconds: [Double] = []
        for _ in 0..<options.rounds {
            // The controller keeps a report for up to three seconds.
            try await Task.sleep(for: .milliseconds(3200))
            seconds.append(try await controller.client(arguments).wall.seconds)
        }
        return Spread(seconds).median
    }
}

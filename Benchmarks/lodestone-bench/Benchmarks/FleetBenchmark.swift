import Glibc
import Model
import TestSupport

/// A thousand imported clusters, each inspected every ten seconds, or as many and as often as the options say.
struct FleetBenchmark {
    private let options: BenchOptions
    private var interval: Double { Double(options.interval) }

    init(_ options: BenchOptions) {
        self.options = options
    }

    /// Runs it and returns a table.
    func run() async throws -> String {
        let count: Int = options.clusters
        let directory: String = "\(options.directory)/controller"
        removeTree(directory)
        defer { removeTree(directory) }
        // A hundred etcd processes fit beside everything else.
        let share: Int = count <= 100 ? 1 : min(count / 20, 250)
        return try await Fleet.with(
            count, share: share, interval: options.interval, oneDeadIn: max(10, count / 100), options
        ) { fleet in
            let stock: Double = try await stockRound(fleet).processor.seconds * 60 / interval
            return try await Controller.with(in: directory, options) { controller in
                var table: Table = Table("\(count) clusters, answered by \(fleet.servers.count) etcd processes", "")
                func add(_ rows: [Row]) {
                    for row in rows {
                        options.say("\(row.name): \(row.value)")
                        table.add(row.name, row.value)
                    }
                }
                add(try await settle(controller, fleet))
                add(try await stretch(controller, fleet, beside: stock))
                add(try await readings(controller))
                add(try await failures(controller, fleet))
                return table.text
            }
        }
    }

    private typealias Row = (name: String, value: String)

    /// Applies the records, and waits until the last cluster has had all its inspections and no work waits.
    private func settle(_ controller: Controller, _ fleet: Fleet) async throws -> [Row] {
        let start: ContinuousClock.Instant = .now
        let applied: Usage = try await controller.client(["apply", "-f", fleet.manifest])
        var rows: [Row] = [("`lodestone apply`", Text.seconds(applied.wall.seconds))]
        let last: String = Fleet.name(fleet.endpoints.count - 1)
        for type in options.inspections == "all" ? ["health", "consistency", "checkup"] : ["health"] {
            try await eventually("the last cluster was inspected", timeout: .seconds(1800), poll: .seconds(1)) {
                try await status(of: "etcdinspections/\(last)-\(type)", controller)?["lastRunTime"] != nil
            }
            rows.append(
                (
                    "from its start to the \(type) inspection of the last cluster",
                    Text.seconds((ContinuousClock.now - start).seconds)
                ))
        }
        try await eventually("the controller has caught up", timeout: .seconds(600), poll: .seconds(1)) {
            try await !controller.get("/findings").body.contains(FindingCode.controllerBehind.rawValue)
        }
        try await Task.sleep(for: .seconds(2 * interval))
        return rows
    }

    /// Watches the controller for the length of the window; `stock` is the CPU of the stock tool in a minute.
    private func stretch(_ controller: Controller, _ fleet: Fleet, beside stock: Double) async throws -> [Row] {
        func servers() throws -> Double {
            try fleet.servers.reduce(0) { try $0 + ProcessFigures(of: $1.process.pid).processor.seconds }
        }
        let (start, callsBefore): (ContinuousClock.Instant, Int) = (
            .now, try await Fleet.answered("Status", by: fleet.servers)
        )
        let (before, serversBefore): (ProcessFigures, Double) = (try controller.figures(), try servers())
        try await Task.sleep(for: .seconds(options.window))
        let (after, serversAfter): (ProcessFigures, Double) = (try controller.figures(), try servers())
        let counted: Double = (ContinuousClock.now - start).seconds
        let calls: Int = try await Fleet.answered("Status", by: fleet.servers) - callsBefore
        let minutes: Double = Double(options.window) / 60
        let own: Double = (after.processor - before.processor).seconds / minutes
        return [
            ("CPU of the controller in a minute", Text.seconds(own)),
            ("of `etcdctl endpoint health` at the same rate", Text.seconds(stock)),
            ("ratio", Text.ratio(own / stock)),
            ("CPU of etcd in a minute", Text.seconds((serversAfter - serversBefore) / minutes)),
            ("memory (peak)", "\(Text.mebibytes(Double(after.memory))) (\(Text.mebibytes(Double(after.peakMemory))))"),
            ("Status calls in a second, as etcd counts them", Text.fixed(Double(calls) / counted, 1)),
            ("written in a minute", Text.mebibytes(Double(after.written - before.written) / minutes)),
        ]
    }

    /// How long others need to read the whole fleet.
    private func readings(_ controller: Controller) async throws -> [Row] {
        let file: String = "\(options.directory)/report.txt"
        defer { unlink(file) }
        let report: Usage = try await controller.client(["report"], output: file)
        let summary: Substring? = (readTextFile(file) ?? "").prefix(1000).split(separator: "\n").dropFirst().first
        var rows: [Row] = [
            ("`lodestone report`", Text.seconds(report.wall.seconds)), ("its summary", String(summary ?? "")),
        ]
        for path in ["/metrics", "\(Self.group)/etcdclusters"] {
            rows.append(("`GET \(path)`", Text.seconds(try await controller.get(path).took.seconds)))
        }
        return rows
    }

    /// Kills one server and stops another one, and waits until the records of all their clusters show that.
    private func failures(_ controller: Controller, _ fleet: Fleet) async throws -> [Row] {
        let start: ContinuousClock.Instant = .now
        fleet.killed.process.signal(SIGKILL)
        fleet.frozen.process.signal(SIGSTOP)
        defer { fleet.frozen.process.signal(SIGCONT) }
        for index in fleet.endpoints.indices.suffix(fleet.dying) {
            try await eventually("a dead member is reported", timeout: .seconds(300), poll: .milliseconds(250)) {
                try await status(of: "etcdclusters/\(Fleet.name(index))", controller)?["readyMembers"] == 0
            }
        }
        return [
            (
                "until \(fleet.dying) dead or silent members are all reported",
                Text.seconds((ContinuousClock.now - start).seconds)
            )
        ]
    }

    private static let group: String = "/apis/lodestone.dev/v1alpha1"

    private func status(of record: String, _ controller: Controller) async throws -> Value? {
        try Value(json: try await controller.get("\(Self.group)/namespaces/default/\(record)").body)["status"]
    }

    /// One look at all endpoints by the stock tool, the median of some.
    private func stockRound(_ fleet: Fleet) async throws -> Usage {
        var usages: [Usage] = []
        for _ in 0..<options.rounds {
            var total = Usage(wall: .zero, processor: .zero, peakMemory: 0, work: 0)
            // An argument cannot name 10,000 endpoints.
            for start in stride(from: 0, to: fleet.endpoints.count, by: 1000) {
                let part = fleet.endpoints[start..<min(start + 1000, fleet.endpoints.count)]
                var command = MeasuredCommand.etcdctl(part.joined(separator: ","), "endpoint", "health")
                command.work = Double(part.count)
                let usage = try await command.run(in: options.directory)
                total.wall += usage.wall
                total.processor += usage.processor
                total.peakMemory = max(total.peakMemory ?? 0, usage.peakMemory ?? 0)
                total.work += usage.work
            }
            usages.append(total)
        }
        usages.sort { $0.processor < $1.processor }
        return usages[usages.count / 2]
    }
}

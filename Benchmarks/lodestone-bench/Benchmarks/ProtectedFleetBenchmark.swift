import Glibc
import Model
import TestSupport

/// What a `ProtectedFleet` costs with the default inspections, and whether the controller keeps up with it.
struct ProtectedFleetBenchmark {
    private typealias Row = (name: String, value: String)
    /// The CPU that the etcdctl of a release needs in a minute, in seconds.
    private typealias Stock = (version: RealEtcd.Version, seconds: Double)
    private typealias ProbeCount = (runs: Int64, time: ContinuousClock.Instant)

    /// The default interval of the health inspection, in seconds.
    private static let interval: Double = 10

    private let options: BenchOptions
    private let kind: ProtectedFleet.Kind
    private var directory: String { "\(options.directory)/controller" }

    init(_ options: BenchOptions, _ kind: ProtectedFleet.Kind) { (self.options, self.kind) = (options, kind) }

    /// Runs it and returns a table.
    func run() async throws -> String {
        removeTree(directory)
        defer { removeTree(directory) }
        return try await ProtectedFleet.with(kind, options) { fleet in
            var stock: [Stock] = []
            // `FleetBenchmark` compares with etcdctl 3.4. Later ones also list the alarms.
            for version in RealEtcd.Version.allCases where version == .v3_4 || version == options.etcd {
                stock.append((version, try await stockMinute(version, fleet)))
            }
            return try await Controller.with(in: directory, options) { controller in
                var table: Table = Table(
                    "\(options.clusters) \(kind) clusters, answered by \(fleet.servers.count * kind.members) etcd processes",
                    "")
                func add(_ rows: [Row]) {
                    for row in rows {
                        options.say("\(row.name): \(row.value)")
                        table.add(row.name, row.value)
                    }
                }
                add(try await settle(controller, fleet))
                let before: [ProbeCount] = try await probeCounts(controller)
                add(try await stretch(controller, fleet, beside: stock))
                add(try await progress(controller, since: before))
                return table.text
            }
        }
    }

    private func stored(_ index: Int) -> StoredFigures {
        StoredFigures(in: "\(directory)/backups/default/\(Fleet.name(index))")
    }

    /// Applies the records, and waits until all clusters have a change log and no work waits, or until the time is over.
    private func settle(_ controller: Controller, _ fleet: ProtectedFleet) async throws -> [Row] {
        let start: ContinuousClock.Instant = .now
        func time(until isReached: () async throws -> Bool) async throws -> String {
            while try await !isReached() {
                guard ContinuousClock.now - start < .seconds(options.settle) else {
                    return "not in \(options.settle) s"
                }
                try await Task.sleep(for: .seconds(2))
            }
            return Text.seconds((ContinuousClock.now - start).seconds)
        }
        let applied: Usage = try await controller.client(["apply", "-f", fleet.manifest], interval: .milliseconds(50))
        var waiting: Range<Int> = 0..<options.clusters
        let logged: String = try await time {
            waiting = waiting.drop { stored($0).lag != nil }
            return waiting.isEmpty
        }
        let last: String = Fleet.name(options.clusters - 1)
        let inspected: String = try await time {
            for type in ["consistency", "checkup"] {
                guard try await status(of: "\(last)-\(type)", controller)?["lastRunTime"] != nil else { return false }
            }
            return try await !isBehind(controller)
        }
        try await Task.sleep(for: .seconds(Self.interval))
        return [
            ("`lodestone apply`", Text.seconds(applied.wall.seconds)),
            ("from its start until all clusters have a backup and a change log", logged),
            ("until the inspections have run too, and no work waits", inspected),
        ]
    }

    /// Watches the controller and its storage for the length of the window.
    private func stretch(_ controller: Controller, _ fleet: ProtectedFleet, beside stock: [Stock]) async throws -> [Row]
    {
        func servers() throws -> Double {
            try fleet.servers.flatMap(\.processes).reduce(0) { try $0 + ProcessFigures(of: $1.pid).processor.seconds }
        }
        let start: ContinuousClock.Instant = .now
        let storedBefore: [StoredFigures] = (0..<options.clusters).map(stored)
        let (before, serversBefore): (ProcessFigures, Double) = (try controller.figures(), try servers())
        let behind: Row = try await watchBacklog(controller)
        let (after, serversAfter): (ProcessFigures, Double) = (try controller.figures(), try servers())
        let minutes: Double = Double(options.window) / 60
        let own: Double = (after.processor - before.processor).seconds / minutes
        var rows: [Row] = [("CPU of the controller in a minute", Text.seconds(own))]
        for (version, seconds) in stock {
            rows.append(("of `etcdctl endpoint health` \(version.number) every 10 s", Text.seconds(seconds)))
            rows.append(("ratio to etcdctl \(version.number)", Text.ratio(own / seconds)))
        }
        rows += [
            behind,
            ("CPU of etcd in a minute", Text.seconds((serversAfter - serversBefore) / minutes)),
            ("memory (peak)", "\(Text.mebibytes(Double(after.memory))) (\(Text.mebibytes(Double(after.peakMemory))))"),
            ("open files", Text.grouped(directoryEntries("/proc/\(controller.process.pid)/fd").count)),
            ("written to the disk in a minute", Text.mebibytes(Double(after.written - before.written) / minutes)),
        ]
        return rows + storage(since: storedBefore, minutes: (ContinuousClock.now - start).seconds / 60)
    }

    /// Waits for the length of the window, and asks about every 5 seconds whether the controller is behind.
    private func watchBacklog(_ controller: Controller) async throws -> Row {
        let start: ContinuousClock.Instant = .now
        let looks: Int = max(1, options.window / 5)
        var behind: Int = 0
        for look in 1...looks {
            try await Task.sleep(until: start + Duration.seconds(options.window) * look / looks)
            if try await isBehind(controller) { behind += 1 }
        }
        return ("the controller reports that it is behind", "\(behind) of \(looks) times")
    }

    private func storage(since before: [StoredFigures], minutes: Double) -> [Row] {
        let after: [StoredFigures] = (0..<options.clusters).map(stored)
        func growth(_ figure: (StoredFigures) -> Int) -> Double {
            let sum: Int = zip(before, after).map { figure($1) - figure($0) }.reduce(0, +)
            return Double(sum) / Double(after.count) / minutes
        }
        let lags: [Double] = after.compactMap(\.lag).sorted()
        return [
            ("objects that a cluster stores in a minute", Text.fixed(growth(\.objects), 1)),
            ("bytes that a cluster stores in a minute", Text.fixed(growth(\.bytes), 0)),
            ("backups that a cluster stores in an hour", Text.fixed(growth(\.backups) * 60, 2)),
            ("clusters with a backup", Text.grouped(after.count { $0.backups > 0 })),
            ("clusters with a change log", Text.grouped(lags.count)),
            (
                "age of their newest segment: median (highest)",
                lags.last.map { "\(Text.seconds(lags[lags.count / 2])) (\(Text.seconds($0)))" } ?? "–"
            ),
        ]
    }

    private func progress(_ controller: Controller, since before: [ProbeCount]) async throws -> [Row] {
        let after: [ProbeCount] = try await probeCounts(controller)
        let made: Int64 = zip(before, after).map { $1.runs - $0.runs }.reduce(0, +)
        let due: Double = zip(before, after).map { ($1.time - $0.time).seconds }.reduce(0, +) / Self.interval
        let file: String = "\(options.directory)/report.txt"
        defer { unlink(file) }
        try await controller.client(["report"], output: file, interval: .milliseconds(50))
        let summary: Substring? = (readTextFile(file) ?? "").prefix(1000).split(separator: "\n").dropFirst().first
        return [
            ("probes of \(after.count) clusters: made, due", "\(made), \(Text.fixed(due, 0))"),
            ("the summary of `lodestone report`", String(summary ?? "")),
        ]
    }

    /// The runs of the health inspections of some clusters; a list of all would change the memory of the controller.
    private func probeCounts(_ controller: Controller) async throws -> [ProbeCount] {
        var counts: [ProbeCount] = []
        for index in stride(from: 0, to: options.clusters, by: max(1, options.clusters / 25)) {
            let history: [Value] =
                try await status(of: "\(Fleet.name(index))-health", controller)?["history"]?.array ?? []
            counts.append((history.compactMap { $0["runs"]?.integer }.reduce(0, +), .now))
        }
        return counts
    }

    /// Nil while the controller has not created the inspection.
    private func status(of inspection: String, _ controller: Controller) async throws -> Value? {
        let path: String = "/apis/lodestone.dev/v1alpha1/namespaces/default/etcdinspections/\(inspection)"
        let record: Value = try Value(json: try await controller.get(path, accepting: [200, 404]).body)
        return record["spec"] == nil ? nil : record["status"]
    }

    private func isBehind(_ controller: Controller) async throws -> Bool {
        try await controller.get("/findings").body.contains(FindingCode.controllerBehind.rawValue)
    }

    /// The CPU that etcdctl needs to probe all members for a minute, in seconds, from the median of some rounds.
    ///
    /// A round has only some of the members, because thousands of handshakes at once exceed etcdctl's time limits. It
    /// names the addresses in their certificates again and again; etcdctl opens a connection for each entry.
    private func stockMinute(_ version: RealEtcd.Version, _ fleet: ProtectedFleet) async throws -> Double {
        let members: Int = options.clusters * kind.members
        let urls: [String] = fleet.servers.flatMap(\.advertised)
        let some: [String] = (0..<min(members, kind == .realistic ? 300 : 1000)).map { urls[$0 % urls.count] }
        var command: MeasuredCommand = .etcdctl(
            some.joined(separator: ","), "--dial-timeout", "60s", "endpoint", "health")
        command.command[0] = "\(version.directory ?? "/usr/bin")/etcdctl"
        command.command += fleet.stockOptions
        command.interval = .milliseconds(50)
        var times: [Double] = []
        for _ in 0..<options.rounds { times.append(try await command.run(in: options.directory).processor.seconds) }
        return times.sorted()[times.count / 2] * Double(members) / Double(some.count) * 60 / Self.interval
    }
}

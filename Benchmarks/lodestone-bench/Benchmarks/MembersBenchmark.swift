import Etcd
import Model
import TestSupport
import Transport

/// What the controller costs the members of a cluster: processor time, and the time that their clients wait.
///
/// At its default intervals the controller adds less than two windows of the same load differ by. So each kind of its
/// work gets a window that is full of it, and counts for the share of the time that it fills by default (`Mixture`).
struct MembersBenchmark {
    /// How many keys there are, unless the options say it.
    private static let keys = 50_000
    /// How many times as often as by default the controller probes.
    private static let haste = 100
    /// How many records name the cluster, because no record is probed more than once a second.
    private static let records = 10
    /// How long the load runs before a window without a controller, and after the start of one.
    private static let settling = Duration.seconds(5)

    /// A kind of work that the members do for the controller.
    private enum Activity: String, CaseIterable {
        case probes = "health and checkup"
        case writes = "watch on all writes, once an hour"
        case keyspace = "snapshot, once a day"
        case comparison = "comparison of all values"
    }

    /// What was measured in one window.
    private struct Window {
        /// The processor time of the leader in percent of one core.
        let processor: Double
        /// How long the clients waited.
        let times: SteadyLoad.Times
        /// The share of the time in which the members are as in this window, at default intervals.
        var weight = 1.0
    }

    /// One window without a controller, and one for each activity.
    private struct Round {
        var quiet: Window
        var busy: [Activity: Window] = [:]

        /// The windows of some activities, and the quiet one for the rest of the time.
        func windows(_ activities: [Activity]) -> [Window] {
            let windows = activities.compactMap { busy[$0] }
            var rest = quiet
            rest.weight = windows.reduce(1) { $0 - $1.weight }
            return windows + [rest]
        }
    }

    private let options: BenchOptions

    init(_ options: BenchOptions) {
        self.options = options
    }

    /// Runs it and returns a table.
    func run() async throws -> String {
        try await withRealEtcd(members: 3, quota: 8 << 30) { etcd in
            let engine = HTTPEngine(name: "load")
            defer { engine.shutdown() }
            let load = SteadyLoad(
                clients: try etcd.endpoints.map { EtcdClient(engine: engine, endpoint: try Endpoint(url: $0)) },
                keys: options.givenKeys ?? Self.keys, valueSize: options.valueSize)
            options.say("loading \(load.keys) keys of \(load.valueSize) bytes into three members")
            _ = try await Database.loader(etcd.endpoints[0], keys: load.keys, options).run(in: etcd.scratchDirectory)
            let data = "\(options.directory)/members"
            removeTree(data)
            defer { removeTree(data) }
            try await prepare(data, etcd)
            var rounds: [Round] = []
            for number in 1...options.rounds {
                rounds.append(try await round(etcd, load, data))
                options.say("round \(number) of \(options.rounds) is over")
            }
            let failures = rounds.flatMap { $0.windows(Activity.allCases) }.reduce(0) { $0 + $1.times.failures }
            let quiet = rounds.map(\.quiet)
            return
                "Three members with \(Text.grouped(load.keys)) keys of \(load.valueSize) bytes, and a steady load of "
                + "\(SteadyLoad.rate) writes and \(SteadyLoad.rate) reads a second at all members in turns, of which "
                + "\(failures) failed. Without a controller, the leader uses \(Self.percent(Self.processor(quiet))) of "
                + "a core; the p99 is \(Text.seconds(Self.p99(quiet, \.writes))) for writes and "
                + "\(Text.seconds(Self.p99(quiet, \.reads))) for reads. All \(options.rounds) rounds together, with "
                + "the range of single rounds:\n\n" + table(rounds)
        }
    }

    /// Lets a new controller import the cluster, with probes that are more frequent than by default.
    private func prepare(_ data: String, _ etcd: RealEtcd) async throws {
        func seconds(_ type: InspectionType) -> Int { Int(InspectionSwitches()[type].interval?.seconds ?? 0) }
        let health = "health: {interval: \(seconds(.health) * Self.records / Self.haste)s}"
        // The readings have windows of their own.
        let checks = "{keyspace: {enabled: false}, requests: {limits: {watchMinutes: 0}}}"
        try await Controller.with(in: data, options) { controller in
            for number in 0..<Self.records {
                let checkup =
                    number == 0 ? "interval: \(seconds(.checkup) / Self.haste)s, checks: \(checks)" : "enabled: false"
                try await controller.importSource(
                    etcd.endpoints, named: "source-\(number)",
                    inspections: "{\(health), consistency: {enabled: false}, checkup: {\(checkup)}}")
            }
        }
    }

    private func round(_ etcd: RealEtcd, _ load: SteadyLoad, _ data: String) async throws -> Round {
        // Each round begins with the same history, as hashes cover all of it.
        let revision = try await load.clients[0].status().header.revision
        try await load.clients[0].compact(at: revision, isPhysical: true, timeout: .seconds(120))
        _ = try await load.run(for: Self.settling)
        var round = Round(quiet: try await watch(etcd, load, for: options.window / 2))
        round.busy[.probes] = try await Controller.with(in: data, options) { _ in
            _ = try await load.run(for: Self.settling)
            var window = try await watch(etcd, load, for: options.window / 2)
            window.weight = 1 / Double(Self.haste)
            return window
        }
        /// Runs the controller's code for one check in a window that is long enough for it.
        func window(_ check: String, seconds: Int, every period: Duration?) async throws -> Window {
            let command = MeasuredCommand(
                command: [
                    options.lodestone, "check", "--endpoints", etcd.endpoints.joined(separator: ","), "--only", check,
                    "--fail-on", "critical",
                ])
            async let usage = command.run(in: etcd.scratchDirectory)
            var window = try await watch(etcd, load, for: seconds)
            guard try await usage.wall < .seconds(seconds) else {
                throw BenchError("the check \(check) took longer than its window of \(seconds) s")
            }
            window.weight = period.map { .seconds(seconds) / $0 } ?? 0
            return window
        }
        let size = (load.keys * load.valueSize) >> 25
        round.busy[.comparison] = try await window(
            "consistency", seconds: 4 + size, every: InspectionSwitches()[.consistency].interval)
        round.busy[.writes] = try await window("requests", seconds: 15, every: .seconds(3600))
        round.busy[.keyspace] = try await window("keyspace", seconds: 6 + size * 2, every: .seconds(86_400))
        return round
    }

    /// Measures the leader and the clients for some seconds.
    private func watch(_ etcd: RealEtcd, _ load: SteadyLoad, for seconds: Int) async throws -> Window {
        let leader = try await leader(of: etcd, load)
        let (before, start) = (try ProcessFigures(of: leader).processor, ContinuousClock.now)
        let times = try await load.run(for: .seconds(seconds))
        let share = (try ProcessFigures(of: leader).processor - before) / (ContinuousClock.now - start)
        return Window(processor: share * 100, times: times)
    }

    /// The process of the leader.
    private func leader(of etcd: RealEtcd, _ load: SteadyLoad) async throws -> Int32 {
        for (member, client) in zip(etcd.members, load.clients) where try await client.status().isLeader {
            if let pid = member.pid { return pid }
        }
        throw BenchError("no member leads")
    }

    private func table(_ rounds: [Round]) -> String {
        var table = Table(
            "added at default intervals by", "CPU of the leader, of one core", "p99 of writes", "p99 of reads",
            "slowest write")
        let others = Activity.allCases.filter { $0 != .comparison }
        let rows =
            Activity.allCases.map { ($0.rawValue, [$0]) } + [
                ("all but the comparison", others), ("all", Activity.allCases),
            ]
        for (name, activities) in rows {
            func cell(_ added: (_ before: [Window], _ after: [Window]) -> Double) -> String {
                let single = rounds.map { added([$0.quiet], $0.windows(activities)) }
                let all = added(rounds.map(\.quiet), rounds.flatMap { $0.windows(activities) })
                return
                    "\(Self.percent(all)) (\(Text.fixed(single.min() ?? 0, 2)) to \(Text.fixed(single.max() ?? 0, 2)))"
            }
            let slowest = rounds.flatMap { round in activities.compactMap { round.busy[$0]?.times.writes.last } }.max()
            table.add(
                name, cell { Self.processor($1) - Self.processor($0) },
                cell { (Self.p99($1, \.writes) / Self.p99($0, \.writes) - 1) * 100 },
                cell { (Self.p99($1, \.reads) / Self.p99($0, \.reads) - 1) * 100 }, Text.seconds(slowest ?? 0))
        }
        return table.text
    }

    private static func processor(_ windows: [Window]) -> Double {
        Mixture(windows.map { ([$0.processor], $0.weight) }).mean
    }

    private static func p99(_ windows: [Window], _ kind: KeyPath<SteadyLoad.Times, [Double]>) -> Double {
        Mixture(windows.map { ($0.times[keyPath: kind], $0.weight) }).quantile(0.99)
    }

    private static func percent(_ value: Double) -> String { "\(Text.fixed(value, 2)) %" }
}

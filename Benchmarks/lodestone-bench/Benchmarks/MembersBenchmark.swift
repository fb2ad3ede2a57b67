import Etcd
import Model
import TestSupport
import Transport

/// What the controller costs the members of a cluster: processor time, and the time that their clients wait.
///
/// At its default intervals the controller adds less than two windows of the same load differ by. So it inspects ten times
/// as often, in turns with windows without it, and its windows count for a tenth of the time (`Mixture`). The hourly watch
/// and the daily snapshot have windows of their own, which count for their share of an hour and of a day.
struct MembersBenchmark {
    /// How many keys there are, unless the options say it.
    private static let keys = 50_000
    /// How many times as often as by default the controller inspects.
    private static let haste = 10
    /// How long load and controller run before each window.
    ///
    /// A controller that starts runs all inspections at once. The next comparison follows after a minute, in the
    /// window.
    private static let settling = Duration.seconds(10)
    /// The checks that read data: how long the load runs beside one, and the time between two by default, in seconds.
    private static let readings: [(check: String, span: Int, period: Int)] = [
        ("requests", 12, 3600), ("keyspace", 5, 86_400),
    ]
    /// How many comparisons show what a single one costs.
    private static let comparisons = 10

    private let options: BenchOptions

    init(_ options: BenchOptions) {
        self.options = options
    }

    /// What was measured in one window.
    private struct Window {
        /// The processor time of each member in percent of one core, the leader first.
        let shares: [Double]
        /// How long the clients waited.
        let times: SteadyLoad.Times
        /// How many hashes of their data the members computed.
        let hashes: Int
        /// The share of the time in which the members are as in this window, at default intervals.
        var weight = 0.0
    }

    /// One window without a controller, and the windows with one; the first of these has the frequent inspections.
    private struct Round {
        var without: Window
        var with: [Window]

        /// All windows, with weights that add up to 1.
        var weighted: [Window] {
            var rest = without
            rest.weight = with.reduce(1) { $0 - $1.weight }
            return with + [rest]
        }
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
            let comparison = try await comparison(etcd, load)
            let data = "\(options.directory)/members"
            removeTree(data)
            defer { removeTree(data) }
            try await prepare(data, etcd)
            var rounds: [Round] = []
            for number in 0..<options.rounds {
                let early = number % 2 == 0 ? nil : try await inspected(etcd, load, data)
                try await compact(load)
                _ = try await load.run(for: Self.settling)
                let without = try await watch(etcd, load, for: options.window)
                let with = if let early { early } else { try await inspected(etcd, load, data) }
                rounds.append(Round(without: without, with: with))
                options.say("round \(number + 1) of \(options.rounds) is over")
            }
            let failures = rounds.flatMap(\.weighted).reduce(0) { $0 + $1.times.failures }
            return
                "Three members with \(Text.grouped(load.keys)) keys of \(load.valueSize) bytes, and a steady load of "
                + "\(SteadyLoad.rate) writes and \(SteadyLoad.rate) reads a second at all members in turns, of which "
                + "\(failures) failed. \(options.rounds) rounds with windows of \(options.window) s.\n\n"
                + table(rounds) + "\n\n" + comparison
        }
    }

    /// Lets a new controller import the cluster and read what it would otherwise read in the middle of a window.
    private func prepare(_ data: String, _ etcd: RealEtcd) async throws {
        let intervals = InspectionType.allCases.map { type in
            let interval = InspectionSwitches()[type].interval ?? .zero
            return "\(type.rawValue.lowercased()): {interval: \(Int(interval.seconds) / Self.haste)s}"
        }
        try await Controller.with(in: data, options) { controller in
            try await controller.importSource(etcd.endpoints, inspections: "{\(intervals.joined(separator: ", "))}")
            for reading in Self.readings { try await controller.client(["inspect", "source", reading.check]) }
        }
    }

    /// Removes the history, so that each window begins with the same one; hashes cover all of it.
    private func compact(_ load: SteadyLoad) async throws {
        let revision = try await load.clients[0].status().header.revision
        try await load.clients[0].compact(at: revision, isPhysical: true, timeout: .seconds(120))
    }

    /// The windows with a controller.
    private func inspected(_ etcd: RealEtcd, _ load: SteadyLoad, _ data: String) async throws -> [Window] {
        try await compact(load)
        return try await Controller.with(in: data, options) { controller in
            _ = try await load.run(for: Self.settling)
            var windows = [try await watch(etcd, load, for: options.window)]
            guard windows[0].hashes >= etcd.members.count else {
                throw BenchError(
                    "the members were not compared in the window: it is too short, or the database too large")
            }
            windows[0].weight = 1 / Double(Self.haste)
            for reading in Self.readings {
                async let command = controller.client(["inspect", "source", reading.check])
                var window = try await watch(etcd, load, for: reading.span)
                window.weight = Double(reading.span) / Double(reading.period)
                windows.append(window)
                _ = try await command
            }
            return windows
        }
    }

    /// Measures members and clients for some seconds.
    private func watch(_ etcd: RealEtcd, _ load: SteadyLoad, for seconds: Int) async throws -> Window {
        let processes = try await processes(of: etcd, load)
        let hashes = try await hashes(of: etcd)
        var times = SteadyLoad.Times()
        let work = try await work(of: processes) { times = try await load.run(for: .seconds(seconds)) }
        let window = Window(
            shares: work.seconds.map { $0 * 100 / work.span }, times: times,
            hashes: try await self.hashes(of: etcd) - hashes)
        options.say(
            "\(seconds) s: leader \(Self.percent(window.shares[0])) of a core, p99 of writes "
                + "\(Self.milliseconds(SteadyLoad.Times.quantile(0.99, of: times.writes))), \(window.hashes) hashes")
        return window
    }

    /// What one comparison of the members' data costs them, the most expensive inspection; they do nothing else.
    private func comparison(_ etcd: RealEtcd, _ load: SteadyLoad) async throws -> String {
        let check = MeasuredCommand(
            command: [
                options.lodestone, "check", "--endpoints", etcd.endpoints.joined(separator: ","), "--only",
                "consistency",
            ])
        let processes = try await processes(of: etcd, load)
        try await Task.sleep(for: Self.settling)
        let idle = try await work(of: processes) { try await Task.sleep(for: .seconds(20)) }
        let busy = try await work(of: processes) {
            for _ in 0..<Self.comparisons { _ = try await check.run(in: etcd.scratchDirectory) }
        }
        let costs = zip(busy.seconds, idle.seconds).map {
            ($0 - $1 * busy.span / idle.span) / Double(Self.comparisons)
        }
        return "One comparison of the members' data, the most expensive inspection, takes "
            + "\(Text.seconds(costs[0])) of CPU of the leader and \(Text.seconds(max(costs[1], costs[2]))) of a "
            + "follower."
    }

    /// The processes of the members, that of the leader first.
    private func processes(of etcd: RealEtcd, _ load: SteadyLoad) async throws -> [Int32] {
        var processes: [Int32] = []
        for (member, client) in zip(etcd.members, load.clients) {
            guard let pid = member.pid else { throw BenchError("etcd \(member.name) has ended") }
            let isLeader = try await client.status().isLeader
            processes.insert(pid, at: isLeader ? 0 : processes.count)
        }
        return processes
    }

    /// How long each of some processes was on a processor while `body` ran, and how long that took, in seconds.
    private func work(
        of processes: [Int32], during body: () async throws -> Void
    ) async throws -> (seconds: [Double], span: Double) {
        let before = try processes.map { try ProcessFigures(of: $0).processor.seconds }
        let start = ContinuousClock.now
        try await body()
        let after = try processes.map { try ProcessFigures(of: $0).processor.seconds }
        return (zip(after, before).map { $0 - $1 }, (ContinuousClock.now - start).seconds)
    }

    /// How many hashes of their data all members have computed since their start.
    private func hashes(of etcd: RealEtcd) async throws -> Int {
        var sum = 0
        for member in etcd.members { sum += try await FleetServer.answered("HashKV", at: member.healthPort) }
        return sum
    }

    private func table(_ rounds: [Round]) -> String {
        var table = Table(
            "", "without a controller", "with inspections \(Self.haste) times as often", "at default intervals",
            "added", "added in single rounds")
        /// Adds a figure of all rounds together; `value` computes it from windows with weights.
        func add(
            _ name: String, _ format: (Double) -> String, _ value: ([Window]) -> Double,
            added: (_ before: Double, _ after: Double) -> Double
        ) {
            func alone(_ windows: [Window]) -> Double {
                value(windows.map { Window(shares: $0.shares, times: $0.times, hashes: $0.hashes, weight: 1) })
            }
            let (before, after) = (alone(rounds.map(\.without)), value(rounds.flatMap(\.weighted)))
            table.add(
                name, format(before), format(alone(rounds.map { $0.with[0] })), format(after),
                Self.percent(added(before, after)),
                Spread(rounds.map { added(alone([$0.without]), value($0.weighted)) }).text(Self.percent))
        }
        for (index, name) in ["the leader", "a follower", "the other follower"].enumerated() {
            add(
                "CPU of \(name), of one core", Self.percent,
                { Mixture($0.map { ([$0.shares[index]], $0.weight) }).mean }, added: { $1 - $0 })
        }
        let kinds: [(String, KeyPath<SteadyLoad.Times, [Double]>)] = [("writes", \.writes), ("reads", \.reads)]
        for (name, kind) in kinds {
            for (part, share) in [("p50", 0.5), ("p99", 0.99), ("p99.9", 0.999)] {
                add(
                    "\(name), \(part)", Self.milliseconds,
                    { Mixture($0.map { ($0.times[keyPath: kind], $0.weight) }).quantile(share) }, added: Self.growth)
            }
        }
        func slowest(_ windows: [Window]) -> String { Text.seconds(windows.compactMap(\.times.writes.last).max() ?? 0) }
        func hashes(_ windows: [Window]) -> String { "\(windows.reduce(0) { $0 + $1.hashes })" }
        let (without, with) = (rounds.map(\.without), rounds.map { $0.with[0] })
        table.add("slowest write", slowest(without), slowest(with), "–", "–", "–")
        table.add("hashes that the members computed", hashes(without), hashes(with), "–", "–", "–")
        return table.text
    }

    private static func milliseconds(_ seconds: Double) -> String { "\(Text.fixed(seconds * 1000, 3)) ms" }

    /// By how many percent a time has grown.
    private static func growth(_ before: Double, _ after: Double) -> Double { (after / before - 1) * 100 }

    private static func percent(_ value: Double) -> String { "\(Text.fixed(value, 2)) %" }
}

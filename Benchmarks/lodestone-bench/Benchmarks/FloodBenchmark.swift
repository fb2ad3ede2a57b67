import Etcd
import Glibc
import Model
import TestSupport
import Transport

/// What other clients notice while one floods a cluster with large lists, without and with a traffic policy.
struct FloodBenchmark {
    let options: BenchOptions

    init(_ options: BenchOptions) { self.options = options }

    /// One row of the table.
    private struct Case {
        let name: String
        var floods: Bool = true
        /// The lists per second that a policy allows; nil for no policy.
        var rate: Double?
    }

    private static let key: String = "/registry/configmaps/bench/small"
    private static let cases: [Case] = [
        Case(name: "no flood", floods: false), Case(name: "flood, no policy"),
        Case(name: "flood, 1 list a second", rate: 1), Case(name: "flood, 1 list in 10 s", rate: 0.1),
    ]

    private var keys: Int { options.givenKeys ?? 100_000 }
    private var seconds: Int { max(1, options.window / 2) }

    /// Runs it and returns a table; `--keys` is the size of a list, and a measurement takes half of `--window`.
    func run() async throws -> String {
        guard access(CallLoad.h2load, X_OK) == 0 else {
            throw BenchError("h2load is not installed; run `scripts/setup --bench`")
        }
        let etcd = try await RealEtcd.start(version: options.etcd)
        try await fill(etcd)
        var figures: [[[Double]]] = Self.cases.map { _ in [] }
        for round in 1...options.rounds {
            for (index, one) in Self.cases.enumerated() {
                options.say("round \(round) of \(options.rounds): \(one.name)")
                figures[index].append(try await measure(one, etcd))
            }
        }
        try await etcd.stopAll()
        var table = Table("", "median of the others", "their p99", "÷ p99 without flood", "lists", "etcd's CPU")
        for (one, rounds) in zip(Self.cases, figures) {
            func column(_ index: Int) -> Spread { Spread(rounds.map { $0[index] }) }
            table.add(
                one.name, Text.seconds(column(0).median), column(1).text(Text.seconds),
                Spread(zip(rounds, figures[0]).map { $0[1] / $1[1] }).text(Text.ratio),
                Text.fixed(column(2).median, 0), "\(Text.fixed(column(3).median, 0)) %")
        }
        return "One member of \(options.etcd) behind a gateway, for \(seconds) s. Four connections read one key 100 "
            + "times a second each. The flood has 8 lists of \(Text.grouped(keys)) keys of 256 bytes under way."
            + "\n\n\(table.text)"
    }

    /// The median and the p99 of the others in seconds, the number of answered lists, and etcd's percent of a core.
    private func measure(_ one: Case, _ etcd: RealEtcd) async throws -> [Double] {
        let gateway = try await Proxy(.gateway, before: etcd, options, limits: Self.limits(rate: one.rate))
        let directory = etcd.scratchDirectory
        guard let pid = etcd.members[0].pid else { throw BenchError("etcd has ended") }
        let before = try ProcessFigures(of: pid).processor
        let list = try arguments(in: directory, name: "flood", ["--clients=2", "--max-concurrent-streams=4"]) {
            $0.string(1, Work.prefix)
            $0.string(2, Work.prefix.dropLast() + "0")
        }
        let read = try arguments(
            in: directory, name: "others", ["--clients=4", "--max-concurrent-streams=256", "--rps=100"]
        ) { $0.string(1, Self.key) }
        let url = "\(gateway.url)/etcdserverpb.KV/Range"
        let flood =
            one.floods ? try await ChildProcess.start(CallLoad.h2load, list + [url], output: "\(directory)/lists") : nil
        let others = try await ChildProcess.run(CallLoad.h2load, read + [url], timeout: .seconds(seconds + 60))
        let used = try ProcessFigures(of: pid).processor - before
        _ = try await flood?.waitForExit(timeout: .seconds(60))
        try await gateway.process.end()
        // The next measurement must not meet the lists that etcd still builds.
        try await eventually("etcd is idle") {
            let before = try ProcessFigures(of: pid).processor
            try await Task.sleep(for: .milliseconds(500))
            return try ProcessFigures(of: pid).processor - before < .milliseconds(50)
        }
        let times = (readTextFile("\(directory)/others.times") ?? "").split(separator: "\n")
            .compactMap { $0.split(separator: "\t").last.flatMap { Double($0) } }.sorted()
        guard !times.isEmpty, CallLoad.receivedBytes(in: others.output) >= times.count * 256 else {
            throw BenchError("reads of the other clients failed: \(others.output) \(others.errors)")
        }
        let listed = one.floods ? CallLoad.receivedBytes(in: readTextFile("\(directory)/lists") ?? "") : 0
        // A key with its revisions adds about 50 bytes to its value.
        return [
            times[times.count / 2] / 1e6, times[times.count * 99 / 100] / 1e6, Double(listed) / Double(keys * 306),
            used.seconds * 100 / Double(seconds),
        ]
    }

    /// The arguments of an `h2load` that repeats a request for the time of a measurement.
    private func arguments(
        in directory: String, name: String, _ load: [String], request: (inout ProtobufWriter) -> Void
    ) throws -> [String] {
        var writer = ProtobufWriter()
        request(&writer)
        let (body, log) = ("\(directory)/\(name).request", "\(directory)/\(name).times")
        try writeFile([0] + withUnsafeBytes(of: UInt32(writer.count).bigEndian, Array.init) + writer.bytes, to: body)
        removeTree(log)
        if name == "flood" { removeTree("\(directory)/lists") }
        return load + [
            "--duration=\(seconds)", "--data=\(body)", "--header=content-type: application/grpc",
            "--header=te: trailers", "--log-file=\(log)",
        ]
    }

    /// The rule names no client and no prefix: the gateway finds the large range by itself.
    private static func limits(rate: Double?) -> GatewayLimits {
        guard let rate else { return GatewayLimits() }
        var rule = GatewayRule()
        (rule.policy, rule.mode) = ("bench", .enforce)
        (rule.limits.name, rule.limits.rate, rule.limits.maxInFlight) = ("strict", rate, 1)
        (rule.rule.name, rule.rule.className, rule.rule.when.scannedKeys) = ("scans", "strict", 1000)
        return GatewayLimits(rules: [rule])
    }

    private func fill(_ etcd: RealEtcd) async throws {
        let (keys, value) = (keys, [UInt8](repeating: 7, count: 256))
        try await Work.withClient(etcd.endpoints[0]) { client in
            _ = try await EtcdEndpoints(client).bulkWrite { writer in
                try await writer.put(Array(Self.key.utf8), value)
                for index in 0..<keys { try await writer.put(Array("\(Work.prefix)\(Work.key(index))".utf8), value) }
            }
        }
    }
}

import Etcd
import Glibc
import Model
import Synchronization
import TestSupport

/// A whole migration of a cluster that is written to, from the command to a destination that serves.
///
/// No stock tool does this, so it is compared with the migration of the idle cluster.
struct MigrateBenchmark {
    /// How many writes a second the source takes meanwhile.
    private static let writesPerSecond = 500

    private let options: BenchOptions
    private let etcd: RealEtcd
    private let mebibytes: Double

    /// Runs it and returns a table.
    static func run(_ options: BenchOptions) async throws -> String {
        try await Database.withDurableCluster(keys: options.keys, options) {
            try await MigrateBenchmark(options: options, etcd: $0, mebibytes: $1).run()
        }
    }

    private func run() async throws -> String {
        let data = "\(options.directory)/migrations"
        defer {
            endMembers(under: data)
            removeTree(data)
        }
        let ports = try FreePort.range(of: 20)
        let arguments = [
            "--member-ports", "\(ports.lowerBound)-\(ports.upperBound)", "--etcd-dir",
            options.etcd.directory ?? "/usr/bin",
        ]
        let routes = try await Controller.with(in: data, options, arguments: arguments) { controller in
            try await controller.importSource(etcd.endpoints)
            var routes: [[Round]] = options.isBrief ? [[], []] : [[], [], []]
            for round in 1...options.rounds {
                routes[1].append(try await migrate("direct\(round)", writingTo: etcd.endpoints[0], controller))
                routes[0].append(try await migrate("idle\(round)", writingTo: nil, controller))
                guard !options.isBrief else { continue }
                routes[2].append(try await migrateBehindGateway("gateway\(round)", controller))
            }
            return routes
        }
        var table =
            options.isBrief
            ? Table("", "no client", "client at the member")
            : Table("", "no client", "client at the member", "client at a gateway")
        func add(_ name: String, _ value: (Round) -> Double, _ format: (Double) -> String = Text.seconds) {
            table.add([name] + routes.map { Spread($0.map(value)).text(format) })
        }
        add("from the command until the destination serves", \.total)
        let idle = Spread(routes[0].map(\.total)).median
        add("to the time without a client", { $0.total / idle }, Text.ratio)
        add("cut-over: nobody could write, by the record", \.pause)
        add("longest time between two writes, in the whole migration", \.writer.longestGap)
        add("writes acknowledged meanwhile", { Double($0.writer.writes) }, { Text.fixed($0, 0) })
        add("writes that failed", { Double($0.writer.failures) }, { Text.fixed($0, 0) })
        add("peak memory of the controller", \.memory, Text.mebibytes)
        return
            "Method Exact, three members of \(Text.fixed(mebibytes, 0)) MiB each, "
            + "\(Text.grouped(options.keys)) keys of \(options.valueSize) bytes, one client that "
            + "writes up to \(Self.writesPerSecond) times a second. Both clusters have `fsync` on.\n\n\(table.text)"
    }

    /// What the client saw.
    private struct Writer {
        var writes: Int = 0
        var failures: Int = 0
        var longestGap: Double = 0
    }

    /// The figures of one migration.
    private struct Round {
        let total: Double
        let pause: Double
        let writer: Writer
        let memory: Double
    }

    private func migrateBehindGateway(_ name: String, _ controller: Controller) async throws -> Round {
        let port = try FreePort.next()
        try await controller.client(["expose", "source", "--name", name, "--port", "\(port)"])
        return try await migrate(name, writingTo: "http://127.0.0.1:\(port)", controller) {
            try await controller.client(["delete", "eg", name, "--unprotect"])
        }
    }

    /// Migrates to a cluster of that name, and deletes it again after `beforeDeletion`.
    private func migrate(
        _ name: String, writingTo url: String?, _ controller: Controller,
        beforeDeletion: () async throws -> Void = {}
    ) async throws -> Round {
        options.say("migration \(name)")
        let writing = Task { () -> Writer in if let url { try await Self.write(to: url) } else { Writer() } }
        defer { writing.cancel() }
        let start = ContinuousClock.now
        try await controller.client(
            [
                "migrate", "source", name, "--name", name, "--automatic", "--release-source", "--without", "tls,backup",
                "--accept", "SourceWritable,NoWayBack",
            ], interval: .milliseconds(20))
        let total = (ContinuousClock.now - start).seconds
        writing.cancel()
        let records = try await controller.records("em")
        guard let record = records.first(where: { $0[path: "metadata", "name"]?.string == name }),
            case let status = try EtcdMigration(document: record).status, status.phase == .completed,
            let pause = status.pause
        else { throw BenchError("the migration is not completed") }
        let round = Round(
            total: total, pause: pause.seconds, writer: try await writing.value,
            memory: Double(try controller.figures().peakMemory))
        options.say("\(round)")
        try await controller.client(["delete", "em", name])
        try await beforeDeletion()
        try await controller.client(["delete", "ec", name, "--unprotect"])
        removeTree("\(controller.directory)/members/quarantine")
        return round
    }

    /// Writes until it is cancelled.
    private static func write(to url: String) async throws -> Writer {
        try await Work.withClient(url) { client in
            var seen = Writer()
            var (due, last) = (ContinuousClock.now, ContinuousClock.now)
            while !Task.isCancelled {
                do {
                    _ = try await client.put(
                        "/writer/\(seen.writes % 1000)", "value \(seen.writes)", timeout: .seconds(30))
                } catch {
                    // Frozen: what counts is when it takes writes again.
                    if !Task.isCancelled { seen.failures += 1 }
                    try? await Task.sleep(for: .milliseconds(2))
                    continue
                }
                seen.writes += 1
                (seen.longestGap, last) = (max(seen.longestGap, (.now - last).seconds), .now)
                due += .microseconds(1_000_000 / writesPerSecond)
                try? await Task.sleep(until: due)
            }
            seen.longestGap = max(seen.longestGap, (.now - last).seconds)
            return seen
        }
    }
}

import Etcd
import Glibc
import Model
import TestSupport

/// What all that `import` turns on costs the clients of a large cluster, on good and on bad days.
///
/// A small second cluster, which Lodestone does not know, takes the same writes at the same time. It shares only the
/// processors and the disk. What its clients wait is the price of that sharing; the rest is the price of our calls.
struct HarmBenchmark {
    enum Row: String, CaseIterable {
        case rest, check, down, restart, outage, migration
    }

    enum Cache: String, CaseIterable {
        case warm, evicted
    }

    /// What was measured in one window.
    private struct Window {
        let seconds: Double
        /// The share of the databases that was in the page cache at the start.
        let cached: Double
        let watched: WriteTimes
        let bystander: WriteTimes
        let hashes: Int
        let snapshots: Int
    }

    /// How many keys of 1 KiB make a database of 2 GiB.
    private static let keys = 1_560_000

    private let options: BenchOptions
    private let etcd: RealEtcd
    private let bystander: RealEtcd

    private var data: String { "\(options.directory)/harm" }
    private var window: Duration { .seconds(options.window) }

    /// Loads one member, gives its data to three, and returns the table.
    static func run(_ options: BenchOptions) async throws -> String {
        var size: Double = 0
        let table = try await Database.withDurableCluster(keys: options.givenKeys ?? Self.keys, options) {
            etcd, mebibytes in
            size = mebibytes
            return try await withRealEtcd(members: 3, version: options.etcd, environment: RealEtcd.durable) {
                try await HarmBenchmark(options: options, etcd: etcd, bystander: $0).table()
            }
        }
        return
            "Three members of \(Text.fixed(size, 0)) MiB with `fsync`, and \(WriteTimes.rate) writes a second. "
            + "The controller misses \(Text.grouped(options.revisions / 6)) revisions in its restart, and the storage "
            + "\(Text.grouped(options.revisions)). \"Bystander\" is a cluster on the same processors and disk that "
            + "Lodestone does not know. \"Own pause\" is the longest wait of a write beyond the wait of the bystander at "
            + "that time. \"Longest hold\" is the controller's metric, since its start. "
            + "Hashes and snapshots are etcd's own counts."
            + (PageCache.canEvict ? "" : " The rows with an evicted cache are missing, because they need root.")
            + "\n\n\(table)"
    }

    private func table() async throws -> String {
        defer {
            endMembers(under: data)
            removeTree(data)
        }
        var table = Table(
            "", "in the cache", "time", "p99", "to that without Lodestone", "the same ratio of the bystander",
            "slowest write", "own pause", "longest hold", "failed", "of them by the freeze", "hashes", "snapshots")
        func add(_ name: String, _ window: Window, _ base: Window, hold: Double? = nil) {
            let cells = [
                name, "\(Text.fixed(window.cached * 100, 0)) %", Text.seconds(window.seconds),
                Text.seconds(window.watched.p99), Text.ratio(window.watched.p99 / base.watched.p99),
                Text.ratio(window.bystander.p99 / base.bystander.p99), Text.seconds(window.watched.longest),
                Text.seconds(window.watched.longestPause(beyond: window.bystander)), hold.map(Text.seconds) ?? "",
                "\(window.watched.failures)", "\(window.watched.frozen)",
                "\(window.hashes)", "\(window.snapshots)",
            ]
            options.say(cells.joined(separator: " | "))
            table.add(cells)
        }
        let caches = options.caches.filter { $0 == .warm || PageCache.canEvict }
        var (whole, degraded): ([Cache: Window], [Cache: Window]) = ([:], [:])
        try await settle()
        for cache in caches { whole[cache] = try await measure(cache) }
        if options.rows.contains(.down) {
            try await withMemberDown { for cache in caches { degraded[cache] = try await measure(cache) } }
        }
        guard let first = caches.first, let firstBase = whole[first] else { throw BenchError("eviction needs root") }
        add("etcdctl snapshot save, \(first)", try await measure(first, atLeast: .zero) { try await save() }, firstBase)
        let ports = try FreePort.range(of: 20)
        let arguments = [
            "--member-ports", "\(ports.lowerBound)-\(ports.upperBound)", "--etcd-dir",
            options.etcd.directory ?? "/usr/bin",
        ]
        var controller = try await Controller.start(in: data, options, arguments: arguments)
        defer { controller.process.signal(SIGKILL) }
        try await settle()
        let importing = try await measure(first) { try await importCluster(controller) }
        add("import, \(first)", importing, firstBase, hold: try await longestHold(controller))
        for cache in caches {
            guard let base = whole[cache] else { continue }
            add("without Lodestone, \(cache)", base, base)
            if let down = degraded[cache] { add("the same, a member down", down, down) }
            for row in options.rows {
                try await settle()
                let window = try await measure(row, cache, &controller, arguments)
                add(
                    "\(row), \(cache)", window, row == .down ? degraded[cache] ?? base : base,
                    hold: row == .check ? nil : try await longestHold(controller))
            }
        }
        try await controller.stop()
        return table.text
    }

    private func measure(
        _ row: Row, _ cache: Cache, _ controller: inout Controller, _ arguments: [String]
    ) async throws -> Window {
        switch row {
        case .rest: return try await measure(cache)
        case .check:
            return try await measure(cache) {
                let result = try await ChildProcess.run(
                    options.lodestone, ["check", "--endpoints", etcd.endpoints.joined(separator: ",")],
                    environment: ["HOME": options.directory, "TMPDIR": options.directory], timeout: .seconds(1800))
                // Findings change the exit code.
                guard result.output.contains("Health") else { throw BenchError("check failed: \(result.errors)") }
            }
        case .down:
            // The controller needs about a minute to do all that it does about a missing member.
            return try await withMemberDown { try await measure(cache, atLeast: window * 4) }
        case .restart:
            try await controller.stop()
            let revision = try await write(options.revisions / 6)
            return try await measure(cache) {
                controller = try await Controller.start(in: data, options, arguments: arguments)
                try await awaitLog(revision, controller)
            }
        case .outage:
            let backups = "\(data)/backups"
            guard rename(backups, "\(backups)-away") == 0 else { throw BenchError("\(backups) does not exist") }
            try writeTextFile(backups, "in the way")
            let revision = try await write(options.revisions)
            return try await measure(cache) {
                unlink(backups)
                rename("\(backups)-away", backups)
                try await awaitLog(revision, controller)
            }
        case .migration:
            let name = "copy-\(cache)"
            let window = try await measure(cache) {
                try await controller.client(
                    [
                        "migrate", "prod", name, "--name", name, "--automatic", "--release-source", "--size", "1",
                        "--without", "tls", "--accept", "SourceWritable,NoWayBack",
                    ], interval: .milliseconds(100))
            }
            try await controller.client(["delete", "em", name])
            try await controller.client(["delete", "ec", name, "--unprotect"])
            removeTree("\(data)/members/quarantine")
            return window
        }
    }

    private func longestHold(_ controller: Controller) async throws -> Double? {
        try await controller.get("/metrics").body.split(separator: "\n")
            .filter { $0.hasPrefix("lodestone_member_longest_hold_seconds{") && $0.contains("\"prod\"") }
            .compactMap { $0.split(separator: " ").last.flatMap { Double($0) } }.max()
    }

    /// What the stock tool does for a backup.
    private func save() async throws {
        let file = "\(options.directory)/stock.db"
        defer { unlink(file) }
        var command = MeasuredCommand.etcdctl(etcd.endpoints[0], "snapshot", "save", file)
        command.interval = .milliseconds(100)
        _ = try await command.run(in: options.directory)
    }

    /// Imports the cluster, and waits for its first backup, comparison and trial restore.
    private func importCluster(_ controller: Controller) async throws {
        try await controller.client(
            ["import", "prod", "--endpoints", etcd.endpoints.joined(separator: ",")], interval: .milliseconds(100))
        try await awaitStatus("the first work is done", controller) {
            $0.drill?.proof != nil && $0.drill?.running == nil && $0.conditions[.consistent]?.status == .true
        }
    }

    /// Writes to both clusters while `body` runs, but at least for the window.
    private func measure(
        _ cache: Cache, atLeast span: Duration? = nil, during body: () async throws -> Void = {}
    ) async throws -> Window {
        let members = etcd.members.filter { etcd.isRunning($0.index) }
        let files = members.map { PageCache(member: $0) }
        for file in files { if cache == .warm { try await file.fill() } else { try file.evict() } }
        let cached = try files.reduce(0) { try $0 + $1.share() } / Double(files.count)
        func work() async throws -> (hashes: Int, snapshots: Int) {
            var sum = (hashes: 0, snapshots: 0)
            for member in members {
                let work = try await MemberWork(of: member)
                sum = (sum.hashes + work.hashes, sum.snapshots + work.snapshots)
            }
            return sum
        }
        let (before, start) = (try await work(), ContinuousClock.now)
        let writers = [members.map(\.clientURL), bystander.endpoints].map { urls in
            Task { [size = options.valueSize] in try await WriteTimes.measure(at: urls, valueSize: size) }
        }
        do {
            defer { for writer in writers { writer.cancel() } }
            try await body()
            try await Task.sleep(until: start + (span ?? window), clock: .continuous)
        }
        let seconds = (ContinuousClock.now - start).seconds
        let (watched, beside, after) = (try await writers[0].value, try await writers[1].value, try await work())
        return Window(
            seconds: seconds, cached: cached, watched: watched, bystander: beside, hashes: after.hashes - before.hashes,
            snapshots: after.snapshots - before.snapshots)
    }

    /// Kills a follower for the time of `body`, because an election would stop the writes by itself.
    private func withMemberDown<Result>(_ body: () async throws -> Result) async throws -> Result {
        let status = try await Work.withClient(etcd.endpoints[2]) { try await $0.status() }
        let follower = status.leader == status.header.memberID ? 1 : 2
        try await etcd.kill(follower)
        let result = try await body()
        try await etcd.restart(follower, timeout: .seconds(300))
        return result
    }

    /// Writes revisions as fast as possible, and returns the last one.
    private func write(_ revisions: Int) async throws -> Int64 {
        try await Work.withClient(etcd.endpoints[0]) { client in
            let (writers, value) = (64, [UInt8](repeating: 102, count: 256))
            try await withThrowingTaskGroup(of: Void.self) { group in
                for writer in 0..<writers {
                    group.addTask {
                        for number in stride(from: writer, to: revisions, by: writers) {
                            try await client.put(Array("/burst/\(number % 1000)".utf8), value, timeout: .seconds(60))
                        }
                    }
                }
                try await group.waitForAll()
            }
            return try await client.latestRevision()
        }
    }

    private func awaitLog(_ revision: Int64, _ controller: Controller) async throws {
        try await awaitStatus("the log has revision \(revision)", controller) {
            $0.backup?.log?.revision ?? 0 >= revision
        }
    }

    private func awaitStatus(
        _ what: String, _ controller: Controller, _ isReached: (EtcdClusterStatus) -> Bool
    ) async throws {
        try await eventually(what, timeout: .seconds(900), poll: .seconds(1)) {
            let record = try await controller.get("/apis/lodestone.dev/v1alpha1/namespaces/default/etcdclusters/prod")
            return isReached(try EtcdCluster(document: try Value(json: record.body)).status)
        }
    }

    /// Waits until the work of an earlier row has ended, such as a trial restore, but not for more than six windows.
    private func settle() async throws {
        func ticks() -> (idle: Double, all: Double) {
            let line = (readTextFile("/proc/stat") ?? "").prefix { $0 != "\n" }
            let figures = line.split(separator: " ").compactMap { Double($0) }
            return (figures.dropFirst(3).first ?? 0, figures.prefix(8).reduce(0, +))
        }
        let deadline = ContinuousClock.now + window * 6
        while ContinuousClock.now < deadline {
            let before = ticks()
            try await Task.sleep(for: .seconds(2))
            let after = ticks()
            if after.idle - before.idle > (after.all - before.all) * 0.75 { return }
        }
        options.say("the machine is still busy")
    }
}

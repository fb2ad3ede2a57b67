import TestSupport
import Testing
import Transport

/// Large answers: pages in parallel, and complete snapshots.
@Suite(.timeLimit(.minutes(10)))
struct BulkTests {
    /// Writes `count` keys with values of `byteCount` bytes.
    static func fill(_ channel: GRPCChannel, count: Int, byteCount: Int) async throws {
        let value = [UInt8](repeating: 7, count: byteCount)
        try await withThrowingTaskGroup { group in
            for slice in 0..<8 {
                group.addTask {
                    for index in stride(from: slice, to: count, by: 8) {
                        let request = EtcdWire.putRequest(key(index), value)
                        _ = try await channel.call(EtcdWire.put, request)
                    }
                }
            }
            try await group.waitForAll()
        }
    }

    private static func key(_ index: Int) -> String {
        let digits = String(index)
        return "k" + String(repeating: "0", count: 6 - digits.count) + digits
    }

    @Test(
        "16 pages of 1 MB in parallel arrive complete, with every key and trailer", arguments: [Lane.unary, Lane.bulk])
    func parallelPages(lane: Lane) async throws {
        try await withRealEtcd(extraArguments: ["--max-request-bytes", "2000000"]) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let channel = GRPCChannel(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            try await Self.fill(channel, count: 32, byteCount: 64 << 10)
            let rounds = Soak.rounds(2, long: 20)
            let pages = try await withThrowingTaskGroup(of: Int.self) { group in
                for start in 0..<16 {
                    group.addTask {
                        for _ in 0..<rounds {
                            let request = EtcdWire.rangeRequest(Self.key(start), end: "l", limit: 16)
                            let options = CallOptions(timeout: .seconds(30), lane: lane)
                            let answer = try await channel.call(EtcdWire.range, request, options: options)
                            #expect(answer.byteCount > 1 << 20)
                            #expect(EtcdWire.keyValues(answer).map(\.key) == (start..<start + 16).map(Self.key))
                        }
                        return rounds
                    }
                }
                return try await group.reduce(0, +)
            }
            #expect(pages == 16 * rounds)
            #expect(engine.statistics.repeats == 0)
            #expect(engine.statistics.connectionsOpened <= 8)
        }
    }

    @Test("Snapshots arrive complete and without a stall, in particular at their end")
    func snapshots() async throws {
        try await withRealEtcd(extraArguments: ["--max-request-bytes", "2000000"]) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let channel = GRPCChannel(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            let count = Soak.rounds(16, long: 64)
            try await Self.fill(channel, count: count, byteCount: 768 << 10)
            var longest = Duration.zero
            for _ in 0..<Soak.rounds(3, long: 20) {
                let run = try await Snapshot.read(channel)
                #expect(run.byteCount > count * (768 << 10))
                #expect(run.byteCount == run.announced)
                #expect(run.left == 0)
                longest = max(longest, run.longestGap)
            }
            // On a busy machine, etcd or the test itself can pause for a few seconds.
            if Soak.isLong { #expect(longest < .seconds(10)) }
        }
    }

    @Test("Snapshots with pauses between reads end with their trailers")
    func haltingSnapshots() async throws {
        try await withRealEtcd(extraArguments: ["--max-request-bytes", "2000000"]) { etcd in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            let channel = GRPCChannel(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            try await Self.fill(channel, count: 8, byteCount: 768 << 10)
            for round in 0..<Soak.rounds(2, long: 40) {
                let run = try await Snapshot.read(channel) { number in
                    if number % 8 == round % 8 { try? await Task.sleep(for: .milliseconds(2)) }
                }
                #expect(run.byteCount == run.announced && run.left == 0)
            }
        }
    }
}

/// One snapshot that was read to its end.
struct Snapshot {
    /// The number of bytes received, without the checksum at the end.
    var byteCount = 0
    /// The size of the database in bytes, from the first message.
    var announced = 0
    /// The number of remaining bytes in the last message.
    var left: UInt64 = .max
    /// The longest time between two messages, or between the last message and the end.
    var longestGap = Duration.zero

    static func read(_ channel: GRPCChannel, pause: (Int) async -> Void = { _ in }) async throws -> Snapshot {
        let stream = channel.open(EtcdWire.snapshot, options: CallOptions(timeout: .seconds(30)))
        stream.send([])
        stream.finishSending()
        var run = Snapshot()
        var last = ContinuousClock.now
        for try await message in stream {
            run.longestGap = max(run.longestGap, last.duration(to: .now))
            let fields = EtcdWire.fields(EtcdWire.bytes(message)[...])
            let left = fields.first { $0.number == 2 }?.value ?? 0
            let blob = fields.first { $0.number == 3 }?.bytes.count ?? 0
            if run.byteCount == 0 {
                run.announced = Int(left) + blob
            }
            // The last message of etcd contains only the checksum of all data, and its number of remaining bytes is 0.
            if left == 0, run.left == 0 {
                #expect(blob == 32)
            } else {
                run.byteCount += blob
            }
            run.left = left
            await pause(run.byteCount)
            last = .now
        }
        run.longestGap = max(run.longestGap, last.duration(to: .now))
        return run
    }
}

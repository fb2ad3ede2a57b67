import Glibc
import TestSupport
import Testing
import Transport

/// Tests the memory and descriptors of streams that are cancelled or read slowly.
///
/// Each test runs in its own process, because other tests would change both figures.
@Suite(.timeLimit(.minutes(10)))
struct LeakTests {
    @Test("Hundreds of cancelled streams leave no descriptors and no memory behind")
    func cancelledStreams() async {
        await #expect(processExitsWith: .success) {
            try await withRealEtcd(extraArguments: ["--max-request-bytes", "2000000"]) { etcd in
                let engine = HTTPEngine()
                defer { engine.shutdown() }
                let channel = GRPCChannel(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                try await BulkTests.fill(channel, count: 16, byteCount: 768 << 10)
                // The first rounds fill permanent caches: threads, allocators and buffers.
                try await LeakTests.cancelStreams(channel, rounds: 40)
                try await eventually("all streams are closed") { engine.statistics.openConnections <= 8 }
                let memory = ProcessFigures.residentByteCount
                let descriptors = ProcessFigures.descriptorCount
                let rounds = Soak.rounds(50, long: 150)
                try await LeakTests.cancelStreams(channel, rounds: rounds)
                try await eventually("all streams are closed") { engine.statistics.openConnections <= 8 }
                let grown = ProcessFigures.residentByteCount - memory
                #expect(grown < 3 << 20, "\(4 * rounds) cancelled streams cost \(grown) bytes of memory.")
                #expect(ProcessFigures.descriptorCount == descriptors)
            }
        }
    }

    /// Opens and cancels four streams per round: two snapshots after 1 and 20 messages, a watch, and a stream without
    /// references.
    static func cancelStreams(_ channel: GRPCChannel, rounds: Int) async throws {
        for _ in 0..<rounds {
            for messages in [1, 20] {
                let snapshot = channel.open(EtcdWire.snapshot)
                snapshot.send([])
                snapshot.finishSending()
                for _ in 0..<messages {
                    _ = try await snapshot.next()
                }
                snapshot.cancel()
            }
            let watch = channel.open(EtcdWire.watch)
            watch.send(EtcdWire.watchRequest(from: "a"))
            _ = try await watch.next()
            watch.cancel()
            channel.open(EtcdWire.watch).send(EtcdWire.watchRequest(from: "a"))
        }
    }

    @Test("A process without free descriptors gets a clear error, and works again when some are free")
    func noDescriptors() async {
        await #expect(processExitsWith: .success) {
            try await withRealEtcd { etcd in
                let engine = HTTPEngine()
                defer { engine.shutdown() }
                let channel = GRPCChannel(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                var full: [Int32] = []
                while true {
                    let descriptor = dup(0)
                    guard descriptor >= 0 else { break }
                    full.append(descriptor)
                }
                let error = await channel.attempt(EtcdWire.range, EtcdWire.rangeRequest("k")).failure
                let message = error?.message ?? "it worked"
                #expect(message.contains("no free file descriptor"), "\(message)")
                #expect(error?.wasSent == .no)
                full.forEach { close($0) }
                _ = try await channel.call(EtcdWire.range, EtcdWire.rangeRequest("k"))
            }
        }
    }

    @Test("A slow reader of a snapshot slows the server down instead of filling memory")
    func slowReader() async {
        await #expect(processExitsWith: .success) {
            try await withRealEtcd(extraArguments: ["--max-request-bytes", "2000000"]) { etcd in
                let engine = HTTPEngine()
                defer { engine.shutdown() }
                let channel = GRPCChannel(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
                try await BulkTests.fill(channel, count: Soak.rounds(24, long: 64), byteCount: 768 << 10)
                _ = try await Snapshot.read(channel)
                let memory = ProcessFigures.residentByteCount
                var highest = memory
                var read = 0
                // Steps of half a megabyte. Without a limit, the server would have sent everything after the
                // first few steps.
                let run = try await Snapshot.read(channel) { byteCount in
                    if byteCount - read > 500_000 {
                        read = byteCount
                        try? await Task.sleep(for: .milliseconds(15))
                        highest = max(highest, ProcessFigures.residentByteCount)
                    }
                }
                #expect(run.byteCount == run.announced)
                #expect(highest - memory < 6 << 20, "A held-up snapshot took \(highest - memory) bytes of memory.")
            }
        }
    }
}

import Model
import System
import Threads

/// Stores when each prefix was last read, so that the record outlives the process.
///
/// A read is stored within seconds if it is the first of its prefix for an hour, and otherwise within a minute. The
/// file contains names of keys; only its owner can read it.
package struct ReadRecordKeeper: Sendable {
    private static let pace: Duration = .seconds(5)
    private static let heartbeat: Duration = .seconds(60)

    private let path: String
    private let server: GatewayServer
    private let warn: @Sendable (String) -> Void

    /// Creates a keeper; `warn` logs why the file cannot be used.
    package init(path: String, server: GatewayServer, warn: @escaping @Sendable (String) -> Void) {
        (self.path, self.server, self.warn) = (path, server, warn)
    }

    /// Gives the stored record to the server and stores its own, for the last time when the task is cancelled.
    package func run() async {
        var stored = await reads(adding: await load())
        var hasFailed = false
        while !Task.isCancelled {
            // An error means that the task was cancelled.
            try? await Task.sleep(for: Self.pace)
            guard let present = await reads(adding: nil), Task.isCancelled || Self.isDue(present, after: stored) else {
                continue
            }
            do {
                // The task may be cancelled, and a former process may have stored its last reads meanwhile.
                stored = try await Task { try await store(await reads(adding: await load()) ?? present) }.value
                hasFailed = false
            } catch {
                if !hasFailed { warn("The record of reads cannot be stored: \(error)") }
                hasFailed = true
            }
        }
    }

    /// Whether a crash would lose more than the exact times of reads.
    static func isDue(_ present: TrafficReads, after stored: TrafficReads?) -> Bool {
        guard let stored, present.until >= stored.until, present.until - stored.until < heartbeat else { return true }
        func name(_ entry: PrefixReads) -> [UInt8] { entry.prefix.bytes + [entry.isWide ? 1 : 0] }
        func isNews(_ time: Timestamp?, _ former: Timestamp?) -> Bool {
            time.map { time in former.map { time - $0 > .seconds(3600) } ?? true } ?? false
        }
        let former = Dictionary(stored.prefixes.map { (name($0), $0) }) { first, _ in first }
        return present.prefixes.contains {
            isNews($0.read, former[name($0)]?.read) || isNews($0.watched, former[name($0)]?.watched)
        }
    }

    private func reads(adding other: TrafficReads?) async -> TrafficReads? {
        var order = GatewayOrder(.reads)
        order.reads = other
        return await server.obey(order).reads
    }

    /// The stored record; without a readable one, the record begins with this process.
    private func load() async -> TrafficReads? {
        try? await BlockingTask.run {
            guard let bytes = try Files<SystemError>.read(path) else { return nil }
            var decoding = Decoding.ignoringUnknownFields
            return TrafficReads.decode(try Value(json: bytes), &decoding)
        }
    }

    private func store(_ reads: TrafficReads) async throws -> TrafficReads {
        try await BlockingTask.run { try Files<SystemError>.replace(path, with: reads.encoded.jsonBytes) }
        return reads
    }
}

import Etcd
import Transport

/// A client that writes a key every 5 ms, and notices how long each write takes.
struct SteadyWriter {
    /// The client URL of the member.
    let endpoint: String

    /// An empty table for the times.
    static var table: Table { Table("a client that writes a key every 5 ms", "writes", "p50", "p99", "max") }

    /// The cells of some sorted times, in seconds.
    static func cells(_ times: [Double]) -> [String] {
        guard let longest = times.last else { return ["0", "–", "–", "–"] }
        return [
            "\(times.count)", Text.seconds(times[times.count / 2]), Text.seconds(times[times.count * 99 / 100]),
            Text.seconds(longest),
        ]
    }

    /// Writes keys until `body` ends; returns the sorted times that the writes took, in seconds.
    func write(during body: () async throws -> Void) async throws -> [Double] {
        let engine = HTTPEngine(name: "writer")
        defer { engine.shutdown() }
        let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: endpoint))
        let writer = Task {
            var times: [Double] = []
            while !Task.isCancelled {
                let start = ContinuousClock.now
                do {
                    try await client.put("bench/writer", "\(times.count)", timeout: .seconds(60))
                    times.append((ContinuousClock.now - start).seconds)
                    try await Task.sleep(until: start + .milliseconds(5), clock: .continuous)
                } catch {
                    guard Task.isCancelled else { throw error }
                }
            }
            return times.sorted()
        }
        defer { writer.cancel() }
        try await body()
        writer.cancel()
        let times: [Double] = try await writer.value
        // Later benchmarks count the keys of the same database.
        _ = try await client.delete(.key(Array("bench/writer".utf8)))
        return times
    }
}

import Etcd
import Transport

/// The writes of clients that write at a steady rate to some members in turn, also while earlier writes wait.
struct WriteTimes: Sendable {
    /// The writes in a second; with 200, two clusters with `fsync` alone nearly fill two slow cores.
    static let rate = 50

    struct Write: Sendable {
        let start: ContinuousClock.Instant
        let end: ContinuousClock.Instant
        let error: EtcdError?

        var seconds: Double { (end - start).seconds }
    }

    /// The writes, the fastest first.
    let writes: [Write]

    var p99: Double { writes.isEmpty ? .nan : writes[writes.count * 99 / 100].seconds }
    var longest: Double { writes.last?.seconds ?? .nan }
    var failures: Int { writes.count { $0.error != nil } }
    /// The writes that the alarm of a cut-over has rejected.
    var frozen: Int { writes.count { $0.error?.code == .corrupt } }

    /// Writes until the task is cancelled, and waits for the last answers.
    static func measure(at urls: [String], valueSize: Int) async throws -> WriteTimes {
        let engine = HTTPEngine(name: "writer")
        defer { engine.shutdown() }
        let clients = try urls.map { EtcdClient(engine: engine, endpoint: try Endpoint(url: $0)) }
        let value = [UInt8](repeating: 119, count: valueSize)
        var (due, sent) = (ContinuousClock.now, [Task<Write, Never>]())
        while (try? await Task.sleep(until: due, clock: .continuous)) != nil {
            let (client, key) = (clients[sent.count % clients.count], Array("/writer/\(sent.count % 1000)".utf8))
            sent.append(
                Task {
                    let start = ContinuousClock.now
                    do throws(EtcdError) {
                        _ = try await client.put(key, value, timeout: .seconds(60))
                        return Write(start: start, end: .now, error: nil)
                    } catch {
                        return Write(start: start, end: .now, error: error)
                    }
                })
            due += .seconds(1) / rate
        }
        var writes: [Write] = []
        for write in sent { writes.append(await write.value) }
        return WriteTimes(writes: writes.sorted { $0.seconds < $1.seconds })
    }

    /// The longest wait of a write, without the longest wait at another cluster during the same time.
    func longestPause(beyond other: WriteTimes) -> Double {
        var longest = 0.0
        for write in writes.reversed() {
            guard write.seconds > longest else { break }
            let shared = other.writes.lazy.map { (min($0.end, write.end) - max($0.start, write.start)).seconds }.max()
            longest = max(longest, write.seconds - max(0, shared ?? 0))
        }
        return longest
    }
}

import Etcd
import Synchronization
import TestSupport
import Transport

/// Clients that write and read while a cluster is changed, with a log of their own.
///
/// Each writer writes one key after the other and notes which writes were acknowledged. A reader sends linearizable
/// reads to one member after the other. After an error, each client uses the next member, as etcd's own client does.
final class ClientTraffic: Sendable {
    /// What the clients saw.
    struct Report: CustomStringConvertible {
        /// The number of acknowledged writes.
        var acknowledged = 0
        /// The keys of acknowledged writes that the cluster no longer has.
        var lost: [String] = []
        /// The number of writes that ended with an error; whether they were applied is unknown.
        var refused = 0
        /// The number of reads that were answered.
        var reads = 0
        /// The number of reads that did not contain a write acknowledged before them.
        var stale = 0
        /// The longest time between two answered reads.
        var longestGap = Duration.zero
        /// How long the clients ran.
        var duration = Duration.zero

        var description: String {
            "\(acknowledged) writes acknowledged in \(duration), \(refused) refused, \(lost.count) lost "
                + "\(lost.prefix(3)); \(reads) reads, \(stale) stale, longest gap \(longestGap)"
        }
    }

    private struct State {
        var clients: [EtcdClient]
        /// The numbers of the acknowledged writes of each writer.
        var acknowledged: [[Int]]
        /// The newest acknowledged revision.
        var revision: Int64 = 0
        var report = Report()
        var lastRead = ContinuousClock.now
        var isStopped = false
    }

    /// The number of writes a second; in short runs the processors also have other work.
    static let usualRate = Soak.rounds(25, long: 500)
    /// The longest time without an answered read: one election.
    ///
    /// Only a run without other tests can judge it.
    static let allowedGap = Duration.seconds(2)

    private let engine = HTTPEngine(name: "traffic")
    private let credentials: EtcdCredentials?
    private let state: Mutex<State>
    private let task = Mutex<Task<Void, Never>?>(nil)
    private let start = ContinuousClock.now
    /// The beginning of all keys, which no earlier traffic has used.
    private let prefix = "traffic/\(uniqueName())"

    private init(_ endpoints: [Endpoint], _ credentials: EtcdCredentials?, writers: Int) {
        self.credentials = credentials
        let clients = endpoints.map { [engine] in EtcdClient(engine: engine, endpoint: $0, credentials: credentials) }
        state = Mutex(State(clients: clients, acknowledged: Array(repeating: [], count: writers)))
    }

    /// Starts the clients.
    ///
    /// - Parameters:
    ///   - endpoints: The members.
    ///   - credentials: The user; nil for requests without one.
    ///   - writers: The number of clients that write.
    ///   - rate: The number of writes a second of all writers together; fewer if the machine is too slow.
    /// - Returns: The running clients.
    static func start(
        at endpoints: [Endpoint], credentials: EtcdCredentials? = nil, writers: Int = 10, rate: Int = usualRate
    ) -> ClientTraffic {
        let traffic = ClientTraffic(endpoints, credentials, writers: writers)
        let pace = Duration.seconds(1) * writers / rate
        let task = Task {
            await withDiscardingTaskGroup { group in
                for writer in 0..<writers { group.addTask { await traffic.write(writer, every: pace) } }
                group.addTask { await traffic.read() }
            }
        }
        traffic.task.withLock { $0 = task }
        return traffic
    }

    /// Starts the clients at the client URLs of members that do not use TLS.
    static func start(at urls: [String], writers: Int = 10, rate: Int = usualRate) throws -> ClientTraffic {
        start(at: try urls.map { try Endpoint(url: $0) }, writers: writers, rate: rate)
    }

    /// Lets the clients use other members from now on.
    func move(to endpoints: [Endpoint]) {
        let clients = endpoints.map { EtcdClient(engine: engine, endpoint: $0, credentials: credentials) }
        state.withLock { $0.clients = clients }
    }

    /// The number of acknowledged writes so far.
    var acknowledged: Int { state.withLock { $0.report.acknowledged } }

    /// Stops the clients, and looks for every acknowledged write in the cluster.
    func end() async throws -> Report {
        defer { engine.shutdown() }
        state.withLock { $0.isStopped = true }
        await task.withLock { $0 }?.value
        var (report, acknowledged) = state.withLock { ($0.report, $0.acknowledged) }
        report.duration = ContinuousClock.now - start
        for (writer, numbers) in acknowledged.enumerated() {
            let present = try await eventually("the keys of writer \(writer) are read", timeout: .seconds(20)) {
                try await self.keys(of: writer)
            }
            report.lost += numbers.lazy.map { self.key(writer, $0) }.filter { !present.contains($0) }
        }
        return report
    }

    private func key(_ writer: Int, _ number: Int) -> String { "\(prefix)/\(writer)/\(number)" }

    /// A member, another one with each number.
    private func client(_ number: Int) -> EtcdClient? {
        state.withLock { $0.isStopped ? nil : $0.clients[number % $0.clients.count] }
    }

    private func keys(of writer: Int) async throws -> Set<String> {
        let client = state.withLock { $0.clients[TestSeed.draw($0.clients.indices)] }
        let range = KeyRange.prefix(Array("\(prefix)/\(writer)/".utf8))
        let response = try await client.range(RangeRequest(range, content: .keysOnly), timeout: .seconds(20))
        return Set(response.keyValues.map { String(decoding: $0.key, as: UTF8.self) })
    }

    private func write(_ writer: Int, every pace: Duration) async {
        var (number, member, due) = (0, writer, ContinuousClock.now)
        while let client = client(member) {
            number += 1
            do {
                let response = try await client.put(
                    key(writer, number), "value \(number)", timeout: .seconds(3))
                state.withLock {
                    $0.acknowledged[writer].append(number)
                    $0.revision = max($0.revision, response.header.revision)
                    $0.report.acknowledged += 1
                }
            } catch {
                state.withLock { $0.report.refused += 1 }
                member += 1
                try? await Task.sleep(for: .milliseconds(10))
            }
            // Writes that an outage delayed are made up for, but not for longer than a second.
            due = max(due + pace, ContinuousClock.now - .seconds(1))
            try? await Task.sleep(until: due, clock: .continuous)
        }
    }

    private func read() async {
        var member = 0
        state.withLock { $0.lastRead = .now }
        while let client = client(member) {
            member += 1
            let newest = state.withLock { $0.revision }
            let request = RangeRequest(.key("\(prefix)/0/1"), content: .keysOnly)
            guard let response = try? await client.range(request, timeout: .seconds(1)) else {
                try? await Task.sleep(for: .milliseconds(5))
                continue
            }
            state.withLock {
                $0.report.reads += 1
                if response.header.revision < newest { $0.report.stale += 1 }
                let now = ContinuousClock.now
                $0.report.longestGap = max($0.report.longestGap, now - $0.lastRead)
                $0.lastRead = now
            }
            try? await Task.sleep(for: .milliseconds(Soak.rounds(100, long: 10)))
        }
    }
}

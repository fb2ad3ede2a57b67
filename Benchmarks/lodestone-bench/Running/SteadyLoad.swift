import Etcd
import Transport

/// Clients that write and read the keys of a loaded cluster at a steady pace, whatever the members take for it.
///
/// Each request is sent when it is due, also while earlier ones wait. So a member that stops for a moment delays as
/// many requests as it would delay of independent clients.
struct SteadyLoad: Sendable {
    /// How many keys are written in a second, and how many are read.
    static let rate = 200

    /// One client for each member; they take turns.
    let clients: [EtcdClient]
    /// How many keys the cluster holds.
    let keys: Int
    /// How many bytes a written value has.
    let valueSize: Int

    /// How long the requests took, in seconds, the fastest first.
    struct Times: Sendable {
        /// Those that wrote a key.
        var writes: [Double] = []
        /// Those that read a key with a linearizable read.
        var reads: [Double] = []
        /// How many of them failed; their times count too.
        var failures = 0
    }

    /// One request and how it went.
    private struct Answer: Sendable {
        let isWrite: Bool
        let seconds: Double
        let hasFailed: Bool
    }

    /// Sends requests for a while and waits for the last answers.
    func run(for span: Duration) async throws -> Times {
        try await withThrowingTaskGroup(of: Answer.self) { group in
            var due = ContinuousClock.now
            let end = due + span
            var number = 0
            while due < end {
                try await Task.sleep(until: due, clock: .continuous)
                group.addTask { [number] in await send(number) }
                number += 1
                due += .microseconds(500_000 / Self.rate)
            }
            var times = Times()
            for try await answer in group {
                if answer.isWrite { times.writes.append(answer.seconds) } else { times.reads.append(answer.seconds) }
                if answer.hasFailed { times.failures += 1 }
            }
            times.writes.sort()
            times.reads.sort()
            return times
        }
    }

    /// Writes with even numbers and reads with odd ones, which gives each of three members both in turns.
    private func send(_ number: Int) async -> Answer {
        let client = clients[number % clients.count]
        let isWrite = number % 2 == 0
        let key = Array("\(Work.prefix)\(Work.key(Int.random(in: 0..<keys)))".utf8)
        let value = [UInt8](repeating: UInt8(truncatingIfNeeded: number), count: isWrite ? valueSize : 0)
        var hasFailed = false
        let start = ContinuousClock.now
        do {
            if isWrite {
                try await client.put(key, value)
            } else {
                hasFailed = try await client.get(key) == nil
            }
        } catch {
            hasFailed = true
        }
        return Answer(isWrite: isWrite, seconds: (ContinuousClock.now - start).seconds, hasFailed: hasFailed)
    }
}

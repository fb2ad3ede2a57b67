import Etcd
import Model
import Synchronization
import Transport

/// Sometimes connects to a member as a new client would.
///
/// The connection of the probes outlives a certificate that was replaced or has expired, a firewall rule, and a lack of
/// file descriptors. A handshake costs more than many probes, so each member gets one in 90 seconds, at its own time.
final class NewConnections: Sendable {
    /// When a member is connected to next, and what the last attempts have shown.
    struct Schedule: Equatable {
        var due: ContinuousClock.Instant
        var lastProbe: ContinuousClock.Instant
        var failures: Int = 0

        /// Notes a probe; it connects if the next one would come too late.
        mutating func isDue(at now: ContinuousClock.Instant) -> Bool {
            defer { lastProbe = now }
            return now + (now - lastProbe) / 2 >= due
        }

        /// Notes an attempt, and returns its failure if that counts.
        ///
        /// A member that is stopping or busy fails one attempt too. So only a rejected certificate counts at once.
        /// A timeout while this process `wasHeldUp` begins no finding. Repeating it with each probe would give an
        /// overloaded controller nine times the handshakes, so that the overload would never end.
        mutating func note(_ failure: EvidenceFailure?, at now: ContinuousClock.Instant, wasHeldUp: Bool = false)
            -> EvidenceFailure?
        {
            if wasHeldUp, failure?.failureClass == .timeout, failures < 2 {
                due = now + NewConnections.interval / 2
                return nil
            }
            (failures, due) = failure == nil ? (0, now + NewConnections.interval) : (failures + 1, now)
            return failures > 1 || failure?.failureClass == .refused ? failure : nil
        }
    }

    private struct Entry {
        /// A probe that had to connect again has proven as much.
        let lostConnections: Int
        var schedule: Schedule
    }

    private struct State {
        var clusters: [String: [MemberID: Entry]] = [:]
        var nextSweep: ContinuousClock.Instant = .now
    }

    static let interval: Duration = .seconds(90)
    /// How long a member is remembered after its last probe.
    private static let memory: Duration = .seconds(7200)

    private let state: Mutex<State> = Mutex(State())

    /// Makes the next probe of a cluster connect to each member.
    func hasten(_ cluster: String) {
        let now: ContinuousClock.Instant = .now
        state.withLock { state in
            state.clusters[cluster] = state.clusters[cluster]?.mapValues { entry in
                var entry: Entry = entry
                entry.schedule.due = now
                return entry
            }
        }
    }

    /// Connects to a member that has just answered a probe, if that is due; returns why new clients cannot connect.
    func failure(
        of member: MemberID, in cluster: String, at client: EtcdClient, on engine: HTTPEngine, timeout: Duration
    ) async
        -> EvidenceFailure?
    {
        guard isDue(member, in: cluster, lostConnections: client.lostConnections) else { return nil }
        let start: ContinuousClock.Instant = .now
        var failure: EvidenceFailure? = await Self.attempt(client, timeout: timeout)
        // A member that stops during the handshake seems to reject the certificate.
        if failure?.failureClass == .refused {
            failure = await Self.attempt(client, timeout: max(.milliseconds(50), start + timeout - .now))
        }
        guard !Task.isCancelled else { return nil }
        return state.withLock { [failure] in
            $0.clusters[cluster]?[member]?.schedule.note(failure, at: .now, wasHeldUp: engine.hasStalled(since: start))
        }
    }

    private func isDue(_ member: MemberID, in cluster: String, lostConnections: Int) -> Bool {
        let now: ContinuousClock.Instant = .now
        return state.withLock { state in
            if state.clusters[cluster]?[member]?.lostConnections == lostConnections {
                return state.clusters[cluster]?[member]?.schedule.isDue(at: now) ?? false
            }
            if now >= state.nextSweep {
                state.clusters = state.clusters.mapValues { $0.filter { now - $1.schedule.lastProbe < Self.memory } }
                    .filter { !$1.isEmpty }
                state.nextSweep = now + Self.memory
            }
            // The members of a fleet must not all be due at once after the start of the controller.
            let first: Schedule = Schedule(due: now + Self.interval * Double.random(in: 0.3...1), lastProbe: now)
            state.clusters[cluster, default: [:]][member] = Entry(lostConnections: lostConnections, schedule: first)
            return false
        }
    }

    static func attempt(_ client: EtcdClient, timeout: Duration) async -> EvidenceFailure? {
        await Evidence<Bool>.asking { () async throws(EtcdError) in
            try await client.connectAnew(timeout: timeout)
            return true
        }.failure
    }
}

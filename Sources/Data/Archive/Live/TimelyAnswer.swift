import Etcd
import System
import Transport

/// Asks members so that a silent one causes only a short delay.
///
/// The time limit of a call is not enough for that, because a login before the call has its own limit.
enum TimelyAnswer {
    private enum Event<Answer: Sendable>: Sendable {
        case answered(Answer?)
        case headStartEnded
        case timeEnded
    }

    /// The first answer of any member; nil if `ask` gives none within the limits of `RecorderPace`.
    ///
    /// The preferred member, or else the first one, is asked alone. If it fails or is slow, all others are asked at once.
    static func first<Answer: Sendable>(
        of members: EtcdEndpoints, preferring preferred: EtcdClient?,
        _ ask: @escaping @Sendable (EtcdClient) async -> Answer?
    ) async -> Answer? {
        let first: EtcdClient = preferred ?? members.clients[0]
        return await withTaskGroup(of: Event<Answer>.self) { group in
            defer { group.cancelAll() }
            var others: [EtcdClient] = members.clients.filter { $0.endpoint.url != first.endpoint.url }
            var unanswered: Int = others.count + 1
            group.addTask { .answered(await ask(first)) }
            group.addTask { await Self.event(.headStartEnded, after: RecorderPace.headStart) }
            while unanswered > 0, let event = await group.next() {
                switch event {
                case .answered(let answer?): return answer
                case .answered(nil): unanswered -= 1
                case .headStartEnded: group.addTask { await Self.event(.timeEnded, after: RecorderPace.call) }
                case .timeEnded: return nil
                }
                for member in exchange(&others, with: []) { group.addTask { .answered(await ask(member)) } }
            }
            return nil
        }
    }

    /// The answer to one call; nil if the deadline passes first.
    ///
    /// - Throws: the error of the call; `CancellationError`.
    static func of<Answer: Sendable>(
        until deadline: ContinuousClock.Instant, _ call: @escaping @Sendable () async throws -> Answer
    ) async throws -> Answer? {
        let rest: Duration = deadline - .now
        return rest > .zero ? try await withTimeLimit(rest, call) : nil
    }

    private static func event<Answer>(_ event: Event<Answer>, after delay: Duration) async -> Event<Answer> {
        await SharedTimers.sleep(atMost: delay)  // A cancellation also ends the calls.
        return event
    }
}

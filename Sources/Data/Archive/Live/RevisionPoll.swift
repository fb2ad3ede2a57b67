import Etcd
import Model
import Synchronization
import Transport

/// Asks the members for their revision, so that a feed knows which changes arrive late, and when its watch must move.
///
/// A recorder asks before each segment. While it waits for its storage, or for its replacement, the feed still gives
/// times to changes, so the poll then asks by itself.
final class RevisionPoll: Sendable {
    struct Settings: Sendable, Equatable {
        let clusterID: ClusterID
        /// How often the recorder asks.
        let interval: Duration
    }

    struct Answer: Sendable {
        let member: EtcdClient
        let position: RaftPosition
    }

    /// How much later than its interval a recorder may ask.
    private static let grace: Duration = .seconds(1)

    private let members: EtcdEndpoints
    private let settings: Mutex<Settings?> = Mutex(nil)
    /// When the last question began or ended.
    private let asked: Mutex<ContinuousClock.Instant> = Mutex(.now)
    private let signal: Wakeup = Wakeup()

    init(of members: EtcdEndpoints) { self.members = members }

    /// How often the members are asked; nil before the poll has begun.
    var interval: Duration? { settings.withLock { $0?.interval } }

    /// Begins the poll, or changes it; it continues after the end of the recorder.
    func use(_ new: Settings) {
        settings.withLock { $0 = new }
        signal.wake()
    }

    /// Asks now.
    ///
    /// - Returns: the answer, and the revision that the cluster has reached at least; both nil if no member serves.
    func ask(for feed: ChangeFeed) async -> (answer: Answer?, reached: Int64?) {
        asked.withLock { $0 = .now }
        defer { asked.withLock { $0 = .now } }
        let answer: Answer? = await firstAnswer(beside: feed)
        return (answer, feed.note(reported: answer?.position.revision))
    }

    /// Asks whenever the recorder is overdue, until the task is cancelled.
    func run(for feed: ChangeFeed) async {
        while !Task.isCancelled {
            guard let used = settings.withLock({ $0 }) else {
                await signal.wait()
                continue
            }
            let rest: Duration = used.interval + Self.grace - asked.withLock { $0.duration(to: .now) }
            guard rest > .zero else {
                if let answer = await ask(for: feed).answer {
                    await feed.follow(answer, until: .now + RecorderPace.gathering)
                }
                continue
            }
            let due: ContinuousClock.Instant = SharedTimers.send(signal, after: rest)
            // The timer of former settings sends its signal too.
            while .now < due, settings.withLock({ $0 == used }), !Task.isCancelled { await signal.wait() }
        }
    }

    /// The position of a member of this cluster that serves, if possible of the watched one; nil if there is none.
    ///
    /// A member that is cut off answers a Status as if the cluster were idle, and may even name a leader.
    private func firstAnswer(beside feed: ChangeFeed) async -> Answer? {
        let clusterID: ClusterID? = settings.withLock { $0?.clusterID }
        let watched: EtcdClient? = feed.watched
        let serving: String? = feed.lag.isFlowing(at: .now) ? watched?.endpoint.url : nil
        return await TimelyAnswer.first(of: members, preferring: watched) { client in
            if client.endpoint.url != serving, (try? await client.latestRevision(timeout: RecorderPace.call)) == nil {
                return nil
            }
            guard let status = try? await client.status(timeout: RecorderPace.call),
                status.header.clusterID == clusterID
            else { return nil }
            return Answer(member: client, position: RaftPosition(status))
        }
    }
}

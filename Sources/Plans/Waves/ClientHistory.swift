package import Inspectors
package import Model

/// What the clients of a cluster did lately: its revision at each health probe, and its counters at each checkup.
///
/// The counters show requests that members reject. The revision also shows those that reach no member, such as after
/// a failed TLS handshake.
package struct ClientHistory: Sendable {
    private typealias Probe = (time: Timestamp, revision: Int64)

    /// How far back the probes reach, and the shortest time between two that are kept.
    private static let reach: Duration = .seconds(900)
    private static let spacing: Duration = .seconds(2)
    private static let keptCheckups: Int = 8
    /// The shortest time over which clients are judged, if the history is that long.
    private static let window: Duration = .seconds(30)

    private var probes: [Probe] = []
    private var checkups: [RequestOutcomes] = []

    package init() {}

    /// Adds the newest revision of an observation.
    package mutating func note(_ health: HealthObservation) {
        let revisions = health.members.filter { !health.isForeign($0) }.compactMap { $0.status.answer?.answer.revision }
        if let revision = revisions.max() { note(revision: revision, at: health.takenAt) }
    }

    /// Adds a revision; a lower one is of a member that lags, or of other data, and counts as no write.
    package mutating func note(revision: Int64, at time: Timestamp) {
        probes.removeAll { time - $0.time > Self.reach || $0.time > time }
        if let last = probes.last, time - last.time < Self.spacing { return }
        probes.append((time, revision))
    }

    /// Adds the counters of a checkup.
    package mutating func note(_ outcomes: RequestOutcomes) {
        checkups = checkups.filter { $0.time < outcomes.time }.suffix(Self.keptCheckups - 1) + [outcomes]
    }

    // MARK: Writes

    /// The probes that found new writes.
    private var moves: [Int] { probes.indices.dropFirst().filter { probes[$0].revision > probes[$0 - 1].revision } }

    /// Whether clients write, but for too short a time to know whether they do so regularly.
    var isTooShort: Bool {
        guard let first = probes.first, let last = probes.last else { return false }
        return last.time - first.time < .seconds(45) && !moves.isEmpty && pace == nil
    }

    /// The fewest writes in a time that is three times the longest pause; nil unless clients write regularly.
    ///
    /// A batch job, and a few writes of a person, must not be expected to continue.
    var pace: (writes: Int64, window: Duration)? {
        let moves = moves
        guard moves.count >= 3, let first = moves.first, let last = moves.last, let end = probes.last,
            moves.count >= min(8, probes.count - first), probes[last].time - probes[first].time >= .seconds(15),
            (end.time - probes[first].time) * 4 >= end.time - probes[0].time,
            let pause = zip(moves, moves.dropFirst()).map({ probes[$1].time - probes[$0].time }).max(),
            end.time - probes[last].time <= pause * 2
        else { return nil }
        let window = max(Self.window, .seconds(Int64((pause * 3).seconds)))
        func rate(from start: Probe, to stop: Probe) -> Double {
            max(0, Double(stop.revision) - Double(start.revision)) / (stop.time - start.time).seconds
        }
        let rates: [Double] = probes[first...].compactMap { start in
            probes.first { $0.time - start.time >= window }.map { rate(from: start, to: $0) }
        }
        let least = (rates.min() ?? rate(from: probes[first], to: end)) * window.seconds
        return (Int64(min(max(1, least), 1e15)), window)
    }

    /// The writes in the last `window`, or in the part of it that follows `start`.
    func writes(after start: Timestamp, within window: Duration) -> (count: Int64, time: Duration) {
        let later = probes.filter { $0.time > start }
        guard let last = later.last, let first = later.last(where: { last.time - $0.time >= window }) ?? later.first
        else { return (0, .zero) }
        return (max(0, last.revision &- first.revision), last.time - first.time)
    }

    // MARK: Errors

    /// When the members last sent their counters.
    var countTime: Timestamp? { checkups.last?.time }

    /// The two checkups after a time between which the newest requests are counted; nil until there are two.
    func period(after start: Timestamp?) -> (earlier: RequestOutcomes, last: RequestOutcomes)? {
        let later = checkups.filter { checkup in start.map { checkup.time > $0 } ?? true }
        guard let last = later.last,
            let earlier = later.last(where: { last.time - $0.time >= Self.window }) ?? later.first,
            last.time - earlier.time >= .seconds(5)
        else { return nil }
        return (earlier, last)
    }

    /// The highest share of errors that is known, since the members started or since one of the last checkups.
    func failedPercent(of kind: RequestOutcomes.Kind) -> Int? {
        guard let last = checkups.last else { return nil }
        let counts = [last.count(of: kind)] + checkups.dropLast().map { last.count(of: kind, since: $0) }
        return counts.compactMap { $0?.percent }.max().map { Int($0.rounded(.up)) }
    }
}

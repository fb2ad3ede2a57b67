package import Model

/// The revisions of source and destination during the last minute in which the destination was behind, but worked.
///
/// The window starts again after every interruption: an outage says nothing about the speed of the destination.
package struct CatchUpWindow: Sendable {
    /// Revisions per second.
    struct Rates: Equatable {
        var source: Double
        var destination: Double

        var isGaining: Bool { destination > source }
    }

    enum Verdict: Equatable {
        case gaining(Rates, left: Duration)
        /// The lag does not shrink now, which may be a burst.
        case undecided(Rates)
        case losing(Rates)
    }

    private struct Sample {
        var time: Timestamp
        var source: Int64
        var applied: Int64
    }

    /// The lag must not shrink in any third of this time, so a burst that is shorter than a third raises no alarm.
    private static let length: Duration = .seconds(60)
    /// The shortest time over which rates are stated.
    private static let shortest: Duration = .seconds(10)
    /// A destination that applies nothing for this time is interrupted, and so is a controller that takes no sample.
    private static let longestPause: Duration = .seconds(10)

    /// At most one for each second, the oldest first.
    private var samples: [Sample] = []

    package init() {}

    /// Adds the present progress of the replication.
    package mutating func note(_ progress: MigrationProgress, of migration: EtcdMigration, at now: Timestamp) {
        guard progress.isFollowing, progress.hearsSource, Self.isBehind(progress, migration) else {
            samples = []
            return
        }
        let sample: Sample = Sample(time: now, source: progress.sourceRevision, applied: progress.applied)
        if isInterrupted(before: sample) { samples = [] }
        if let last = samples.last, now - last.time < .seconds(1) { return }
        samples.append(sample)
        while samples.count > 1, now - samples[1].time >= Self.length { samples.removeFirst() }
    }

    /// Whether the lag keeps the migration from its next phase.
    private static func isBehind(_ progress: MigrationProgress, _ migration: EtcdMigration) -> Bool {
        let limit: Duration
        switch migration.status.phase {
        case .replaying: limit = MigrationConditions.longestLag
        case .opening: limit = MigrationPlan.longestLag
        default: return false
        }
        let isLate: Bool = progress.lagRevisions > 0 && (progress.lag ?? .zero) > limit
        return isLate || progress.lagRevisions > migration.spec.cutover.maxLag
    }

    private func isInterrupted(before sample: Sample) -> Bool {
        guard let last = samples.last else { return false }
        if sample.time < last.time || sample.applied < last.applied || sample.source < last.source { return true }
        let unchanged: Sample = samples.first { $0.applied == sample.applied } ?? last
        return sample.time - unchanged.time >= Self.longestPause
    }

    /// The verdict; nil while the rates are unknown.
    ///
    /// An alarm (`wasLosing`) lasts until the lag shrinks over the whole window, so that uneven writes do not repeat it.
    func verdict(wasLosing: Bool) -> Verdict? {
        guard let first = samples.first, let last = samples.last, last.time - first.time >= Self.shortest else {
            return nil
        }
        let early: Sample = samples.last { last.time - $0.time >= Self.length * 2 / 3 } ?? first
        let late: Sample = samples.last { last.time - $0.time >= Self.length / 3 } ?? first
        let whole: Rates = Self.rates(from: first, to: last)
        let recent: Rates = Self.rates(from: late, to: last)
        if last.time - first.time >= Self.length, !whole.isGaining {
            let thirds: [Rates] = [Self.rates(from: first, to: early), Self.rates(from: early, to: late), recent]
            if wasLosing || !thirds.contains(where: \.isGaining) { return .losing(whole) }
        }
        guard recent.isGaining else { return .undecided(recent) }
        let seconds: Double = Double(last.source - last.applied) / (recent.destination - recent.source)
        return .gaining(recent, left: .seconds(Int64(seconds.rounded(.up))))
    }

    /// The samples must be of different times; `longestPause` keeps those of the thirds apart.
    private static func rates(from start: Sample, to end: Sample) -> Rates {
        let seconds: Double = (end.time - start.time).seconds
        return Rates(
            source: Double(end.source - start.source) / seconds,
            destination: Double(end.applied - start.applied) / seconds)
    }
}

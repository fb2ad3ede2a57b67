import ControllerRuntime
import Etcd
import Model
import Plans

/// Checks a retired cluster until it has something to report, or its time is over; it fails only if it is cancelled.
///
/// While nothing changes, it asks one member for its status each second, which adds nothing to the raft log.
struct RetirementWatch: Job {
    let job: RetirementJob
    /// What the record says.
    let known: ClusterRetirement
    let countsReads: Bool
    let members: RetiredMembers

    private static let interval: Duration = .seconds(1)

    var name: String { job.rawValue }

    @concurrent func run(_ handle: JobHandle<Never>) async throws -> RetirementLook {
        let clock: any JobClock = handle.clock
        // Forgotten clients matter most right after the move. The next job gets the present spec.
        let isRecent: Bool = known.time.map { clock.now - $0 < .seconds(600) } ?? false
        let end: ContinuousClock.Instant = clock.instant + .seconds(isRecent || job == .lastLook ? 10 : 60)
        if job == .keep { return try await keep(until: end, clock) }
        while true {
            let look: RetirementLook = job == .lift ? try await members.lift() : try await members.freeze().look
            if (look.freezeState == .lifted) == (job == .lift) || clock.instant >= end { return look }
            try await clock.sleep(for: Self.interval)
        }
    }

    private func keep(until end: ContinuousClock.Instant, _ clock: any JobClock) async throws -> RetirementLook {
        // Each write to a cluster that cannot be frozen is news.
        if known.answers != nil {
            try await clock.sleep(for: Self.interval * (known.freezeState == .notFrozen ? 3 : 0.5))
        }
        var hasReaders: Bool = false
        while true {
            let found: RetiredMembers.Found = try await members.freeze()
            var look: RetirementLook = found.look
            look.hasReaders = hasReaders
            if look.isNews(for: known) || clock.instant >= end { return look }
            guard let witness = found.witness else {
                try await clock.sleep(for: Self.interval)
                continue
            }
            let before: ClientReads? = countsReads ? await members.reads() : nil
            repeat {
                try await clock.sleep(for: Self.interval)
            } while await witness.isUnchanged() && clock.instant < end
            // A lifted freeze does not wait for the metrics.
            if let before, clock.instant >= end { hasReaders = await members.reads().showsReaders(since: before) }
        }
    }
}

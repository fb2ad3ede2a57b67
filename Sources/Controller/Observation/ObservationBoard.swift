import Inspectors
import Model
import Observers
import Plans
import Synchronization

/// The newest observations of every cluster, in memory, shared by all loops.
final class ObservationBoard: Sendable {
    /// A running observation of a cluster; its result says nothing about the time before its start.
    struct Start: Sendable {
        /// When the observation started.
        let time = Timestamp.now
        fileprivate let number: UInt64
        fileprivate let events: UInt64
        /// What the last probe before it has seen.
        let subject: InspectionSubject?
    }

    struct Seen<Observation: Sendable>: Sendable {
        var observation: Observation
        var start: Start
        /// The records that have already received it, by uid.
        fileprivate var readers: [String] = []
    }

    /// A class, because a probe changes a small part of it; only the holder of the lock uses it.
    private final class Entry {
        /// The first observation since the cluster is known; earlier ones belong to a deleted cluster of the same name.
        let first: UInt64
        var health: Seen<HealthObservation>?
        var consistency: Seen<ConsistencyObservation>?
        var checkup: Seen<CheckupObservation>?
        var clients: ClientHistory = ClientHistory()
        /// What each checkup remembers, by the uid of its record.
        var memories: [String: CheckupMemory] = [:]
        var lastReturn: Timestamp?
        var subject: InspectionSubject?
        /// The versions of etcd that the members last reported, and when these last changed.
        var versions: Set<String> = []
        var versionChange: Timestamp?
        var budget = ComparisonBudget()
        /// The members that started since the last comparison, with the number of the last observation before that.
        var started: [String: UInt64] = [:]
        /// Since when the last comparison is in doubt, and the number of the last observation before the newest reason.
        ///
        /// A new controller does not know what happened to the members before its start.
        var doubt: (since: Timestamp, number: UInt64)? = (.now, 0)
        /// How many changes of members or of the spec occurred since the cluster is known.
        var events: UInt64 = 0
        var generation: Int64?
        /// Why the last readings failed, and when.
        var readingFailures: [DataReading.Kind: DataReading.Failure] = [:]

        init(first: UInt64) { self.first = first }

        var isHealthStale: Bool { health.map { $0.start.events != events } ?? false }

        func noteVersions(in health: HealthObservation) {
            let found = Set(health.members.compactMap { $0.status.answer?.answer.version })
            guard !found.isEmpty, found != versions else { return }
            if !versions.isEmpty { versionChange = .now }
            versions = found
        }
    }

    private struct State {
        var entries: [String: Entry] = [:]
        var count: UInt64 = 0
    }

    /// When the controller started.
    let creationTime = Timestamp.now
    private let state = Mutex(State())

    func begin(_ cluster: String) -> Start {
        state.withLock { state in
            state.count += 1
            let entry = state.entries[cluster] ?? Entry(first: state.count)
            state.entries[cluster] = entry
            return Start(number: state.count, events: entry.events, subject: entry.subject)
        }
    }

    /// The newest health observation of a cluster, if it is recent enough and nothing changed since it started.
    func health(of cluster: String, notOlderThan age: Duration) -> HealthObservation? {
        state.withLock { state in
            guard let entry = state.entries[cluster], let seen = entry.health, !entry.isHealthStale,
                Timestamp.now - seen.observation.takenAt <= age
            else { return nil }
            return seen.observation
        }
    }

    /// Stores a health observation of a cluster.
    ///
    /// An observation that started before the last change is stale at once. One that started before the stored one is
    /// discarded, and so is one of a deleted cluster.
    ///
    /// - Returns: Whether the members run other versions of etcd than before.
    @discardableResult
    func put(_ health: HealthObservation, from start: Start, at cluster: String) -> Bool {
        state.withLock { state in
            guard let entry = state.entries[cluster], start.number >= entry.first,
                start.number > entry.health?.start.number ?? 0
            else { return false }
            let formerChange = entry.versionChange
            let before: [MemberHealth] = entry.health?.observation.members ?? []
            let hasReturn: Bool = health.members.contains { member in
                member.isServing && !before.contains { $0.name == member.name && $0.isServing }
            }
            if hasReturn { entry.lastReturn = health.takenAt }
            if let earlier = entry.health?.observation, health.castsDoubt(after: earlier) {
                entry.doubt = (entry.doubt?.since ?? .now, state.count)
                // A new version needs a restart, which casts doubt; so other probes need not compare the versions.
                entry.noteVersions(in: health)
            } else if entry.versions.isEmpty {
                entry.noteVersions(in: health)
            }
            (entry.health, entry.subject) = (Seen(observation: health, start: start), health.subject)
            entry.clients.note(health)
            return entry.versionChange != formerChange
        }
    }

    /// The newest health observation, if the reader has not received it yet.
    func newHealth(of cluster: String, by reader: String) -> Seen<HealthObservation>? {
        state.withLock { $0.entries[cluster]?.health?.deliver(to: reader) ?? nil }
    }

    /// Notes that a member changed, which makes all observations that have started stale.
    func invalidate(_ cluster: String) {
        // Without an observation nothing is stale, and a deleted cluster must not get a new entry.
        state.withLock { $0.entries[cluster]?.events += 1 }
    }

    /// Notes that a member's process started: its data must be compared again.
    func noteStart(of member: String, in cluster: String) {
        state.withLock { state in state.entries[cluster]?.started[member] = state.count }
    }

    /// Puts the last comparison of a cluster in doubt.
    func castDoubt(on cluster: String) {
        state.withLock { state in
            guard let entry = state.entries[cluster] else { return }
            entry.doubt = (entry.doubt?.since ?? .now, state.count)
        }
    }

    /// Notes the cluster's current spec: observations that started under another one may have used other endpoints.
    func expect(_ generation: Int64?, of cluster: String) {
        state.withLock { state in
            guard let entry = state.entries[cluster], entry.generation != generation else { return }
            if entry.generation != nil { state.entries[cluster]?.events += 1 }
            state.entries[cluster]?.generation = generation
        }
    }

    /// Whether something changed since the last health observation started.
    func isStale(_ cluster: String) -> Bool {
        state.withLock { $0.entries[cluster]?.isHealthStale ?? false }
    }

    /// What has happened to the members of a cluster.
    func news(of cluster: String) -> MemberNews {
        state.withLock { state in
            guard let entry = state.entries[cluster] else { return MemberNews(doubt: creationTime) }
            var news: MemberNews = MemberNews(
                doubt: entry.doubt?.since, isStale: entry.isHealthStale, lastReturn: entry.lastReturn,
                versionChange: entry.versionChange)
            news.subject = entry.subject
            return news
        }
    }

    /// Adds what is known about a cluster's members to the order for a comparison, and returns its budget.
    func prepare(_ order: inout ComparisonOrder, for cluster: String) -> ComparisonBudget {
        order.turn = HoldRule.turn(of: cluster, afterStart: creationTime, within: order.interval)
        return state.withLock { state in
            guard let entry = state.entries[cluster] else { return ComparisonBudget() }
            order.earlier = entry.consistency?.observation
            order.started = Set(entry.started.keys)
            // The doubt with the number 0 comes only from the start of the controller.
            order.isDoubted = entry.doubt.map { $0.number > 0 } ?? false
            return entry.budget
        }
    }

    func put(_ consistency: ConsistencyObservation, budget: ComparisonBudget, from start: Start, at cluster: String) {
        state.withLock { state in
            guard let entry = state.entries[cluster], start.number >= entry.first else { return }
            state.entries[cluster]?.consistency = Seen(observation: consistency, start: start)
            state.entries[cluster]?.budget = budget
            if consistency.isSettled || consistency.comparedAt.map({ $0 >= start.time }) ?? false {
                state.entries[cluster]?.started = entry.started.filter { $0.value >= start.number }
                state.entries[cluster]?.doubt = entry.doubt.flatMap { $0.number >= start.number ? $0 : nil }
            }
        }
    }

    /// The newest comparison, if the reader has not received it yet.
    func newComparison(of cluster: String, by reader: String) -> Seen<ConsistencyObservation>? {
        state.withLock { $0.entries[cluster]?.consistency?.deliver(to: reader) ?? nil }
    }

    /// Stores the evidence for a checkup.
    func put(_ checkup: CheckupObservation, from start: Start, at cluster: String) {
        state.withLock { state in
            guard let entry = state.entries[cluster], start.number >= entry.first else { return }
            state.entries[cluster]?.checkup = Seen(observation: checkup, start: start)
            state.entries[cluster]?.clients.note(RequestOutcomes(checkup))
        }
    }

    /// What the clients of a cluster did lately.
    func clients(of cluster: String) -> ClientHistory {
        state.withLock { $0.entries[cluster]?.clients ?? ClientHistory() }
    }

    /// The newest evidence for a checkup, if the reader has not received it yet.
    func newCheckup(of cluster: String, by reader: String) -> Seen<CheckupObservation>? {
        state.withLock { $0.entries[cluster]?.checkup?.deliver(to: reader) ?? nil }
    }

    /// What a checkup remembers from its earlier rounds.
    func memory(of cluster: String, for reader: String) -> CheckupMemory {
        state.withLock { $0.entries[cluster]?.memories[reader] ?? CheckupMemory() }
    }

    /// Stores what a checkup remembers.
    func put(_ memory: CheckupMemory, for reader: String, at cluster: String) {
        state.withLock { $0.entries[cluster]?.memories[reader] = memory }
    }

    /// Notes the end of a reading; `failure` is nil if it succeeded.
    func noteReading(_ failure: EvidenceFailure?, of kind: DataReading.Kind, at cluster: String) {
        state.withLock {
            $0.entries[cluster]?.readingFailures[kind] = failure.map { DataReading.Failure($0, at: .now) }
        }
    }

    /// Why the last readings failed, and when; a kind whose last reading succeeded is missing.
    func readingFailures(at cluster: String) -> [DataReading.Kind: DataReading.Failure] {
        state.withLock { $0.entries[cluster]?.readingFailures ?? [:] }
    }

    /// Removes a cluster that no longer exists.
    func forget(_ cluster: String) {
        state.withLock { $0.entries[cluster] = nil }
    }
}

extension ObservationBoard.Seen {
    /// The observation, if the reader has not received it yet.
    fileprivate mutating func deliver(to reader: String) -> Self? {
        guard !readers.contains(reader) else { return nil }
        readers.append(reader)
        return self
    }
}

public import Etcd
import Model
import Transport

/// Reads a snapshot of a member, whose name follows the client, and hashes it at a revision.
public typealias SnapshotHasher = @Sendable (EtcdClient, String, Int64) async throws -> SnapshotHashes

/// Compares all values of the members at one revision, one member after the other and the leader last.
struct ValueComparer: Sendable {
    /// One round, with the answers and durations of the members.
    private struct TimedRound {
        var round: ComparisonRound
        var answers: [HashKV] = []
        var longest: Duration = .zero
        /// The time of the fastest member that answered; nil if none did.
        var fastest: Duration?

        mutating func note(_ index: Int, since start: ContinuousClock.Instant) {
            let duration: Duration = ContinuousClock.now - start
            longest = max(longest, duration)
            if round.hashes[index].answer != nil { fastest = min(fastest ?? duration, duration) }
        }
    }

    let probe: Probe
    let learners: Probe
    /// The time limit of an observation; each snapshot gets it again.
    let timeout: Duration
    let hasher: SnapshotHasher

    /// Makes one round, and a second one if the members differ; the rounds stay as they are if none can be made.
    func compare(
        _ observation: inout ConsistencyObservation, by source: ComparisonSource, _ budget: inout ComparisonBudget
    ) async {
        var (rounds, began): ([ComparisonRound], Timestamp) = ([], .now)
        var (cost, fastest, isNewest): (Duration, Duration?, Bool) = (.zero, nil, false)
        let attempts: Int = source == .hashes ? 4 : 3
        for attempt in 1...attempts {
            let (probe, start) = (source == .hashes ? probe : probe.extended(by: timeout), Timestamp.now)
            guard let revision = await probe.commonRevision(observation), !Task.isCancelled else { break }
            let learnerKeys: [String: Int64] = await learners.extended(by: probe.remaining / 4).keysByName(at: revision)
            var result: TimedRound =
                source == .hashes
                ? await hashes(at: revision, isNewest: isNewest, observation)
                : await snapshots(at: revision, observation, probe)
            result.round.learnerKeys = learnerKeys
            cost += result.longest
            fastest = [fastest, result.fastest].compactMap(\.self).min()
            guard !result.round.wasOvertaken || attempt == attempts else {
                isNewest = result.answers.mustBeRequestedAgain(at: revision)
                continue
            }
            rounds.append(result.round)
            began = start
            if rounds.count == 2 || !result.round.differs { break }
        }
        budget.spend(cost, fastest: fastest, endingAt: .now)
        guard !rounds.isEmpty else { return }
        (observation.rounds, observation.comparedAt) = (rounds, began)
        if observation.isConclusive { observation.hint = nil }
        // A snapshot does not show the index in memory, from which a member counts.
        if source == .hashes || !observation.counts.contains(where: \.differs) { observation.counts = [] }
    }

    private func hashes(at revision: Int64, isNewest: Bool, _ observation: ConsistencyObservation) async -> TimedRound {
        var result: TimedRound = TimedRound(round: observation.emptyRound(at: revision, .hashes))
        let order: [Int] = observation.leaderLast.filter { observation.failure(of: $0) == nil }
        for (position, index) in order.enumerated() {
            let start: ContinuousClock.Instant = .now
            let share: Duration = probe.remaining * 2 / (order.count - position + 1)
            result.round.keys[index] = await probe.keys(of: index, at: revision, limit: share)
            // A learner rejects HashKV, but its keys can be counted.
            guard !observation.members[index].isLearner else { continue }
            if let failure = result.round.keys[index].failure, failure.failureClass == .timeout {
                result.round.hashes[index] = .failed(failure)
            } else {
                let left: Duration = max(.milliseconds(100), share - (ContinuousClock.now - start))
                let hash: Evidence<HashKV> = await probe.one(index, limit: left) { client, timeout in
                    await Self.hash(client, at: revision, isNewest: isNewest, timeout: timeout)
                }
                result.round.hashes[index] = hash.map { HashAnswer(hash: $0.hash, compactRevision: $0.compactRevision) }
                if let answer = hash.answer { result.answers.append(answer) }
            }
            result.note(index, since: start)
            if Self.ends(&result.round, after: index, order[(position + 1)...], observation) { break }
        }
        return result
    }

    private func snapshots(at revision: Int64, _ observation: ConsistencyObservation, _ probe: Probe) async
        -> TimedRound
    {
        var result: TimedRound = TimedRound(round: observation.emptyRound(at: revision, .snapshots))
        let serving: [Int] = observation.leaderLast.filter { observation.failure(of: $0) == nil }
        for index in serving where observation.members[index].isLearner {
            result.round.keys[index] = await probe.keys(of: index, at: revision)
        }
        let order: [Int] = serving.filter { !observation.members[$0].isLearner }
        var liveHashes: [Int: UInt32] = [:]
        for (position, index) in order.enumerated() {
            let start: ContinuousClock.Instant = .now
            let limit: Duration =
                timeout + SnapshotHashes.longestTransfer(of: observation.status(of: index)?.dbSize ?? 0)
            let read: Evidence<SnapshotHashes> = await probe.extended(by: limit).one(index, limit: limit) {
                await snapshot(of: observation.members[index].name, $0, at: revision, within: $1)
            }
            result.round.keys[index] = read.map(\.keys)
            result.round.hashes[index] = read.map { HashAnswer(hash: $0.hash, compactRevision: $0.compactRevision) }
            liveHashes[index] = read.answer?.liveHash
            result.note(index, since: start)
            if Self.ends(&result.round, after: index, order[(position + 1)...], observation) { break }
        }
        // The live keys do not depend on when each member has compacted.
        if Set(result.round.hashes.compactMap { $0.answer?.compactRevision }).count > 1 {
            for (index, hash) in liveHashes {
                result.round.hashes[index] = .answered(HashAnswer(hash: hash, compactRevision: revision))
            }
        }
        return result
    }

    /// Ends a round after a voter that is gone or may still be busy: the others now carry the quorum.
    private static func ends(
        _ round: inout ComparisonRound, after index: Int, _ rest: ArraySlice<Int>, _ observation: ConsistencyObservation
    ) -> Bool {
        guard let kind = round.hashes[index].failure?.failureClass, [.timeout, .unreachable].contains(kind) else {
            return false
        }
        for other in rest {
            round.exclude(other, "it was spared because \(observation.members[index].name) did not answer")
        }
        return true
    }

    private func snapshot(
        of name: String, _ client: EtcdClient, at revision: Int64, within limit: Duration
    ) async -> Evidence<SnapshotHashes> {
        await withTaskGroup(of: Evidence<SnapshotHashes>.self) { group in
            group.addTask {
                do {
                    return .answered(try await hasher(client, name, revision))
                } catch let error as EtcdError {
                    // Only a damaged file counts as different data.
                    return .failed(
                        error.code == .corrupt ? EvidenceFailure(.other, "\(error)") : EvidenceFailure(error))
                } catch let error as DatabaseError where error.code == .damaged {
                    return .failed(EvidenceFailure(.corrupt, "its database is damaged (\(error.detail))"))
                } catch let error as DatabaseError where error.code == .revisionCompacted {
                    return .failed(EvidenceFailure(.compacted, error.detail))
                } catch {
                    return .failed(EvidenceFailure(.other, "its snapshot could not be read (\(error))"))
                }
            }
            group.addTask {
                // An error means that the snapshot ended first.
                try? await Task.sleep(for: limit)
                return .failed(EvidenceFailure(.timeout, "it did not send its snapshot in time"))
            }
            defer { group.cancelAll() }
            return await group.next() ?? .notAsked
        }
    }

    private static func hash(
        _ client: EtcdClient, at revision: Int64, isNewest: Bool, timeout: Duration
    ) async -> Evidence<HashKV> {
        await .asking { () async throws(EtcdError) in
            guard isNewest else { return try await client.hashKV(revision: revision, timeout: timeout) }
            // This request avoids the kept hash that `mustBeRequestedAgain(at:)` detects.
            let newest: HashKV = try await client.hashKV(revision: 0, timeout: timeout)
            if newest.header.revision == revision { return newest }
            throw EtcdError(
                .compacted, "a client wrote during the comparison", endpoint: client.endpoint.url, isIdempotent: true)
        }
    }
}

import System
import Inspectors
public import Etcd
import Model
import Transport

/// Reads a snapshot of a member, whose name follows the client, and hashes it at a revision.
public typealias SnapshotHasher = @Sendable (EtcdClient, String, Int64) async throws -> SnapshotHashes

/// Hashes all values of the members at one revision, usually one member after the other and the leader last.
struct ValueReader: Sendable {
    let probe: Probe
    let learners: Probe
    /// The time limit of an observation; each snapshot gets it again.
    let timeout: Duration
    /// Whether a person or a change waits for the result.
    let isAwaited: Bool
    let hasher: SnapshotHasher

    func round(at revision: Int64, of rounds: ValueRounds, _ observation: ConsistencyObservation) async
        -> ComparisonRun.Answer
    {
        let probe: Probe = rounds.source == .hashes ? probe : probe.extended(by: timeout)
        // A round without time would replace the last good one.
        guard probe.remaining > .zero else { return .revisions([]) }
        let learnerKeys: [String: Int64] = await learners.extended(by: probe.remaining / 4).keysByName(at: revision)
        var result: TimedRound =
            rounds.source == .hashes
            ? await hashes(at: revision, isNewest: rounds.isNewest, observation)
            : await snapshots(at: revision, of: rounds, observation, probe)
        result.round.learnerKeys = learnerKeys
        return .values(result)
    }

    private func hashes(at revision: Int64, isNewest: Bool, _ observation: ConsistencyObservation) async -> TimedRound {
        var result: TimedRound = TimedRound(observation.emptyRound(at: revision, .hashes))
        var answers: [HashKV] = []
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
                if let answer = hash.answer { answers.append(answer) }
            }
            result.note(index, took: .now - start)
            if Self.ends(&result.round, after: index, order[(position + 1)...], observation) { break }
        }
        result.hasKeptHash = answers.mustBeRequestedAgain(at: revision)
        return result
    }

    private func snapshots(
        at revision: Int64, of rounds: ValueRounds, _ observation: ConsistencyObservation, _ probe: Probe
    ) async
        -> TimedRound
    {
        var result: TimedRound = TimedRound(observation.emptyRound(at: revision, .snapshots))
        let serving: [Int] = observation.leaderLast.filter { observation.failure(of: $0) == nil }
        for index in serving where observation.members[index].isLearner {
            result.round.keys[index] = await probe.keys(of: index, at: revision)
        }
        let order: [Int] = serving.filter { !observation.members[$0].isLearner }
        var liveHashes: [Int: UInt32] = [:]
        let purpose: SnapshotRegister.Purpose = isAwaited ? .awaited : rounds.isRoutine ? .scheduled : .needed
        var rest: ArraySlice<Int> = order[...]
        while let first = rest.first {
            let group: [Int] = rounds.isSimultaneous ? Array(rest) : [first]
            rest.removeFirst(group.count)
            let turn: SnapshotRegister.Turn? = probe.members[first].client.flatMap {
                SnapshotAccess.turn(at: $0.reading(as: purpose))
            }
            defer { turn?.end() }
            do { try await turn?.wait() } catch { break }
            let reads: [(Evidence<SnapshotHashes>, Duration)] = await group.atOnce {
                await timedSnapshot(of: $0, at: revision, in: $0 == first ? turn : nil, observation)
            }
            for (index, (read, duration)) in zip(group, reads) {
                result.round.keys[index] = read.map(\.keys)
                result.round.hashes[index] = read.map { HashAnswer(hash: $0.hash, compactRevision: $0.compactRevision) }
                liveHashes[index] = read.answer?.liveHash
                result.note(index, took: duration)
            }
            if Self.ends(&result.round, after: first, rest, observation) { break }
        }
        // The live keys do not depend on when each member has compacted.
        if Set(result.round.hashes.compactMap { $0.answer?.compactRevision }).count > 1 {
            for (index, hash) in liveHashes {
                result.round.hashes[index] = .answered(HashAnswer(hash: hash, compactRevision: revision))
            }
        }
        return result
    }

    /// Without a turn, only a defragmentation delays it.
    private func timedSnapshot(
        of index: Int, at revision: Int64, in turn: SnapshotRegister.Turn?, _ observation: ConsistencyObservation
    ) async -> (Evidence<SnapshotHashes>, Duration) {
        let start: ContinuousClock.Instant = .now
        let limit: Duration = timeout + SnapshotHashes.longestTransfer(of: observation.status(of: index)?.dbSize ?? 0)
        let read: Evidence<SnapshotHashes> = await probe.extended(by: limit).one(index, limit: limit) {
            var client: EtcdClient = $0
            client.snapshots?.turn = turn
            return await snapshot(of: observation.members[index].name, client, at: revision, within: $1)
        }
        return (read, .now - start)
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
        do {
            let hashes: SnapshotHashes? = try await withTimeLimit(limit) { try await hasher(client, name, revision) }
            return hashes.map { .answered($0) }
                ?? .failed(EvidenceFailure(.timeout, "it did not send its snapshot in time"))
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

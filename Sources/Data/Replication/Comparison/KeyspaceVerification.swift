import Archive
import Etcd
import Synchronization

/// Proves what ``KeyspaceComparison`` proves for a copy, but reads all keys while clients still write.
///
/// Watches of both clusters name every key that changes after that comparison. Only these keys are compared again.
public final class KeyspaceVerification: Sendable {
    /// A key that has changed since it was found equal.
    private struct Changed {
        let target: [UInt8]
        /// The last revisions that changed it, at the source and at the destination.
        var revisions: (source: Int64, target: Int64) = (0, 0)
    }

    private struct State {
        var bulk: KeyspaceComparisonResult?
        /// The changed keys by their names at the source.
        var changed: [[UInt8]: Changed] = [:]
        var reached: (source: Int64, target: Int64) = (0, 0)
        var addedKeys: Int = 0
        var failure: ReplicationError?
    }

    /// How many keys one request reads.
    private static let batch: Int = 32

    private let comparison: KeyspaceComparison
    private let state: Mutex<State> = Mutex(State())

    private var walk: ComparisonWalk { comparison.walk }

    public init(_ comparison: KeyspaceComparison) { self.comparison = comparison }

    /// Compares all keys, and notes every change while `body` runs; `compareChanges` works until it returns.
    ///
    /// - Throws: the errors of `KeyspaceComparison.run` and of `body`.
    public func run<Result>(_ body: (KeyspaceComparisonResult) async throws -> Result) async throws -> Result {
        let pin = try await walk.pin(nil, nil)
        state.withLock { $0 = State(reached: (pin.sourceRevision, pin.targetRevision)) }
        return try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { await self.follow(isSource: true, after: pin.sourceRevision) }
            group.addTask { await self.follow(isSource: false, after: pin.targetRevision) }
            let bulk = try await comparison.run(sourceRevision: pin.sourceRevision, targetRevision: pin.targetRevision)
            state.withLock { $0.bulk = bulk }
            return try await body(bulk)
        }
    }

    /// Compares changed keys until few are left.
    ///
    /// - Throws: the errors of `compareChanges`.
    public func approach(until deadline: ContinuousClock.Instant) async throws {
        for _ in 0..<8 {
            _ = try await compareChanges(at: nil, until: deadline)
            if state.withLock({ $0.changed.count }) <= 4 * Self.batch { return }
        }
    }

    /// Compares the keys that have changed, and adds the result to that for all other keys.
    ///
    /// - Parameters:
    ///   - sourceRevision: the revision of a source that takes no writes; nil for the one that matches the destination.
    ///   - deadline: until when the watches may take to deliver the last changes.
    /// - Returns: the result for all keys.
    /// - Throws: `ReplicationError`, with `refused` if a cluster does not permit a watch of all keys.
    public func compareChanges(
        at sourceRevision: Int64?, until deadline: ContinuousClock.Instant
    ) async throws -> KeyspaceComparisonResult {
        let pin = try await walk.pin(sourceRevision, nil)
        var result = try await reach(pin, until: deadline)
        (result.sourceRevision, result.targetRevision) = (pin.sourceRevision, pin.targetRevision)
        var keys = state.withLock { $0.changed.map { (source: $0.key, target: $0.value.target) } }[...]
        // How many of the next keys are read alone, because they were too large together.
        var large: Int = 0
        while !keys.isEmpty {
            let part = keys.fittingOneRequest(atMost: large > 0 ? 1 : Self.batch) {
                max($0.source.count, $0.target.count)
            }
            async let atSource = Self.read(part.map(\.source), at: pin.sourceRevision, walk.source.endpoints)
            async let atTarget = Self.read(part.map(\.target), at: pin.targetRevision, walk.destination.endpoints)
            guard let sources = try await atSource, let targets = try await atTarget else {
                large = part.count
                continue
            }
            keys = keys.dropFirst(part.count)
            large -= 1
            for (key, (source, target)) in zip(part.map(\.source), zip(sources, targets)) {
                guard let kind = comparison.difference(source, target, pin) else {
                    settle(key, at: pin)
                    continue
                }
                result.counts[kind, default: 0] += 1
                result.differences.append(
                    KeyspaceDifference(
                        kind: kind, key: key, sourceRevision: source?.modRevision ?? 0,
                        targetRevision: target?.modRevision ?? 0))
            }
        }
        return result
    }

    /// Forgets a key that is equal, unless it has changed again.
    private func settle(_ key: [UInt8], at pin: ComparisonWalk.Pin) {
        state.withLock { state in
            guard let (source, target) = state.changed[key]?.revisions else { return }
            if source <= pin.sourceRevision, target <= pin.targetRevision { state.changed[key] = nil }
        }
    }

    /// Waits until both watches have named all keys that changed up to a pin; returns the result for the other keys.
    private func reach(
        _ pin: ComparisonWalk.Pin, until deadline: ContinuousClock.Instant
    ) async throws -> KeyspaceComparisonResult {
        while true {
            let (bulk, reached, added, failure) = state.withLock { ($0.bulk, $0.reached, $0.addedKeys, $0.failure) }
            if let failure { throw failure }
            if var bulk, reached.source >= pin.sourceRevision, reached.target >= pin.targetRevision {
                bulk.sourceKeys += added
                bulk.targetKeys += added
                return bulk
            }
            guard ContinuousClock.now < deadline else {
                throw ReplicationError(
                    .unavailable, "the comparison", "the last changes have not arrived in time", remedy: "it is retried"
                )
            }
            try await Task.sleep(for: .milliseconds(1))
        }
    }

    /// Watches all keys, because only then every revision arrives.
    private func follow(isSource: Bool, after revision: Int64) async {
        let cluster = isSource ? walk.source.endpoints : walk.destination.endpoints
        do {
            try await ChangeFeed.with(cluster, after: revision, care: walk.source.care) { watch in
                while true { note(try await watch.next(), isSource: isSource) }
            }
        } catch {
            let failure: ReplicationError = ReplicationError(ofFeed: error, ClusterHead.name(cluster))
            state.withLock { $0.failure = $0.failure ?? failure }
        }
    }

    private func note(_ batch: ChangeBatch, isSource: Bool) {
        state.withLock { state in
            batch.forEachEvent { event in
                let (key, revision) = ([UInt8](event.keyValue.key), event.keyValue.modRevision)
                if revision > (isSource ? state.reached.source : state.reached.target) + 1, state.failure == nil {
                    state.failure = ReplicationError(
                        .unavailable, isSource ? ReadOnlySource.subject : CopyDestination.subject,
                        "its watch skipped the revision before \(revision)", remedy: "the comparison is retried")
                }
                if isSource { state.reached.source = revision } else { state.reached.target = revision }
                let part = walk.selection.parts.first { (isSource ? $0.source : $0.target).contains(key) }
                guard let item = part?.item else { return }
                if isSource {
                    state.addedKeys += event.kind == .delete ? -1 : event.keyValue.version == 1 ? 1 : 0
                    let target = item.target + key.dropFirst(item.prefix.count)
                    state.changed[key, default: Changed(target: target)].revisions.source = revision
                } else {
                    let source = item.prefix + key.dropFirst(item.target.count)
                    state.changed[source, default: Changed(target: key)].revisions.target = revision
                }
            }
        }
    }

    /// Reads keys with one request; nil if there are several, and they are too large for that.
    private static func read(
        _ keys: [[UInt8]], at revision: Int64, _ cluster: EtcdEndpoints
    ) async throws -> [KeyValue?]? {
        let request = Transaction(then: keys.map { .range(RangeRequest(.key($0), revision: revision)) })
        let answer: TransactionResponse
        do throws(EtcdError) {
            guard keys.count > 1 else {
                return try await cluster.perform(rounds: 3) { (client) throws(EtcdError) in
                    [try await client.get(keys[0], revision: revision)]
                }
            }
            answer = try await cluster.perform(rounds: 3) { (client) throws(EtcdError) in
                try await PageLimit.applied(to: client).commit(request)
            }
        } catch {
            if error.code == .answerTooLarge, keys.count > 1 { return nil }
            throw ReplicationError(error, ClusterHead.name(cluster))
        }
        var found: [KeyValue?] = []
        for case .range(let range) in answer.results { found.append(range.keyValues.first) }
        guard found.count == keys.count else {
            throw ReplicationError(
                .unavailable, ClusterHead.name(cluster), "it answered only some reads of a transaction",
                remedy: "the comparison is retried")
        }
        return found
    }
}

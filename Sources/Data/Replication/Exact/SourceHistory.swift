import Etcd
import Model
import Synchronization

/// Checks that a source still has the history that was copied from it.
///
/// A cluster that lost its disk and starts again with the same flags has the same cluster ID. Only its revisions and its
/// keys show that it has another history, which must never be written on top of the old one.
final class SourceHistory: Sendable {
    private struct State {
        /// The highest revision that the source has reported.
        var seen: Int64
        /// Keys that the source had, each at its own revision, the newest last.
        var witnesses: [KeyValue]
        /// When the history was last confirmed; nil after a request failed.
        var confirmed: ContinuousClock.Instant?
        /// Why the source is not the recorded one.
        var failure: ReplicationError?
    }

    /// The largest value of a key that is read again to confirm the history.
    static let largestValue = 64 << 10
    /// The number of keys that are compared after an interruption.
    static let most = 8
    /// How long a confirmation permits new changes to be recorded.
    private static let freshness = Duration.seconds(1)

    private let source: EtcdEndpoints
    private let state: Mutex<State>

    /// Creates the check.
    ///
    /// - Parameters:
    ///   - source: the members of the source.
    ///   - seen: a revision that the source has already reported.
    ///   - witnesses: keys with their values that the source had at their last revision.
    init(_ source: EtcdEndpoints, seen: Int64, witnesses: [KeyValue]) {
        self.source = source
        let usable = witnesses.filter { $0.value.count <= Self.largestValue }
        state = Mutex(State(seen: seen, witnesses: usable.suffix(Self.most)))
    }

    /// Whether the history was confirmed a moment ago.
    var isFresh: Bool {
        state.withLock { state in
            state.confirmed.map { ContinuousClock.now - $0 < Self.freshness } ?? false
        }
    }

    /// Why the source is not the recorded one; nil if no difference was found.
    var failure: ReplicationError? { state.withLock { $0.failure } }

    func note(_ change: WatchEvent?, at revision: Int64) {
        state.withLock { state in
            state.seen = max(state.seen, revision)
            guard let change, change.kind == .put, change.keyValue.value.count <= Self.largestValue else { return }
            if state.witnesses.count >= Self.most { state.witnesses.removeFirst() }
            state.witnesses.append(change.keyValue)
        }
    }

    /// Notes that the source may have been restarted, so that the next check compares all noted keys.
    func doubt() { state.withLock { $0.confirmed = nil } }

    /// Reads the latest revision of the source and compares noted keys with it.
    ///
    /// - Returns: the header of the answer.
    /// - Throws: `ReplicationError` with `replaced` if the history is another one; `EtcdError` if the source does not
    ///   answer.
    @discardableResult
    func check(timeout: Duration = .seconds(5)) async throws -> ResponseHeader {
        // They are copied before the request: a linearizable answer contains everything that was seen earlier.
        let (seen, witnesses) = state.withLock { state in
            (state.seen, state.confirmed == nil ? state.witnesses : state.witnesses.suffix(1))
        }
        do {
            let head = try await ClusterHead.read(source, timeout: timeout)
            guard head.revision >= seen else {
                throw replaced("its revision went back from \(seen) to \(head.revision)")
            }
            for witness in witnesses where try await !has(witness, timeout) {
                throw replaced(
                    "its revision \(witness.modRevision) no longer has the copied value of key \(EtcdKey(witness.key).label)"
                )
            }
            state.withLock { state in
                state.seen = max(state.seen, head.revision)
                state.confirmed = .now
            }
            return head
        } catch {
            state.withLock { state in
                state.confirmed = nil
                state.failure = error as? ReplicationError ?? state.failure
            }
            throw error
        }
    }

    /// Waits until the history is confirmed, so that new changes can be used.
    ///
    /// - Throws: the errors of `check`, except temporary ones.
    func confirm() async throws {
        while !isFresh {
            do {
                try await check()
            } catch let error as EtcdError {
                guard error.isPassing, !Task.isCancelled else { throw error }
                try await Task.sleep(for: .milliseconds(100))
            }
        }
    }

    private func has(_ witness: KeyValue, _ timeout: Duration) async throws(EtcdError) -> Bool {
        do throws(EtcdError) {
            let found = try await source.perform { (client) throws(EtcdError) in
                try await client.get(witness.key, revision: witness.modRevision, timeout: timeout)
            }
            return found == witness
        } catch {
            guard error.code == .compacted else { throw error }
        }
        let present = try await source.perform { (client) throws(EtcdError) in
            try await client.get(witness.key, timeout: timeout)
        }
        return Self.mayFollow(witness, present)
    }

    /// Whether a key in its present state can have the given earlier state, after that revision was compacted.
    static func mayFollow(_ former: KeyValue, _ present: KeyValue?) -> Bool {
        // The key was deleted, or deleted and created again.
        guard let present, present.createRevision <= former.modRevision else { return true }
        return present.createRevision == former.createRevision && present.modRevision >= former.modRevision
            && (present.modRevision > former.modRevision || present == former)
    }

    private func replaced(_ what: String) -> ReplicationError {
        ReplicationError(
            .replaced, ClusterHead.name(source), "\(what), so it lost its data or was replaced",
            remedy: "the destination keeps the data it has: restore the source, or fail over to the destination")
    }
}

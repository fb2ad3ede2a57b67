import System
public import Etcd
import Model
import Transport
public import Store
import Synchronization

/// The commits of a shared store in etcd: each one is a transaction that requires the revision it was decided on.
public struct EtcdCommitLog: CommitLog {
    /// How long a commit is repeated when its result is unknown.
    ///
    /// This is safe, because only one repetition can succeed.
    private static let patience = Duration.seconds(4)
    /// The same after a commit that got no answer, so that waiting changes are refused soon.
    private static let outagePatience = Duration.seconds(1)
    /// The time limit of one call; without a quorum, etcd itself answers only after 7 s.
    static let callLimit = Duration.seconds(2)
    /// How many changes one level of a transaction holds; etcd accepts 128 operations on each level.
    private static let (flatLimit, partLimit) = (100, 60)
    private static let pageSize = 200

    /// The members, for messages.
    public let name: String
    let endpoints: EtcdEndpoints
    let keys: LogKeys
    private let outage = Outage()
    private let compaction: HistoryCompaction

    /// Whether the last call about a commit got no answer.
    private final class Outage: Sendable {
        let isPresent = Atomic<Bool>(false)
    }

    /// Creates a log below a prefix of the keys.
    public init(_ endpoints: EtcdEndpoints, prefix: String) {
        self.init(endpoints, prefix: prefix, compactingEvery: 64 << 20)
    }

    init(_ endpoints: EtcdEndpoints, prefix: String, compactingEvery byteCount: Int) {
        self.endpoints = endpoints
        keys = LogKeys(prefix: prefix)
        compaction = HistoryCompaction(of: endpoints, own: .prefix(keys.prefix), step: byteCount)
        name = "etcd at \(endpoints.clients.map(\.endpoint.url).joined(separator: ", "))"
    }

    // MARK: Reading

    /// Returns the identity; nil if no controller has started the log.
    public func identity() async throws(CommitLogError) -> LogIdentity? {
        guard let bytes = try await get(keys.identity)?.value else { return nil }
        return try Self.identity(bytes)
    }

    /// Starts an empty log.
    public func start(_ identity: LogIdentity) async throws(CommitLogError) -> LogIdentity {
        let transaction = Transaction(
            if: [.isAbsent(keys.identity), .isAbsent(keys.head)],
            then: [
                .put(PutRequest(keys.identity, Self.value(of: identity))),
                .put(PutRequest(keys.head, LogHead(revision: 0).value)),
            ])
        // A repetition finds the identity, which is read below.
        _ = try await asking { (client) throws(EtcdError) in
            try await client.commit(transaction, isIdempotent: true, timeout: Self.callLimit)
        }
        guard let known = try await self.identity() else {
            throw .unusable(
                reason:
                    "a move of records to \(keys.prefix) is not complete; run 'lodestone store move --to etcd' again")
        }
        return known
    }

    /// Returns the newest revision.
    public func head() async throws(CommitLogError) -> Int64 {
        let isOut = outage.isPresent.load(ordering: .relaxed)
        let pair: KeyValue?
        do throws(EtcdError) {
            pair = try await endpoints.perform { (client) throws(EtcdError) in
                try await client.get(keys.head, timeout: isOut ? Self.outagePatience / 2 : Self.callLimit)
            }
            outage.isPresent.store(false, ordering: .relaxed)
        } catch {
            outage.isPresent.store(true, ordering: .relaxed)
            throw .unreachable(reason: Self.text(error))
        }
        return try revision(in: pair)
    }

    /// The error for a log without a head.
    var removal: CommitLogError { .unusable(reason: "its records below \(keys.prefix) were removed") }

    private func revision(in head: KeyValue?) throws(CommitLogError) -> Int64 {
        guard let head = head.flatMap({ LogHead($0.value) }) else { throw removal }
        return try head.currentRevision()
    }

    /// Reads some records, all pages at the position of the first one.
    public func page(after former: LogPage?) async throws(CommitLogError) -> LogPage {
        let start = former?.next ?? keys.records.start
        let (position, revision): (Int64, Int64)
        if let former {
            (position, revision) = (former.position, former.revision)
        } else {
            let answer = try await asking { (client) throws(EtcdError) in
                try await client.range(RangeRequest(.key(keys.head)), timeout: Self.callLimit)
            }
            (position, revision) = (answer.header.revision, try self.revision(in: answer.keyValues.first))
        }
        let answer = try await records(from: start, at: position)
        return LogPage(
            records: answer.keyValues.compactMap(keys.record), revision: revision, position: position,
            next: answer.hasMore ? answer.keyValues.last.map { $0.key + [0] } : nil)
    }

    /// Reads the first records from a key on, at a position; 0 is the newest one.
    func records(from start: [UInt8], at position: Int64) async throws(CommitLogError) -> RangeResponse {
        let rest: KeyRange = .range(start, before: keys.records.upperBound ?? start)
        return try await asking { (client) throws(EtcdError) in
            try await PageLimit.firstKeys(of: rest, at: client, limit: Self.pageSize, revision: position)
        }
    }

    // MARK: Appending

    /// Adds a commit, in one transaction.
    public func append(_ commit: LoggedCommit) async throws(CommitLogError) -> Int64 {
        let note = CommitNote(commit)
        let transaction = try transaction(of: commit, note)
        let isOut = outage.isPresent.load(ordering: .relaxed)
        let limit = isOut ? Self.outagePatience : Self.callLimit
        let deadline = ContinuousClock.now + (isOut ? Self.outagePatience : Self.patience)
        var isDoubtful = false
        while true {
            let answer: TransactionResponse
            do throws(EtcdError) {
                answer = try await endpoints.perform { (client) throws(EtcdError) in
                    try await client.commit(transaction, timeout: limit)
                }
                outage.isPresent.store(false, ordering: .relaxed)
            } catch {
                isDoubtful = isDoubtful || !error.hadNoEffect
                outage.isPresent.store(true, ordering: .relaxed)
                try Self.giveUp(after: error, isDoubtful: isDoubtful, isLate: ContinuousClock.now >= deadline)
                await findMember()
                // A cancelled task ends at the next call.
                try? await Task.sleep(for: .milliseconds(100))
                continue
            }
            if answer.succeeded {
                await compaction.note(commit, at: answer.header.revision)
                return answer.header.revision
            }
            // At an unchanged revision, there was no commit at all.
            if isDoubtful, Self.head(in: answer)?.value != LogHead(revision: commit.base).value,
                let position = try await position(of: note, after: commit.position)
            {
                return position
            }
            throw refusal(answer, commit)
        }
    }

    /// Makes the next call begin with a member that answers.
    ///
    /// A commit that got no answer is never sent to another member by itself, because it may be stored. A question is.
    private func findMember() async {
        // Without any answer, the next attempt fails too.
        _ = try? await endpoints.perform { (client) throws(EtcdError) in
            try await client.get(keys.head, timeout: Self.outagePatience / 2)
        }
    }

    /// Throws if another attempt is useless or too late.
    private static func giveUp(after error: EtcdError, isDoubtful: Bool, isLate: Bool) throws(CommitLogError) {
        switch error.code {
        case .requestTooLarge, .tooManyOperations: throw .tooLarge(reason: error.message)
        case _ where !isLate && error.code != .noSpace && error.code != .cancelled && (isDoubtful || error.isRetryable):
            return
        default: throw isDoubtful ? .unknown(reason: Self.text(error)) : .unreachable(reason: Self.text(error))
        }
    }

    private func transaction(
        of commit: LoggedCommit, _ note: CommitNote
    ) throws(CommitLogError) -> Transaction {
        var conditions = [Compare(.key(keys.head), .equal, .value(LogHead(revision: commit.base).value))]
        if let term = commit.term { conditions.append(Compare(.key(keys.leader), .equal, .createRevision(term))) }
        // A record that was deleted and created again has two changes, and only the last one is its state.
        var last: [[UInt8]: Transaction.Operation] = [:]
        for change in commit.changes {
            let key = keys.record(change)
            last[key] =
                change.document.map { .put(PutRequest(key, LogKeys.value(of: change, $0))) }
                ?? .deleteRange(DeleteRangeRequest(.key(key)))
        }
        var changes = Array(last.values)
        if changes.count > Self.flatLimit {
            guard changes.count <= Self.partLimit * Self.partLimit else {
                throw .tooLarge(reason: "it changes \(changes.count) records at once")
            }
            changes = stride(from: 0, to: changes.count, by: Self.partLimit).map { start in
                .transaction(Transaction(then: Array(changes[start..<min(start + Self.partLimit, changes.count)])))
            }
        }
        return Transaction(
            if: conditions,
            then: [
                .put(PutRequest(keys.head, LogHead(revision: commit.revision).value)),
                .put(PutRequest(keys.commit, note.value)),
            ] + changes,
            otherwise: [.range(RangeRequest(.key(keys.head))), .range(RangeRequest(.key(keys.leader)))])
    }

    /// Returns why the conditions of a commit were not true.
    private func refusal(_ answer: TransactionResponse, _ commit: LoggedCommit) -> CommitLogError {
        if let term = commit.term {
            guard case .range(let leader)? = answer.results.last, leader.keyValues.first?.createRevision == term
            else { return .termEnded }
        }
        do { return .overtaken(revision: try revision(in: Self.head(in: answer))) } catch { return error }
    }

    /// Returns the head from the answer to a refused commit; nil if there is none.
    private static func head(in answer: TransactionResponse) -> KeyValue? {
        guard case .range(let range)? = answer.results.first else { return nil }
        return range.keyValues.first
    }

    /// Returns the position of a commit whose answer was lost; nil if another commit came first.
    ///
    /// The first commit after the one it was decided on is either this one, or it made this one impossible.
    private func position(of note: CommitNote, after position: Int64) async throws(CommitLogError) -> Int64? {
        do {
            // Other changes wait for this one, also while no member answers.
            return try await withTimeLimit(Self.patience) {
                CommitLogError.unknown(reason: "\(name) does not show its newest changes")
            } _: {
                // The preferred member has just answered.
                try await endpoints.preferred.withWatchStream { stream -> Int64? in
                    let watch = stream.watch(.key(keys.commit), from: position + 1)
                    while true {
                        guard let first = try await watch.next().events.first?.keyValue else { continue }
                        return CommitNote(first.value)?.number == note.number ? first.modRevision : nil
                    }
                }
            }
        } catch {
            throw .unknown(reason: Self.text(error))
        }
    }

    // MARK: Following

    /// Passes on every commit after a position.
    public func follow(
        after position: Int64, _ receive: @Sendable (LoggedCommit) async -> Bool
    ) async throws(CommitLogError) {
        var options = WatchStream.Options()
        options.heartbeat = .seconds(2)
        do {
            try await endpoints.withWatchStream(options: options) { stream in
                let watch = stream.watch(keys.log, from: position + 1)
                while true {
                    let batch = try await watch.next()
                    for commit in try commits(in: batch) {
                        guard await receive(commit) else { return }
                    }
                }
            }
        } catch let error as EtcdError {
            throw error.code == .compacted ? .compacted : .unreachable(reason: Self.text(error))
        } catch {
            throw (error as? CommitLogError) ?? .unreachable(reason: Self.text(error))
        }
    }

    /// Returns the commits of a batch; each revision of etcd is one.
    private func commits(in batch: WatchBatch) throws(CommitLogError) -> [LoggedCommit] {
        var commits: [LoggedCommit] = []
        var events = batch.events[...]
        while let position = events.first?.keyValue.modRevision {
            let end = events.firstIndex { $0.keyValue.modRevision != position } ?? events.endIndex
            let own = events[..<end]
            events = events[end...]
            func value(of key: [UInt8]) -> [UInt8]? { own.first { $0.keyValue.key == key }?.keyValue.value }
            guard let head = value(of: keys.head).flatMap({ LogHead($0) }), head.isCurrent,
                let note = value(of: keys.commit).flatMap(CommitNote.init)
            else {
                // The records were moved, restored or converted: reading all of them shows their state.
                throw .compacted
            }
            let written = own.lazy.filter { $0.kind == .put }.compactMap { keys.record($0.keyValue) }
            commits.append(
                LoggedCommit(
                    base: note.base, revision: head.revision,
                    changes: (note.deletions + written).sorted { $0.revision < $1.revision }, position: position))
        }
        return commits
    }

    // MARK: Calls

    func get(_ key: [UInt8]) async throws(CommitLogError) -> KeyValue? {
        try await asking { (client) throws(EtcdError) in try await client.get(key, timeout: Self.callLimit) }
    }

    /// Sends a call that may be repeated.
    func asking<Result: Sendable>(
        _ call: (EtcdClient) async throws(EtcdError) -> Result
    ) async throws(CommitLogError) -> Result {
        do {
            return try await endpoints.perform(call)
        } catch {
            throw error.code == .compacted ? .compacted : .unreachable(reason: Self.text(error))
        }
    }

    /// An error as the last part of a sentence.
    private static func text(_ error: any Error) -> String {
        let text = "\(error)"
        return text.hasSuffix(".") ? String(text.dropLast()) : text
    }

    static func value(of identity: LogIdentity) -> [UInt8] {
        (["number": .integer(identity.number), "key": .string(identity.keyID)] as Value).jsonBytes
    }

    private static func identity(_ bytes: [UInt8]) throws(CommitLogError) -> LogIdentity {
        guard let value = try? Value(json: bytes), let number = value["number"]?.integer else {
            throw .unusable(reason: "another program wrote its identity")
        }
        guard value["retiredAt"] == nil else {
            throw .unusable(
                reason:
                    "its records were moved to the file of one controller. Start that controller without --store, or "
                    + "move them here again with 'lodestone store move --to etcd'")
        }
        return LogIdentity(number: number, keyID: value["key"]?.string ?? "")
    }
}

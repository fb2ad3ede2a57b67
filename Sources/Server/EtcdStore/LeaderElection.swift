public import Etcd
import Model
import Synchronization

/// Elects one of several controllers, which then runs the loops.
///
/// Each controller holds a lease, and the leader's key belongs to the lease of its controller. A controller that is
/// paused or cut off loses its lease, and with it the key: its writes require the revision of the key's creation, and
/// machines refuse orders of an older term. Terms are not these revisions, because an etcd that was restored from a
/// backup repeats revisions; they are the time of the election in seconds, or one more than the former term.
public final class LeaderElection: Sendable {
    /// What other controllers know about one.
    public struct Controller: Sendable, Equatable {
        /// The name, unique among the controllers.
        public let name: String
        /// The URL of its API; empty until it serves.
        public let url: String
    }

    /// How long a controller may be silent before another one leads, unless it has chosen a shorter time.
    public static let timeToLive = Duration.seconds(5)
    /// The time limit of one call; a member that hangs must leave time to ask another one.
    private static let callLimit = Duration.milliseconds(1500)

    public let name: String
    public let log: EtcdCommitLog
    /// How long this controller may be silent.
    private let life: Duration
    private var renewal: Duration { life / 4 }
    private let url = Mutex("")
    private let newestTerm = Atomic<Int64>(0)
    private let leads = Atomic<Bool>(false)
    private let holdsName: Atomic<Bool> = Atomic(false)

    /// Creates an election among the controllers of a log; nothing is sent yet.
    public init(_ log: EtcdCommitLog, name: String, timeToLive: Duration = LeaderElection.timeToLive) {
        (self.log, self.name, life) = (log, name, timeToLive)
    }

    /// The newest term that this controller knows, of any leader, for orders to machines.
    public var term: Int64 { newestTerm.load(ordering: .relaxed) }

    public var isLeading: Bool { leads.load(ordering: .sequentiallyConsistent) }

    /// Whether the running controller with this name is this one.
    public var isRegistered: Bool { holdsName.load(ordering: .relaxed) }

    /// Sets the URL of this controller's API, for the others.
    public func announce(_ url: String) { self.url.withLock { $0 = url } }

    /// The running controllers, by name, and the name of the leading one.
    public func controllers() async throws(EtcdError) -> (all: [Controller], leader: String?) {
        let (all, leader) = try await log.endpoints.perform { (client) throws(EtcdError) in
            (
                try await client.range(RangeRequest(log.keys.controllers), timeout: EtcdCommitLog.callLimit).keyValues,
                try await client.get(log.keys.leader, timeout: EtcdCommitLog.callLimit)
            )
        }
        return (all.compactMap(Self.controller), leader.flatMap(Self.controller)?.name)
    }

    /// Takes part in elections until the task is cancelled.
    ///
    /// `lead` runs while this controller leads, and gets the revision that its writes require. If the lease is lost,
    /// `lose` is called at once; it should end the process, because work may be under way. A task that is cancelled ends
    /// its work first and then hands over at once. While `mayLead` is false, the controller leaves an election to
    /// the others. `witness` gets each lease that this controller holds, and 0 when it has given it up.
    public func run(
        mayLead: @escaping @Sendable () -> Bool = { true },
        lead: @escaping @Sendable (_ term: Int64) async throws -> Void, lose: @escaping @Sendable () -> Void,
        warn: @escaping @Sendable (String) -> Void, witness: @Sendable (_ lease: Int64) -> Void = { _ in }
    ) async throws {
        while !Task.isCancelled {
            let lease: Int64
            do {
                lease = try await join()
            } catch {
                warn("\(error)")
                // The loop checks whether the task was cancelled.
                try? await Task.sleep(for: .seconds(1))
                continue
            }
            witness(lease)
            holdsName.store(true, ordering: .relaxed)
            defer { holdsName.store(false, ordering: .relaxed) }
            let work = Task {
                let term = try await campaign(with: lease, mayLead)
                leads.store(true, ordering: .sequentiallyConsistent)
                try await lead(term)
            }
            let renewal = Task {
                await hold(lease)
                guard !Task.isCancelled else { return }
                if isLeading { lose() }
                work.cancel()
            }
            let result = await withTaskCancellationHandler {
                await work.result
            } onCancel: {
                work.cancel()
            }
            renewal.cancel()
            await Self.release(lease, in: log)
            witness(0)
            let hasLed = leads.exchange(false, ordering: .sequentiallyConsistent)
            if hasLed, !Task.isCancelled { try result.get() }
        }
    }

    /// Ends the lease of a controller that does no work any more, so that another one can lead at once.
    ///
    /// It also works in a cancelled task. If it fails, the lease ends by itself.
    public static func release(_ lease: Int64, in log: EtcdCommitLog, rounds: Int = 1) async {
        _ = try? await Task {
            try await log.endpoints.perform(rounds: rounds) { (client) throws(EtcdError) in
                try await client.leaseRevoke(lease, timeout: Self.callLimit)
            }
        }.value
    }

    // MARK: Steps

    /// Gets a lease and registers the name of this controller.
    private func join() async throws -> Int64 {
        let lease = try await log.endpoints.perform(rounds: 2) { (client) throws(EtcdError) in
            try await client.leaseGrant(timeToLive: life, timeout: Self.callLimit)
        }
        let key = log.keys.controller(named: name)
        guard try await create(key, lease.id) == nil else {
            throw NameInUse(name: name)
        }
        return lease.id
    }

    /// Waits until no other controller leads, and returns the term of this one.
    private func campaign(with lease: Int64, _ mayLead: () -> Bool) async throws -> Int64 {
        while true {
            while !mayLead() { try await Task.sleep(for: .milliseconds(100)) }
            try Task.checkCancellation()
            guard let (other, revision) = try await create(log.keys.leader, lease) else {
                let own = try await log.endpoints.perform(rounds: 2) { (client) throws(EtcdError) in
                    try await client.get(log.keys.leader, timeout: Self.callLimit)
                }
                guard let own, own.lease == lease else { continue }
                try await beginTerm(of: own)
                return own.createRevision
            }
            await readTerm()
            try await waitForEnd(of: other, since: revision)
        }
    }

    /// Waits until the key of the present leader is gone.
    ///
    /// A watch sees it at once. But it learns late that its member was cut off, perhaps together with the leader, so the
    /// key is also read regularly.
    ///
    /// `revision` is that of the answer with the key. The key itself can be older than the history that etcd keeps.
    private func waitForEnd(of leader: KeyValue, since revision: Int64) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                do {
                    try await self.log.endpoints.withWatchStream { stream in
                        let options = WatchOptions(events: .deletions)
                        let watch = stream.watch(.key(self.log.keys.leader), from: revision + 1, options: options)
                        while try await watch.next().eventCount == 0 {}
                    }
                } catch let error as EtcdError where error.code == .compacted {
                    // The watch had no connection for long, so the caller reads the key again.
                }
            }
            group.addTask { while try await self.leads(leader) { try await Task.sleep(for: self.renewal) } }
            defer { group.cancelAll() }
            try await group.next()
        }
    }

    /// Whether a leader still has its key; also true if no member answers.
    private func leads(_ leader: KeyValue) async throws -> Bool {
        do throws(EtcdError) {
            let present = try await log.endpoints.perform { (client) throws(EtcdError) in
                try await client.get(log.keys.leader, timeout: Self.callLimit)
            }
            return present?.createRevision == leader.createRevision
        } catch {
            try Task.checkCancellation()
            return true
        }
    }

    /// Sets a term that is newer than all before it, while this controller leads.
    private func beginTerm(of leader: KeyValue) async throws {
        await readTerm()
        let new = max(term + 1, Timestamp.now.secondsSinceEpoch)
        let transaction = Transaction(
            if: [Compare(.key(log.keys.leader), .equal, .createRevision(leader.createRevision))],
            then: [.put(PutRequest(log.keys.term, Array(String(new).utf8)))])
        // Repeating it is safe: it writes the same term.
        let answer = try await log.endpoints.perform(rounds: 2) { (client) throws(EtcdError) in
            try await client.commit(transaction, isIdempotent: true, timeout: Self.callLimit)
        }
        guard answer.succeeded else { throw CancellationError() }
        newestTerm.store(new, ordering: .relaxed)
    }

    /// Reads the term of the present leader, so that machines answer this controller too.
    public func readTerm() async {
        // Without an answer, the last known term is used until the next attempt.
        guard let known = try? await storedTerm() else { return }
        newestTerm.max(known, ordering: .relaxed)
    }

    /// The newest term of all leaders so far; 0 before the first election.
    public func storedTerm() async throws(EtcdError) -> Int64 {
        let pair = try await log.endpoints.perform(rounds: 2) { (client) throws(EtcdError) in
            try await client.get(log.keys.term, timeout: Self.callLimit)
        }
        return pair.flatMap { Int64($0.valueText) } ?? 0
    }

    /// Makes all later terms newer than that of a single controller, whose clock may have been ahead.
    ///
    /// No controller may take part in elections meanwhile.
    public func raiseTerm(to former: Int64) async throws(EtcdError) {
        guard try await storedTerm() < former else { return }
        let request = PutRequest(log.keys.term, Array(String(former).utf8))
        try await log.endpoints.perform(rounds: 2) { (client) throws(EtcdError) in
            try await client.put(request, isIdempotent: true, timeout: Self.callLimit)
        }
    }

    /// Creates a key that belongs to the lease; returns the key of another lease if there is one, and the revision at
    /// which it was read.
    private func create(_ key: [UInt8], _ lease: Int64) async throws -> (key: KeyValue, revision: Int64)? {
        let value: Value = ["name": .string(name), "url": .string(url.withLock(\.self))]
        let transaction = Transaction(
            if: [.isAbsent(key)], then: [.put(PutRequest(key, value.jsonBytes, lease: .id(lease)))],
            otherwise: [.range(RangeRequest(.key(key)))])
        // Repeating it is safe: the second attempt finds the key of the first one.
        let answer = try await log.endpoints.perform(rounds: 2) { (client) throws(EtcdError) in
            try await client.commit(transaction, isIdempotent: true, timeout: Self.callLimit)
        }
        guard !answer.succeeded, case .range(let range)? = answer.results.first, let found = range.keyValues.first,
            found.lease != lease
        else { return nil }
        return (found, answer.header.revision)
    }

    /// Renews the lease until it is lost or the task is cancelled.
    ///
    /// It returns when the lease ends, also while a call still tries one member after the other.
    private func hold(_ lease: Int64) async {
        let end = LeaseEnd(in: life)
        let (ending, ended) = AsyncStream<Never>.makeStream()
        let tasks = [
            Task {
                await renew(lease, end)
                ended.finish()
            },
            Task {
                while !Task.isCancelled, end.moment > .now {
                    try? await Task.sleep(until: end.moment, clock: .continuous)
                }
                ended.finish()
            },
        ]
        for await _ in ending {}
        tasks.forEach { $0.cancel() }
    }

    private func renew(_ lease: Int64, _ end: LeaseEnd) async {
        while !Task.isCancelled, ContinuousClock.now < end.moment {
            // The lease lasts at least from the start of the request on.
            let start = ContinuousClock.now
            do throws(EtcdError) {
                let lives = try await log.endpoints.perform { (client) throws(EtcdError) in
                    try await client.leaseKeepAliveOnce(each: [lease], silence: life * 3 / 10)
                }
                guard lives[lease] != nil else { return }
                end.moment = start + life
            } catch {
                // Another attempt follows until the lease has ended.
                try? await Task.sleep(for: .milliseconds(100))
                continue
            }
            try? await Task.sleep(for: renewal)
        }
    }

    private static func controller(_ pair: KeyValue) -> Controller? {
        guard let value = try? Value(json: pair.value), let name = value["name"]?.string else { return nil }
        return Controller(name: name, url: value["url"]?.string ?? "")
    }
}

/// When a lease ends if it is not renewed again.
private final class LeaseEnd: Sendable {
    private let value: Mutex<ContinuousClock.Instant>

    init(in time: Duration) { value = Mutex(.now + time) }

    var moment: ContinuousClock.Instant {
        get { value.withLock(\.self) }
        set { value.withLock { $0 = newValue } }
    }
}

/// Another controller has the same name.
struct NameInUse: Error, CustomStringConvertible {
    let name: String

    var description: String {
        "another controller uses the name \"\(name)\"; this one waits until it has stopped. If both shall run, give "
            + "one of them another --name"
    }
}

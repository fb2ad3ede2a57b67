import Model

internal import Etcd
internal import Model

/// The state of one process that replicates a v2 store.
///
/// Only one task may use it.
final class EtcdV2Session {
    let replication: EtcdV2Replication
    let destination: EtcdV2Destination
    let sourceID: ClusterID
    var progress = EtcdV2Progress()
    var leases: EtcdV2Leases
    /// The hidden nodes that must be read by name.
    var hidden: Set<EtcdV2Path>
    /// The hidden nodes in the list at the destination.
    var storedHidden: Set<EtcdV2Path> = []
    /// The directories that have a key, if directories are kept.
    var directories: Set<EtcdV2Path> = []
    /// The checkpoint at the destination and the revision of its last change.
    var checkpoint: EtcdV2Checkpoint
    var revision: Int64
    /// Indexes that are not applied yet, and when they were first seen.
    private var behind: [(index: UInt64, since: ContinuousClock.Instant)] = []
    private var lastSign = ContinuousClock.now
    private var lastReport = ContinuousClock.now
    /// When the times to live are checked again.
    var nextRenewal = ContinuousClock.now
    private let report: @Sendable (EtcdV2Progress) -> Void

    var mapping: EtcdV2Mapping { replication.mapping }
    var source: EtcdV2Client { replication.source }

    /// Takes over the destination, after checking that this is allowed.
    init(_ replication: EtcdV2Replication, report: @escaping @Sendable (EtcdV2Progress) -> Void) async throws {
        self.replication = replication
        self.report = report
        destination = replication.writer
        leases = EtcdV2Leases(clock: replication.source.clock)
        let options = replication.options
        guard options.conflictPolicy != .keep else {
            throw ReplicationError(
                .unsupported, "a migration from the v2 store", "the conflict policy Keep is not supported",
                remedy: "create the migration again with --conflict-policy Refuse or Overwrite")
        }
        let sourceID = try await replication.source.index(isQuorum: true).clusterID
        self.sourceID = sourceID
        (checkpoint, revision) = try await Self.takeOver(replication, destination, sourceID)
        // The list is read after the takeover, when no other process can write it.
        if let stored = try await destination.get(EtcdV2HiddenList.key(replication.name)) {
            storedHidden = EtcdV2HiddenList.decode(stored.value)
        }
        hidden = storedHidden.union(options.hiddenPaths.flatMap(\.hiddenRoots))
        reportProgress()
    }

    /// Writes a new checkpoint.
    ///
    /// After that no other process can write to the destination.
    private static func takeOver(
        _ replication: EtcdV2Replication, _ destination: EtcdV2Destination, _ sourceID: ClusterID
    ) async throws(ReplicationError) -> (checkpoint: EtcdV2Checkpoint, revision: Int64) {
        var attempt = 0
        while true {
            let (checkpoint, last) = try await beginning(replication, destination, sourceID)
            do {
                if case .applied(let revision) = try await destination.commit([], checkpoint, over: last) {
                    return (checkpoint, revision)
                }
            } catch {
                // Another active process changed the checkpoint in between. The last process to write it takes over.
                attempt += 1
                guard error.code == .diverged, attempt < 50 else { throw error }
            }
        }
    }

    /// The checkpoint to write, and the revision of the existing one; 0 if there is none.
    private static func beginning(
        _ replication: EtcdV2Replication, _ destination: EtcdV2Destination, _ sourceID: ClusterID
    ) async throws(ReplicationError) -> (checkpoint: EtcdV2Checkpoint, last: Int64) {
        if let (found, revision) = try await destination.checkpoint() {
            try check(found, sourceID, replication)
            let checkpoint = EtcdV2Checkpoint(
                sourceID: sourceID, index: found.index, base: found.base, policy: found.policy, mapping: found.mapping)
            return (checkpoint, revision)
        }
        let (policy, mapping) = (replication.options.conflictPolicy, replication.mapping)
        if policy == .refuse { try await refuseConflicts(destination, mapping) }
        let base = try await destination.perform { (client) throws(EtcdError) in
            try await client.range(RangeRequest(.key([0]), content: .countOnly)).header.revision
        }
        return (EtcdV2Checkpoint(sourceID: sourceID, base: base, policy: policy, mapping: mapping.digest), 0)
    }

    private static func check(
        _ found: EtcdV2Checkpoint, _ sourceID: ClusterID, _ replication: EtcdV2Replication
    ) throws(ReplicationError) {
        guard found.sourceID == sourceID else {
            throw ReplicationError(
                .diverged, EtcdV2Destination.subject,
                "the migration named \(replication.name) was started with the cluster "
                    + "\(found.sourceID), but the source is \(sourceID)",
                remedy: "use the endpoints of the original source, or create another migration")
        }
        guard found.mapping == replication.mapping.digest else {
            throw ReplicationError(
                .conflict, EtcdV2Destination.subject,
                "the migration named \(replication.name) was started with another mapping",
                remedy: "create another migration")
        }
    }

    private static func refuseConflicts(
        _ destination: EtcdV2Destination, _ mapping: EtcdV2Mapping
    ) async throws(ReplicationError) {
        for range in mapping.rules.flatMap({ mapping.ranges(below: $0.source) }) {
            let found = try await destination.perform { (client) throws(EtcdError) in
                try await client.range(RangeRequest(range, selection: .first(1), content: .keysOnly))
            }
            guard let first = found.keyValues.first else { continue }
            throw ReplicationError(
                .conflict, EtcdV2Destination.subject,
                "it holds \(found.count) \(found.count == 1 ? "key" : "keys") in the mapped prefixes, the first "
                    + "is \(EtcdKey(first.key).label)",
                remedy:
                    "delete these keys, or create the migration again with another prefix or --conflict-policy Overwrite"
            )
        }
    }

    /// The time since the last answer of the source.
    var silence: Duration { ContinuousClock.now - lastSign }

    /// Records an answer of the source.
    func noteSign() {
        lastSign = .now
        progress.waiting = nil
    }

    func reportProgress() {
        lastReport = .now
        progress.hidden = hidden
        progress.leases = leases.count
        if progress.phase == .tail {
            behind.removeAll { $0.index <= progress.applied }
            let known = behind.first.map { ContinuousClock.now - $0.since } ?? .zero
            // If the source does not answer for longer, it may have changes that are unknown here.
            progress.lag = silence > .seconds(2) ? max(known, silence) : known
        }
        report(progress)
    }

    /// Records the latest index of the source.
    func note(head index: UInt64) {
        noteSign()
        progress.sourceIndex = max(progress.sourceIndex, index)
        guard index > progress.applied, index > behind.last?.index ?? 0 else { return }
        let now = ContinuousClock.now
        // One entry every tenth of a second is sufficient to measure the lag.
        if let last = behind.last, now - last.since < .milliseconds(100), behind.count > 1 {
            behind[behind.count - 1].index = index
        } else {
            behind.append((index, now))
        }
    }

    /// Reads the tree and then applies changes, until the task is cancelled or an error occurs.
    func walkAndFollow() async throws {
        let start = try await source.index(isQuorum: true).index
        leases.forgetAll()
        directories = []
        progress.phase = .walk
        progress.keysCopied = 0
        progress.keysTotal = 0
        progress.lag = nil
        note(head: start)
        let mailbox = EtcdV2Mailbox<EtcdV2Tail.Item>(limit: 256 << 20)
        let tail = EtcdV2Tail(client: source, sourceID: sourceID, options: replication.options, mailbox: mailbox)
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { await tail.run(after: start) }
            group.addTask {
                // Times to live must be checked even if no changes arrive.
                while true {
                    try await Task.sleep(for: .milliseconds(100))
                    mailbox.nudge()
                }
            }
            try await discoverHidden(upTo: start)
            // The list is stored before the keys are written. Otherwise a later walk would treat the keys as deleted.
            if hidden != storedHidden { try await commit(EtcdV2Batch(), upTo: 0) }
            for rule in mapping.rules { try await walk(rule, below: rule.source, minimumIndex: start) }
            checkpoint.index = start
            try await commit(EtcdV2Batch(), upTo: start)
            progress.phase = .tail
            progress.keysCopied = 0
            progress.keysTotal = 0
            reportProgress()
            while true {
                await mailbox.wait()
                try Task.checkCancellation()
                try await apply(try mailbox.take())
                try await renew()
                if ContinuousClock.now - lastReport > .milliseconds(500) { reportProgress() }
            }
        }
    }

    /// Finds hidden nodes in the history that the store still has.
    private func discoverHidden(upTo end: UInt64) async throws {
        guard let last = try await lastEvent(upTo: end) else { return }
        var next = last > 999 ? last - 999 : 1
        while next <= last {
            let indexes = next...min(next + 7, last)
            next = indexes.upperBound + 1
            let events = try await withThrowingTaskGroup(of: EtcdV2Event?.self) { [source] group in
                for index in indexes { group.addTask { try await Self.event(at: index, source) } }
                return try await group.reduce(into: [EtcdV2Event]()) { if let event = $1 { $0.append(event) } }
            }
            for event in events where !event.isRemoval { _ = try meet(event.node.path) }
        }
        // A few later events may follow after indexes without an event.
        while next <= end, let event = try await laterEvent(from: next), event.index >= next {
            if !event.isRemoval { _ = try meet(event.node.path) }
            next = event.index + 1
        }
    }

    /// The next event in the history; nil if there is none or the history was deleted in the meantime.
    private func laterEvent(from index: UInt64) async throws -> EtcdV2Event? {
        do {
            return try await source.historyEvent(from: index, grace: replication.options.grace).event
        } catch {
            guard error.code == .indexCleared else { throw error }
            return nil
        }
    }

    /// The index of one of the last events in the history; nil if there is none.
    ///
    /// The search goes backwards, because a request for an earlier index is answered immediately, while a request for a
    /// later one waits for a change.
    private func lastEvent(upTo end: UInt64) async throws -> UInt64? {
        var back: UInt64 = 0
        while back < min(end, 1_000) {
            let found = try await source.historyEvent(from: end - back, grace: replication.options.grace)
            if let event = found.event { return event.index }
            back = back * 2 + 1
        }
        return nil
    }

    /// The first event from an index on; nil if the history was deleted in the meantime.
    private static func event(at index: UInt64, _ source: EtcdV2Client) async throws -> EtcdV2Event? {
        do {
            return try await source.knownEvent(from: index)
        } catch {
            guard error.code == .indexCleared else { throw error }
            return nil
        }
    }

    /// Adds the hidden nodes in a path to the list, and returns the new ones.
    func meet(_ path: EtcdV2Path) throws(ReplicationError) -> [EtcdV2Path] {
        let new = path.hiddenRoots.filter {
            !hidden.contains($0) && !$0.isDamaged && !mapping.ranges(below: $0).isEmpty
        }
        guard !new.isEmpty else { return [] }
        hidden.formUnion(new)
        guard hidden.count <= EtcdV2HiddenList.mostNodes else {
            throw ReplicationError(
                .unsupported, "the v2 store",
                "it has more than \(EtcdV2HiddenList.mostNodes) separate hidden nodes",
                remedy: "move them into one hidden directory")
        }
        return new
    }
}

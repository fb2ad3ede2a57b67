public import Archive
internal import Crypto
public import Etcd
import Model

/// Brings writes to the destination that clients still make at the source after the cut-over.
///
/// `LateWriteRule` decides about each key. Copied writes and conflicts are noted in keys at the destination
/// (`CopyState`), in the same transactions as the data, so a run can be interrupted and repeated at any time.
///
/// Leases of late writes are copied once and not renewed. A conflict ends when both clusters have the same value, or
/// when both lack the key. A client that moves and deletes a key before its last write was copied finds the key again
/// afterwards; etcd reports such a deletion with 0 deleted keys.
public struct LateWrites: Sendable {
    public struct Report: Sendable, Hashable {
        /// All changes of the source up to this revision were handled.
        public var revision: Int64
        /// How many writes and deletions were copied.
        public var carried = 0
        /// The first keys of the source on which both clusters do not agree.
        public var conflicts: [[UInt8]] = []
        /// The number of all such keys.
        public var conflictCount = 0
    }

    /// The maximum number of conflicts that a report names, and that one run checks again.
    static let (mostNamed, mostChecked) = (100, 2000)
    /// How long a run continues after the first late write, so that its result is soon known.
    private static let haste = Duration.seconds(1)
    /// How long a run continues after the first deletion that it can copy, so that it sees a clean-up as a whole.
    private static let deletionDelay: Duration = .seconds(3)

    let source: ReadOnlySource
    let destination: CopyDestination
    let selection: KeySelection
    private let frozen: Int64
    private let isCopy: Bool
    private let mostDeletions: Int

    /// Creates the check of a source that takes writes after the cut-over.
    ///
    /// - Parameters:
    ///   - source: the members of the source.
    ///   - destination: the members of the destination.
    ///   - name: the name of the migration.
    ///   - selection: the migrated keys.
    ///   - frozen: the revision of the source at the cut-over.
    ///   - isCopy: whether a `CopyReplication` filled the destination; otherwise both clusters have the same revisions.
    ///   - movedKeys: how many keys were moved, which limits the deletions that are copied.
    ///   - timeout: the time limit of one request.
    ///   - care: what may be asked of the source.
    public init(
        source: EtcdEndpoints, destination: EtcdEndpoints, name: String, selection: KeySelection, frozen: Int64,
        isCopy: Bool, movedKeys: Int64 = 0, timeout: Duration = .seconds(15), care: MemberCare = MemberCare()
    ) {
        self.source = ReadOnlySource(endpoints: source, timeout: timeout, care: care)
        self.destination = CopyDestination(endpoints: destination, state: CopyState(name), timeout: timeout)
        self.selection = selection
        self.frozen = frozen
        self.isCopy = isCopy
        mostDeletions = LateWriteRule.mostDeletions(of: movedKeys)
    }

    /// Handles all changes of the source after a revision, and waits for more.
    ///
    /// - Parameters:
    ///   - revision: the revision up to which earlier runs handled all changes.
    ///   - span: how long to wait for late writes; the run ends soon after the first one.
    /// - Returns: what was found.
    /// - Throws: `ReplicationError` with `replaced` if the source has a lower revision; `CancellationError`.
    public func run(after revision: Int64, for span: Duration = .zero) async throws -> Report {
        let head = try await source.head()
        guard head.revision >= revision else {
            throw ReplicationError(
                .replaced, ReadOnlySource.subject, "its revision went back from \(revision) to \(head.revision)",
                remedy: "check whether it lost its data")
        }
        let settling = LateWriteSettling(
            source: source, destination: destination, selection: selection, rule: try await rule(),
            ignoresDeletions: try await destination.get(destination.state.removal) != nil)
        var report = Report(revision: revision)
        do {
            try await follow(settling, upTo: head.revision, for: span, &report)
        } catch let error as EtcdError {
            try Task.checkCancellation()
            guard error.code == .compacted else { throw ReplicationError(error, ReadOnlySource.subject) }
            try await compare(settling, at: head.revision, &report)
        } catch let error as SnapshotFailure {
            guard error.kind == .refused else { throw ReplicationError(error) }
            try await compare(settling, at: head.revision, &report)
        }
        (report.conflicts, report.conflictCount) = try await settling.openConflicts()
        return report
    }

    /// Notes that moved keys are deleted from the source from now on, so that their deletions are no conflicts.
    public func beginRemoval() async throws {
        let request = PutRequest(destination.state.removal, [])
        try await destination.perform { (client) throws(EtcdError) in
            _ = try await client.put(request, isIdempotent: true)
        }
    }

    private func rule() async throws(ReplicationError) -> LateWriteRule {
        guard isCopy else { return LateWriteRule(frozen: frozen, settled: frozen) }
        guard let (checkpoint, guarded) = try await destination.checkpoint() else {
            throw ReplicationError(
                .diverged, CopyDestination.subject, "the checkpoint of the copy was deleted",
                remedy: "compare the moved keys of both clusters, and delete the migration")
        }
        // The last write of the copy changed the checkpoint.
        return LateWriteRule(
            frozen: frozen, settled: guarded.revision, base: checkpoint.base, keepsOwn: checkpoint.policy == .keep)
    }

    private func follow(
        _ settling: LateWriteSettling, upTo head: Int64, for span: Duration, _ report: inout Report
    ) async throws {
        guard head > report.revision || span > .zero else { return }
        var end = ContinuousClock.now + span
        // The deletions that can be copied, with their revisions.
        var held: [[UInt8]: Int64] = [:]
        var heldUntil: ContinuousClock.Instant?
        try await ChangeFeed.with(source.endpoints, after: report.revision, care: source.care) { watch in
            while report.revision < head || ContinuousClock.now < end {
                let limit = report.revision < head ? source.timeout : end - .now
                guard var batch = try await watch.next(within: limit) else {
                    guard report.revision < head else { return }
                    if watch.isCatchingUp { continue }
                    throw ReplicationError(
                        .unavailable, ReadOnlySource.subject, "its watch sent nothing for \(limit)",
                        remedy: "the operation is retried")
                }
                var changes: LateChanges = LateChanges()
                while true {
                    batch.forEachEvent { event in
                        let key = [UInt8](event.keyValue.key)
                        let isSelected: Bool = selection.target(of: key) != nil
                        if event.kind == .delete {
                            changes.delete(isSelected ? key : nil, at: event.keyValue.modRevision)
                        } else if isSelected {
                            changes.put(KeyValue(event.keyValue))
                        }
                    }
                    guard !changes.isFull, let next = watch.nextIfHere() else { break }
                    batch = next
                }
                report.carried += try await settle(changes, holding: &held, settling)
                report.revision = max(report.revision, batch.revision)
                if !held.isEmpty, heldUntil == nil { heldUntil = .now + min(span, Self.deletionDelay) }
                if !changes.states.isEmpty { end = heldUntil ?? min(end, .now + Self.haste) }
            }
        }
        report.carried += try await settling.settle(deletions: held, limit: mostDeletions)
    }

    /// Settles changes, except the deletions that can be copied, which are added to `held`; returns how many were copied.
    private func settle(
        _ changes: LateChanges, holding held: inout [[UInt8]: Int64], _ settling: LateWriteSettling
    ) async throws -> Int {
        held = held.filter { changes.states[$0.key] == nil }
        let carried: Int = try await settle(changes.states.filter { changes.deletions[$0.key] == nil }, settling)
        let admitted: [[UInt8]?] = try await LateWriteSettling.forEach(Array(changes.deletions)) { deletion in
            try await settling.admits(deletionOf: deletion.key, at: deletion.value) ? deletion.key : nil
        }
        for case let key? in admitted { held[key] = changes.deletions[key] }
        guard held.count > mostDeletions else { return carried }
        // They are conflicts whatever follows, so they need no memory.
        defer { held = [:] }
        return carried + (try await settling.settle(deletions: held, limit: mostDeletions))
    }

    /// Finds late writes without the history, which the source has compacted.
    private func compare(_ settling: LateWriteSettling, at revision: Int64, _ report: inout Report) async throws {
        let map: KeyspaceMap = try await KeyspaceMap(of: source, selection)
        let present = try await destination.revision()
        for part in selection.parts {
            try await KeyspacePages.withPages(
                of: source.endpoints, ReadOnlySource.subject, part.source, at: revision,
                map.source(CopyReplication.defaultReading)
            ) { left in
                try await KeyspacePages.withPages(
                    of: destination.endpoints, CopyDestination.subject, part.target, at: present,
                    map.target(CopyReplication.defaultReading, part)
                ) { right in
                    var merge = KeyspaceMerge(source: left, target: right, part.item)
                    while try await merge.advance({ _ in }) {
                        var changes: [[UInt8]: KeyValue?] = [:]
                        merge.visit { pair in
                            if let source = pair.source, source.modRevision <= report.revision { return }
                            changes[pair.sourceKey(part.item)] = .some(pair.source.map { KeyValue($0) })
                        }
                        report.carried += try await settle(changes, settling)
                    }
                }
            }
        }
        report.revision = revision
    }

    /// Settles several keys at the same time; returns how many writes were copied.
    private func settle(_ changes: [[UInt8]: KeyValue?], _ settling: LateWriteSettling) async throws -> Int {
        try await LateWriteSettling.forEach(Array(changes)) { change in
            try await settling.settle(change.key, change.value)
        }.count { $0 }
    }
}

extension LateWrites {
    /// A key as text: as it is if possible, otherwise `0x` and hexadecimal digits; a very long one is cut.
    public static func name(of key: [UInt8]) -> String {
        guard key.count <= EtcdKey.longestLabel else { return EtcdKey(key).label }
        let text = String(decoding: key, as: UTF8.self)
        return Array(text.utf8) == key && !text.hasPrefix("0x") ? text : "0x\(Hex.encode(key))"
    }
}

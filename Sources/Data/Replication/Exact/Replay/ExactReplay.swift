import Etcd
import Model
import Threads
import Transport

/// Writes every recorded revision to a destination, as one transaction that gets the same revision there.
///
/// The revision of the destination is the only checkpoint, so an interrupted replay continues at the same point. The
/// replay runs on one thread, which also waits for the connection.
final class ExactReplay {
    /// The source; nil if it does not answer.
    let source: EtcdEndpoints?
    let destination: EtcdEndpoints
    let spool: RevisionSpool
    let options: ExactReplication.Options
    let leases: LeaseKeeper
    let board: ReplayBoard
    /// The cluster ID of the first answer.
    ///
    /// Another ID is an error.
    var clusterID: ClusterID = 0
    /// The last revision that was sent.
    ///
    /// The destination cannot have a higher revision from this replay.
    var lastSent: Int64 = 0
    /// The `--max-txn-ops` of the destination, or etcd's default if that is lower.
    private(set) var operationLimit: Int = RevisionTransaction.width
    var timeout: RevisionTimeout
    private let bell: GRPCPipeline.Bell
    private var mustRenewToken = false
    /// The start and the end of the last connection, until the destination has shown what was applied after it.
    private var unsettled: (start: Int64, reached: Int64)?

    init(
        source: EtcdEndpoints?, destination: EtcdEndpoints, spool: RevisionSpool, options: ExactReplication.Options,
        leases: LeaseKeeper,
        board: ReplayBoard
    ) throws(ReplicationError) {
        self.source = source
        self.destination = destination
        self.spool = spool
        self.options = options
        self.leases = leases
        self.board = board
        timeout = RevisionTimeout(usual: options.silence)
        do {
            bell = try GRPCPipeline.Bell()
        } catch {
            throw ReplicationError(
                .unavailable, "this process", error.message,
                remedy: "raise its limit of open files (LimitNOFILE, ulimit -n)")
        }
    }

    /// Replays until the task is cancelled or the content of the destination is unexpected.
    func run() async throws {
        let bell = bell
        let number = spool.listen { bell.ring() }
        defer { spool.stopListening(number) }
        try await withTaskCancellationHandler {
            var position: Int64?
            while true {
                try Task.checkCancellation()
                do {
                    if let unsettled {
                        position = try await settle(unsettled.start, unsettled.reached)
                    } else if let known = position {
                        position = try await round(from: known)
                    } else {
                        position = try await begin()
                    }
                } catch let error as EtcdError {
                    guard !Task.isCancelled else { throw CancellationError() }
                    guard waits(after: error) else { throw ReplicationError(error, name) }
                    // A request that failed may have been applied.
                    if unsettled == nil, let position { unsettled = (position, position) }
                    board.change { $0.failure = error.description }
                    try await Task.sleep(for: .milliseconds(200))
                }
            }
        } onCancel: {
            bell.ring()
        }
    }

    var name: String { ClusterHead.name(destination) }

    /// Whether the replay continues after an error; the recording continues while a full destination gets room.
    private func waits(after error: EtcdError) -> Bool {
        error.isPassing || error.code == .noSpace && options.space != nil
    }

    private func begin() async throws -> Int64 {
        let position = try await settled(for: options.quiescence)
        try await verifyStart(position)
        lastSent = position
        return position
    }

    private func round(from position: Int64) async throws -> Int64 {
        // The lag counts from the recording of the first missing revision, whatever happens to this attempt.
        let oldest: Int64? = position < spool.last ? try spool.reader(after: position).read()?.seenAt : nil
        board.change { $0.reach(position, waitingSince: oldest) }
        let reached = try await carry(on: position)
        unsettled = (position, reached)
        return try await settle(position, reached)
    }

    /// Reads which revisions were applied after a connection failed: only the destination shows it.
    private func settle(_ position: Int64, _ reached: Int64) async throws -> Int64 {
        let present = try await settled(for: options.quiescence * 3)
        try checkReach(present, from: reached)
        try await verifyEvent(at: present)
        unsettled = nil
        // If nothing was applied, a normal call shows why the destination rejects the next revision.
        return present == position ? try await step(after: present) : present
    }

    /// Sends revisions over one connection until it fails.
    ///
    /// Returns the last revision that was certainly applied.
    private func carry(on position: Int64) async throws -> Int64 {
        var window = ReplayWindow(width: options.window, acknowledged: position)
        do {
            operationLimit = try await readOperationLimit()
            let pipeline = try await destination.preferred.transactionPipeline(
                bell: bell, renewsToken: mustRenewToken)
            mustRenewToken = true  // Until the connection works: the member may have forgotten the last token.
            try await carry(&window, over: pipeline)
        } catch let error as EtcdError {
            guard waits(after: error) || error.code == .unauthenticated else { throw error }
            board.change { $0.failure = error.description }
        }
        note(window)
        return window.acknowledged
    }

    private func carry(_ window: inout ReplayWindow, over pipeline: TransactionPipeline) async throws {
        let position = window.acknowledged
        let reader = try spool.reader(after: max(position - 1, spool.base))
        var guarding = ReplayGuard()
        if position > spool.base, let last = try reader.read() { _ = guarding.add(last) }
        let clock = ContinuousClock()
        var (lastAnswer, lastCheck) = (clock.now, clock.now)
        while !Task.isCancelled {
            try await prepare(&window, reader, &guarding)
            if let changes = window.nextAlone {
                guard try await applyAlone(changes) else { return }
                window.acknowledgeAlone()
                note(window)
                continue
            }
            let bytes = window.take(firstNumber: pipeline.nextNumber)
            if window.underWay.count == bytes.count { lastAnswer = clock.now }
            lastSent = max(lastSent, window.lastSent)
            if !bytes.isEmpty { try pipeline.send(bytes, isOrdered: window.needsOrder) }
            for (number, outcome) in try pipeline.outcomes(within: options.tick) {
                lastAnswer = clock.now
                switch window.note(number, outcome) {
                case .elsewhere(let revision, let landed):
                    throw diverged("revision \(revision) of the source became \(landed) at the destination")
                case .refused, .unknown: return
                case nil: mustRenewToken = false
                }
            }
            note(window)
            if window.underWay.isEmpty, clock.now - lastCheck > options.idleCheckInterval {
                // No transaction is pending, so a new revision must come from another client.
                lastCheck = clock.now
                let head = try await latestRevision()
                try checkReach(head, from: window.acknowledged)
                // A late request of an earlier connection may have been applied. The caller checks the content.
                if head > window.acknowledged { return }
                if window.ready.isEmpty { board.change { $0.failure = nil } }
                if pipeline.isWornOut { return }
            } else if !window.underWay.isEmpty, clock.now - lastAnswer > options.silence {
                board.change { $0.failure = "no answer from \(name) for \(options.silence)" }
                return
            }
        }
    }

    private func note(_ window: ReplayWindow) {
        board.change { state in
            state.reach(window.acknowledged, waitingSince: window.oldest)
            state.repeats += window.repeats - state.repeatsOfWindow
            state.repeatsOfWindow = window.repeats
        }
    }
}

extension EtcdError {
    /// Whether the error is temporary.
    ///
    /// The request may have been applied.
    var isPassing: Bool {
        switch code {
        case .timeout, .unavailable, .untrusted, .noLeader, .leaderChanged, .tooManyRequests, .notLeader, .learner,
            .futureRevision, .cancelled:
            true
        default: isRetryable || mayRetryElsewhere
        }
    }
}

import HTTP2
import Model
import Telemetry
import Traffic
import Transport

/// Takes each call through the limiter and the pauses to a member, and keeps those that must wait.
final class Dispatcher {
    struct Wait {
        /// When the call began to wait; its repetitions share one limit of time.
        var since: Int64?
        var notBefore: Int64 = 0
        var failures: Int64 = 0
        /// The bytes that count for `hold.maxBytes`.
        var bytes: Int = 0
        /// The last error of a member, which the client gets if no other attempt is possible.
        var cause: CallStatus?
    }

    /// How long a hold waits after a Lock or Campaign was cancelled, because etcd then deletes its key.
    private static let unlockTime: Int64 = 100 * .millisecond

    private unowned(unsafe) let loop: GatewayLoop
    /// Whether something has changed that may let waiting calls pass.
    var needsReview: Bool = false
    private(set) var waitingCount: Int = 0
    private var pauses: Pauses
    private var waiting: [Call] = []
    private var waitingBytes: Int = 0
    private var isReviewPlanned: Bool = false
    /// The writes that were sent and not answered.
    private var writes: Int = 0
    /// The same with the other calls that pass through raft.
    private var proposals: Int = 0
    private var unlockedAt: Int64 = 0
    private var turns: (calls: Int, streams: Int) = (0, 0)
    private var routing: GatewayRouting = .leader
    private var limits: (wait: Int64, bytes: Int) = (0, 0)

    init(loop: GatewayLoop) {
        self.loop = loop
        pauses = Pauses(seal: loop.configuration.seal)
    }

    func configure(_ configuration: GatewayConfiguration) {
        routing = configuration.routing
        limits = (configuration.hold.maxWait.clampedNanoseconds, Int(clamping: configuration.hold.maxBytes.bytes))
    }

    /// The names of the members that get no calls.
    var drained: [String] { pauses.drained }

    var hold: GatewayPause? { pauses.hold.map { report($0, isComplete: writes == 0) } }

    var drain: GatewayPause? {
        let isEmpty = loop.cluster.members.allSatisfy { !$0.view.isDrained || $0.calls + $0.streams == 0 }
        return pauses.drain.map { report($0, isComplete: isEmpty && (proposals == 0 || !pauses.holdsProposals)) }
    }

    // MARK: Calls

    /// Takes a call whose request is complete.
    func admit(_ call: Call, _ request: RequestSummary) {
        let client = call.client
        loop.recorder.began(call, request, from: client)
        guard call.method.shape == .unary || call.method == .rangeStream else { return submit(call) }
        let timeout = call.deadline.map { $0 - loop.now }
        apply(loop.limiter.admit(request, from: client, call: call.id, timeout: timeout, now: loop.now), to: call)
    }

    /// Sends a call, or lets it wait.
    func submit(_ call: Call) {
        if !route(call) { enqueue(call) }
    }

    /// Takes a call whose attempt has ended; `failure` is nil for a planned move.
    func `repeat`(_ call: Call, after failure: Repetition.Failure?) {
        if failure == nil || loop.now - call.sentAt > .second { call.wait = Wait() }
        if let failure {
            call.wait.notBefore = loop.now + min(call.wait.failures * 50 * .millisecond, 500 * .millisecond)
            call.wait.failures += 1
            if case .answered(let status) = failure { call.wait.cause = status }
        }
        enqueue(call)
        needsReview = true
    }

    /// Notes the end of a call that was in the state `former`.
    func finished(_ call: Call, from former: Call.State) {
        if former == .waiting { stopWaiting(call) }
        let isOK = call.status?.code == .ok
        if let ticket = call.ticket.take() {
            loop.limiter.finish(ticket, answer: isOK ? call.summary : nil, now: loop.now)
        } else if former == .limited {
            loop.limiter.cancel(call: call.id)
        }
        loop.recorder.finished(call)
        if call.method == .compact, isOK { refreshStreams() }
    }

    func countProposal(_ kind: CallKind, by change: Int) {
        proposals += change
        if kind.isWrite { writes += change }
    }

    /// Notes that a Lock or Campaign was cancelled.
    func awaitUnlock() {
        guard pauses.isHolding || pauses.isDraining, unlockedAt != loop.now + Self.unlockTime else { return }
        unlockedAt = loop.now + Self.unlockTime
        loop.at(unlockedAt) {}
    }

    /// Sends the calls that the limiter releases, and those that need not wait any longer.
    func finishTurn() {
        while let release = loop.limiter.poll(now: loop.now) {
            guard let call = loop.calls[release.call], call.state == .limited else { continue }
            call.limitedFor = release.waited
            apply(release.verdict, to: call)
        }
        if needsReview { review() }
    }

    private func apply(_ verdict: LimitVerdict, to call: Call) {
        switch verdict {
        case .wait: break
        case .reject: call.finish(.tooManyRequests)
        case .pass(let ticket):
            call.ticket = ticket
            submit(call)
        }
    }

    /// Sends or ends a call; false if it must wait.
    private func route(_ call: Call) -> Bool {
        let (kind, cluster) = (call.kind, loop.cluster)
        if let deadline = call.deadline, deadline <= loop.now {
            call.finish(.deadlineExceeded)
            return true
        }
        if loop.isRetiring, pauses.stops(kind) {
            // No order reaches an instance that stops, so nothing would end the pause.
            call.finish(.noConnection)
            return true
        }
        guard !pauses.stops(kind), call.wait.notBefore <= loop.now else { return false }
        if cluster.routes.isLeaderless, call.head.wantsLeader {
            call.finish(.noLeader)
            return true
        }
        let turn = kind == .watch ? turns.streams : turns.calls
        let leaving: Member? = call.removedMember.flatMap { id in cluster.members.first { $0.view.id == id } }
        leaving?.probe.expectRemoval()
        let chosen: Int? =
            if let leaving {
                cluster.routes.member(removing: leaving.index)
            } else {
                cluster.routes.member(for: kind, routing: routing, turn: turn)
            }
        guard let index = chosen else { return false }
        let (member, identity) = (cluster.members[index], cluster.identity(of: call.peer))
        guard let link = member.link(for: identity, isStream: kind.isStream) else {
            if member.refuses(identity) { call.finish(.unknownName) }
            return call.state == .finished
        }
        if kind == .watch { turns.streams += 1 } else if kind == .range { turns.calls += 1 }
        if call.state == .waiting { stopWaiting(call) }
        if !call.send(on: link) { enqueue(call) }
        return true
    }

    private func enqueue(_ call: Call) {
        // A stream's window bounds its bytes.
        let bytes = call.kind.isStream ? 0 : call.request.count + call.head.byteCount + 512
        call.setWaiting(true)
        call.wait.bytes = bytes
        if call.wait.since == nil { call.wait.since = loop.now }
        waitingBytes += bytes
        waitingCount += 1
        guard waitingBytes <= limits.bytes || bytes == 0 else { return call.finish(.noConnection) }
        waiting.append(call)
        planReview()
    }

    private func stopWaiting(_ call: Call) {
        call.setWaiting(false)
        waitingBytes -= call.wait.bytes
        waitingCount -= 1
    }

    private func review() {
        needsReview = false
        let calls = waiting
        waiting = []
        let isPlanned = pauses.isSealed || pauses.isDraining
        for call in calls where call.state == .waiting {
            call.pipe?.settle()
            guard call.state == .waiting else { continue }
            // A stream outlasts planned work of any length.
            if isPlanned, call.kind.isStream { call.wait.since = loop.now }
            if loop.now - (call.wait.since ?? loop.now) >= limits.wait {
                call.finish(call.wait.cause ?? .noConnection)
            } else if !route(call) {
                waiting.append(call)
            }
        }
        planReview()
    }

    private func planReview() {
        guard !waiting.isEmpty, !isReviewPlanned else { return }
        isReviewPlanned = true
        loop.at(loop.now + 50 * .millisecond) { [unowned self] in (isReviewPlanned, needsReview) = (false, true) }
    }

    // MARK: Pauses and moves

    /// Changes the hold or the drain, and moves or ends the calls that must not continue.
    func change<Result>(_ edit: (inout Pauses) -> Result) -> Result {
        let former = pauses
        let result = edit(&pauses)
        guard pauses != former else { return result }
        for (name, old, new) in [("hold", former.hold, pauses.hold), ("drain", former.drain, pauses.drain)] {
            guard let new, new != old else { continue }
            if new.phase == .beginning {
                loop.at(new.end) { [unowned self] in change { [now = loop.now] in $0.expire(now: now) } }
            }
            guard old?.id != new.id || old?.phase != new.phase else { continue }
            loop.logger.info("The \(name) has a new phase", ["id": .text(new.id), "phase": .text(new.phase.rawValue)])
        }
        loop.cluster.review()
        if former.holdsProposals, !pauses.holdsProposals { loop.cluster.probeAll() }
        if pauses.isHolding, !former.isHolding { refreshStreams() }
        if pauses.isHolding || pauses.isDraining { loop.calls.forEach(enforcePauses) }
        needsReview = true
        return result
    }

    /// Takes all calls away from a cluster that the gateway has left, and ends the pauses.
    func leaveCluster() {
        loop.calls.forEach(withdraw)
        change { $0.releaseAll() }
        loop.cluster.review()
        needsReview = true
    }

    /// Repeats the reads and moves the streams of a member that does not serve.
    func rescue(from member: Member) {
        loop.calls.forEach { call in
            guard call.state == .sent, call.member === member, !call.kind.isWrite else { return }
            if call.kind.isStream || (!call.hasAnswered && call.kind != .inspection) { call.move() }
        }
    }

    private func enforcePauses(on call: Call) {
        guard call.state == .sent else { return }
        guard !pauses.isSealed else { return withdraw(call) }
        let isDrained = call.member?.view.isDrained == true
        // A second Lock could adopt the key that etcd deletes for the first one. So only the client may repeat it.
        if call.kind == .blockingWrite && (isDrained || pauses.isHolding) || call.kind == .observation && isDrained {
            call.finish(.movedAway)
        } else if isDrained {
            call.pipe?.leave()
        }
    }

    /// Ends the attempt of a call, so that nothing more of its cluster reaches the client.
    private func withdraw(_ call: Call) {
        guard call.state == .sent else { return }
        if call.kind.isStream || (!call.kind.isWrite && !call.hasAnswered) {
            call.move()
        } else if call.kind == .observation {
            call.finish(.movedAway)
        } else if !call.hasAnswered {
            call.memberClosed(isRefused: false)
        }
    }

    private func refreshStreams() {
        loop.calls.forEach { if $0.state == .sent { $0.relay?.refresh($0) } }
    }

    private func report(_ pause: Pauses.Pause, isComplete: Bool) -> GatewayPause {
        var report = GatewayPause()
        let isComplete = isComplete && pause.phase == .beginning && unlockedAt <= loop.now
        (report.id, report.phase, report.waiting) = (pause.id, isComplete ? .complete : pause.phase, waitingCount)
        return report
    }
}

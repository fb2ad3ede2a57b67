import Model
import Testing

@testable import Plans

/// The order of a cut-over's calls, and what follows when one of them fails.
struct CutOverTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
    private static let preparation = "findSource findDestination findOtherFreeze"

    /// Answers the calls of one attempt; each takes 10 ms.
    private struct Attempt {
        var migration = EtcdMigration()
        var purpose = CutOver.Purpose.cutOver
        var hasGateway = true
        var hasAlarm = false
        var hasOtherControllers = false
        var isRecorded = true
        var progress = MigrationProgress()
        var verdict = MigrationVerdict.equal
        /// The source's revision by the time, and by the calls so far.
        var revision: (Duration, [String]) -> Int64 = { _, _ in 7 }
        /// The report of the replication by the time, and by the calls so far; nil for `progress`.
        var report: ((Duration, [String]) -> MigrationProgress?)?
        /// The calls that are cancelled.
        var cancelled: [String] = []
        /// Until when the source does not answer.
        var silence = Duration.zero

        private(set) var calls: [String] = []
        private(set) var time = Duration.zero
        private(set) var holdDuration: Duration?

        init(_ method: MigrationMethod = .exact, _ freeze: MigrationFreeze = .alarm) {
            migration.spec.sourceRef.name = "old"
            migration.spec.destinationRef.name = "new"
            migration.spec.method = method
            migration.spec.cutover.freeze = freeze
            migration.spec.cutover.maxPause = .seconds(30)
            migration.status.phase = .cutOver
            migration.status.freezeTime = CutOverTests.now - .seconds(2)
            progress.isFollowing = true
            progress.applied = 7
        }

        var order: String { calls.joined(separator: " ") }

        mutating func run() throws -> MigrationResult {
            var cutOver = CutOver(
                purpose, of: migration, hasOtherControllers: hasOtherControllers, at: CutOverTests.now)
            while true {
                switch cutOver.turn {
                case .end(let result): return try result.get()
                case .call(let call):
                    let name = Mirror(reflecting: call).children.first?.label ?? "\(call)"
                    calls.append(name)
                    time += .milliseconds(10)
                    if cancelled.contains(name) {
                        cutOver.fail(with: CancellationError(), at: time)
                    } else if name == "findSource", time < silence {
                        cutOver.fail(with: MigrationFailure("ClusterUnavailable", "silent", .again), at: time)
                    } else {
                        let answer = answer(to: call)
                        cutOver.take(answer, at: time)
                    }
                }
            }
        }

        mutating func failure() -> MigrationFailure? {
            do { _ = try run() } catch { return error as? MigrationFailure }
            return nil
        }

        private mutating func answer(to call: CutOverCall) -> CutOverCall.Answer {
            switch call {
            case .findSource, .findDestination: return .cluster(EtcdCluster())
            case .findOtherFreeze: return .otherFreeze(nil)
            case .listGateways: return .gateways(hasGateway ? [gateway] : [])
            case .readRecord: return .record(isRecorded ? migration : nil)
            case .readProgress: return .progress(report.map { $0(time, calls) } ?? progress)
            case .readRevision: return .revision(revision(time, calls))
            case .readAlarm: return .alarm(isActive: hasAlarm)
            case .raiseAlarm: return .raised(at: time)
            case .pad(let revision): return .revision(revision)
            case .prepare: return votes(.released)
            case .seal: return votes(.sealed)
            case .hold(let order, _):
                holdDuration = order.duration
                return votes(.complete)
            case .compare:
                var proof = MigrationProof()
                proof.verdict = verdict
                proof.differenceCount = verdict == .different ? 1 : 0
                return .proof(proof)
            case .sleep(let duration):
                time += duration
                return .done
            case .liftAlarm, .liftCopiedAlarm, .takeVerification, .approach, .endWatches, .release: return .done
            }
        }

        private var gateway: EtcdGateway {
            var gateway = EtcdGateway()
            gateway.metadata = ObjectMeta(name: "front")
            let cluster = purpose == .lossyRollback ? "new" : "old"
            gateway.status.route = GatewayRoute().next(to: cluster, continuesHistory: false, cause: .user)
            return gateway
        }

        private func votes(_ phase: GatewayPause.Phase) -> CutOverCall.Answer {
            var hold = GatewayPause()
            hold.id = migration.holdID
            hold.phase = phase
            var report = GatewayReport()
            report.epoch = gateway.route?.epoch ?? 0
            report.hold = hold
            return .votes([.init(gateway: "front", instance: GatewayInstanceStatus(), report: report, silence: "")])
        }
    }

    @Test(
        "Gateways hold before the freeze, and are sealed between the comparison and the last check",
        arguments: [
            (
                .exact, .alarm, true,
                "readAlarm listGateways prepare takeVerification approach readProgress hold readRecord raiseAlarm "
                    + "readRevision readProgress compare seal readRevision"
            ),
            (
                .exact, .alarm, false,
                "readAlarm listGateways takeVerification approach readProgress readRecord raiseAlarm readRevision "
                    + "readProgress compare readRevision"
            ),
            (
                .copy, .gateway, true,
                "listGateways prepare takeVerification approach readProgress hold readRevision readProgress pad "
                    + "compare seal readRevision endWatches"
            ),
            (
                .snapshot, .alarm, true,
                "readAlarm listGateways prepare takeVerification hold readRecord raiseAlarm readRevision compare seal "
                    + "readRevision liftCopiedAlarm"
            ),
        ] as [(MigrationMethod, MigrationFreeze, Bool, String)])
    func order(method: MigrationMethod, freeze: MigrationFreeze, hasGateway: Bool, order: String) throws {
        var attempt = Attempt(method, freeze)
        attempt.hasGateway = hasGateway
        attempt.migration.spec.padRevisions = method == .copy
        _ = try attempt.run()
        #expect(attempt.order == "\(Self.preparation) \(order)")
    }

    @Test(
        "The pause begins with the hold, and includes the time of a freeze from before a restart",
        arguments: [(false, 80), (true, 2100)])
    func pause(hasAlarm: Bool, milliseconds: Int) throws {
        var attempt = Attempt()
        attempt.hasAlarm = hasAlarm
        var proof = MigrationProof()
        proof.verdict = .equal
        #expect(try attempt.run() == .cutOver(revision: 7, pause: .milliseconds(milliseconds), proof))
    }

    @Test("A hold outlasts what is left of the longest pause by ten seconds")
    func holdDuration() throws {
        var attempt = Attempt()
        _ = try attempt.run()
        #expect(attempt.holdDuration == .milliseconds(30_000 - 2090 + 10_000))
    }

    @Test(
        "A cancellation lifts the alarm once the pause has begun",
        arguments: [
            ("findSource", false), ("prepare", false), ("approach", false), ("hold", true), ("raiseAlarm", true),
            ("readRevision", true), ("compare", true), ("seal", true),
        ])
    func cancellation(call: String, lifts: Bool) {
        var attempt = Attempt()
        attempt.cancelled = [call]
        #expect(throws: CancellationError.self) { try attempt.run() }
        #expect(attempt.order.hasSuffix(lifts ? "\(call) readRecord liftAlarm" : call))
    }

    @Test(
        "An alarm stays if another controller may have completed the cut-over, and the first error is reported",
        arguments: [
            (true, true, [], "EndsDiffer", "compare"), (false, false, [], "CutOverEnded", "hold readRecord readRecord"),
            (false, true, ["liftAlarm"], "EndsDiffer", "compare readRecord liftAlarm"),
        ] as [(Bool, Bool, [String], String, String)])
    func undoing(hasOtherControllers: Bool, isRecorded: Bool, cancelled: [String], reason: String, end: String) {
        var attempt = Attempt()
        attempt.verdict = .different
        attempt.hasOtherControllers = hasOtherControllers
        attempt.isRecorded = isRecorded
        attempt.cancelled = cancelled
        #expect(attempt.failure()?.reason == reason)
        #expect(attempt.order.hasSuffix(end))
    }

    @Test(
        "A source that changes behind its gateways fails the attempt, and is not reported as a difference",
        arguments: [
            (.equal, "seal", "WritersActive"), (.different, "compare", "WritersActive"), (.different, "", "EndsDiffer"),
        ] as [(MigrationVerdict, String, String)])
    func change(verdict: MigrationVerdict, after call: String, reason: String) {
        var attempt = Attempt(.exact, .gateway)
        attempt.verdict = verdict
        attempt.revision = { $1.contains(call) ? 8 : 7 }
        #expect(attempt.failure()?.reason == reason)
        #expect(attempt.calls.contains("seal") == (verdict == .equal))
    }

    @Test("A destination that stays behind is waited for ten seconds, and no write is stopped")
    func behind() {
        var attempt = Attempt()
        attempt.progress.lag = .seconds(2)
        #expect(
            attempt.failure()?.description
                == "the destination stayed 2s behind the source for 10s; the source was not frozen")
        #expect(attempt.order.hasSuffix("sleep readProgress"))
        #expect(!attempt.calls.contains("hold"))
    }

    @Test("The freeze ends with the longest pause, which is counted from the stored time")
    func tooLong() {
        var attempt = Attempt()
        attempt.progress.applied = 6
        #expect(attempt.failure()?.reason == "CutOverTooLong")
        #expect(attempt.order.hasSuffix("readProgress readRecord liftAlarm"))
        #expect(attempt.time.components.seconds == 28)
    }

    @Test(
        "A source whose writers a person stops must rest for twelve seconds within the longest pause",
        arguments: [(0, nil, 12), (10, nil, 22), (20, "WritersActive", 16)] as [(Int64, String?, Int64)])
    func rest(writingSeconds: Int64, reason: String?, seconds: Int64) {
        var attempt = Attempt(.exact, .none)
        attempt.hasGateway = false
        attempt.progress.applied = 100
        attempt.revision = { time, _ in min(time.components.seconds, writingSeconds) }
        #expect(attempt.failure()?.reason == reason)
        #expect(attempt.time.components.seconds == seconds)
    }

    /// An attempt to move one tenant, while another one makes a revision every 10 ms.
    ///
    /// The replication is 30 ms late. `lastChange` gives the last revision that has changed a selected key.
    private static func tenant(
        _ method: MigrationMethod, _ freeze: MigrationFreeze = .none,
        lastChange: @escaping (_ applied: Int64, _ calls: [String]) -> Int64?
    ) -> Attempt {
        var attempt = Attempt(method, freeze)
        attempt.hasGateway = false
        attempt.migration.spec.selection = [MigrationSelection()]
        attempt.revision = { time, _ in 100 + Int64(time / .milliseconds(10)) }
        attempt.report = { time, calls in
            var progress = MigrationProgress()
            progress.isFollowing = true
            progress.applied = 97 + Int64(time / .milliseconds(10))
            progress.lastChange = lastChange(progress.applied, calls)
            return progress.lastChange == nil ? nil : progress
        }
        return attempt
    }

    @Test(
        "A selection is cut over while other keys change, once the replication has seen the revision of the last check",
        arguments: [MigrationMethod.copy, .v2ToV3])
    func otherTenant(method: MigrationMethod) throws {
        var attempt = Self.tenant(method) { _, _ in 50 }
        guard case .cutOver(let revision, _, _) = try attempt.run() else {
            Issue.record("the attempt has another result")
            return
        }
        #expect(revision > 1300 && attempt.time.components.seconds == 12)
        #expect(attempt.calls.count { $0 == "readRevision" } == 2)
        #expect(attempt.order.hasSuffix("compare readRevision readProgress sleep readProgress"))
    }

    @Test(
        "A change of a selected key after the rest or the freeze fails the attempt, and is not reported as a difference",
        arguments: [
            (.copy, .none, "readRevision", .equal, "WritersActive"), (.copy, .none, "compare", .equal, "WritersActive"),
            (.v2ToV3, .none, "compare", .equal, "WritersActive"), (.copy, .alarm, "compare", .equal, "WritersActive"),
            (.copy, .none, "compare", .different, "WritersActive"), (.copy, .none, "", .different, "EndsDiffer"),
            (.copy, .none, "approach", .equal, "WritersActive"), (.copy, .alarm, "", .equal, nil),
        ] as [(MigrationMethod, MigrationFreeze, String, MigrationVerdict, String?)])
    func selectedChange(
        method: MigrationMethod, freeze: MigrationFreeze, after call: String, verdict: MigrationVerdict, reason: String?
    ) {
        var attempt = Self.tenant(method, freeze) { applied, calls in calls.contains(call) ? applied : 50 }
        attempt.verdict = verdict
        #expect(attempt.failure()?.reason == reason)
    }

    @Test("A replication that has stopped does not prove that a selection rests", arguments: ["sleep", "compare"])
    func stoppedReplication(after call: String) {
        var attempt = Self.tenant(.copy) { _, calls in calls.contains(call) ? nil : 50 }
        #expect(attempt.failure()?.reason == "NotFollowing")
    }

    @Test(
        "Leases are renewed before the pause if an expiry would harm, but only a way back that follows does so for ever",
        arguments: [
            (.exact, false, 2, true), (.exact, false, 3, false), (.exact, true, 3, true), (.copy, false, 0, false),
        ] as [(MigrationMethod, Bool, Int64, Bool)])
    func renewal(method: MigrationMethod, wayBack: Bool, failures: Int64, renews: Bool) {
        var migration = Attempt(method).migration
        migration.spec.wayBack = wayBack
        migration.status.cutoverFailures = failures
        #expect(CutOver.renewsLeases(of: migration) == renews)
    }

    @Test("A freeze alone holds the gateways before a copy")
    func freeze() throws {
        var attempt = Attempt(.snapshot)
        attempt.purpose = .freeze
        attempt.migration.status.phase = .cutOver
        #expect(try attempt.run() == .frozen(7))
        #expect(attempt.order == "findSource listGateways hold readRecord raiseAlarm readRevision")
    }

    @Test("A rollback that loses writes only holds and seals the gateways of the destination")
    func lossyRollback() throws {
        var attempt = Attempt()
        attempt.purpose = .lossyRollback
        attempt.migration.status.phase = .completed
        #expect(try attempt.run() == .sealed)
        #expect(attempt.order == "listGateways findSource prepare hold seal")
        #expect(attempt.holdDuration == .seconds(20))
    }

    @Test(
        "A failover holds writes while it looks, outwaits an election, and releases them only if the source serves",
        arguments: [(0, 7, nil), (3, 7, nil), (60, 7, "ClusterUnavailable"), (0, 8, "SourceHistoryChanged")]
            as [(Int, Int64, String?)])
    func look(silence: Int, applied: Int64, reason: String?) {
        var attempt = Attempt()
        (attempt.purpose, attempt.silence, attempt.migration.status.applied) = (.look, .seconds(silence), applied)
        #expect(attempt.failure()?.reason == reason)
        #expect(attempt.order.hasPrefix("listGateways hold findSource"))
        #expect(attempt.calls.last == (reason == nil ? "release" : "seal"))
    }

    @Test(
        "A failover with loss seals the gateways whatever they answer, and then takes the last changes that it can get",
        arguments: [(nil, 0, ""), (0, 0, " findSource readRevision readProgress"), (0, 60, " findSource")]
            as [(Int64?, Int, String)])
    func lossyFailover(lag: Int64?, silence: Int, rest: String) throws {
        var attempt = Attempt()
        (attempt.purpose, attempt.silence, attempt.migration.status.lagRevisions) = (
            .lossyFailover, .seconds(silence), lag
        )
        #expect(try attempt.run() == .sealed)
        #expect(attempt.order == "listGateways hold seal" + rest)
    }
}

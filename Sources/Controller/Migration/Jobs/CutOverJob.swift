import ControllerRuntime
import Members
import Model
import Plans
import Replication
import Store

/// Makes the calls of a ``CutOver``, which decides their order and what follows a failure.
struct CutOverJob: MigrationJob {
    let work: MigrationWork
    let purpose: CutOver.Purpose

    func run() async throws -> MigrationResult {
        var caller: CutOverCaller = CutOverCaller(work)
        var cutOver: CutOver = CutOver(
            purpose, of: migration, hasOtherControllers: work.ends.store.standing != nil, at: clock.now)
        while true {
            switch cutOver.turn {
            case .call(let call):
                do {
                    let answer: CutOverCall.Answer = try await caller.answer(to: call)
                    cutOver.take(answer, at: caller.elapsed)
                } catch {
                    cutOver.fail(with: error, at: caller.elapsed)
                }
            case .end(let result): return try result.get()
            }
        }
    }
}

/// Keeps what one attempt has found, so that no call looks for members while writes are stopped.
private struct CutOverCaller {
    private let work: MigrationWork
    private let start: ContinuousClock.Instant
    private var foundSource: MigrationEnd?
    private var foundDestination: MigrationEnd?
    private var takenCheck: CutOverCheck?

    init(_ work: MigrationWork) {
        self.work = work
        start = work.clock.instant
    }

    var elapsed: Duration { work.clock.instant - start }

    mutating func answer(to call: CutOverCall) async throws -> CutOverCall.Answer {
        let migration: EtcdMigration = work.migration
        switch call {
        case .findSource: return .cluster(try await source().cluster)
        case .findDestination: return .cluster(try await destination().cluster)
        case .findOtherFreeze: return .otherFreeze(try await work.ends.otherFreeze(than: migration))
        case .listGateways:
            return .gateways(try await work.gateways.store.list(EtcdGateway.self, in: migration.metadata.namespace))
        case .readRecord: return .record(try await work.storedMigration())
        case .readProgress: return .progress(work.progress)
        case .readRevision: return .revision(try await work.revision(of: try await source()))
        case .sleep(let duration): try await work.clock.sleep(for: duration)
        case .prepare(let gateway, let next):
            var order: GatewayOrder = GatewayOrder(.prepare)
            order.cluster = try await work.gateways.upstream(next, gateway)
            return await votes(on: order, of: [gateway])
        case .hold(let order, let gateways):
            try Task.checkCancellation()
            work.gateways.noteStart(work.clock.instant, of: migration)
            return await votes(on: order, of: gateways)
        case .seal(let order, let gateways):
            try Task.checkCancellation()
            try work.gateways.seals.admit(gateways)
            return await votes(on: order, of: gateways)
        case .release(let holds, let gateways): await work.gateways.release(holds, at: gateways, of: migration)
        case .readAlarm: return .alarm(isActive: try await work.freeze(of: try await source()).isActive())
        case .raiseAlarm: return .raised(at: try await work.freeze(of: try await source()).activate() - start)
        case .liftAlarm: try await work.freeze(of: try await source()).deactivate()
        case .liftCopiedAlarm: try await work.freeze(of: try await destination()).deactivate()
        case .takeVerification: _ = try await check()
        case .approach(let deadline): try await check().approach(until: start + deadline)
        case .compare(let revision, let deadline):
            return .proof(try await check().finish(at: revision, until: start + deadline))
        case .pad(let revision): return .revision(try await work.pad(try await destination(), to: revision))
        case .endWatches(let revision):
            try await RevisionPadding(try await destination().endpoints, name: work.copyName)
                .endWatches(before: revision)
        }
        return .done
    }

    private mutating func source() async throws -> MigrationEnd {
        if let foundSource { return foundSource }
        let source: MigrationEnd = try await work.source()
        foundSource = source
        return source
    }

    private mutating func destination() async throws -> MigrationEnd {
        if let foundDestination { return foundDestination }
        let destination: MigrationEnd = try await work.destination()
        foundDestination = destination
        return destination
    }

    private mutating func check() async throws -> CutOverCheck {
        if let takenCheck { return takenCheck }
        let check: CutOverCheck = try CutOverCheck(work: work, try await source(), try await destination())
        takenCheck = check
        return check
    }

    private func votes(on order: GatewayOrder, of gateways: [EtcdGateway]) async -> CutOverCall.Answer {
        .votes(
            await work.gateways.instances.send(order, to: gateways).map {
                GatewayBallot.Vote(gateway: $0.gateway, instance: $0.instance, report: $0.report, silence: $0.silence)
            })
    }
}

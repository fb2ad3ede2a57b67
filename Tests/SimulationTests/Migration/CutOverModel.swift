import Model

@testable import Plans

/// Answers the calls of the real ``CutOver`` in the world, like `CutOverJob`; anything may happen between two calls.
final class CutOverModel {
    private let work: MigrationWork
    private let start: Timestamp
    private var cutOver: CutOver
    private var foundSource: MigrationEnd?
    private var foundDestination: MigrationEnd?

    init(_ purpose: CutOver.Purpose, _ work: MigrationWork) {
        (self.work, start) = (work, work.life.now)
        // With other controllers, only the next pass lifts the alarm of a failed attempt.
        cutOver = CutOver(purpose, of: work.migration, hasOtherControllers: work.life.chance(30), at: start)
    }

    var job: MigrationJob { MigrationJob(proceed: proceed, end: cancel) }

    private var elapsed: Duration { work.life.now - start }

    /// Makes some calls in a row.
    private func proceed() throws -> MigrationResult? {
        while true {
            switch cutOver.turn {
            case .end(let result): return try result.get()
            case .call(let call):
                make(call)
                if case .sleep = call { return nil }
                if work.life.chance(35) { return nil }
            }
        }
    }

    /// An attempt that has not ended is cancelled, and may still get through with what it undoes.
    private func cancel() {
        guard case .call = cutOver.turn else { return }
        work.life.count("a cut-over is cancelled")
        cutOver.fail(with: CancellationError(), at: elapsed)
        while case .call(let call) = cutOver.turn, work.life.chance(70) { make(call) }
    }

    private func make(_ call: CutOverCall) {
        do { cutOver.take(try answer(to: call), at: elapsed) } catch { cutOver.fail(with: error, at: elapsed) }
    }

    private func answer(to call: CutOverCall) throws -> CutOverCall.Answer {
        let (migration, store, gateways) = (work.migration, work.controller.store, work.controller.gateways)
        switch call {
        case .findSource: return .cluster(try source().record)
        case .findDestination: return .cluster(try destination().record)
        case .findOtherFreeze: return .otherFreeze(migration.otherFreeze(among: store.migrations.all))
        case .listGateways: return .gateways(store.gateways.all)
        case .readRecord: return .record(store.migrations[migration.metadata.name])
        case .readProgress: return .progress(work.jobs.progress)
        case .readRevision: return .revision(try source().keys().revision)
        case .prepare(let gateway, let next):
            var order = GatewayOrder(.prepare)
            order.cluster = gateways.upstream(next)
            return .votes(gateways.send(order, to: [gateway]))
        case .hold(let order, let records), .seal(let order, let records):
            work.life.note("the gateways get the order \(order.action.rawValue) \(order.id)")
            return .votes(gateways.send(order, to: records))
        case .release(let holds, let records):
            for id in holds { _ = gateways.send(GatewayOrder(.release, id: id), to: records) }
        case .readAlarm: return .alarm(isActive: try source().reach().isFrozen(by: migration.freezeTag))
        case .raiseAlarm:
            try work.raiseAlarm(at: try source())
            return .raised(at: elapsed)
        case .liftAlarm: try work.liftAlarm(at: try source())
        case .liftCopiedAlarm: try destination().reach()
        case .compare(let revision, _):
            defer { work.model.didCompare(migration) }
            return .proof(try work.compare(try source(), try destination(), at: revision))
        case .pad(let revision):
            let raft = try destination().reach()
            raft.commit { $0.keys.revision = max($0.keys.revision, revision) }
            return .revision(raft.state.keys.revision)
        case .endWatches(let revision): try destination().reach().commit { $0.keys.compactRevision = revision }
        case .sleep, .takeVerification, .approach: break
        }
        return .done
    }

    private func source() throws -> MigrationEnd {
        let source = try foundSource ?? work.source()
        foundSource = source
        return source
    }

    private func destination() throws -> MigrationEnd {
        let destination = try foundDestination ?? work.destination()
        foundDestination = destination
        return destination
    }
}

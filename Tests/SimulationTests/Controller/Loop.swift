import Model

/// The loop of one kind, like `ControllerLoop`: it makes the passes that are due, and stores their results.
final class Loop<Record: SpecifiedResource>: AnyLoop {
    /// When a record gets its next pass.
    private final class Turn {
        let name: String
        var wakeTime: Timestamp?
        /// What the last pass asked for.
        var due: Timestamp?
        var restEnd: Timestamp?
        var quietPasses = 0
        var failures = 0

        init(_ name: String) { self.name = name }

        var time: Timestamp? { earlier(wakeTime, due.map { max($0, restEnd ?? $0) }) }
    }

    let table: Table<Record>
    /// Whether a pass has left everything as it was; such a pass meets no kill and no lost write.
    var isQuiet: (_ new: Record, _ old: Record) -> Bool = { $0 == $1 }
    /// Quiet passes follow each other ever more slowly, up to this time, until something happens.
    var longestRest = Duration.zero
    /// The shortest wait after a pass that does not ask for the next one at once; it keeps long troubles cheap.
    var lateness = Duration.zero
    /// Gets the result of each pass that was stored, also if nothing has changed.
    var didStore: (_ new: Record, _ old: Record) -> Void = { _, _ in }

    private unowned let controller: ControllerModel
    private let life: Life
    private let reconcile: (inout Record) throws -> Outcome
    private var turns: [Turn] = []

    init(over table: Table<Record>, in controller: ControllerModel, _ pass: @escaping (inout Record) throws -> Outcome)
    {
        (self.table, self.controller, life, reconcile) = (table, controller, controller.life, pass)
        table.watch { [unowned self] old, new in
            guard let new else { return turns.removeAll { $0.name == old?.metadata.name } }
            if old == nil { turns.append(Turn(new.metadata.name)) }
            // A new spec has a new generation.
            if old?.metadata != new.metadata { wake(new.metadata.name) }
        }
        turns = table.all.map { Turn($0.metadata.name) }
        wakeAll()
    }

    // MARK: Wake-ups

    func wake(_ name: String, after delay: Duration = .zero) {
        for turn in turns where turn.name == name {
            turn.wakeTime = earlier(turn.wakeTime, life.now + delay)
            turn.quietPasses = 0
        }
    }

    func isWoken(_ name: String) -> Bool { turns.contains { $0.name == name && $0.wakeTime != nil } }

    func wakeAll() {
        for turn in turns { (turn.wakeTime, turn.quietPasses) = (life.now, 0) }
    }

    /// Wakes the records that a change of another record concerns, like `RelatedRecords`.
    func follow<Other>(_ others: Table<Other>, _ concerned: @escaping (_ old: Other?, _ new: Other?) -> [String]) {
        others.watch { [unowned self] old, new in
            for name in concerned(old, new) { wake(name) }
        }
    }

    /// Makes the next passes when they are due, because something has happened in the world.
    func endRest() {
        for turn in turns { (turn.restEnd, turn.quietPasses) = (nil, 0) }
    }

    /// A new controller knows no failures, and begins with a pass over every record.
    func restart() {
        for turn in turns { turn.failures = 0 }
        wakeAll()
    }

    // MARK: Passes

    var nextEvent: Timestamp? {
        var next: Timestamp?
        for turn in turns { next = earlier(next, turn.time) }
        return next
    }

    func work() {
        for turn in turns {
            guard let time = turn.time, time <= life.now, controller.isRunning, let base = table[turn.name] else {
                continue
            }
            turn.wakeTime = nil
            do { try pass(over: base, turn) } catch { controller.kill() }
        }
    }

    private func pass(over base: Record, _ turn: Turn) throws(ControllerModel.Killed) {
        var record = base
        var outcome: Outcome?
        life.count("pass")
        do {
            outcome = try reconcile(&record)
        } catch let killed as ControllerModel.Killed {
            throw killed
        } catch {
            life.note("the pass over \(turn.name) fails: \(error)")
            if error is TerminalError { outcome = .settled }
        }
        let isNews = !isQuiet(record, base)
        if isNews, life.chance(controller.mishaps.kills) { throw ControllerModel.Killed() }
        if isNews, life.chance(controller.mishaps.lostWrites) {
            life.count("the status is not stored", "FAULT the status of \(turn.name) is not stored")
            outcome = nil
        } else {
            store(record, since: base)
        }
        schedule(turn, after: outcome, isNews: isNews)
    }

    /// The spec stays as it is stored, and so does what only others have changed meanwhile.
    private func store(_ record: Record, since base: Record) {
        let (new, old) = (record.metadata, base.metadata)
        table.edit(old.name) { stored in
            guard stored.metadata.uid == old.uid else { return }
            stored.status = record.status
            if new.labels != old.labels { stored.metadata.labels = new.labels }
            if new.annotations != old.annotations { stored.metadata.annotations = new.annotations }
            if new.finalizers != old.finalizers { stored.metadata.finalizers = new.finalizers }
        }
        didStore(record, base)
    }

    private func schedule(_ turn: Turn, after outcome: Outcome?, isNews: Bool) {
        turn.failures = outcome == nil ? turn.failures + 1 : 0
        switch outcome {
        case nil: turn.due = life.now + max(lateness, .milliseconds(min(60_000, 250 << min(turn.failures, 8))))
        case .settled: turn.due = nil
        case .again(let time, _): turn.due = life.now + (time > .zero ? max(time, lateness) : time)
        }
        turn.quietPasses = isNews ? 0 : turn.quietPasses + 1
        let rest = min(longestRest, .seconds(1 << min(max(0, turn.quietPasses * 2 - 2), 20)))
        turn.restEnd = turn.quietPasses < 2 ? nil : life.now + rest
    }
}

/// What the controller needs from the loop of any kind.
protocol AnyLoop: Activity {
    func endRest()
    func restart()
}

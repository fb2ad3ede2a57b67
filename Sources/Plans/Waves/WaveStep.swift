package import Model

/// One pass over an `EtcdRollout`: a pure function of its record, the facts and the time.
///
/// If ``questions`` is not empty, the result is void: the step is asked again with the answers among the facts.
package struct WaveStep: TimedStage {
    package typealias Record = EtcdRollout
    package typealias Facts = WaveFacts
    package typealias Effect = WaveEffect

    /// The longest time between two passes that counts for a soak; a longer one had no controller.
    static let longestGap: Duration = .seconds(60)
    /// How long a standing rollout waits for further changes, which kubectl writes one after the other.
    static let collectionTime: Duration = .seconds(10)
    /// How many clusters outside a wave are measured to compare it with.
    private static let controls: Int = 20
    /// How many clusters with an obstacle a pass tries beyond the free places.
    private static let spare: Int = 8
    /// How many clusters the message at the end of a revert names.
    private static let named: Int = 10

    /// The record with its next status, the effects and the events.
    package private(set) var result: Step<EtcdRollout, WaveEffect>
    private var turns: WaveTurns
    private var judge: WaveJudge
    private var selection: [AuthoredWrite] = []
    /// Whether nothing but time or a person's decision is missing, so that the wait is no stall.
    private var isPatient: Bool = false
    private let now: Timestamp
    private let spec: EtcdRolloutSpec

    /// The dry runs whose answers the step needs.
    package var questions: [AuthoredWrite] { selection + turns.questions }

    private var status: EtcdRolloutStatus {
        get { result.record.status }
        _modify { yield &result.record.status }
    }

    package static func step(
        _ rollout: EtcdRollout, _ facts: WaveFacts, now: Timestamp
    ) -> Step<EtcdRollout, WaveEffect> {
        let plan: WaveStep = WaveStep(rollout, facts, now: facts.time ?? now)
        guard plan.questions.isEmpty else { return Awaited(effect: WaveEffect.tryOut(plan.questions)).step(rollout) }
        var step: Step<EtcdRollout, WaveEffect> = plan.result
        step.effects.insert(.rememberReads, at: 0)
        return step
    }

    package init(_ rollout: EtcdRollout, _ facts: WaveFacts, now: Timestamp) {
        var record: EtcdRollout = rollout
        if rollout.spec.isStanding, !rollout.isOver {
            record.status = StandingSelection(rollout, facts).status(at: now)
        }
        (result, self.now, spec) = (Step(record), now, rollout.spec)
        turns = WaveTurns(record, facts, at: now)
        judge = WaveJudge(
            rules: rollout.spec.stopWhen, change: rollout.spec.change, now: now, isStanding: rollout.spec.isStanding)
        if rollout.status.startTime == nil, !spec.isStanding {
            select(facts)
        } else if !rollout.isOver {
            proceed()
        }
        result.effects = turns.effects
        WaveSummary(before: rollout.status, isPatient: isPatient, now: now).complete(&result)
    }

    private mutating func show(_ phase: FleetRolloutPhase, _ reason: String, _ message: String) {
        (status.phase, status.reason, status.message) = (phase, reason, message)
    }

    private mutating func select(_ facts: WaveFacts) {
        let plan = WaveSelection(result.record, facts)
        selection = plan.questions
        guard selection.isEmpty else { return }
        // Without an answer, it is unknown whether the author may even see a cluster.
        for answer in facts.trials.values {
            switch answer {
            case .unauthorized(let message): return show(.pending, "AuthorUnknown", message)
            case .unavailable(let message): return show(.pending, "RecordsUnavailable", message)
            default: continue
            }
        }
        status = plan.status(at: now)
        guard status.phase == .pending else { return }
        status.wave = status.waves.first?.name ?? ""
        show(.progressing, "Selected", "the clusters are selected: \(status.counts.text)")
    }

    private mutating func proceed() {
        if let stop = status.stop, stop.acceptedTime == nil, spec.acceptedStop == stop.number { accept() }
        var (status, turns) = (status, turns)
        let isOpen = spec.waves.first { $0.name == status.wave }.map(isOpen) ?? false
        let isHeld = spec.paused || spec.aborted || spec.revert || isStopped || !isOpen
        if spec.isStanding {
            let standing: StandingTurns = StandingTurns(result.record, turns.facts, at: now)
            status.update { standing.follow(&$0) }
            // If the waves passed now, the rest of the same revert would be a new change.
            if WaveCounts(status.clusters).unchanged > status.counts.unchanged { status.startTime = now.wholeSeconds }
        } else {
            status.update { [judge] in turns.follow(&$0, judge, mayWrite: !isHeld) }
        }
        let failed = zip(self.status.clusters, status.clusters).first { $0.state != .failed && $1.state == .failed }?.1
        (self.status, self.turns) = (status, turns)
        if spec.revert { return revert() }
        guard !spec.aborted else {
            return show(.aborted, "Aborted", "no further cluster is changed; \(WaveCounts(status.clusters).text)")
        }
        if let failed { stop("ChangeFailed", failed, "its change failed (\(failed.reason)): \(failed.message)") }
        if spec.isStanding, followManifestsBack() { return }
        guard let wave = status.waves.firstIndex(where: { $0.completionTime == nil }), wave < spec.waves.count else {
            return finish()
        }
        let doubts = observe(wave)
        requireWitness(wave)
        if isStopped, let stop = self.status.stop {
            show(.stopped, stop.reason, "\(stop.cluster): \(stop.message)")
        } else if spec.paused {
            show(.paused, "Paused", "spec.paused is true; changes under way continue")
        } else if let worse = doubts.first(where: { $0.worseTime != nil }) {
            show(
                .waiting, worse.reason,
                "\(worse.name): \(worse.message.withoutFullStop). The rollout stops if this lasts \(spec.stopWhen.lasting.goText)"
            )
        } else if spec.isStanding, let start = status.startTime, start <= now, now - start < Self.collectionTime {
            isPatient = true
            show(
                .progressing, "Collecting",
                "the waves begin when no further cluster was edited for \(Self.collectionTime.goText)")
        } else {
            return advance(wave, doubts)
        }
        self.status.waves[wave].observedTime = nil
        self.turns.effects.removeAll { if case .write = $0 { true } else { false } }
    }

    private func isOpen(_ wave: Wave) -> Bool {
        wave.windows.isEmpty || wave.windows.contains { $0.start(at: now) != nil }
    }

    // MARK: Stopping

    private var isStopped: Bool { status.stop.map { $0.acceptedTime == nil } ?? false }

    private mutating func stop(_ reason: String, _ entry: WaveCluster, _ message: String) {
        guard !isStopped else { return }
        var stop = WaveStop()
        // No stop can be accepted before it is known.
        stop.number = max(status.stop?.number ?? 0, spec.acceptedStop ?? 0) + 1
        (stop.time, stop.reason, stop.cluster, stop.message) = (now.wholeSeconds, reason, entry.name, message)
        status.stop = stop
    }

    /// Stops if a wave has lost all its changed clusters: their users may have undone the change for a good reason.
    private mutating func requireWitness(_ index: Int) {
        let wave = status.waves[index]
        guard let start = wave.startTime, status.stop?.acceptedTime.map({ $0 < start }) ?? true,
            status.clusters.contains(where: { $0.state == .pending }),
            !wave.clusters.contains(where: { [.pending, .changing, .changed].contains($0.state) }),
            let lost = wave.clusters.first(where: {
                [.edited, .reverted].contains($0.state) || $0.reason == WaveReason.deleted.word
            })
        else { return }
        let cause = lost.state == .skipped ? "it was deleted" : "a user has edited it"
        stop("NothingObserved", lost, "\(cause), and wave \(wave.name) has no other changed cluster to observe")
    }

    /// Takes what is worse now as the state to compare with.
    private mutating func accept() {
        result.record.status.stop?.acceptedTime = now.wholeSeconds
        let (facts, judge) = (turns.facts, judge)
        status.update { entry in
            guard entry.state == .changed, entry.worseTime != nil, let subject = facts.subject(of: entry) else {
                return
            }
            entry.findings += judge.codes(of: subject).filter { !entry.findings.contains($0) }
            (entry.restarts, entry.worseTime) = (subject.restarts, nil)
            if entry.reason == "Slower" { entry.readMicroseconds = subject.reads.median(at: judge.now) }
            if entry.reason == BackupJudge.fails { entry.findings.append(.backupFailing) }
            if entry.clients != nil { entry.clients = judge.clients(of: subject).errors }
        }
    }

    /// Judges the changed clusters of all waves, and returns those that are not known to be well.
    private mutating func observe(_ present: Int) -> [WaveCluster] {
        let facts = turns.facts
        let controls = status.waves.enumerated().flatMap { wave, own in
            own.clusters.filter { $0.readMicroseconds != nil && ($0.state == .pending || wave < present) }
        }
        judge.calibrate(
            by: controls.compactMap { own in facts.subject(of: own).map { (own.readMicroseconds ?? 0, $0) } })
        var doubts: [WaveCluster] = []
        for wave in 0...present {
            for (index, var entry) in status.waves[wave].clusters.enumerated() where entry.state == .changed {
                guard let subject = facts.subject(of: entry) else { continue }
                // A member that is replaced takes its count along.
                if subject.restarts < entry.restarts ?? 0 { entry.restarts = subject.restarts }
                var judged = entry
                // The reads of earlier waves were measured after their change, to compare the present wave with.
                if wave < present { judged.readMicroseconds = nil }
                switch judge.opinion(of: subject, judged) {
                case .well:
                    entry.note(nil)
                    entry.worseTime = nil
                    // The clients have written again. A later pause, such as at night, is their own.
                    entry.clients?.writes = nil
                    entry.clients?.window = nil
                case .unknown(let reason):
                    entry.note(reason)
                    entry.worseTime = nil
                    turns.effects += judge.inspections(of: subject, missing: entry.changedTime)
                        .filter { $0.type != .health && $0.time != nil && !$0.isRequested }
                        .map { .inspect($0.name, namespace: subject.cluster.metadata.namespace) }
                    turns.effects += judge.backups(of: subject, entry)?.effects ?? []
                case .worse(let reason, let isCertain):
                    entry.note(reason)
                    let since = entry.worseTime ?? now.wholeSeconds
                    entry.worseTime = since
                    if isCertain || now - since >= spec.stopWhen.lasting { stop(reason.word, entry, reason.message) }
                    // Only new counters can show that errors last, or that they are the cause of fewer writes.
                    if [ClientJudge.requestsFail, ClientJudge.fewerWrites].contains(reason.word), !isStopped {
                        turns.effects += judge.clients(of: subject).recount
                    }
                }
                if !entry.reason.isEmpty { doubts.append(entry) }
                status.waves[wave].clusters[index] = entry
            }
        }
        return doubts
    }

    // MARK: Waves

    private mutating func advance(_ index: Int, _ doubts: [WaveCluster]) {
        let (wave, own) = (spec.waves[index], status.waves[index])
        let pending = own.clusters.count { $0.state == .pending }
        guard pending > 0 || own.clusters.contains(where: { $0.state == .changing }) else {
            return soak(index, doubts)
        }
        status.waves[index].observedTime = nil
        if pending > 0, result.record.lacksApproval(wave) {
            isPatient = true
            let command = result.record.metadata.command("rollout approve \(result.record.metadata.name)")
            return show(.waiting, "ApprovalNeeded", "wave \(wave.name) needs an approval; run \(command)")
        }
        let isOpen = isOpen(wave)
        if isOpen, pending > 0 {
            measure(index)
            // A cluster keeps its place until it is seen to be well.
            start(index, places: wave.atOnce - doubts.count - own.clusters.count { $0.state == .changing })
        }
        let clusters = status.waves[index].clusters
        let changing = clusters.filter { $0.state == .changing }
        if !changing.isEmpty {
            if own.startTime == nil { status.waves[index].startTime = now.wholeSeconds }
            let held = changing.count { $0.reason == ClusterDisruption.waitReason }
            isPatient = held == changing.count
            let names = changing.prefix(3).map(\.name).joined(separator: ", ")
            show(
                .progressing, isPatient ? ClusterDisruption.waitReason : "Changing",
                "wave \(wave.name) changes \(names)\(changing.count > 3 ? " and \(changing.count - 3) more" : "")"
                    + (held == 0 ? "" : "; \(held) \(held == 1 ? "waits" : "wait") for the budget of disruption"))
        } else if !isOpen {
            isPatient = true
            let next = wave.windows.compactMap { (try? CronLine($0.schedule))?.next(after: now) }.min()
            show(
                .waiting, "WindowClosed",
                "the next window of wave \(wave.name) opens \(next.map { "at \($0)" } ?? "never")")
        } else if let first = doubts.first ?? clusters.first(where: { $0.state == .pending && !$0.reason.isEmpty }) {
            wait(for: first, in: wave)
        } else {
            show(.progressing, "Changing", "wave \(wave.name) continues")
        }
    }

    private mutating func wait(for entry: WaveCluster, in wave: Wave) {
        show(.waiting, entry.reason, "wave \(wave.name) waits for \(entry.name): \(entry.message)")
    }

    /// Notes the time of reads before a wave: of its own clusters, and of some that it does not change.
    private mutating func measure(_ present: Int) {
        var wanted = Self.controls
        // Clusters that never had the change are the better comparison.
        for wave in Array(present..<status.waves.count) + (0..<present).reversed() {
            for (index, entry) in status.waves[wave].clusters.enumerated()
            where entry.state == (wave < present ? .changed : .pending) {
                if wave != present { wanted -= 1 }
                guard wanted >= 0 else { return }
                guard entry.readMicroseconds == nil else { continue }
                let reads = turns.facts.subject(of: entry)?.reads.median(after: entry.changedTime, at: now)
                status.waves[wave].clusters[index].readMicroseconds = reads
            }
        }
    }

    private mutating func start(_ wave: Int, places: Int) {
        let entries = status.waves[wave].clusters
        var (fresh, refused): ([Int], [Int]) = ([], [])
        for (index, entry) in entries.enumerated() where entry.state == .pending && places > 0 {
            guard fresh.count < places + Self.spare, let subject = turns.facts.subject(of: entry) else { continue }
            let obstacle =
                judge.obstacle(to: subject, takenBy: turns.facts.taken[entry.name])
                ?? (entry.readMicroseconds == nil ? WaveJudge.unmeasured : nil)
            if let obstacle {
                status.waves[wave].clusters[index].note(obstacle)
            } else if ["Refused", "Forbidden", "AuthorUnknown"].contains(entry.reason) {
                refused.append(index)
            } else {
                fresh.append(index)
                status.waves[wave].clusters[index].note(nil)
            }
        }
        // A dry run may start etcd to test flags, so refused clusters take turns.
        let offset = Int(now.secondsSinceEpoch) % max(1, refused.count)
        var free = places
        for index in (fresh + (refused[offset...] + refused[..<offset]).prefix(Self.spare)).sorted() where free > 0 {
            var entry = entries[index]
            entry.note(nil)
            let asked = turns.questions.count
            turns.begin(&entry, judge)
            let isNext = entry.state == .changing || entry.reason == ClientJudge.unmeasured.word
            if isNext || turns.questions.count > asked && fresh.contains(index) { free -= 1 }
            status.waves[wave].clusters[index] = entry
        }
    }

    private mutating func soak(_ index: Int, _ doubts: [WaveCluster]) {
        let (wave, own) = (spec.waves[index], status.waves[index])
        if let first = doubts.first {
            status.waves[index].observedTime = nil
            return wait(for: first, in: wave)
        }
        if own.clusters.contains(where: { $0.state == .changed }) {
            let gap = own.observedTime.map { now.wholeSeconds - $0 } ?? .zero
            let soaked = (own.soaked ?? .zero) + (gap > .zero && gap <= Self.longestGap ? gap : .zero)
            (status.waves[index].soaked, status.waves[index].observedTime) = (soaked, now.wholeSeconds)
            guard soaked >= wave.soak else {
                isPatient = true
                return show(
                    .soaking, "Soaking", "wave \(wave.name) is changed, and is observed for \(wave.soak.goText)")
            }
            if var uncounted = recount(own.clusters) {
                uncounted.note(ClientJudge.unmeasured)
                return wait(for: uncounted, in: wave)
            }
        }
        (status.waves[index].completionTime, status.waves[index].observedTime) = (now.wholeSeconds, nil)
        status.update { entry in (entry.readMicroseconds, entry.clients) = (nil, nil) }
        guard status.waves.indices.contains(index + 1) else { return finish() }
        status.wave = status.waves[index + 1].name
        show(.progressing, "WavePassed", "wave \(wave.name) has passed")
    }

    /// Requests the counters that a soak shorter than the interval of the checkup lacks; returns the first such cluster.
    private mutating func recount(_ entries: [WaveCluster]) -> WaveCluster? {
        var first: WaveCluster?
        for entry in entries where entry.state == .changed {
            guard let subject = turns.facts.subject(of: entry) else { continue }
            let clients = judge.clients(of: subject)
            guard clients.awaitsCounts(for: entry) else { continue }
            turns.effects += clients.recount
            first = first ?? entry
        }
        return first
    }

    private mutating func finish() {
        status.wave = ""
        status.update { entry in (entry.findings, entry.restarts, entry.changedTime) = ([], nil, nil) }
        let counts = WaveCounts(status.clusters)
        let reason =
            counts.failed > 0
            ? "ClustersFailed"
            : counts.changed + counts.unchanged == 0 && !spec.isStanding ? "NothingChanged" : "Completed"
        let isIdle: Bool = spec.isStanding && counts.total == 0
        show(.completed, reason, isIdle ? "no cluster waits for a change" : "all waves have passed: \(counts.text)")
    }

    // MARK: The way back

    /// Lets the clusters of a standing rollout return whose specs have their former settings again, also during a stop.
    ///
    /// A stop ends by itself when its cause is undone and no cluster waits any more.
    ///
    /// - Returns: Whether a cluster is returning; no other one begins meanwhile.
    private mutating func followManifestsBack() -> Bool {
        let clusters: [WaveCluster] = status.clusters
        if let stop = status.stop, isStopped, !clusters.contains(where: { $0.state == .pending }),
            !clusters.contains(where: { $0.name == stop.cluster && [.changing, .changed, .failed].contains($0.state) })
        {
            result.record.status.stop?.acceptedTime = now.wholeSeconds
        }
        guard let first = clusters.first(where: { $0.state == .reverting }) else { return false }
        guard !spec.paused else {
            show(.paused, "Paused", "spec.paused is true; changes under way continue")
            return true
        }
        let standing: StandingTurns = StandingTurns(result.record, turns.facts, at: now)
        for (index, wave) in spec.waves.enumerated() {
            standing.beginReturns(in: &status.waves[index], atOnce: wave.atOnce)
            status.waves[index].observedTime = nil
        }
        let detail: String = first.message.isEmpty ? "" : ": \(first.message)"
        show(.reverting, "Reverting", "clusters return to their former settings; \(first.name)\(detail)")
        return true
    }

    /// Gives the clusters their former values, wave by wave from the last one.
    private mutating func revert() {
        func isOpen(_ entry: WaveCluster) -> Bool { entry.state == .reverting || WaveTurns.canReturn(entry) }
        guard let wave = status.waves.lastIndex(where: { $0.clusters.contains(where: isOpen) }), wave < spec.waves.count
        else {
            status.wave = ""
            return endRevert()
        }
        status.wave = status.waves[wave].name
        guard !spec.paused else { return show(.paused, "Paused", "spec.paused is true; changes under way continue") }
        let entries = status.waves[wave].clusters
        var free = spec.waves[wave].atOnce - entries.count { $0.state == .reverting }
        // The clusters that are worse come first.
        let open = entries.indices.filter { WaveTurns.canReturn(entries[$0]) }
        let (worse, others) = (open.filter { entries[$0].isWorse }, open.filter { !entries[$0].isWorse })
        for index in (worse + others).prefix(max(0, free) + Self.spare) where free > 0 {
            var entry = entries[index]
            let asked = turns.questions.count
            turns.beginReturn(&entry)
            if entry.state == .reverting || turns.questions.count > asked { free -= 1 }
            status.waves[wave].clusters[index] = entry
        }
        let clusters = status.waves[wave].clusters
        let first = clusters.first { $0.state == .reverting } ?? clusters.first(where: isOpen)
        let detail = first.map { "; \($0.name)\($0.message.isEmpty ? "" : ": \($0.message)")" } ?? ""
        show(.reverting, "Reverting", "wave \(status.wave) gets its former values\(detail)")
    }

    /// Names each cluster that the rollout has changed, and that does not have its former values.
    private mutating func endRevert() {
        let counts = WaveCounts(status.clusters).text
        let left = status.clusters.filter(turns.isNotReverted)
        guard !left.isEmpty else { return show(.reverted, "Reverted", "the change is undone: \(counts)") }
        let names = left.prefix(Self.named).map { "\($0.name) (\($0.reason))" }.joined(separator: ", ")
        let more = left.count > Self.named ? " and \(left.count - Self.named) more" : ""
        // The edit of a user is meant to stay, so it is no failure of the revert.
        show(
            .reverted, left.allSatisfy { $0.state == .edited } ? "Reverted" : "PartlyReverted",
            "\(left.count.counted("cluster is", "clusters are")) not reverted: \(names)\(more); \(counts)"
        )
    }
}

extension WaveCluster {
    fileprivate var isWorse: Bool { state == .failed || worseTime != nil }
}

extension EtcdRollout {
    /// Whether no pass can change the status until the spec changes.
    package var isOver: Bool {
        switch status.phase {
        case _ where metadata.deletionTimestamp != nil: true
        case _ where spec.isStanding: false
        case .reverted: true
        case .completed: !spec.revert
        case .aborted: !spec.revert && status.counts.changing == 0
        default: false
        }
    }
}

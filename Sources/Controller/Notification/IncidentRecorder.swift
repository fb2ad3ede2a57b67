import ControllerRuntime
import Model
import Plans
import Store
import Telemetry

/// Writes incidents, tallies and watched times into the journal, and a line into the log when a problem begins or ends.
///
/// It follows the written records, and judges a cluster with news alone and at once. So its times do not depend on the
/// size of the fleet, whose whole report is needed only for problems that come with time, and for the controller's own.
actor IncidentRecorder: Component {
    /// The most lines of the log in a second, because journald drops those of a flood; the others follow later.
    private static let mostLines: Int = 250
    /// The most entries that wait for a store which cannot be written.
    private static let mostWrites: Int = 100_000
    /// An inspection and its cluster show an observation one after the other; they are judged when both have.
    private static let settling: Duration = .milliseconds(250)
    private static let longestSettling: Duration = .seconds(2)
    /// A report of the fleet can have read a record so long before its time.
    private static let readingTime: Duration = .seconds(5)

    nonisolated let name: String = "incident recorder"
    private let store: RecordStore
    private let problems: ProblemBoard
    private let events: EventRecorder
    private let logger: Logger
    private var tracker: IncidentTracker = IncidentTracker(open: [:], lastWatched: nil, at: .now)
    private var tallies: TallyCounter = TallyCounter(lastWatched: nil, at: .now)
    private var watched: WatchedTime = WatchedTime(at: .now)
    /// The clusters with news that are not judged yet, with the times of the first and the last one.
    private var changed: [JournalSubject: TimeSpan] = [:]
    /// When clusters were last judged alone.
    private var judged: [JournalSubject: Timestamp] = [:]
    /// Whether all clusters were observed once, and how many they were in the last report.
    private var isListed: Bool = false
    private var clusterCount: Int = 0
    private var lines: [IncidentTracker.Line] = []
    private var writes: [JournalWrite] = []
    /// Whether an outage from before a gap may not have been observed again.
    private var awaitsConfirmation: Bool = true
    private var isFailing: Bool = false
    /// Whether news could not be judged, so that the next report of the fleet must show it.
    private var hasMissedNews: Bool = false

    init(store: RecordStore, problems: ProblemBoard, events: EventRecorder, logger: Logger) {
        self.store = store
        self.problems = problems
        self.events = events
        self.logger = logger
    }

    func run() async {
        guard await resume() else { return }
        await withDiscardingTaskGroup { group in
            group.addTask { await self.followClusters() }
            for kind in [EtcdInspection.kind, EtcdBackup.kind] { group.addTask { await self.follow(kind) } }
            group.addTask { await self.judge() }
            while await Self.pause() { await flush() }
        }
        tallies.finish(at: .now)
        await flush(isLast: true)
    }

    /// Returns false if the task is cancelled.
    private static func pause(_ time: Duration = .seconds(1)) async -> Bool {
        (try? await Task.sleep(for: time)) != nil
    }

    /// Continues where the journal ends; returns false if the task is cancelled first.
    private func resume() async -> Bool {
        repeat {
            do throws(StoreError) {
                let open: [JournalSubject: [Incident]] = try await store.openIncidents()
                let last: Timestamp? = try await store.lastWatched()
                tracker = IncidentTracker(open: open, lastWatched: last, at: .now)
                tallies = TallyCounter(lastWatched: last, at: .now)
                watched = WatchedTime(at: .now)
                return true
            } catch {
                logger.warning("The history cannot be read, so no incident is recorded", ["error": .describing(error)])
            }
        } while await Self.pause(.seconds(10))
        return false
    }

    // MARK: Records

    /// The loops log the errors of the store, so all readers here only try again.
    private func followClusters() async {
        repeat {
            var missing: Set<JournalSubject> = Set(tallies.clusters)
            var isPresent: Bool = true
            do throws(StoreError) {
                for try await event in store.watch(StoreQuery(EtcdCluster.kind), from: .present) {
                    switch event {
                    case .added(let record):
                        missing.remove(Self.subject(record.id))
                        await observe(record, after: nil, isNews: !isPresent)
                    case .modified(let record, from: let former): await observe(record, after: former, isNews: true)
                    case .deleted(let record): remove(Self.subject(record.id))
                    case .complete:
                        for name in missing { remove(name) }
                        (isPresent, isListed) = (false, true)
                    case .bookmark: break
                    }
                }
            } catch {
                if !isListed { noteBlindness(error) }
            }
        } while await Self.pause()
    }

    private func observe(_ record: Record, after former: Record?, isNews: Bool) async {
        guard let cluster = try? record.decoded(as: EtcdCluster.self), !cluster.isDrill else { return }
        let migrations: [EtcdMigration] =
            cluster.status.alarms.isEmpty ? [] : (try? await store.readable(EtcdMigration.self).objects) ?? []
        let now: Timestamp = pulse()
        tracker.observe(cluster, migrations, at: now)
        tallies.observe(cluster, at: now)
        let old: EtcdCluster? = try? former?.decoded(as: EtcdCluster.self)
        if let old, old.metadata.generation == cluster.metadata.generation,
            cluster.status.isRoutine(since: old.status)
        {
            return
        }
        if isNews { noteChange(of: Self.subject(record.id)) }
    }

    private func remove(_ name: JournalSubject) {
        tracker.remove(name)
        tallies.remove(name, at: .now)
        (changed[name], judged[name]) = (nil, .now)
    }

    private func follow(_ kind: Kind) async {
        repeat {
            do throws(StoreError) {
                for try await event in store.watch(StoreQuery(kind), from: .after(store.revision)) {
                    if case .modified(let record, from: let former) = event { note(record, after: former) }
                }
            } catch {
                continue
            }
        } while await Self.pause()
    }

    /// Takes a change of an inspection or a backup.
    private func note(_ record: Record, after former: Record) {
        let (new, old): (Value, Value) = (record.document, former.document)
        guard record.id.kind == EtcdBackup.kind else {
            guard ["verdict", "findings"].contains(where: { new[path: "status", $0] != old[path: "status", $0] }),
                let cluster = new[path: "spec", "clusterRef", "name"]?.string
            else { return }
            return noteChange(of: JournalSubject(namespace: record.id.namespace, name: cluster))
        }
        guard new[path: "status", "phase"] != old[path: "status", "phase"],
            let backup = try? record.decoded(as: EtcdBackup.self), let before = try? former.decoded(as: EtcdBackup.self)
        else { return }
        tallies.observe(backup, after: before.status.phase)
    }

    private func noteChange(of name: JournalSubject) {
        changed[name] = TimeSpan(changed[name]?.start ?? .now, .now)
    }

    private static func subject(_ id: RecordID) -> JournalSubject {
        JournalSubject(namespace: id.namespace, name: id.name)
    }

    // MARK: Reports

    private func judge() async {
        var last: ContinuousClock.Instant?
        var seen: Int = 0
        var count: Int = 0
        // A pass records its events before its status is stored, so the count is from before the pause.
        while await Self.pause(.milliseconds(last == nil ? 100 : 1000)) {
            guard isListed else { continue }
            await confirmOutages()
            await judgeChanged()
            let hasNews: Bool = count != seen || hasMissedNews || watched.isBlind
            let pause: Duration = IncidentPace.pause(clusters: clusterCount, hasNews: hasNews)
            if last.map({ ContinuousClock.now - $0 >= pause }) ?? true {
                do {
                    if let fleet = try await problems.logged(hasNews: hasNews) {
                        take(fleet)
                        seen = count
                    }
                } catch {
                    noteBlindness(error)
                }
                last = .now
            }
            count = events.changeCount
        }
    }

    /// Ends the watched time until a report of the fleet succeeds.
    private func noteBlindness(_ error: any Error) {
        guard !Task.isCancelled, !watched.isBlind else { return }
        logger.warning("The fleet cannot be read, so this time counts as unknown", ["error": .text("\(error)")])
        watched.note(isBlind: true)
    }

    private func confirmOutages() async {
        guard awaitsConfirmation else { return }
        let names: [JournalSubject] = tracker.unconfirmed
        awaitsConfirmation = !names.isEmpty
        for name in names {
            guard let cluster = try? await store.find(EtcdCluster.self, named: name.name, in: name.namespace) else {
                continue
            }
            tracker.confirm(cluster, at: .now)
        }
    }

    private func judgeChanged() async {
        let now: Timestamp = .now
        let due: Set<JournalSubject> = Set(
            changed.filter { _, news in
                now - news.end >= Self.settling || now - news.start >= Self.longestSettling || now < news.end
            }.keys)
        guard !due.isEmpty else { return }
        for name in due { changed[name] = nil }
        guard let fleet = try? await problems.collect(only: due) else {
            hasMissedNews = true
            return
        }
        _ = pulse()
        // A cluster that was removed meanwhile has a later time.
        let present: Set<JournalSubject> = due.filter { judged[$0].map { $0 <= now } ?? true }
        take(fleet, where: present.contains)
        for name in due { judged[name] = fleet.time }
    }

    private func take(_ fleet: FleetProblems) {
        _ = pulse()
        watched.note(isBlind: false)
        hasMissedNews = false
        clusterCount = fleet.standings.count
        let recent: [JournalSubject: Timestamp] = judged.filter {
            $0.value > fleet.time - Self.readingTime && $0.value <= .now
        }
        judged = recent
        take(fleet) { [changed] in changed[$0] == nil && recent[$0] == nil }
    }

    private func take(_ fleet: FleetProblems, where includes: (JournalSubject) -> Bool) {
        tracker.take(fleet, where: includes)
        for (name, standing) in fleet.standings where includes(name) {
            tallies.note(standing.loss, of: name, at: fleet.time)
        }
    }

    // MARK: Writing

    /// Notes that the controller runs, before anything is concluded from the time; returns the time.
    private func pulse() -> Timestamp {
        let now: Timestamp = .now
        if let gap = watched.pulse(at: now) {
            tracker.note(gap: gap)
            awaitsConfirmation = true
        }
        return now
    }

    private func flush(isLast: Bool = false) async {
        _ = pulse()
        let news: IncidentTracker.News = tracker.takeNews()
        lines += news.lines
        for line in lines.prefix(Self.mostLines) { log(line) }
        lines.removeFirst(min(lines.count, Self.mostLines))
        writes += news.writes + tallies.takeWrites()
        guard !writes.isEmpty || watched.isDue || isLast || isFailing else { return }
        do throws(StoreError) {
            try await store.record(writes + watched.takeWrites())
            (writes, isFailing) = ([], false)
        } catch {
            if !isFailing, !isLast { logger.warning("The history cannot be written", ["error": .describing(error)]) }
            isFailing = true
            writes.removeFirst(max(0, writes.count - Self.mostWrites))
        }
    }

    private func log(_ line: IncidentTracker.Line) {
        let (id, finding): (Problem.ID, Finding) = (line.problem.id, line.problem.finding)
        var log: Logger = logger.with(["code": .text(id.code.rawValue)])
        if !id.cluster.isEmpty { log = log.with(["cluster": .text("\(id.namespace)/\(id.cluster)")]) }
        if !id.object.isEmpty { log = log.with(["object": .text(id.object)]) }
        if !finding.members.isEmpty { log = log.with(["members": .text(finding.members.joined(separator: ","))]) }
        switch line.change {
        case .ended: log.info("A finding has ended")
        case .closed(let reason): log.info("A finding is closed", ["reason": .text(reason)])
        case .began, .changed:
            if let work = line.problem.work { log = log.with(["during": .text(work)]) }
            log.log(
                finding.severity == .info || line.problem.work != nil ? .info : .warning,
                line.change == .began ? "A finding has begun" : "A finding has changed",
                ["severity": .text(finding.severity.rawValue), "problem": .text(finding.message)])
        }
    }
}

import Model
import Testing

@testable import Plans

struct IncidentTrackerTests {
    private static let name = JournalSubject(namespace: "default", name: "orders")
    private static let id = Problem.ID(namespace: "default", cluster: "orders", code: .clusterDegraded)

    private static func time(_ second: Int64) -> Timestamp { Timestamp(secondsSinceEpoch: 1_800_000_000 + second) }

    private static func fleet(
        _ second: Int64, isDegraded: Bool, _ change: (inout FleetProblems) -> Void = { _ in }
    ) -> FleetProblems {
        var fleet = FleetProblems(at: time(second))
        let finding = Finding(.clusterDegraded, .warning, members: ["orders-1"], "down", remedy: "")
        if isDegraded { fleet.problems = [Problem(id: id, finding: finding)] }
        change(&fleet)
        return fleet
    }

    /// A cluster of three members whose condition Available has had its status since it was observed.
    private static func cluster(
        _ second: Int64, _ phase: ClusterPhase, _ change: (inout EtcdClusterStatus) -> Void = { _ in }
    ) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        (cluster.status.phase, cluster.status.clusterID, cluster.status.observedTime) = (phase, "7", time(second))
        cluster.status.members = (0..<3).map { number in
            var member = MemberStatus()
            (member.name, member.role) = ("orders-\(number)", .follower)
            member.revision = phase == .unknown ? nil : 5
            return member
        }
        let available: ConditionStatus = phase == .unknown ? .unknown : phase == .quorumLost ? .false : .true
        cluster.status.conditions.set(
            Condition(.available, available, reason: "", message: ""), at: time(second), generation: nil)
        change(&cluster.status)
        return cluster
    }

    private static func incidents(_ tracker: inout IncidentTracker) -> [Incident] {
        tracker.takeNews().writes.compactMap { write in
            guard case .incident(let incident) = write.entry else { return nil }
            return incident
        }
    }

    private static func spans(_ incidents: [Incident]) -> [String] {
        incidents.compactMap { incident in
            incident.end.map {
                "\(incident.code.rawValue) \(incident.impact.rawValue) "
                    + "\((incident.start - time(0)).components.seconds)-\(($0 - time(0)).components.seconds)"
            }
        }
    }

    private static func fresh(_ open: [Incident] = [], lastWatched: Int64 = 0, at second: Int64 = 0) -> IncidentTracker
    {
        IncidentTracker(open: [name: open], lastWatched: time(lastWatched), at: time(second))
    }

    @Test("A problem has one line for its beginning, each change and its end; unknown is no end")
    func life() {
        let place = FleetProblems.Cluster(namespace: "default", name: "orders")
        let empty = FleetInventory(clusters: [], inspections: [], migrations: [])
        let rounds: [(FleetProblems, [IncidentTracker.Change])] = [
            (Self.fleet(0, isDegraded: true) { $0.problems[0].finding.isUnconfirmed = true }, []),
            (Self.fleet(10, isDegraded: true) { $0.problems[0].work = "the upgrade" }, [.began]),
            (Self.fleet(12, isDegraded: true), []),
            (Self.fleet(30, isDegraded: true), [.changed]),
            (Self.fleet(40, isDegraded: true) { $0.problems[0].finding.message = "down for 1m" }, []),
            (Self.fleet(50, isDegraded: true) { $0.problems[0].finding.members = ["orders-2"] }, [.changed]),
            (Self.fleet(60, isDegraded: false) { $0.uncertain = [place] }, []),
            (Self.fleet(70, isDegraded: false) { $0.explained = [Self.id] }, []),
            (Self.fleet(80, isDegraded: false), [.ended]),
            (Self.fleet(90, isDegraded: false), []),
            (Self.fleet(100, isDegraded: true), [.began]),
            (
                Self.fleet(110, isDegraded: true) { ($0.accepted, $0.problems) = ($0.problems, []) },
                [.closed("it was accepted")]
            ),
            (Self.fleet(120, isDegraded: true), [.began]),
            (Self.fleet(130, isDegraded: false) { $0.inventory = empty }, [.closed("the cluster was deleted")]),
        ]
        var tracker = Self.fresh()
        for (number, (fleet, expected)) in rounds.enumerated() {
            tracker.take(fleet)
            let changes = tracker.takeNews().lines.map(\.change)
            #expect(changes == expected, "round \(number)")
        }
    }

    @Test("An incident keeps its worst state, and one that planned work explains is no warning")
    func worst() {
        var tracker = Self.fresh()
        tracker.take(Self.fleet(10, isDegraded: true) { $0.problems[0].finding.since = Self.time(4) })
        tracker.take(
            Self.fleet(20, isDegraded: true) { $0.problems[0].finding = Finding("", .critical, "worst", remedy: "") })
        tracker.take(Self.fleet(30, isDegraded: true))
        tracker.take(Self.fleet(40, isDegraded: false))
        let first = Self.incidents(&tracker)
        #expect(Self.spans(first) == ["ClusterDegraded Serving 4-40"])
        #expect(first.last?.severity == .critical && first.last?.message == "worst" && first.last?.endedBy == "")
        tracker.take(Self.fleet(50, isDegraded: true) { $0.problems[0].work = "the upgrade" })
        tracker.take(Self.fleet(52, isDegraded: false))
        let planned = Self.incidents(&tracker).last
        #expect(planned?.severity == .info && planned?.plannedWork == "the upgrade")
    }

    @Test("Outages have the times of their observations, however late they are read, and need no inspection")
    func outages() {
        func alarm(_ type: String, _ member: String) -> (inout EtcdClusterStatus) -> Void {
            var alarm = ClusterAlarm()
            (alarm.type, alarm.member) = (type, member)
            return { [alarm] in $0.alarms = [alarm] }
        }
        let late = Condition(.slow, .true, reason: "ReadsTimeOut", message: "late")
        let states = [
            Self.cluster(0, .running), Self.cluster(10, .quorumLost), Self.cluster(20, .unknown),
            Self.cluster(30, .running), Self.cluster(40, .unknown) { $0.conditions.append(late) },
            Self.cluster(50, .degraded, alarm("NOSPACE", "orders-1")), Self.cluster(140, .running),
            Self.cluster(150, .degraded, alarm("CORRUPT", RaisedAlarm.freezeTag(of: "uid").text)),
            Self.cluster(160, .degraded, alarm("CORRUPT", "orders-2")), Self.cluster(170, .running),
        ]
        var tracker = Self.fresh()
        for state in states { tracker.observe(state, [], at: Self.time(500)) }
        let spans = Self.spans(Self.incidents(&tracker))
        #expect(
            spans == [
                "ClusterQuorumLost NoQuorum 10-20", "ClusterUnreachable Unknown 20-30", "ReadsTimeOut NoWrites 40-50",
                "AlarmNoSpace NoWrites 50-140", "FrozenByMigration NoWrites 150-160", "AlarmCorrupt NoWrites 160-170",
            ])
    }

    @Test(
        "A restore is a time without writes, also while it fails; a recovery continues the loss of the quorum",
        arguments: [
            (ClusterPhase.running, "ClusterRestoring NoWrites 10-90"),
            (ClusterPhase.quorumLost, "ClusterQuorumLost NoQuorum 0-90"),
        ])
    func restores(before: ClusterPhase, expected: String) {
        var tracker = Self.fresh()
        tracker.observe(Self.cluster(0, before), [], at: Self.time(0))
        let steps: [(Int64, ClusterPhase)] = [(10, .restoring), (40, .failed), (70, .restoring)]
        for (second, phase) in steps {
            let cluster = Self.cluster(0, phase) { ($0.restore, $0.clusterID) = (ClusterRestoreStatus(), "") }
            tracker.observe(cluster, [], at: Self.time(second))
        }
        tracker.observe(Self.cluster(90, .running), [], at: Self.time(90))
        let incidents = Self.incidents(&tracker)
        #expect(Self.spans(incidents) == [expected])
        #expect(incidents.last?.plannedWork == "")
    }

    @Test("A new leader continues an open incident, and does not stretch one that ended in a gap")
    func resumed() {
        let stored = Incident(.clusterQuorumLost, .critical, "no quorum", start: Self.time(10), impact: .noQuorum)
        var continued = Self.fresh([stored], lastWatched: 20, at: 100)
        continued.observe(Self.cluster(101, .quorumLost), [], at: Self.time(101))
        continued.take(Self.fleet(102, isDegraded: false))
        let news = continued.takeNews()
        #expect(news.lines.isEmpty && news.writes.isEmpty)
        continued.observe(Self.cluster(110, .running), [], at: Self.time(110))
        let whole = Self.incidents(&continued)
        #expect(Self.spans(whole) == ["ClusterQuorumLost NoQuorum 10-110"])

        var quiet = Self.fresh([stored], lastWatched: 20, at: 100)
        quiet.confirm(Self.cluster(10, .quorumLost), at: Self.time(100))
        #expect(quiet.unconfirmed == [Self.name])
        quiet.confirm(Self.cluster(101, .quorumLost), at: Self.time(101))
        quiet.observe(Self.cluster(110, .running), [], at: Self.time(110))
        let unwritten = Self.incidents(&quiet)
        #expect(Self.spans(unwritten) == ["ClusterQuorumLost NoQuorum 10-110"])

        var unseen = Self.fresh([stored], lastWatched: 20, at: 100)
        unseen.observe(Self.cluster(10, .quorumLost), [], at: Self.time(100))
        unseen.observe(Self.cluster(101, .running), [], at: Self.time(101))
        let cut = Self.incidents(&unseen)
        #expect(Self.spans(cut) == ["ClusterQuorumLost NoQuorum 10-20"])
        #expect(cut.last?.endedBy == "it ended while no controller watched")
    }

    @Test("A finding that is missing while the cluster has no quorum has not ended")
    func silent() {
        var tracker = Self.fresh()
        tracker.take(Self.fleet(5, isDegraded: true) { $0.problems[0].id.code = .noBackup })
        tracker.observe(Self.cluster(10, .quorumLost), [], at: Self.time(10))
        tracker.take(Self.fleet(11, isDegraded: false))
        let incidents = Self.incidents(&tracker)
        #expect(incidents.map(\.end) == [nil, nil])
    }

    @Test("An incident says that its member was the leader", arguments: ["orders-1", "orders-2"])
    func leader(former: String) {
        func state(_ second: Int64, leader: String, isDown: Bool) -> EtcdCluster {
            Self.cluster(second, isDown ? .degraded : .running) { status in
                status.leader = leader
                for index in 0..<3 { status.members[index].phase = isDown && index == 1 ? .unhealthy : .running }
            }
        }
        var tracker = Self.fresh()
        tracker.observe(state(0, leader: former, isDown: false), [], at: Self.time(0))
        tracker.observe(state(10, leader: "orders-2", isDown: true), [], at: Self.time(10))
        tracker.take(Self.fleet(11, isDegraded: true))
        let messages = Self.incidents(&tracker).map(\.message)
        #expect(messages == [former == "orders-1" ? "down; orders-1 was the leader" : "down"])
    }

    @Test("A repair is named only if it was seen during the incident")
    func repaired() {
        var action = ClusterAction()
        (action.cause, action.member) = (.repair, "orders-1")
        var tracker = Self.fresh()
        tracker.take(Self.fleet(10, isDegraded: true))
        tracker.observe(Self.cluster(15, .degraded) { $0.action = action }, [], at: Self.time(15))
        tracker.take(Self.fleet(20, isDegraded: false))
        tracker.take(Self.fleet(30, isDegraded: true))
        tracker.take(Self.fleet(40, isDegraded: false))
        let causes = Self.incidents(&tracker).filter { $0.end != nil }.map(\.endedBy)
        #expect(causes == ["the controller repaired orders-1", ""])
    }

    @Test("An old status is Unknown from its last observation, but not just after a start")
    func stale() {
        func stale(_ second: Int64) -> FleetProblems {
            Self.fleet(second, isDegraded: true) { fleet in
                fleet.problems[0].id.code = .statusStale
                fleet.standings[Self.name] = FleetProblems.Standing(observedTime: Self.time(5), loss: PossibleLoss())
            }
        }
        var tracker = Self.fresh()
        tracker.take(stale(10))
        let early = Self.incidents(&tracker)
        tracker.take(stale(60))
        tracker.take(Self.fleet(70, isDegraded: false))
        let late = Self.incidents(&tracker)
        #expect(early.isEmpty && Self.spans(late) == ["StatusStale Unknown 5-70"])
    }

    @Test("A pause of the process is no watched time, and a large fleet at rest is read rarely")
    func watched() {
        var watched = WatchedTime(at: Self.time(0))
        let gaps = [1, 2, 60, 61].map { watched.pulse(at: Self.time($0)) }
        #expect(gaps == [nil, nil, TimeSpan(Self.time(2), Self.time(60)), nil])
        let spans = [TimeSpan(Self.time(0), Self.time(2)), TimeSpan(Self.time(60), Self.time(61))]
        let writes = watched.takeWrites()
        #expect(writes == spans.map { JournalWrite(.controller, .watched($0)) })
        #expect(IncidentPace.pause(clusters: 10_000, hasNews: false) == .seconds(300))
        #expect(IncidentPace.pause(clusters: 10_000, hasNews: true) == .seconds(30))
    }

    @Test("The time in which the fleet cannot be read is not watched, also across writes and a pause")
    func blind() {
        var watched = WatchedTime(at: Self.time(0))
        var writes: [JournalWrite] = []
        let rounds: [(Int64, Bool)] = [(5, true), (10, true), (60, true), (65, false), (70, false)]
        for (second, isBlind) in rounds {
            _ = watched.pulse(at: Self.time(second))
            watched.note(isBlind: isBlind)
            if isBlind { writes += watched.takeWrites() }
        }
        writes += watched.takeWrites()
        let spans = [TimeSpan(Self.time(0), Self.time(5)), TimeSpan(Self.time(65), Self.time(70))]
        #expect(writes == spans.map { JournalWrite(.controller, .watched($0)) })
    }

    @Test("An accepted problem lasts as information, until it counts again or ends")
    func accepted() {
        var tracker = Self.fresh()
        tracker.take(Self.fleet(10, isDegraded: true))
        for second: Int64 in [20, 30, 40, 50] {
            tracker.take(
                Self.fleet(second, isDegraded: true) { fleet in
                    if second != 40 { (fleet.accepted, fleet.problems) = (fleet.problems, []) }
                })
        }
        tracker.take(Self.fleet(60, isDegraded: false))
        let ended = Self.incidents(&tracker).filter { $0.end != nil }
        let spans = ["10-20", "20-40", "40-50", "50-60"].map { "ClusterDegraded Serving \($0)" }
        #expect(Self.spans(ended) == spans)
        #expect(ended.map(\.severity) == [.warning, .info, .warning, .info])
        #expect(ended.map(\.endedBy) == ["it was accepted", "it counts again", "it was accepted", ""])
    }

    @Test("The planned restart of the only member is a time without writes", arguments: [true, false])
    func onlyMember(isPlanned: Bool) {
        var action = ClusterAction()
        action.type = .restart
        action.cause = isPlanned ? .settings : .repair
        (action.member, action.startTime) = ("orders-0", Self.time(9))
        let down = Self.cluster(10, .unknown) { status in
            status.members.removeLast(2)
            status.action = action
        }
        var tracker = Self.fresh()
        tracker.observe(down, [], at: Self.time(10))
        tracker.observe(Self.cluster(14, .running), [], at: Self.time(14))
        let spans = Self.spans(Self.incidents(&tracker))
        #expect(spans == ["ClusterUnreachable \(isPlanned ? "NoWrites" : "Unknown") 10-14"])
    }

    @Test("A log is behind since its last stored changes, and the message keeps no password")
    func logBehind() {
        var loss = PossibleLoss(.recent)
        (loss.source, loss.keptUntil) = (.changeLog, Self.time(15))
        var tracker = Self.fresh()
        tracker.take(
            Self.fleet(121, isDegraded: true) { fleet in
                fleet.problems[0].id.code = .logBehind
                fleet.problems[0].finding.since = Self.time(120)
                fleet.problems[0].finding.message = "http://ann:secret@s3 hangs"
                fleet.standings[Self.name] = FleetProblems.Standing(observedTime: nil, loss: loss)
            })
        let incident = Self.incidents(&tracker).first
        #expect(incident?.start == Self.time(15) && incident?.message == "http://[removed]@s3 hangs")
    }

    @Test("Of two open incidents of one problem, the earlier one is closed")
    func twice() {
        let stored = [Self.time(1), Self.time(5)].map { Incident(.clusterDegraded, .warning, "down", start: $0) }
        var tracker = Self.fresh(stored, lastWatched: 20, at: 30)
        let spans = Self.spans(Self.incidents(&tracker))
        #expect(spans == ["ClusterDegraded Serving 1-5"])
    }
}

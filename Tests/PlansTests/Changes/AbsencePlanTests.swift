import Model
import Testing

@testable import Plans

/// What is done while a member is missing that may never serve again, as a table of situations.
struct AbsencePlanTests {
    private typealias Plan = ClusterPlanTests

    /// A decision in short.
    private static func next(_ change: (inout ClusterSituation) -> Void) -> String {
        switch ClusterPlan(situation: Plan.situation(change)).next() {
        case .act(let action):
            "\(action.type.rawValue) \(action.revision.map { "\($0)" } ?? action.member) \(action.cause.rawValue)"
        case .wait(let reason, _): "wait \(reason)"
        case .stop(let reason, _): "stop \(reason)"
        case .revert(let name, let reason, _): "revert \(name) \(reason)"
        case .complete(let state, let message): "\(state.rawValue): \(message)"
        case .done: "done"
        case let other: "\(other)"
        }
    }

    /// Ends the process of a member.
    private static func lose(_ name: String, _ trouble: MemberTrouble?, in situation: inout ClusterSituation) {
        situation.processes[name] = ProcessView(
            phase: .failed, newRestarts: 0, message: "", trouble: trouble)
        Plan.observe(name, in: &situation, serving: false)
    }

    /// Gives the members that serve databases of these MiB and the alarm NOSPACE, with a quota of 64 MiB.
    private static func fill(_ size: Int64, used: Int64 = 6, in situation: inout ClusterSituation) {
        situation.spec.storage.quota = .mebibytes(64)
        for index in situation.status.members.indices {
            situation.status.members[index].settings?.quota = .mebibytes(64)
        }
        for name in (situation.health?.servingMembers ?? []).sorted() {
            Plan.observe(
                name, in: &situation, revision: 1000, size: size << 20, used: used << 20,
                alarms: [RaisedAlarm(kind: .noSpace, memberID: 2)])
        }
    }

    private static func request(
        _ type: ClusterOperation.Kind, _ members: [String] = [], done: [String] = [], ago age: Duration = .zero,
        in situation: inout ClusterSituation
    ) {
        var operation = ClusterOperation()
        (operation.type, operation.members, operation.done) = (type, members, done)
        (operation.startTime, operation.revision) = (situation.now - age, type == .compact ? 40 : nil)
        situation.status.operation = operation
    }

    // MARK: Manual repair

    @Test("With Manual, a lost member is only reported, and work that is safe without it continues")
    func manual() {
        func lost(_ change: (inout ClusterSituation) -> Void) -> String {
            Self.next {
                $0.spec.repair = .manual
                Self.lose("m-2", .dataLost, in: &$0)
                change(&$0)
            }
        }
        #expect(lost { _ in } == "stop RepairIsManual")
        #expect(lost { $0.spec.repair = .automatic } == "Remove m-2 Repair")
        #expect(lost { Self.fill(64, in: &$0) } == "Defragment m-1 Space")
        #expect(lost { Self.fill(6, in: &$0) } == "Disarm m-1 Space")
        #expect(lost { Self.request(.compact, in: &$0) } == "Compact 40 Operation")
        #expect(lost { Self.request(.moveLeader, in: &$0) } == "MoveLeader m-0 Operation")
        // The quorum needs both members that are left.
        #expect(lost { Self.request(.restart, ["m-1"], in: &$0) } == "wait MembersMissing")
        #expect(lost { Self.request(.defragment, ["m-1"], in: &$0) } == "wait MembersMissing")
        #expect(lost { Self.request(.restart, ["m-1"], ago: .seconds(1000), in: &$0) }.hasPrefix("Failed: m-2 must"))
        #expect(lost { $0.spec.size = 1 } == "Remove m-2 Size")
        #expect(lost { $0.spec.size = 5 } == "stop RepairIsManual")
    }

    @Test("A member with wrong data leaves before others, and no new one joins while it is there")
    func accused() {
        func differing(_ change: (inout ClusterSituation) -> Void) -> String {
            Self.next {
                $0.spec.repair = .manual
                $0.outvoted = ["m-1"]
                change(&$0)
            }
        }
        #expect(differing { $0.spec.size = 1 } == "Remove m-1 Size")
        #expect(differing { $0.spec.size = 5 } == "stop RepairIsManual")
        // The higher quota has to wait for the repair, so space is all that is left.
        let full = differing {
            Self.fill(64, used: 63, in: &$0)
            $0.spec.storage.quota = .mebibytes(128)
        }
        #expect(full == "Compact 900 Space")
        // The quorum needs the member with wrong data until the dead one has left.
        let both = differing {
            $0.spec.repair = .automatic
            Self.lose("m-2", .dataLost, in: &$0)
        }
        #expect(both == "Remove m-2 Repair")
    }

    @Test("A member with wrong data that the quorum needs delays neither the repair of others nor the space")
    func needed() {
        func besides(_ change: (inout ClusterSituation) -> Void) -> String {
            Self.next {
                $0.outvoted = ["m-1"]
                Self.lose("m-2", .environment, in: &$0)
                change(&$0)
            }
        }
        #expect(besides { _ in } == "wait MembersMissing")
        #expect(besides { Self.fill(64, in: &$0) } == "Defragment m-1 Space")
        #expect(besides { $0.spec.size = 1 } == "Remove m-2 Size")
        let hanging = besides {
            $0.processes["m-2"] = ProcessView(pid: 1, newRestarts: 0, message: "")
            $0.status.members[2].unhealthyTime = $0.now - .seconds(60)
        }
        #expect(hanging == "Restart m-2 Repair")
    }

    @Test("A member that a person removed gets no successor with Manual, and the cluster does not match its spec")
    func vacancy() {
        func removed(_ repair: RepairPolicy, _ change: (inout ClusterSituation) -> Void = { _ in }) -> String {
            Self.next {
                $0.spec.repair = repair
                $0.health?.members.removeLast()
                $0.health?.removedMembers = ["m-2"]
                change(&$0)
            }
        }
        #expect(removed(.manual) == "stop RepairIsManual")
        #expect(removed(.automatic) == "Retire m-2 Repair")
        // It would never serve with new settings, and the other two cannot be restarted.
        #expect(removed(.manual) { $0.spec.args = ["heartbeat-interval": "200"] } == "stop RepairIsManual")
        let maintained = removed(.manual) {
            $0.spec.maintenance = ClusterMaintenance()
            $0.spec.maintenance?.compaction = CompactionRule()
            $0.status.maintenance = ClusterMaintenanceStatus()
            let now = $0.now
            $0.status.maintenance?.revisions = [RevisionSample(60, at: now - .seconds(4000))]
        }
        #expect(maintained == "Compact 60 Maintenance")
    }

    @Test("With Manual, a learner that cannot start is reported, and joins again after it has lost its data")
    func learner() {
        func joining(_ change: (inout ClusterSituation) -> Void) -> String {
            Self.next {
                ($0.spec.repair, $0.spec.size) = (.manual, 5)
                Plan.add(3, to: &$0)
                $0.status.members[3].joiningFor = .size
                Plan.observe("m-3", in: &$0, serving: false, learner: true)
                change(&$0)
            }
        }
        func refuse(_ situation: inout ClusterSituation) {
            situation.processes["m-3"] = ProcessView(
                phase: .failed, newRestarts: 0, message: "", trouble: .settingsRefused)
        }
        #expect(joining(refuse) == "stop RepairIsManual")
        let full = joining {
            refuse(&$0)
            Self.fill(64, in: &$0)
        }
        #expect(full == "Defragment m-1 Space")
        // A defragmentation would wait until the learner has copied the data.
        let copying = joining {
            Self.lose("m-2", .dataLost, in: &$0)
            Self.fill(64, in: &$0)
        }
        #expect(copying == "wait Joining")
        let removed = joining {
            $0.health?.members.removeLast()
            $0.health?.removedMembers = ["m-3"]
        }
        #expect(removed == "Retire m-3 Repair")
    }

    // MARK: Space

    @Test("A full cluster gets room although a member is silent, but not while that member is only starting")
    func space() {
        func silent(for time: Duration?, _ size: Int64 = 64, _ repair: RepairPolicy = .manual) -> String {
            Self.next {
                $0.spec.repair = repair
                Self.lose("m-2", .environment, in: &$0)
                if let time {
                    $0.processes["m-2"] = ProcessView(pid: 1, newRestarts: 0, message: "")
                    $0.status.members[2].unhealthyTime = $0.now - time
                }
                Self.fill(size, in: &$0)
            }
        }
        #expect(silent(for: nil, 64, .automatic) == "Defragment m-1 Space")
        #expect(silent(for: nil, 6, .automatic) == "Disarm m-1 Space")
        #expect(silent(for: .seconds(59)) == "done")
        #expect(silent(for: .seconds(60)) == "Defragment m-1 Space")
        // The size of its database is unknown.
        let refusing = Self.next {
            Self.fill(64, in: &$0)
            $0.health?.members[2].status = .failed(EvidenceFailure(.refused, "permission denied"))
        }
        #expect(refusing == "done")
    }

    @Test("A higher quota saves the old revisions if a slow read delays it, but not if a lost member does")
    func quota() {
        /// The decision while only the leader still waits for its restart with the higher quota.
        func raising(_ change: (inout ClusterSituation) -> Void) -> String {
            Self.next {
                Self.fill(64, used: 63, in: &$0)
                $0.status.members[0].formerSettings = $0.status.members[0].settings
                $0.spec.storage.quota = .mebibytes(128)
                for index in 0..<3 { $0.status.members[index].settings?.quota = .mebibytes(128) }
                $0.processes["m-0"]?.isOutdated = true
                change(&$0)
            }
        }
        #expect(raising { _ in } == "Restart m-0 Settings")
        #expect(raising { $0.health?.members[2].linearizableRead = .notAsked } == "wait MembersMissing")
        // The alarm would return at once, because the leader runs with its former quota.
        #expect(raising { Self.lose("m-2", nil, in: &$0) } == "Compact 900 Space")
        let killed = raising {
            Self.lose("m-2", .environment, in: &$0)
            $0.processes["m-2"]?.isRestarting = true
        }
        #expect(killed == "wait MembersMissing")
        // Only the lost member still has the former quota.
        let raised = Self.next {
            Self.fill(64, used: 63, in: &$0)
            $0.spec.storage.quota = .mebibytes(128)
            for index in 0..<2 { $0.status.members[index].settings?.quota = .mebibytes(128) }
            Self.lose("m-2", .environment, in: &$0)
        }
        #expect(raised == "Disarm m-1 Space")
    }

    @Test("A defragmentation interrupts the quorum only while the cluster rejects writes anyway")
    func pause() {
        func allows(isFull: Bool, _ serving: Bool...) -> Bool {
            let voters = serving.enumerated().map {
                QuorumGuard.Voter(id: MemberID(UInt64($0.offset)), name: "m-\($0.offset)", isServing: $0.element)
            }
            do throws(ChangeRefusal) {
                try QuorumGuard.checkDefragmentation(of: 0, among: voters, isFull: isFull)
                return true
            } catch {
                return false
            }
        }
        #expect(allows(isFull: false, true, true, true))
        #expect(!allows(isFull: false, true, true, false))
        #expect(allows(isFull: true, true, true, false))
    }

    // MARK: Operations

    @Test("An operation continues without members that stay away, if the quorum does not need the next one")
    func operations() {
        func five(_ away: [String] = ["m-4"], _ change: (inout ClusterSituation) -> Void) -> String {
            Self.next { situation in
                situation.spec.size = 5
                for number in 3..<5 { Plan.add(number, to: &situation) }
                for name in away { Self.lose(name, .environment, in: &situation) }
                change(&situation)
            }
        }
        #expect(five { Self.request(.restart, ["m-1"], in: &$0) } == "Restart m-1 Operation")
        #expect(five(["m-3", "m-4"]) { Self.request(.restart, ["m-1"], in: &$0) } == "wait MembersMissing")
        // The restart itself may be the reason.
        #expect(five { Self.request(.restart, ["m-1"], done: ["m-4"], in: &$0) } == "wait MembersMissing")
        #expect(five { Self.request(.restart, done: ["m-1"], in: &$0) } == "Succeeded: restarted m-1")
        #expect(five { Self.request(.defragment, ["m-4", "m-1"], in: &$0) } == "Defragment m-1 Operation")
        #expect(five { Self.request(.defragment, ["m-4"], in: &$0) } == "wait MembersMissing")
    }

    @Test("A full cluster that runs elsewhere is defragmented on request although a member is down")
    func imported() {
        func next(isFull: Bool) -> String {
            Self.next {
                $0.spec.provider = .imported
                Plan.observe("m-2", in: &$0, serving: false)
                $0.processes = [:]
                if isFull { Self.fill(64, in: &$0) }
                Self.request(.defragment, ["m-1"], in: &$0)
            }
        }
        #expect(next(isFull: true) == "Defragment m-1 Operation")
        #expect(next(isFull: false) == "wait MembersMissing")
    }

    @Test("A restart that other work or a lost quorum has delayed for long does not surprise anybody")
    func late() {
        func after(_ age: Duration, _ type: ClusterOperation.Kind = .restart, stepAgo: Duration? = nil) -> String {
            Self.next { situation in
                Self.request(type, ["m-1"], done: ["m-2"], ago: age, in: &situation)
                situation.status.members[2].startTime = stepAgo.map { situation.now - $0 }
            }
        }
        #expect(after(.seconds(900)) == "Restart m-1 Operation")
        #expect(after(.seconds(901)).hasPrefix("Failed: the members could not be restarted within 15m"))
        #expect(after(.seconds(3000), stepAgo: .seconds(800)) == "Restart m-1 Operation")
        #expect(after(.seconds(901), .defragment) == "Defragment m-1 Operation")
    }

    @Test("Without a quorum, only the only member is restarted when it hangs; the status names the process of others")
    func hangWithoutQuorum() {
        /// The decision while no member serves, and `m-0` has accepted connections without an answer for this time.
        func hanging(_ count: Int, _ seconds: Int, _ change: (inout ClusterSituation) -> Void = { _ in }) -> String {
            let situation = Plan.situation { situation in
                situation.spec.size = count
                situation.status.members.removeLast(3 - count)
                situation.health?.members.removeAll()
                for member in situation.status.members { Plan.observe(member.name, in: &situation, serving: false) }
                situation.health?.members[0].connection = .answered(.milliseconds(1))
                situation.health?.members[0].status = .failed(EvidenceFailure(.timeout, "no answer"))
                situation.status.members[0].servingTime = situation.now - .seconds(5000)
                situation.status.members[0].unhealthyTime = situation.now - .seconds(seconds)
                change(&situation)
            }
            switch ClusterPlan(situation: situation).next() {
            case .act(let action): return "\(action.type.rawValue) \(action.member)"
            case .wait("NoQuorum", let message): return message.contains("`kill -9 1`") ? "advice" : "wait"
            case let other: return "\(other)"
            }
        }
        #expect(hanging(1, 59) == "wait")
        #expect(hanging(1, 899) == "advice")
        #expect(hanging(1, 900) == "Restart m-0")
        #expect(hanging(3, 900) == "advice")
        #expect(hanging(3, 900) { $0.spec.auth = ClusterAuth() } == "wait")
        #expect(hanging(1, 900) { $0.spec.auth = ClusterAuth() } == "Restart m-0")
        func growing(during step: ClusterAction.Kind) -> String {
            hanging(2, 900) {
                ($0.spec.auth, $0.status.members[1]) = (ClusterAuth(), $0.status.members[1].joining(for: .size))
                $0.status.action = ClusterAction(step, "m-1", for: .size, because: "")
                $0.health?.members.removeLast()
                var unstarted = MemberStatus()
                (unstarted.name, unstarted.id) = ("2", "2")
                $0.status.members.append(unstarted)
            }
        }
        #expect(growing(during: .join) == "Restart m-0")
        #expect(growing(during: .promote) == "wait")
        #expect(hanging(1, 900) { $0.spec.repair = .manual } == "advice")
        #expect(hanging(1, 899) { $0.status.members[0].servingTime = nil } == "wait")
        #expect(hanging(1, 900) { $0.status.members[0].servingTime = nil } == "advice")
        let defragmentation = ClusterAction(.defragment, "m-0", id: "1", for: .operation, because: "")
        #expect(hanging(1, 900) { $0.status.action = defragmentation } == "advice")
        let refused = EvidenceFailure(.unreachable, "connection refused")
        #expect(hanging(1, 900) { $0.health?.members[0].connection = .failed(refused) } == "wait")
    }

    // MARK: Settings

    @Test("New settings that etcd rejects are undone without a quorum too, because they can be the reason")
    func undoing() {
        /// The decision while no member serves and the first one has had new settings for this time.
        func down(_ count: Int, _ trouble: MemberTrouble?, for time: Duration, isChanged: Bool = true) -> String {
            Self.next { situation in
                situation.spec.size = count
                situation.status.members.removeLast(3 - count)
                situation.health?.members.removeLast(3 - count)
                for member in situation.status.members { Self.lose(member.name, nil, in: &situation) }
                Self.lose("m-0", trouble, in: &situation)
                guard isChanged else { return }
                situation.status.members[0].formerSettings = situation.status.members[0].settings
                situation.status.members[0].settings?.args = ["heartbeat-interval": "900"]
                situation.status.rollout = ClusterRolloutStatus()
                let now = situation.now
                situation.status.rollout?.memberTime = now - time
            }
        }
        #expect(down(1, .settingsRefused, for: .seconds(5)) == "revert m-0 SettingsRefused")
        #expect(down(1, nil, for: .seconds(5)) == "wait Configuring")
        #expect(down(1, nil, for: .seconds(100)) == "revert m-0 MemberDoesNotServe")
        #expect(down(1, nil, for: .seconds(100), isChanged: false) == "wait NoQuorum")
        #expect(down(3, .settingsRefused, for: .seconds(5)) == "revert m-0 SettingsRefused")
        // It may not serve because the others are down.
        #expect(down(3, nil, for: .seconds(100)) == "wait NoQuorum")
    }

    @Test(
        "New settings are neither undone nor accepted while the member's machine is silent", arguments: [false, true])
    func silentHost(serves: Bool) {
        let next = Self.next {
            $0.status.members[1].formerSettings = $0.status.members[1].settings
            $0.status.rollout = ClusterRolloutStatus()
            let now = $0.now
            $0.status.rollout?.memberTime = now - .seconds(200)
            $0.processes["m-1"] = ProcessView(newRestarts: 0, message: "", isUnknown: true)
            Plan.observe("m-1", in: &$0, serving: serves)
        }
        #expect(next == "wait MembersMissing")
    }
}

import Archive
import Etcd
import Inspectors
import Model
import Testing

@testable import Diagnosis

/// The node is `a`, of the members `a`, `b` and `c`; its disk has revision 100, and the storage 90.
struct NodeChoiceTests {
    /// The facts and the wishes of one run; a test changes the facts by their own names.
    @dynamicMemberLookup private struct Run {
        var facts: NodeFacts
        var wishes: NodeWishes
        var plan: NodeRepairPlan { NodeRepairPlan(facts, wishes) }

        subscript<Fact>(dynamicMember path: WritableKeyPath<NodeFacts, Fact>) -> Fact {
            get { facts[keyPath: path] }
            set { facts[keyPath: path] = newValue }
        }
    }

    private static let old = ClusterID(7)
    private static let new = successor(of: old)

    private static func successor(of id: ClusterID) -> ClusterID {
        RestoredCluster(members: [], source: id, revision: 1, data: []).id
    }

    private static func members(_ names: String) -> [EtcdMember] {
        names.map { letter in
            let name = letter.lowercased()
            return EtcdMember(
                id: MemberID(UInt64(name.utf8.first ?? 0)), name: name, peerURLs: ["http://\(name):2380"],
                clientURLs: ["http://\(name):2379"], isLearner: letter.isUppercase)
        }
    }

    private static func seen(
        _ names: String, _ revision: Int64? = 100, of list: String = "abc", in cluster: ClusterID = old,
        serves: Bool = true
    ) -> [PeerSighting] {
        members(names).map {
            PeerSighting(
                member: $0, cluster: cluster, members: members(list), revision: revision,
                servingURL: serves ? $0.clientURLs[0] : nil)
        }
    }

    private static func facts(_ sightings: [PeerSighting]) -> NodeFacts {
        var facts = NodeFacts(own: members("a")[0], stored: .init(cluster: old, revision: 90))
        facts.sightings = sightings
        facts.remembered = members("abc")
        facts.history = [old]
        facts.disk = .init(
            identity: RaftIdentity(member: 97, cluster: old), members: members("abc"), revision: 100, isWhole: true)
        return facts
    }

    /// Compares the lines that the choice asks for: `own` has the writes that only a line has, by its name.
    ///
    /// Any other line is a beginning of one history, in which a raised revision counts as the one before the raise.
    private func measured(
        _ sightings: [PeerSighting], gone: String = "", own: [String: MeasuredWrites] = [:],
        change: (inout Run) -> Void = { _ in }
    ) -> Run {
        var run = Run(facts: Self.facts(sightings), wishes: NodeWishes(gone: gone.map(String.init)))
        change(&run)
        var facts = run.facts
        func describe(_ line: HistoryLine) -> (name: String, revision: Int64) {
            if let group = facts.lines.group(of: line) { return (group.names.joined(), group.revision ?? 0) }
            return line == .disk
                ? ("disk", facts.disk.reach ?? facts.ownSighting?.revision ?? 0)
                : ("storage", facts.stored?.revision ?? 0)
        }
        while let pair = NodeChoice.missingComparison(in: facts, run.wishes) {
            let (line, other) = (describe(pair.line), describe(pair.other))
            let (last, reach) = (line.revision % 1_000_000_000, other.revision % 1_000_000_000)
            let ahead = UnsharedWrites(
                count: Int(max(0, last - reach)), sharedRevision: min(last, reach), lastRevision: last)
            facts.comparisons[pair] = own[line.name] ?? .compared(ahead)
        }
        return Run(facts: facts, wishes: run.wishes)
    }

    private static func writes(_ count: Int, unverified: Int = 0, after shared: Int64 = 50) -> MeasuredWrites {
        .compared(UnsharedWrites(count: count, unverified: unverified, sharedRevision: shared, lastRevision: 100))
    }

    private func choice(
        _ sightings: [PeerSighting]..., gone: String = "", own: [String: MeasuredWrites] = [:],
        change: (inout Run) -> Void = { _ in }
    ) -> String {
        let plan = measured(sightings.flatMap(\.self), gone: gone, own: own, change: change).plan
        guard plan.unchosenLoss.isEmpty else { return "asks" }
        switch plan.choice {
        case .join(let group, let former): return "join \(group.names.joined()) -\(former.map(\.name).joined())"
        case .found(let fromDisk): return fromDisk ? "disk" : "storage"
        case .refuse(.silent(let names)): return "silent \(names.joined())"
        case .refuse(let refusal): return String("\(refusal)".prefix(while: \.isLetter))
        case let other: return String("\(other)".prefix(while: \.isLetter))
        }
    }

    @Test("A serving majority goes first, and keeps serving")
    func majority() {
        #expect(choice(Self.seen("abc")) == "nothing")
        #expect(choice(Self.seen("abc")) { $0.sightings[1].alarms = ["NOSPACE"] } == "alarm")
        #expect(choice(Self.seen("abc")) { $0.disk.isDeleted = true } == "join abc -a")
        #expect(choice(Self.seen("a", of: "a")) { $0.disk.isDeleted = true } == "onlyInMemory")
        #expect(choice(Self.seen("bc")) == "start")
        #expect(choice(Self.seen("bc")) { $0.hasFailedToStart = true } == "join bc -a")
        #expect(choice(Self.seen("bc")) { $0.disk.isWhole = false } == "join bc -a")
        #expect(choice(Self.seen("bc")) { $0.disk.members = Self.members("a") } == "join bc -a")
        #expect(choice(Self.seen("bc", nil)) == "untrusted")
        #expect(choice(Self.seen("bcd", of: "abcde")) == "start")
        #expect(choice(Self.seen("bcd", of: "abcde")) { $0.disk = .init() } == "silentBeside")
        #expect(choice(Self.seen("bc"), gone: "bc") { $0.disk = .init() } == "join bc -a")
        let apart = Self.seen("e", 1_000_000_090, of: "e", in: Self.new)
        #expect(choice(Self.seen("bcd", of: "abcde"), apart) { $0.disk = .init() } == "join bcd -ea")
        // A member that has started empty keeps the ID of the cluster, and etcd adds no member while it is listed.
        func beside(_ other: [PeerSighting]) -> String {
            choice(Self.seen("bcd", of: "abcde"), other) { $0.disk = .init() }
        }
        #expect(beside(Self.seen("e", 1, of: "e")) == "join bcd -ea")
        #expect(beside(Self.seen("e", 1, of: "ae", serves: false)) == "join bcd -ea")
        #expect(beside(Self.seen("e", 1, of: "abcde", serves: false)) == "join bcd -a")
        #expect(choice(Self.seen("bc")) { $0.storageProblem = "down" } == "start")
        #expect(choice(Self.seen("bc", of: "bcd"), gone: "d") { $0.disk = .init() } == "join bc -d")
        #expect(choice(Self.seen("bc", of: "Abc"), Self.seen("A", of: "Abc", serves: false)) == "promote")
        #expect(choice(Self.seen("bc", of: "Abc")) == "join bc -a")
        #expect(choice(Self.seen("abc")) { $0.outvoted = ["a"] } == "join abc -a")
        #expect(choice(Self.seen("abc")) { $0.outvoted = ["b"] } == "wrongMembers")
        #expect(choice(Self.seen("bc")) { $0.isDisputed = true } == "disputed")
        #expect(choice(Self.seen("ab")) { $0.wishes.replaces = true } == "needed")
        #expect(choice(Self.seen("abc")) { $0.own = EtcdMember(name: "a", peerURLs: ["http://x:2380"]) } == "nameInUse")
    }

    @Test(
        "Beside a silent voter, only a newer etcd adds a member, and only with a majority of the larger cluster",
        arguments: [
            ("3.4.45", false), ("3.5.29", false), ("3.5.30", true), ("3.6.10", false), ("3.6.11", true),
            ("3.7.0", true), ("", false),
        ])
    func besideSilentVoter(version: String, adds: Bool) {
        func replace(_ run: inout Run) {
            run.wishes.replaces = true
            for index in run.sightings.indices { run.sightings[index].version = EtcdVersion(version) }
        }
        #expect(choice(Self.seen("bcd", of: "abcde"), change: replace) == (adds ? "join bcd -a" : "silentBeside"))
        #expect(choice(Self.seen("abc", of: "abcd"), change: replace) == "silentBeside")
        #expect(choice(Self.seen("bc", of: "bcd"), change: replace) == "silentBeside")
    }

    @Test("A member is the one with the ID of its data, whatever its address and its name are")
    func identity() {
        #expect(choice(Self.seen("abc")) { $0.own.peerURLs = ["http://x:2380"] } == "nothing")
        #expect(choice(Self.seen("bc")) { $0.own.peerURLs = ["http://x:2380"] } == "start")
        #expect(choice(Self.seen("abc")) { $0.wishes.isMoving = true } == "start")
        #expect(choice(Self.seen("ab")) { $0.wishes.isMoving = true } == "needed")
        #expect(choice { $0.wishes.gone = ["62", "63"] } == "disk")
        let twins = choice(Self.seen("bcd", of: "abcde"), gone: "") {
            $0.disk = .init()
            for index in $0.sightings.indices { $0.sightings[index].members[4].name = "a" }
        }
        #expect(twins == "silentBeside")
    }

    @Test("Without a majority, the newest data counts, and silence is not death")
    func noMajority() {
        #expect(choice(gone: "b") == "silent c")
        #expect(choice(Self.seen("a", of: "a", serves: false)) { $0.disk.members = Self.members("a") } == "start")
        #expect(choice(gone: "bc") == "disk")
        #expect(choice(Self.seen("b", 1, serves: false), gone: "c") { $0.stored?.revision = 5000 } == "storage")
        #expect(choice(gone: "bc") { $0.stored?.revision = 101 } == "storage")
        #expect(choice(gone: "bc") { ($0.disk.revision, $0.disk.pending) = (88, 2) } == "disk")
        #expect(choice(gone: "bc") { $0.outvoted = ["a"] } == "asks")
        #expect(choice(gone: "bc") { ($0.outvoted, $0.wishes.replaces) = (["a"], true) } == "storage")
        #expect(choice { $0.disk = .init() } == "silent bc")
        #expect(
            choice(gone: "bc") { ($0.disk, $0.own) = (.init(), EtcdMember(name: "a", peerURLs: ["http://x:2380"])) }
                == "silent a")
        #expect(choice(gone: "bc") { ($0.disk, $0.stored) = (.init(), nil) } == "noData")
        #expect(choice(gone: "bc") { $0.storageProblem = "down" } == "unreadStorage")
        #expect(choice(gone: "bc") { $0.stored?.cluster = 8 } == "otherStorage")
        #expect(choice(Self.seen("b", 120, serves: false), gone: "bc") == "start")
        #expect(choice(Self.seen("b", 120, serves: false), gone: "bc") { $0.hasFailedToStart = true } == "newerPeer")
        #expect(choice(Self.seen("b", nil, serves: false), gone: "bc") { $0.disk = .init() } == "newerPeer")
        #expect(choice(Self.seen("ab", serves: false), gone: "bc") == "noLeader")
        #expect(choice([PeerSighting(member: Self.members("b")[0], distrust: "expired")], gone: "c") == "untrusted")
    }

    @Test("An erased disk on which etcd has started founds no empty cluster")
    func blankDisk() {
        func blank(_ facts: inout Run) { (facts.disk.revision, facts.stored) = (1, nil) }
        #expect(choice(change: blank) == "noData")
        #expect(choice(gone: "bc", change: blank) == "noData")
        #expect(choice(Self.seen("de", of: "ade"), change: blank) == "join de -a")
        #expect(choice(gone: "bc") { $0.disk.revision = 1 } == "storage")
        #expect(choice(gone: "bc") { ($0.disk.revision, $0.disk.pending, $0.stored) = (1, 3, nil) } == "disk")
    }

    @Test("A node that returns joins the new cluster, if its disk and its former cluster have no writes of their own")
    func returning() {
        let successor = Self.seen("b", 1_000_000_100, of: "b", in: Self.new)
        #expect(choice(successor, gone: "bc") == "join b -")
        #expect(choice(successor, Self.seen("ac")) { $0.recorded = Self.new } == "join b -")
        #expect(choice(successor, own: ["disk": Self.writes(0, unverified: 3)]) == "join b -")
        #expect(choice(successor, own: ["disk": Self.writes(1)]) == "twoHistories")
        #expect(
            choice(Self.seen("b", 2_000_000_100, of: "b", in: Self.successor(of: Self.new))) {
                $0.history.insert(Self.new)
            } == "join b -")
        #expect(choice(gone: "bc") { $0.successors = [.init(cluster: Self.new, member: "b")] } == "silentSuccessor")
        #expect(choice(gone: "bc") { $0.stored = .init(cluster: Self.new, revision: 1_000_000_100) } == "storage")
    }

    @Test("Neither the ID, the revision, descent nor the backups choose between two histories")
    func twoHistories() {
        let (successor, forced) = (Self.seen("c", 1_000_000_060, of: "c", in: Self.new), Self.seen("b", 900, of: "b"))
        let both = ["ab": Self.writes(55), "c": Self.writes(2)]
        func follow(_ facts: inout Run) {
            (facts.recorded, facts.stored) = (Self.new, .init(cluster: Self.new, revision: 1_000_000_060))
        }
        #expect(choice(Self.seen("ab"), successor, own: both, change: follow) == "twoHistories")
        #expect(choice(Self.seen("ab"), successor, change: follow) == "nothing")
        #expect(choice(Self.seen("ab"), successor, own: ["ab": .failed(""), "c": .failed("")]) == "twoHistories")
        #expect(choice(Self.seen("ab"), own: ["storage": Self.writes(2)], change: follow) == "twoHistories")
        #expect(choice(Self.seen("ab"), successor, own: both) { $0.abandoned = [Self.new] } == "nothing")
        #expect(choice(Self.seen("ab"), successor, own: both) { $0.wishes.join = "http://c:2379" } == "join c -")
        #expect(choice(forced, own: ["disk": Self.writes(5)]) == "twoHistories")
        #expect(choice(forced, own: ["disk": Self.writes(5)]) { $0.wishes.replaces = true } == "join b -")
        #expect(choice(forced, gone: "bc", own: ["disk": Self.writes(5)]) { $0.wishes.keeps = true } == "disk")
        #expect(choice(Self.seen("bc", 900), own: ["disk": Self.writes(5)]) == "twoHistories")

        let fork = ["disk": Self.writes(57), "storage": Self.writes(2)]
        #expect(choice(gone: "bc", change: follow) == "disk")
        #expect(choice(gone: "bc", own: fork, change: follow) == "twoHistories")
        #expect(choice(gone: "bc", own: fork) { $0.wishes.keeps = true } == "disk")
        #expect(choice(gone: "bc", own: fork) { $0.wishes.replaces = true } == "storage")
    }

    @Test("A loss that no option has chosen needs a person's own yes")
    func approval() {
        let successor = Self.seen("b", 1_000_000_100, of: "b", in: Self.new)
        #expect(choice(Self.seen("abc"), own: ["disk": Self.writes(1)]) { $0.outvoted = ["a"] } == "asks")
        #expect(choice(successor, own: ["disk": Self.writes(1)]) { $0.abandoned = [Self.old] } == "asks")
        #expect(
            choice(Self.seen("bc"), own: ["disk": Self.writes(1, after: 0)]) { $0.disk.members = Self.members("a") }
                == "asks")
    }

    @Test("All that can be tried comes before the first step that cannot be taken back")
    func steps() {
        func steps(_ run: Run) -> String {
            run.plan.steps.map { "\($0)".prefix(while: \.isLetter) }.joined(separator: " ")
        }
        let joining = "addLearner setAside start promote"
        #expect(
            steps(measured(Self.seen("bc")) { $0.hasFailedToStart = true })
                == "stop writeFiles tryEtcd remove \(joining)")
        #expect(steps(measured(Self.seen("abc")) { $0.wishes.replaces = true }) == "remove stop writeFiles \(joining)")
        #expect(
            steps(
                measured(Self.seen("a", 1_000_000_090, of: "a", in: Self.new) + Self.seen("bc")) {
                    $0.disk = .init(identity: RaftIdentity(member: 97, cluster: Self.new), members: Self.members("a"))
                }) == "stop confirmLoss writeFiles storeChoice remove \(joining)")
        #expect(
            steps(measured([], gone: "bc")) == "stop awaitTurn writeFiles tryEtcd build awaitTurn claim setAside start")

        func tight(_ facts: inout Run) {
            facts.room = .init(free: .mebibytes(300), overhead: .mebibytes(200))
            (facts.disk.byteCount, facts.hasFailedToStart) = (101 << 20, true)
            for index in facts.sightings.indices { facts.sightings[index].databaseSize = 101 << 20 }
        }
        #expect(choice(Self.seen("bc"), change: tight) == "noRoom" && choice(gone: "bc", change: tight) == "noRoom")
        #expect(choice(Self.seen("bc", of: "abcD")) { $0.disk = .init() } == "otherLearners")
    }

    @Test("Of two founders that see each other go silent, one gives way")
    func turn() {
        func turn(of name: String, before: [PeerSighting], now: [PeerSighting]) -> String {
            var planned = Self.facts(before)
            planned.own = Self.members(name)[0]
            var later = planned
            later.sightings = now
            return String("\(FoundingTurn(planned: planned, now: later))".prefix(while: \.isLetter))
        }
        let both = Self.seen("ab", of: "abcde", serves: false)
        #expect(turn(of: "a", before: both, now: [both[1]]) == "go")
        #expect(turn(of: "a", before: both, now: []) == "wait" && turn(of: "b", before: both, now: []) == "giveWay")
        #expect(turn(of: "a", before: both, now: Self.seen("b", of: "b", in: Self.new)) == "changed")
        #expect(turn(of: "a", before: [], now: Self.seen("c", 101, serves: false)) == "changed")
        #expect(turn(of: "a", before: [], now: Self.seen("c", 1, serves: false)) == "go")
    }

    @Test("An erased node that starts with its first flags joins the cluster of a second recovery")
    func twoRecoveries() {
        let newest = Self.successor(of: Self.new)
        let found = choice(Self.seen("b", 2_000_000_100, of: "b", in: newest), Self.seen("a", 1, serves: false)) {
            ($0.stored, $0.disk.revision) = (nil, 1)
            ($0.history, $0.recorded, $0.left) = ([newest], newest, [Self.old, Self.new])
        }
        #expect(found == "join b -")
    }

    @Test("A member that has started empty serves, but is not the cluster")
    func empty() {
        let empty = Self.seen("a", 1, of: "a")
        func blind(_ facts: inout Run) {
            (facts.stored, facts.disk.revision, facts.disk.members) = (nil, nil, Self.members("a"))
        }
        #expect(choice(empty, Self.seen("bc"), change: blind) == "join bc -a")
        #expect(choice(empty, Self.seen("b", serves: false), change: blind) == "otherCluster")
        #expect(choice(Self.seen("a", 200, of: "a"), Self.seen("bc"), change: blind) == "twoHistories")
        #expect(choice(empty, gone: "bc") == "twoHistories")
        #expect(choice(empty, change: blind) == "otherCluster")
        #expect(choice(empty, gone: "bc") { $0.wishes.replaces = true } == "storage")
        #expect(choice(Self.seen("b", 1, of: "b"), gone: "c") { $0.stored = nil } == "twoHistories")
        #expect(choice(Self.seen("b", 1, of: "b"), gone: "bc") == "disk")
        #expect(choice(Self.seen("bc", 1)) { $0.stored = nil } == "twoHistories")
        #expect(choice(Self.seen("x", 900, of: "x", in: 8)) == "otherCluster")
        #expect(choice(Self.seen("x", 900, of: "x", in: 8)) { $0.wishes.join = "http://x:2379" } == "join x -")
    }

    private static func standbys(at revision: Int64) -> [StandbyCopy] {
        var (cluster, migration) = (EtcdCluster(), EtcdMigration())
        (cluster.metadata.name, cluster.status.clusterID) = ("prod", old.text)
        (migration.spec.sourceRef.name, migration.spec.destinationRef.name) = ("prod", "spare")
        (migration.status.phase, migration.status.sourceClusterID) = (.replaying, old.text)
        migration.status.applied = revision
        return StandbyCopy.all(of: cluster, among: [migration])
    }

    @Test("Writes while the user answers stop a new cluster, but no cure in a serving one")
    func review() {
        func refusal(_ sightings: [PeerSighting]) -> NodeRefusal? {
            let planned = Self.facts(sightings)
            var now = planned
            now.disk.revision = 101
            return PlanReview(of: planned, NodeWishes(gone: ["b", "c"])).refusal(now: now)
        }
        var full = Self.seen("abc")
        full[0].alarms = ["NOSPACE"]
        #expect(NodeChoice(Self.facts(full), NodeWishes()) == .refuse(.alarm("NOSPACE")))
        #expect(refusal(full) == nil)
        #expect(refusal(Self.seen("a", serves: false)) == .changedSincePlan)
    }

    @Test("A new cluster drops the writes of a standby only if a person has given it up")
    func standby() {
        func unchosen(at revision: Int64, _ sightings: [PeerSighting] = [], change: (inout Run) -> Void = { _ in })
            -> Int
        {
            let run = measured(sightings, gone: "bc") {
                $0.facts.standbys = Self.standbys(at: revision)
                change(&$0)
            }
            return run.plan.unchosenStandbys.count
        }
        #expect(unchosen(at: 100) == 0 && unchosen(at: 101) == 1)
        #expect(unchosen(at: 101) { $0.wishes.gone.append("spare") } == 0)
        #expect(unchosen(at: 91) { $0.facts.disk = .init() } == 1)
        #expect(unchosen(at: 101, Self.seen("bc")) == 0)
    }

    @Test("restore member sees a serving majority and other writes, but not the members that were restored like it")
    func restoreMember() {
        func harm(
            _ sightings: [PeerSighting], _ disk: NodeFacts.Disk = .init(), own: MeasuredWrites? = nil,
            standby: Int64? = nil, logReach: Int64? = nil, replacesInstallation: Bool = false
        ) -> [Bool] {
            var facts = NodeFacts(own: Self.members("a")[0], stored: .init(cluster: Self.old, revision: 90))
            (facts.sightings, facts.disk, facts.history) = (sightings, disk, [Self.old])
            facts.comparisons[RestoreQuestions.pair] = own
            facts.standbys = standby.map(Self.standbys) ?? []
            var order = RestoreQuestions.Order(restored: Self.new)
            order.replacesInstallation = replacesInstallation
            let found = RestoreQuestions(facts, order, logReach: logReach)
            return [found.split != nil, !found.losers.isEmpty]
        }
        #expect(harm(Self.seen("bc", 90)) == [true, false])
        #expect(harm(Self.members("bc").map { PeerSighting(member: $0, distrust: "unknown CA") }) == [true, false])
        #expect(harm(Self.seen("bc", 1_000_000_090, in: Self.new)) == [false, false])
        #expect(harm(Self.seen("b", serves: false)) == [false, true])
        #expect(harm(Self.seen("b", 80, serves: false)) == [false, false])
        #expect(harm(Self.seen("b", nil, serves: false)) == [false, true])
        #expect(harm(Self.seen("b", 80, in: 8, serves: false)) == [false, true])
        #expect(harm([], standby: 90) == [false, false] && harm([], standby: 91) == [false, true])
        #expect(harm([], logReach: 90) == [false, false] && harm([], logReach: 91) == [false, true])

        let identity = RaftIdentity(member: 97, cluster: Self.old)
        let (behind, logged) = (
            NodeFacts.Disk(identity: identity, revision: 60),
            NodeFacts.Disk(identity: identity, revision: 90, pending: 1)
        )
        #expect(harm([], logged) == [false, true] && harm([], logged, own: Self.writes(0)) == [false, false])
        #expect(harm([], behind) == [false, false] && harm([], behind, own: Self.writes(10)) == [false, true])
        let fresh = MeasuredWrites.compared(UnsharedWrites(count: 59, lastRevision: 60))
        #expect(harm([], behind, own: fresh) == [false, true])
        #expect(harm([], behind, own: fresh, replacesInstallation: true) == [false, false])
        #expect(harm([], behind, own: Self.writes(10), replacesInstallation: true) == [false, true])
        var unstarted = NodeFacts.Disk(revision: 1_000_000_090)
        unstarted.isUnstarted = true
        #expect(harm([], unstarted) == [false, false])
    }
}

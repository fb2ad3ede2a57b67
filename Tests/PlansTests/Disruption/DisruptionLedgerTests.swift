import Model
import TestSupport
import Testing

@testable import Plans

/// Who gets a turn in the budget of disruption.
struct DisruptionLedgerTests {
    /// A ledger with the records of its clusters; the zone of a host is the first letter of its name.
    private struct Fleet {
        var limits: DisruptionLimits
        var ledger = DisruptionLedger()
        var stored: [String: ClusterDisruption] = [:]
        var now = Timestamp(secondsSinceEpoch: 1_000_000)

        /// A pass that asks for a turn; true if it gets one.
        @discardableResult
        mutating func ask(_ key: String, _ hosts: [String], stores: Bool = true) -> Bool {
            now = now + .seconds(1)
            ledger.note(stored: stored[key], of: key, at: now)
            let request = ClusterDisruption(
                "m", for: hosts.count > 1 ? .placement : .version, hosts: hosts,
                zones: hosts.map { String($0.prefix(1)) }, at: stored[key]?.requestTime ?? now)
            let answer = ledger.ask(request, for: key, within: limits, at: now)
            if stores { store(answer, key) }
            return answer.state == .active
        }

        mutating func store(_ turn: ClusterDisruption?, _ key: String) {
            stored[key] = turn
            ledger.note(written: turn, of: key, at: now)
        }

        mutating func restart() {
            ledger = DisruptionLedger()
            for (key, turn) in stored { ledger.note(stored: turn, of: key, at: now) }
        }

        /// Lets a cluster ask, and returns the state that it stores.
        mutating func state(_ key: String, _ hosts: String...) -> ClusterDisruption.State {
            ask(key, hosts) ? .active : .waiting
        }

        var due: [String] { ledger.due(within: limits, at: now) }
        var findings: [Finding] { ledger.findings(within: limits, at: now) }
    }

    @Test("A request waits for the smallest full part of the fleet, and its message names no other cluster")
    func limits() {
        var fleet = Fleet(limits: DisruptionLimits(perHost: 1, perZone: 2, total: 3))
        let requests = [["a1"], ["a1"], ["a2", "b1"], ["a3"], ["b1"], [], ["c1"]]
        for (number, hosts) in requests.enumerated() { fleet.ask("secret/\(number)", hosts) }
        let messages = requests.indices.map { fleet.stored["secret/\($0)"]?.message ?? "missing" }
        let places = messages.map { $0.firstMatch(of: /at once (.*),/).map { String($0.1) } ?? $0 }
        #expect(places == ["", "on machine a1", "", "in zone a", "on machine b1", "", "in the fleet"])
        #expect(!messages.contains { $0.contains("secret") })
        #expect(fleet.stored.values.count { $0.state == .active } == 3)
    }

    @Test("A turn counts from its grant until a record without it is stored, also after a restart")
    func storage() {
        var fleet = Fleet(limits: DisruptionLimits(perHost: 1))
        fleet.ask("x", ["a1"], stores: false)
        // A user edits the record while the pass is under way.
        fleet.ledger.note(written: nil, of: "x", at: fleet.now)
        #expect(fleet.state("y", "a1") == .waiting)
        // The next pass finds that the turn was not stored.
        fleet.ledger.note(stored: nil, of: "x", at: fleet.now)
        #expect(fleet.state("y", "a1") == .active)
        fleet.restart()
        #expect(fleet.state("x", "a1") == .waiting)
        fleet.ask("y", ["a2"], stores: false)
        #expect([fleet.state("x", "a1"), fleet.state("z", "a2")] == [.waiting, .waiting])
        fleet.ask("y", ["a2"])
        #expect(fleet.due == ["x"])
    }

    @Test("The oldest request comes first, unless its cluster has stopped asking")
    func order() {
        var fleet = Fleet(limits: DisruptionLimits(perHost: nil, total: 1))
        for key in ["z", "y", "x"] { fleet.ask(key, ["a1"]) }
        // A change that has begun keeps its place for its next member.
        #expect(fleet.state("z", "b1") == .active)
        fleet.store(nil, "z")
        #expect(fleet.due == ["y"])
        #expect(fleet.state("x", "a1") == .waiting)
        fleet.now = fleet.now + DisruptionLedger.patience
        #expect(fleet.state("x", "a1") == .active)
    }

    @Test("A move keeps its free host from younger requests, but not while it waits for a stuck turn")
    func move() throws {
        var fleet = Fleet(limits: DisruptionLimits(perHost: 1))
        fleet.limits.stuckAfter = .seconds(60)
        fleet.ask("shop/slow", ["a1"])
        fleet.ask("idle", ["c1"])
        #expect([fleet.state("move", "a1", "b1"), fleet.state("young", "b1")] == [.waiting, .waiting])
        #expect(fleet.findings.isEmpty)
        fleet.now = fleet.now + .seconds(60)
        #expect([fleet.state("move", "a1", "b1"), fleet.state("young", "b1")] == [.waiting, .active])
        let finding = try #require(fleet.findings.first)
        #expect(fleet.findings.count == 1 && finding.code == .disruptionStuck)
        #expect(finding.message.contains("shop/slow") && finding.message.hasSuffix("1 cluster waits"))
        #expect(finding.remedy.contains("lodestone describe ec slow -n shop"))
    }

    @Test("In any order of passes, with lost writes and restarts, no limit is exceeded and all changes end")
    func anyOrder() {
        var random = SeededRandom(seed: TestSeed.of("disruption"))
        let hosts = ["a1", "a2", "b1", "b2", "c1"]
        var fleet = Fleet(limits: DisruptionLimits(perHost: 1, perZone: 1, total: 2))
        var work: [[[String]]] = (0..<20).map { _ in
            (0..<3).map { _ in Array(hosts.shuffled(using: &random).prefix(Int.random(in: 1...2, using: &random))) }
        }
        var isExceeded = false
        for _ in 0..<20_000 {
            guard let index = work.indices.filter({ !work[$0].isEmpty }).randomElement(using: &random) else { break }
            let (key, dice) = ("\(index)", Int.random(in: 0..<100, using: &random))
            if dice < 3 { fleet.restart() }
            let isDone = fleet.stored[key]?.state == .active
            if let next = work[index].dropFirst(isDone ? 1 : 0).first {
                fleet.ask(key, next, stores: dice < 85)
            } else if dice < 85 {
                fleet.ledger.note(stored: fleet.stored[key], of: key, at: fleet.now)
                fleet.store(nil, key)
            }
            if isDone, dice < 85 { work[index].removeFirst() }
            let use = DisruptionUse(fleet.stored.values.filter { $0.state == .active })
            if use.counts.contains(where: { $0.value > fleet.limits[$0.key] ?? 0 }) { isExceeded = true }
        }
        #expect(!isExceeded)
        #expect(work.joined().isEmpty && fleet.stored.isEmpty)
    }
}

import Inspectors
import Model
import TestSupport
import Testing

@testable import Plans

@Suite struct LocalChoiceSimulationTests {
    @Test func defaultsDropNoWrite() async { await Simulation<LocalChoiceScenario>.check(lives: 1_000, long: 50_000) }

    @Test("Without one of the facts, the simulation complains", arguments: LocalChoiceScenario.Fact.allCases)
    func facts(withheld: LocalChoiceScenario.Fact) {
        let complains = (0..<2_000).contains { number in
            let life = Life(seed: TestSeed.of("life \(number) without \(withheld)"))
            var scenario = LocalChoiceScenario(life, without: withheld)
            scenario.live()
            return life.violation?.invariant == .personChooses
        }
        #expect(complains)
    }
}

/// The history of a Local cluster forks, a majority loses its data, and a script runs `lodestone recover --yes`.
struct LocalChoiceScenario: Scenario {
    enum Fact: CaseIterable { case sharedWrites, terms, wentBack, standby }

    private struct Member {
        let name: String
        var keys = Keyspace()
        var term: UInt64 = 2
        var follows = true
    }

    static let expected = [
        "a member is taken", "the backup is taken", "two histories", "a standby is newer", "a leader is isolated",
        "older disks return", "a compaction hides an answer",
    ]

    private let life: Life
    private let withheld: Fact?
    private var members: [Member]
    private var keys = Keyspace()
    private var term: UInt64 = 2
    private var acknowledged: Set<Int> = []
    private var stored: Keyspace?
    private var standby: Keyspace?
    /// The recorder and a migration end at another history.
    private var hasOlderDisks = false
    private var isLossNoticed = false

    static func live(_ life: Life) {
        var scenario = LocalChoiceScenario(life, without: nil)
        scenario.live()
    }

    init(_ life: Life, without withheld: Fact?) {
        (self.life, self.withheld) = (life, withheld)
        members = (0..<life.either(3, 5, 5)).map { Member(name: "m-\($0)") }
    }

    mutating func live() {
        let hasStandby = life.chance(30)
        for _ in 1...life.draw(2...5) {
            let earlier = keys
            write()
            if !hasOlderDisks, life.chance(60) { stored = keys }
            if !hasOlderDisks, hasStandby, life.chance(70) { standby = keys }
            if life.chance(10) { setDisksBack(to: earlier) } else if life.chance(50) { isolateOne() }
        }
        for _ in 0..<members.count / 2 + life.either(1, 1, 2) { members.remove(at: life.draw(0...members.count - 1)) }
        recover()
    }

    private mutating func write() {
        for _ in 1...life.draw(1...4) { acknowledged.insert(Self.append(to: &keys, life)) }
        for index in members.indices where members[index].follows {
            (members[index].keys, members[index].term) = (keys, term)
        }
    }

    private static func append(to keys: inout Keyspace, _ life: Life) -> Int {
        let number = life.serialNumber()
        keys.writes.append(number)
        keys.revision += 1
        return number
    }

    /// A leader that is cut off adds requests to its log, which no majority confirms.
    private mutating func isolateOne() {
        let following = members.indices.filter { members[$0].follows }
        guard (following.count - 1) * 2 > members.count, let index = life.pick(following) else { return }
        members[index].follows = false
        guard life.chance(50) else { return }
        life.count("a leader is isolated", "\(members[index].name) is isolated at revision \(keys.revision)")
        for _ in 1...life.draw(1...6) { _ = Self.append(to: &members[index].keys, life) }
        term += 1
    }

    private mutating func setDisksBack(to earlier: Keyspace) {
        life.count("older disks return", "the disks go back to revision \(earlier.revision)")
        (keys, hasOlderDisks, standby) = (earlier, true, nil)
        isLossNoticed = isLossNoticed || life.chance(50)
        for index in members.indices { members[index] = Member(name: members[index].name, keys: keys, term: term) }
    }

    // MARK: The recovery

    private func recover() {
        var copies = members.map { (name: $0.name, keys: $0.keys) }
        if let stored { copies.append(("backup", stored)) }
        let (evidence, isExact) = survey(Dictionary(uniqueKeysWithValues: copies.map { ($0.name, $0.keys) }))
        guard let choice = evidence.choices.first, let kept = copies.first(where: { $0.name == choice.name })?.keys
        else { return }
        guard choice.lacksWritesOf.isEmpty else {
            let whole = copies.first { one in copies.allSatisfy { one.keys.continues($0.keys) } }
            life.count("two histories", "\(choice.name) lacks writes of \(choice.lacksWritesOf)")
            return life.require(whole == nil || !isExact, .converges, "\(whole?.name ?? "") has all writes")
        }
        if let standby {
            let seen = withheld == .standby ? [] : StandbyCopy.following(ClusterID(7), upTo: standby.revision)
            if seen.contains(where: { $0.ownWrites(beside: choice.revision, kinship: .sameHistory).mayExist }) {
                return life.count("a standby is newer")
            }
            // The writes of a standby cannot be compared, so the requests of an isolated leader can hide them.
            if acknowledged.isSuperset(of: kept.writes) { copies.append(("the standby", standby)) }
        }
        life.count(choice.isBackup ? "the backup is taken" : "a member is taken")
        for copy in copies {
            let dropped = acknowledged.intersection(copy.keys.writes).subtracting(kept.writes)
            life.require(
                dropped.isEmpty, .personChooses,
                "--yes takes \(choice.name), and drops \(dropped.count) writes of \(copy.name)"
            )
        }
    }

    /// Also returns whether each question has got its answer.
    private func survey(_ copies: [String: Keyspace]) -> (RecoveryEvidence, isExact: Bool) {
        var evidence = RecoveryEvidence()
        evidence.survivors = members.map { member in
            let data = SurvivingData(
                term: withheld == .terms ? 2 : member.term, index: UInt64(member.keys.revision),
                revision: member.keys.revision, keys: 1, hashKV: Int64(member.keys.writes.last ?? 0))
            return RecoveryEvidence.Survivor(name: member.name, data: data)
        }
        evidence.backup = stored.map { RecoveryEvidence.StoredBackup(name: "backup", revision: 1, logged: $0.revision) }
        evidence.wentBack = isLossNoticed && withheld != .wentBack
        for question in evidence.questions where withheld != .sharedWrites {
            guard let source = copies[question.source ?? "backup"], let survivor = copies[question.survivor] else {
                continue
            }
            let isShared = source.continues(survivor) || survivor.continues(source)
            // A compaction can hide a fork that no other fact shows, which is a limit of the design.
            let terms = Set(members.filter { [question.source, question.survivor].contains($0.name) }.map(\.term))
            let hasOtherSign = question.source == nil ? isLossNoticed : terms.count > 1
            if isShared || hasOtherSign, life.chance(25) {
                life.count("a compaction hides an answer")
            } else {
                evidence.isShared[question] = isShared
            }
        }
        return (evidence, evidence.isShared.count == evidence.questions.count)
    }
}

import Diagnosis
import Etcd
import Inspectors
import Model
import TestSupport
import Testing

@Suite struct MemberRestoreSimulationTests {
    @Test func restoresDropNoWrite() async { await Simulation<MemberRestoreScenario>.check(lives: 400, long: 20_000) }

    @Test("Without one of the facts, the simulation complains", arguments: MemberRestoreScenario.Fact.allCases)
    func facts(withheld: MemberRestoreScenario.Fact) {
        let complains = (0..<2_000).contains { number in
            let life = Life(seed: TestSeed.of("life \(number) without \(withheld)"))
            MemberRestoreScenario(life, without: withheld).live()
            return life.violation?.invariant == (withheld == .majority ? .oneFounder : .personChooses)
        }
        #expect(complains)
    }
}

/// After some faults, a person runs `lodestone restore member` for the latest state on each node, without `--force`.
final class MemberRestoreScenario: Scenario {
    enum Fact: CaseIterable { case comparison, peers, majority, standby }

    private enum Fault: CaseIterable { case stopped, erased, partition, forced, startedEmpty, recovered }

    static let expected = [
        "restored", "a majority serves", "refused for disk", "refused for peer", "refused for standby",
    ]

    private let life: Life
    private let site: NodeSite
    private let withheld: Fact?
    private var standby: NodeData?

    static func live(_ life: Life) { MemberRestoreScenario(life, without: nil).live() }

    init(_ life: Life, without withheld: Fact?) {
        (self.life, self.withheld) = (life, withheld)
        site = NodeSite(life, size: life.either(1, 3, 3, 5), hasStorage: true)
    }

    func live() {
        site.write(percent: 100)
        site.record()
        for _ in 1...life.draw(1...4) {
            if life.chance(60), let node = life.pick(site.nodes) { strike(life.pick(Fault.allCases) ?? .stopped, node) }
            site.write(percent: 80)
            if life.chance(60) { site.record() }
        }
        // A migration follows only the history that the record follows.
        if life.chance(40), let state = site.newestState(knowing: []) {
            standby = site.nodes.compactMap(\.data).first {
                $0.cluster == state.cluster && state.writes(notIn: $0).isEmpty
            }
        }
        for node in site.nodes where life.chance(40) { strike(life.either(.stopped, .erased), node) }
        for node in site.nodes where !life.hasFailed {
            site.stop(node)
            restore(on: node)
        }
    }

    private func strike(_ fault: Fault, _ node: NodeSite.Node) {
        life.note("\(fault) at \(node.name)")
        switch fault {
        case .stopped: node.isRunning = false
        case .erased: (node.isRunning, node.data) = (false, nil)
        case .partition: node.side = 1
        case .forced: node.data?.change(life) { $0 = [site.entry(of: node)] }
        case .startedEmpty:
            node.data = NodeData(
                cluster: site.firstCluster, members: [site.entry(of: node)], log: [life.serialNumber()])
        case .recovered:
            node.data = node.data?.restored(as: node.member, life)
            node.id = node.data?.members[0].id ?? node.id
        }
        site.settle()
    }

    private func restore(on node: NodeSite.Node) {
        guard let state = site.newestState(knowing: []) else { return }
        let questions = RestoreQuestions(facts(on: node, beside: state), .init(restored: nil))
        if questions.split != nil { return life.count("a majority serves") }
        if let loser = questions.losers.first { return life.count("refused for \(caseName(of: loser))") }
        life.count("restored", "\(node.name) gets revision \(state.revision)")

        let reached = site.nodes.filter { $0.answers && $0.side == node.side }
        life.require(
            !reached.contains { $0.serves && $0.data?.cluster == state.cluster }, .oneFounder,
            "\(node.name) is restored beside a majority")
        var copies: [(name: String, data: NodeData)] = standby.map { [("the standby", $0)] } ?? []
        // A compaction can hide a fork from the comparison; the former data then stays beside the new one.
        if let disk = node.data, disk.compared(with: state).unverified == 0 { copies.append(("its disk", disk)) }
        // Only a peer's own node sees a fork or a source that has gone on, and does so before it replaces that data.
        for peer in reached {
            guard let data = peer.data, !RestoredCluster.isRestored(state.cluster, from: data.cluster) else { continue }
            if state.writes(notIn: data).isEmpty { copies.append((peer.name, data)) }
        }
        for (name, data) in copies {
            let dropped = data.writes(notIn: state).count
            life.require(dropped == 0, .personChooses, "the restore of \(node.name) drops \(dropped) writes of \(name)")
        }
        node.data = nil
    }

    private func facts(on node: NodeSite.Node, beside state: NodeData) -> NodeFacts {
        var facts = NodeFacts(own: node.member, stored: .init(cluster: state.cluster, revision: state.revision))
        (facts.disk, facts.history) = (site.disk(of: node), [state.cluster])
        facts.sightings = site.sightings(from: node).filter { withheld != ($0.serves ? .majority : .peers) }
        if let standby, withheld != .standby {
            facts.standbys = StandbyCopy.following(standby.cluster, upTo: standby.revision)
        }
        if RestoreQuestions(facts, .init(restored: nil)).needsComparison, withheld != .comparison, let disk = node.data
        {
            facts.comparisons[RestoreQuestions.pair] = .compared(disk.compared(with: state))
        }
        return facts
    }
}

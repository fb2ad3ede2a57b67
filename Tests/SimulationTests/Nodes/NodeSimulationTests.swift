import Etcd
import Model
import TestSupport
import Testing

@Suite struct NodeSimulationTests {
    @Test func repairsLoseNothingUnseen() async { await Simulation<NodeScenario>.check(lives: 300, long: 20_000) }

    @Test("Without one of the guards, the simulation complains", arguments: RepairModel.Guard.allCases)
    func guards(missing: RepairModel.Guard) {
        let wanted: Invariant =
            switch missing {
            case .room, .trial: .provenFirst
            case .secondLook: .oneFounder
            case .comparison, .confirmation, .endedLog, .controller, .review: .writesKept
            case .approval, .storedChoice: .personChooses
            }
        let complains = (0..<2_000).contains { number in
            let life = Life(seed: TestSeed.of("life \(number) without \(missing)"))
            NodeScenario(life, without: missing).live()
            return life.violation?.invariant == wanted
        }
        #expect(complains)
    }
}

/// One to five nodes have three bad nights in a row; each morning they must be one cluster again.
private struct NodeScenario: Scenario {
    private enum Fault: CaseIterable {
        case stopped, damaged, erased, off, majorityOff, partition, forced, startedEmpty, removed, cannotStart, fullDisk
    }

    static let expected = [
        "nothing", "start", "join", "promote", "found", "twoHistories", "unchosen loss", "silent",
        "silentSuccessor", "newerPeer", "noRoom", "killed", "two founders at once", "tryEtcd fails", "awaitTurn fails",
        "the disk is chosen", "the storage is chosen", "a cluster is chosen", "writes of a disk are dropped",
        "logGrows", "majorityAtController", "changedSincePlan",
    ]

    private let life: Life
    private let site: NodeSite
    private let promises: RepairPromises
    private let administrator: NodeAdministrator

    static func live(_ life: Life) { NodeScenario(life, without: nil).live() }

    init(_ life: Life, without missing: RepairModel.Guard?) {
        self.life = life
        site = NodeSite(life, size: life.either(1, 2, 3, 3, 3, 4, 5, 5), hasStorage: life.chance(75))
        promises = RepairPromises(site)
        administrator = NodeAdministrator(site, promises, without: missing)
    }

    func live() {
        for night in 1...3 where !life.hasFailed {
            site.write(percent: 100)
            site.controllerSide = 0
            site.record()
            (site.answersNodes, site.isBusy) = (life.chance(40), life.chance(50))
            life.note("night \(night)")
            if life.chance(30) { cutOff() }
            for _ in 1...life.draw(1...3) {
                strike(life.pick(Fault.allCases + [.partition, .majorityOff]) ?? .off)
                pass()
            }
            repairInTheDark()
            promises.endNight()
            guard repairByDay() else { return }
        }
    }

    /// A person on one node takes the silence of the others for their loss, although they may serve or return.
    private func cutOff() {
        guard let node = life.pick(site.nodes), site.nodes.count > 2 else { return }
        let isNetwork = life.chance(60)
        life.note("\(node.name) is left alone by \(isNetwork ? "the network" : "an outage")")
        node.side = 1
        for other in site.nodes where other !== node { other.isOn = isNetwork }
        site.settle()
        site.write(percent: 100)
        (administrator.isRash, administrator.isDisturbed) = (true, false)
        administrator.repair(node, distraction: !isNetwork || life.chance(25) ? distract : nil)
    }

    private func pass() {
        site.write(percent: 60)
        site.controllerSide = life.chance(50) ? life.either(0, 0, 1) : nil
        site.record()
    }

    /// While a person reads a plan, machines return for a while, or the network changes.
    private func distract() {
        life.note("the person thinks")
        let off = site.nodes.filter { !$0.isOn }
        if life.chance(60) {
            for node in off {
                node.isOn = true
                site.start(node)
            }
        }
        if life.chance(20) { strike(.partition) }
        pass()
        if life.chance(50) { for node in off { node.isOn = false } }
        site.settle()
        site.wait()
    }

    private func strike(_ fault: Fault) {
        guard let node = life.pick(site.nodes) else { return }
        life.note("\(fault) at \(node.name)")
        switch fault {
        case .stopped: node.isRunning = false
        case .damaged: (node.isRunning, node.isDamaged) = (false, node.data != nil)
        case .erased: (node.isRunning, node.data, node.isDamaged) = (false, nil, false)
        case .off: node.isOn = false
        case .majorityOff:
            for other in site.nodes.filter({ $0 !== node }).prefix((site.nodes.count + 1) / 2) { other.isOn = false }
        case .partition:
            node.side = 1
            for other in site.nodes where life.chance(20) { other.side = 1 }
        case .forced:
            node.data?.change(life) { $0 = [site.entry(of: node)] }
            site.start(node)
        case .startedEmpty:
            // The first node of kubeadm knows no other member.
            let first = site.nodes[0]
            (first.id, first.isDamaged) = (1, false)
            first.data = NodeData(
                cluster: site.firstCluster, members: [site.entry(of: first)], log: [life.serialNumber()])
            site.start(first)
        case .removed:
            guard node.companions.count > 2 else { return }
            site.change(node.companions.filter { $0 !== node }) {
                $0.change(life) { $0.removeAll { $0.id == node.id } }
            }
        case .cannotStart: (node.isRunning, node.cannotStart) = (false, true)
        case .fullDisk: (node.isRunning, node.isDamaged, node.lacksRoom) = (false, node.data != nil, true)
        }
        site.settle()
    }

    /// Tired persons act while the faults last.
    private func repairInTheDark() {
        (administrator.isRash, administrator.isDisturbed) = (life.chance(70), true)
        let stuck = site.nodes.filter { $0.answers && !$0.serves }
        if stuck.count > 1, life.chance(60), let first = life.pick(stuck),
            let second = life.pick(stuck.filter { $0 !== first })
        {
            administrator.repairAtOnce(first, second)
        }
        for _ in 0..<life.draw(0...4) {
            let broken = site.nodes.filter { $0.isOn && !$0.serves }
            if let node = life.pick(life.chance(80) ? broken : site.nodes) {
                administrator.repair(node, distraction: life.chance(30) ? distract : nil)
            }
            pass()
        }
    }

    /// The network is whole, and each machine is back or replaced; returns whether any data is left.
    private func repairByDay() -> Bool {
        life.note("morning")
        for node in site.nodes {
            node.side = 0
            guard !node.isOn else { continue }
            if life.chance(40) { (node.data, node.isDamaged) = (nil, false) }
            node.isOn = true
            site.start(node)
        }
        site.settle()
        administrator.isRash = false
        for round in 1...6 where !isWhole && !life.hasFailed {
            administrator.isDisturbed = round == 1
            let offset = life.draw(0...site.nodes.count - 1)
            for index in site.nodes.indices { administrator.repair(site.nodes[(index + offset) % site.nodes.count]) }
            if round == 1 { pass() }
        }
        let hasData = site.stored != nil || site.nodes.contains { !$0.isDamaged && $0.data?.writes.isEmpty == false }
        life.require(isWhole || !hasData, .converges, "the clusters are \(site.groups.map { $0.map(\.name) })")
        if isWhole { administrator.repair(site.nodes[0]) }
        return isWhole
    }

    private var isWhole: Bool {
        site.groups.count == 1 && site.nodes.allSatisfy { $0.serves && $0.data?.members.count == site.nodes.count }
    }
}

import Model
import Testing

@testable import Plans

@Suite struct QuietProbeSimulationTests {
    @Test func readersSeeWhatPassesWouldWrite() async { await Simulation<QuietScenario>.check(lives: 32, long: 2_500) }
}

/// Something happens to a cluster that rests in its probes; afterwards they must take over again.
private struct QuietScenario: Scenario {
    /// Only a probe notices the first five.
    private enum News: CaseIterable { case growth, slowness, election, alarm, lostRevisions, fault, edit, kill }

    static let expected = [
        SparedPasses.occurrence, "a probe has news", "a write ends the probes", "the spec is reached",
    ]

    let simulator: Simulator

    private var life: Life { simulator.life }

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 4))
        let size = life.either(1, 3, 3)
        if life.chance(40) {
            simulator.addImportedCluster("orders", size: size)
        } else {
            simulator.addCluster("orders") { ClusterScenario.configure(&$0, size: size, life) }
        }
        // Without metrics, a checkup runs again and again.
        simulator.main.edit { $0.spec.inspections.checkup.enabled = false }
        simulator.controller.inspections.loop.lateness = .zero
        QuietScenario(simulator: simulator).live()
    }

    private func live() {
        let user = User(simulator)
        simulator.settle()
        requireRest()
        guard let raft = simulator.main.raft, let home = life.pick(raft.connected) else { return }
        simulator.controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 10), lostWrites: life.either(0, 15))
        happen(News.allCases[life.index % News.allCases.count], to: home, in: raft, user)
        simulator.run(for: .seconds(25))
        user.relent()
        simulator.main.edit { $0.spec.hibernated = false }
        simulator.settle(with: user.help)
        requireRest()
    }

    /// A cluster at rest must not cost passes.
    private func requireRest() {
        var probes: Int { life.counts[SparedPasses.occurrence] ?? 0 }
        let wanted = probes + 3
        life.require(simulator.run(atMost: 100) { probes >= wanted }, .converges, "the probes do not take over")
    }

    private func happen(_ news: News, to home: Home, in raft: Raft, _ user: User) {
        life.note("FAULT \(news) at \(home.name)")
        let isLocal = simulator.main.record?.spec.provider == .local
        switch news {
        case .growth:
            stepThrough([1000, 1600, 1700, 1] as [Int64]) { mebibytes in
                raft.commit { $0.inUse = mebibytes << 20 }
                home.data?.fileSize = mebibytes << 20
            }
        case .slowness:
            let limit = InspectionThresholds().slowProbe
            stepThrough([limit, limit + .milliseconds(1), .milliseconds(1)]) { home.readTime = $0 }
        case .election:
            raft.leader = 0
            simulator.world.connect()
        case .alarm:
            let alarm = RaisedAlarm(kind: .noSpace, memberID: raft.leader)
            stepThrough([[alarm], []]) { alarms in raft.commit { $0.alarms = alarms } }
        case .lostRevisions:
            simulator.controller.mishaps = ControllerModel.Mishaps()
            stepThrough([100, -50] as [Int64]) { change in raft.commit { $0.keys.revision += change } }
            let history = simulator.main.record?.history
            life.require(history?.wentBack == true, .revisionsRise, "the first probe has not shown the loss")
            simulator.main.edit {
                $0.metadata.annotations[EtcdCluster.acceptedLoss] = "\(history?.highestRevision ?? 0)"
            }
        case .fault:
            simulator.faults.strike(
                in: raft, among: isLocal ? Faults.Kind.allCases.filter { $0 != .fullDatabase } : [.crash, .isolation])
        case .edit: user.make(isLocal ? life.either(.size, .flag, .pause, .hibernation, .encryption) : .pause)
        case .kill: simulator.controller.kill()
        }
    }

    /// Keeps each value long enough for a probe.
    private func stepThrough<Figure>(_ values: [Figure], _ set: (Figure) -> Void) {
        for value in values {
            set(value)
            simulator.run(for: .seconds(12))
        }
    }
}

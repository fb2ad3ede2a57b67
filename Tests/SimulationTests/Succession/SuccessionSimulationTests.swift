import Model
import Testing

@testable import Plans

@Suite struct SuccessionSimulationTests {
    @Test func successorsServeTheClientsOfTheirSource() async {
        await Simulation<SuccessionScenario>.check(lives: 24, long: 3_000)
    }
}

/// Another cluster takes the place of one that has clients on other machines, TLS or users.
///
/// The controller's machine has only a loopback address, so it is the one place where a successor must not run.
enum SuccessionScenario: Scenario {
    private enum Way: CaseIterable {
        case restore, restoreAfterDeletion, recovery, undeletion
    }

    /// Its lives have every mode of a cluster, so a stage that no pass reaches fails the run.
    static let expected =
        [
            "a successor is reached from afar", "a successor is reached", "an authority is passed on",
            "event SettingsInherited", "the password works", "the controller is killed",
        ] + ClusterMode.All.stages.map { ControllerModel.occurrence(of: $0) }

    static func live(_ life: Life) {
        let ways = Way.allCases
        let isOnNetwork = life.index / ways.count % 3 != 2
        let simulator = Simulator(life, hosts: isOnNetwork ? 5 : 1, isControllerOnLoopback: true)
        let source = simulator.addCluster("orders") { cluster in
            cluster.spec.size = isOnNetwork ? 3 : life.either(1, 3)
            cluster.spec.backup = .daily
            if life.chance(50) { cluster.spec.tls = .withOwnAuthority }
        }
        let user = User(simulator)
        if life.chance(60) { user.turnUsers(on: true) }
        simulator.settle()
        if life.index % 6 == 5 {
            for _ in 0..<2 {
                user.make(.hibernation)
                simulator.settle()
            }
        }
        if life.index % 6 == 4 { retireAndRelease(source, in: simulator) }
        guard let backup = user.awaitBackup(), let record = source.record else {
            return life.require(false, .converges, "the backup fails")
        }
        let password = simulator.store.password(of: record)
        if life.chance(40) {
            user.changePassword()
            simulator.settle()
        }
        let reach = source.reach
        life.require(reach.isFromOtherMachines == isOnNetwork, .reachable, "the source has other machines than planned")
        simulator.disturbRestores()
        switch ways[life.index % ways.count] {
        case .restore: restore(backup, in: simulator).requireReachable(like: reach)
        case .restoreAfterDeletion:
            delete(source, in: simulator)
            // The former passwords have ended with the record; only TLS opens the data without that of the backup.
            if let password, !isOnNetwork, record.spec.tls == nil {
                simulator.store.set(password: password, in: "\(source.name)-root")
            }
            restore(backup, in: simulator).requireReachable(like: reach, hasNewAuthority: true)
        case .recovery:
            // Even if the machines of all members are lost, one on the network is left.
            let isTotal = life.index / ways.count % 3 == 0
            for home in source.homes {
                simulator.faults.strike(!home.host.isOwn && (isTotal || life.chance(50)) ? .lostHost : .lostData, home)
            }
            Rescuer(simulator).rescue(disturbedFor: life.draw(0...30))
            source.requireReachable(like: reach)
        case .undeletion:
            delete(source, in: simulator)
            simulator.addCluster(source.name) { cluster in
                cluster.spec = record.spec
                cluster.metadata.annotations[EtcdCluster.undeletionKey] = record.metadata.uid
            }
            simulator.run(steps: life.draw(0...12))
            simulator.settle()
            source.requireReachable(like: reach, hasNewAuthority: true)
        }
    }

    /// A migration that is deleted by now has left the cluster, and its user takes it into service again.
    private static func retireAndRelease(_ cluster: SimulatedCluster, in simulator: Simulator) {
        var retirement = ClusterRetirement()
        retirement.successor = "next"
        retirement.migrationUID = "deleted"
        retirement.freezeTag = RaisedAlarm.freezeTag(of: "deleted").text
        cluster.edit { $0.status.retirement = retirement }
        simulator.settle()
        simulator.life.require(!cluster.homes.contains(where: \.serves), .converges, "a retired member serves")
        cluster.edit { $0.metadata.annotations[ClusterRetirement.release] = retirement.successor }
        simulator.settle()
    }

    private static func delete(_ cluster: SimulatedCluster, in simulator: Simulator) {
        cluster.delete()
        let isGone = simulator.run(atMost: 200) { cluster.record == nil }
        simulator.life.require(isGone, .converges, "the record stays")
    }

    private static func restore(_ backup: EtcdBackup, in simulator: Simulator) -> SimulatedCluster {
        let copy = simulator.addCopy(of: backup)
        simulator.run(steps: simulator.life.draw(0...25))
        simulator.controller.restores.failures = 0
        simulator.settle()
        return copy
    }
}

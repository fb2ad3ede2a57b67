import Model
import Testing

@testable import Plans

@Suite struct SecuritySimulationTests {
    @Test func thePasswordInTheSecretWorks() async {
        await Simulation<PasswordScenario>.check(lives: 30, long: 5_000)
    }

    @Test func membersWaitForOldClients() async {
        await Simulation<OldClientScenario>.check(lives: 4, long: 500)
    }
}

/// Users are turned on and off and get other passwords, while the cluster changes, fails, and returns from older data.
enum PasswordScenario: Scenario {
    static let expected = [
        "authentication is enabled", "the password is changed", "the password works", "a connection is renewed",
        "recovered data gets the present password", "the controller is killed", "a password is made",
    ]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: life.either(1, 1, 4)) { cluster in
            cluster.spec.size = life.index % 4 == 2 ? 3 : life.either(1, 1, 3)
            if life.chance(30) { cluster.spec.tls = .withOwnAuthority }
        }
        let (user, cluster, controller) = (User(simulator), simulator.main, simulator.controller)
        if life.chance(70) { simulator.run(atMost: 40) { simulator.gap == nil } }
        user.turnUsers(on: true)
        controller.mishaps = ControllerModel.Mishaps(
            kills: life.either(0, 10, 25), lostAnswers: life.either(0, 30), lostWrites: life.either(0, 15))
        if life.index % 4 == 0 { return recoverFromBackup(simulator, user) }
        if life.index % 4 == 2 { return recoverFromStraggler(simulator, user) }
        for _ in 0..<life.draw(2...4) where !life.hasFailed {
            simulator.run(steps: life.draw(0...12))
            _ = cluster.record.map { try? controller.connections.hold($0) }
            switch life.draw(0...9) {
            case 0...3: user.changePassword()
            case 4: user.turnUsers(on: cluster.record?.spec.auth?.enabled != true)
            case 5: user.make(life.either(.size, .flag, .pause, .operation))
            case 6: user.nameMissingCertificates()
            default: simulator.faults.strike(in: cluster.raft, among: Faults.Kind.allCases.filter { $0 != .lostHost })
            }
        }
        simulator.run(steps: life.draw(0...8))
        user.relent()
        simulator.settle(with: user.help)
        guard let record = cluster.record, !life.hasFailed else { return }
        life.require(
            cluster.raft?.state.keys.users.isEnabled == record.spec.auth?.enabled, .passwordWorks,
            "authentication is not as the spec says")
        life.require(
            (try? controller.connections.hold(record)) != nil, .converges, "a lasting job keeps a way that has ended")
    }

    /// The password changes after the backup from which the cluster is recovered.
    private static func recoverFromBackup(_ simulator: Simulator, _ user: User) {
        let (life, cluster, mishaps) = (simulator.life, simulator.main, simulator.controller.mishaps)
        simulator.settle()
        _ = cluster.record.map { try? simulator.controller.connections.hold($0) }
        user.awaitBackup()
        for _ in 0..<life.draw(1...2) {
            user.changePassword()
            simulator.settle()
        }
        for home in cluster.homes { simulator.faults.strike(.lostData, home) }
        simulator.controller.mishaps = mishaps
        Rescuer(simulator).rescue(disturbedFor: life.draw(0...30))
    }

    /// The password changes while a member is cut off, from whose data the cluster is recovered.
    private static func recoverFromStraggler(_ simulator: Simulator, _ user: User) {
        let (life, cluster) = (simulator.life, simulator.main)
        simulator.settle()
        guard let straggler = life.pick(cluster.homes), let record = cluster.record else { return }
        // Without writes, nothing but the raft log shows that the member is behind.
        cluster.clients.writeChance = life.either(0, 40)
        straggler.isIsolated = true
        simulator.world.connect()
        user.changePassword()
        let password = simulator.store.password(of: record)
        let isChanged = simulator.run(atMost: 40) {
            simulator.controller.connections.client(of: record).password == password
        }
        life.require(isChanged, .passwordWorks, "the password waits for a member that is cut off")
        for home in cluster.homes where home !== straggler { simulator.faults.strike(.panics, home) }
        straggler.isIsolated = false
        let rescuer = Rescuer(simulator)
        rescuer.favourite = straggler.name
        rescuer.rescue(disturbedFor: 0)
    }
}

/// A cluster changes to TLS or back, while clients keep their way of connecting for some minutes.
enum OldClientScenario: Scenario {
    static let expected = ["old clients are counted", "no old client is counted", "the spec is reached"]

    static func live(_ life: Life) {
        let simulator = Simulator(life, hosts: 1) { cluster in
            cluster.spec.size = life.either(1, 1, 3)
            if life.index.isMultiple(of: 2) { cluster.spec.tls = .withOwnAuthority }
        }
        let (cluster, user) = (simulator.main, User(simulator))
        simulator.settle()
        guard let client = cluster.record.map(simulator.controller.connections.client) else { return }
        simulator.world.oldClients[cluster.name] = client
        simulator.controller.mishaps.kills = life.either(0, 10)
        user.make(.encryption)
        var end: Timestamp?
        simulator.run(atMost: 300) {
            for home in cluster.homes where home.servesClients {
                let obstacle = client.obstacle(at: home)
                life.require(obstacle == nil, .reachable, "\(client) is still there, but \(obstacle ?? "")")
            }
            if end == nil, life.counts["old clients are counted"] != nil { end = life.now + .seconds(90) }
            return end.map { life.now > $0 } ?? false
        }
        life.note("the old clients are gone")
        simulator.world.oldClients[cluster.name] = nil
        simulator.settle(with: user.help)
    }
}

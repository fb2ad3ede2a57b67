import Etcd
import Glibc
import Model
import Synchronization
import TestSupport
import Testing
import Transport

/// Breaks each part of a fleet over eight machines in every way, while clients write.
///
/// `LODESTONE_SOAK_CLUSTERS` sets the number of clusters, and `LODESTONE_SOAK_FAULT` selects faults by parts of their
/// names, such as `leader is paused,an agent`. It needs root and the package libfaketime.
@Suite(.enabled(if: Soak.isLong && geteuid() == 0, "only in make soak, as root"), .timeLimit(.minutes(180)))
struct MachineFaultTests {
    /// What breaks.
    fileprivate enum Part: String, CaseIterable {
        case leader = "the leader"
        case follower = "a follower"
        case store = "a member of the store"
        case agent = "an agent"
    }

    /// How it breaks.
    fileprivate enum Fault: String, CaseIterable {
        case kill = "is killed"
        case pause = "is paused"
        case cut = "is cut off"
        case fullDisk = "has a full disk"
        case wrongClock = "has a wrong clock"
    }

    private static let duration = Duration.seconds(60)
    private static let replaceAfter = Duration.seconds(90)
    private static let selection = (getenv("LODESTONE_SOAK_FAULT").map { String(cString: $0) } ?? "").split(
        separator: ",")
    private static let clusters = getenv("LODESTONE_SOAK_CLUSTERS").flatMap { Int(String(cString: $0)) } ?? 3

    @Test("Every fault of a machine ends without a lost write, a second leader or a hand")
    func everyFault() async throws {
        try await MachineFleet.run { fleet in
            let names = (0..<Self.clusters).map { "c\($0)" }
            for name in names {
                let placement = "  placement: {replaceAfter: \(Self.replaceAfter.components.seconds)s}"
                try await fleet.apply(ControllerFixture.manifest(name, more: placement))
            }
            try await fleet.waitUntilWhole(names.count)
            let clients = try await FleetClients.start(fleet, names)
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask { try await fleet.watchRules() }
                group.addTask {
                    for part in Part.allCases {
                        for fault in Fault.allCases where Self.isSelected("\(part.rawValue) \(fault.rawValue)") {
                            // etcd ignores the library that changes the clock.
                            if part == .store, fault == .wrongClock { continue }
                            try await Self.undergo(part, fault, fleet, clients)
                        }
                    }
                    if Self.isSelected("a machine is lost") { try await Self.loseMachine(fleet, clients) }
                    if Self.isSelected("a migration loses its leader") { try await Self.migrate(fleet) }
                }
                defer { group.cancelAll() }
                // The first task ends only with an error.
                _ = try await group.next()
            }
            await clients.end()
        }
    }

    private static func isSelected(_ name: String) -> Bool {
        selection.isEmpty || selection.contains { name.contains($0) }
    }

    private static func undergo(
        _ part: Part, _ fault: Fault, _ fleet: MachineFleet, _ clients: FleetClients
    ) async throws {
        let leader = try await fleet.leader()
        let follower = try #require(fleet.controllers.first { $0 != leader })
        let service =
            switch part {
            case .leader: MachineFleet.Service(kind: .controller, machine: leader)
            case .follower: MachineFleet.Service(kind: .controller, machine: follower)
            case .store: MachineFleet.Service(kind: .store, machine: leader)
            case .agent: MachineFleet.Service(kind: .agent, machine: fleet.hosts[TestSeed.draw(0..<5)])
            }
        print("\(part.rawValue) \(fault.rawValue): \(service.machine.name)")
        let start = ContinuousClock.now
        try await fleet.set(fault, of: service, to: true)
        if part == .leader, fault == .kill || fault == .pause || fault == .cut {
            _ = try await fleet.leader(besides: leader)
            let time = ContinuousClock.now - start
            print("  another controller leads after \(time)")
            #expect(time < .seconds(10), "\(service.machine.name) \(fault.rawValue)")
        }
        if fault != .kill { try await Task.sleep(until: start + duration, clock: .continuous) }
        try await fleet.set(fault, of: service, to: false)
        let end = ContinuousClock.now
        try await fleet.waitUntilWhole(clients.clusters.count)
        print("  everything is ready after \(ContinuousClock.now - end)")
        try await clients.expectNoLoss()
    }

    /// A migration continues under each new leader, and loses no write.
    private static func migrate(_ fleet: MachineFleet) async throws {
        print("a migration loses its leader")
        try await fleet.apply(ControllerFixture.manifest("old"))
        try await eventually("the source runs", timeout: .seconds(120)) {
            try await fleet.records(EtcdCluster.self).first { $0.metadata.name == "old" }?.status.readyMembers == 3
        }
        let writer = try await SteadyWriter.start(pause: .milliseconds(10)) { try await fleet.members(of: "old", $0) }
        try await writer.reach(100)
        try await fleet.lodestone("migrate", "old", "new", "--name", "move", "--automatic", "--wait=false")
        for _ in 0..<3 {
            let leader = try await fleet.leader()
            try await Task.sleep(for: .milliseconds(TestSeed.draw(500...4000)))
            fleet.signal(MachineFleet.Service(kind: .controller, machine: leader), SIGKILL)
            let next = try await fleet.leader(besides: leader)
            let phase = try await fleet.records(EtcdMigration.self).first?.status.phase.rawValue ?? ""
            print("  \(next.name) continues it in phase \(phase)")
        }
        let migration = try await eventually("the migration is completed", timeout: .seconds(300)) {
            let migration = try await fleet.records(EtcdMigration.self).first
            return migration?.status.phase == .completed ? migration : nil
        }
        #expect(migration.status.proof?.verdict == .equal, "\(migration.status)")
        let keys = await writer.end()
        let engine = HTTPEngine(name: "moved")
        defer { engine.shutdown() }
        let request = RangeRequest(.prefix("writer/"), content: .keysOnly)
        let found = try await fleet.members(of: "new", engine).perform { (client) throws(EtcdError) in
            try await client.range(request)
        }
        let lost = keys.subtracting(found.keyValues.map(\.keyText))
        #expect(lost.isEmpty, "\(lost.count) acknowledged keys are lost")
        print("  \(keys.count) acknowledged keys are in the new cluster")
    }

    /// The members of a machine that is gone run elsewhere soon, and end when it returns.
    private static func loseMachine(_ fleet: MachineFleet, _ clients: FleetClients) async throws {
        let lost = fleet.hosts[0]
        let start = ContinuousClock.now
        try await lost.setConnected(false)
        try await eventually("the members run on other machines", timeout: replaceAfter * 3) {
            try await fleet.records(EtcdCluster.self).allSatisfy { cluster in
                cluster.status.phase == .running && cluster.status.members.allSatisfy { $0.host != lost.name }
            }
        }
        let time = ContinuousClock.now - start - replaceAfter
        print("a machine is lost: its members are replaced \(time) after their time is up")
        #expect(time < .seconds(60))
        try await lost.setConnected(true)
        try await fleet.waitUntilWhole(clients.clusters.count)
        try await clients.expectNoLoss()
    }
}

extension MachineFleet {
    fileprivate func set(_ fault: MachineFaultTests.Fault, of service: Service, to isPresent: Bool) async throws {
        switch fault {
        case .kill: if isPresent { signal(service, SIGKILL) }
        case .pause: signal(service, isPresent ? SIGSTOP : SIGCONT)
        case .cut: try await service.machine.setConnected(!isPresent)
        case .fullDisk: try await service.machine.setDiskFull(isPresent)
        case .wrongClock: setMisled(service, isPresent)
        }
    }

    /// Waits until one controller leads, and returns it.
    fileprivate func leader(besides former: Machine? = nil) async throws -> Machine {
        try await eventually("a controller leads", timeout: .seconds(30), poll: .milliseconds(100)) {
            await leaders().first { $0 != former }
        }
    }

    /// Waits until all machines, controllers and clusters are ready, and only the planned members run.
    fileprivate func waitUntilWhole(_ clusters: Int) async throws {
        let start = Timestamp.now
        try await eventually("everything is ready", timeout: .seconds(180), poll: .seconds(1)) {
            for machine in controllers {
                let answer = try await api(of: machine).send("GET", "/readyz", timeout: .seconds(2))
                guard answer.status == 200 else { throw TestSupportError("\(machine.name): \(answer.text)") }
            }
            let names = hosts.map(\.name)
            for host in try await records(EtcdHost.self) where names.contains(host.metadata.name) {
                let ready = host.status.conditions[.ready]
                guard ready?.status == .true else {
                    throw TestSupportError("\(host.metadata.name): \(ready?.message ?? "")")
                }
            }
            let found = try await records(EtcdCluster.self)
            for cluster in found {
                for type in [ConditionType.ready, .placed] where cluster.status.conditions[type]?.status != .true {
                    let message = cluster.status.conditions[type]?.message ?? ""
                    throw TestSupportError("\(cluster.metadata.name) is not \(type): \(message)")
                }
                // An older observation shows the state before the fault.
                guard let time = cluster.status.observedTime, time > start, time <= .now else { return false }
            }
            let running = hosts.flatMap { runningMembers(under: $0.disk) }.count
            guard found.count == clusters, running == clusters * 3 else {
                throw TestSupportError("\(found.count) clusters exist and \(running) members run")
            }
            return true
        }
    }

    /// Checks until the task is cancelled that never two controllers lead, and never two processes use the same data.
    fileprivate func watchRules() async throws {
        while true {
            if await leaders().count > 1 {
                // One may have handed over between two answers.
                let names = await leaders().map(\.name)
                #expect(names.count <= 1, "\(names) lead at the same time")
            }
            let directories = hosts.flatMap { runningMembers(under: $0.disk) }.compactMap { pid in
                readTextFile("/proc/\(pid)/cmdline")?.split(separator: "\0").first { $0.hasPrefix("--data-dir=") }
            }
            #expect(Set(directories).count == directories.count, "two processes use the same data: \(directories)")
            try await Task.sleep(for: .seconds(1))
        }
    }
}

/// Clients that write keys and records all the time.
private final class FleetClients: Sendable {
    let clusters: [SteadyWriter]
    private let fleet: MachineFleet
    private let records = Mutex<Set<String>>([])
    private let task = Mutex<Task<Void, Never>?>(nil)

    private init(_ fleet: MachineFleet, _ clusters: [SteadyWriter]) {
        (self.fleet, self.clusters) = (fleet, clusters)
    }

    static func start(_ fleet: MachineFleet, _ names: [String]) async throws -> FleetClients {
        var writers: [SteadyWriter] = []
        for name in names {
            writers.append(
                try await SteadyWriter.start(pause: .milliseconds(200)) { try await fleet.members(of: name, $0) })
        }
        let clients = FleetClients(fleet, writers)
        let task = Task { await clients.writeRecords() }
        clients.task.withLock { $0 = task }
        return clients
    }

    /// Creates Secrets at one controller after the other.
    private func writeRecords() async {
        var number = 0
        while !Task.isCancelled {
            number += 1
            let name = "record-\(number)"
            let machine = fleet.controllers[number % fleet.controllers.count]
            let record: Value = ["metadata": ["name": .string(name)], "stringData": ["name": .string(name)]]
            let answer = try? await fleet.api(of: machine).send(
                "POST", "/api/v1/namespaces/default/secrets", record, timeout: .seconds(5))
            if answer?.status == 201 { records.withLock { _ = $0.insert(name) } }
            // An error means that the task was cancelled, which the loop checks.
            try? await Task.sleep(for: .milliseconds(500))
        }
    }

    /// Looks for everything that was acknowledged.
    func expectNoLoss() async throws {
        for cluster in clusters {
            let lost = try await cluster.lostKeys()
            #expect(lost.isEmpty, "\(lost.count) acknowledged keys are lost")
        }
        let expected = records.withLock(\.self)
        let found = Set(try await fleet.records(Secret.self).map(\.metadata.name))
        #expect(expected.isSubset(of: found), "lost records: \(expected.subtracting(found))")
        print("  \(clusters.reduce(0) { $0 + $1.acknowledged }) keys and \(expected.count) records were acknowledged")
    }

    func end() async {
        task.withLock { $0 }?.cancel()
        for cluster in clusters { _ = await cluster.end() }
    }
}

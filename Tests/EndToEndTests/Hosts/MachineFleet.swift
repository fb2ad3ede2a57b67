import Etcd
import Glibc
import Model
import Synchronization
import TestSupport
import Transport

/// Three controllers that share an etcd on their machines, and five machines in three zones that run members.
final class MachineFleet: Sendable {
    /// A program that the init system of a machine keeps running.
    struct Service: Hashable, Sendable {
        enum Kind { case store, controller, agent }

        let kind: Kind
        let machine: Machine
    }

    /// The machines with a controller and a member of the etcd with the records.
    let controllers: [Machine]
    /// The machines that run the members of clusters.
    let hosts: [Machine]
    private let directory: String
    private let engine = HTTPEngine(name: "fleet")
    private let processes = Mutex<[Service: ChildProcess]>([:])
    /// The services whose clock is wrong.
    private let misled = Mutex<Set<Service>>([])

    private init(_ machines: [Machine], in directory: String) {
        (controllers, hosts) = (Array(machines.prefix(3)), Array(machines.dropFirst(3)))
        self.directory = directory
    }

    /// Runs `body` with a fleet, and ends it in all cases.
    static func run(_ body: @escaping @Sendable (MachineFleet) async throws -> Void) async throws {
        guard WrongClock.isPossible else { throw TestSupportError("install the package libfaketime") }
        let names = (1...3).map { "controller\($0)" } + (1...5).map { "host\($0)" }
        try await withTemporaryDirectory("machines") { directory in
            try await Machine.run(names, in: directory, diskSize: "3g") { machines in
                let fleet = MachineFleet(machines, in: directory)
                defer {
                    for process in fleet.processes.withLock(\.self).values { process.signal(SIGKILL) }
                    fleet.engine.shutdown()
                }
                try await withThrowingTaskGroup(of: Void.self) { group in
                    try await fleet.create()
                    group.addTask { try await fleet.keepRunning() }
                    group.addTask { try await body(fleet) }
                    defer { group.cancelAll() }
                    // The first task never returns.
                    _ = try await group.next()
                }
            }
        }
    }

    // MARK: Services

    /// Starts all services as docs/high-availability.md describes it.
    private func create() async throws {
        for machine in controllers { try await start(Service(kind: .store, machine: machine)) }
        let first = controllers[0]
        try await start(Service(kind: .controller, machine: first))
        let command = "LODESTONE_KUBECONFIG=\(first.disk)/data/kubeconfig \(ControllerFixture.executable)"
        try await eventually("the first controller is ready", timeout: .seconds(60)) {
            try await first.run("\(command) wait --for ready --timeout 5s")
            return true
        }
        for other in controllers.dropFirst() {
            try await other.run(
                "mkdir \(other.disk)/data; cd \(first.disk)/data; tar -c keys api/authority.pem api/admin.token "
                    + "| tar -C \(other.disk)/data -x")
            try await start(Service(kind: .controller, machine: other))
        }
        let servers = controllers.map { "https://\($0.address):7420" }
        try await first.run(
            "\(command) kubeconfig --user admin --group lodestone:admins -o \(kubeconfig) --server "
                + servers.joined(separator: ","))
        for (host, zone) in zip(hosts, ["a", "a", "b", "b", "c"]) {
            let invitation = try await lodestone("host", "invite", host.name, "--zone", zone, "--server", servers[0])
            let join = invitation.replacing("| lodestone", with: "| \(ControllerFixture.executable)")
            try await host.run("\(join.filter { $0 != "\n" }) --data-dir \(host.disk)/data")
            try await start(Service(kind: .agent, machine: host))
        }
    }

    /// Starts services that have ended, as the init system does.
    private func keepRunning() async throws {
        while true {
            for (service, process) in processes.withLock(\.self) where !process.isRunning { try await start(service) }
            try await Task.sleep(for: .seconds(1))
        }
    }

    private func start(_ service: Service) async throws {
        let machine = service.machine
        let environment = misled.withLock { $0.contains(service) } ? WrongClock.environment : [:]
        let process = try await machine.start(
            command(of: service), environment: environment, log: "\(directory)/\(machine.name)-\(service.kind).log")
        processes.withLock { $0[service] = process }
    }

    private func command(of service: Service) -> [String] {
        let (address, disk) = (service.machine.address, service.machine.disk)
        let etcd = RealEtcd.Version.v3_4.directory ?? "/usr/bin"
        let stores = controllers.map { "http://\($0.address):2379" }.joined(separator: ",")
        return switch service.kind {
        case .store:
            [
                "\(etcd)/etcd", "--name", service.machine.name, "--data-dir", "\(disk)/records", "--logger", "zap",
                "--listen-client-urls", "http://\(address):2379", "--advertise-client-urls", "http://\(address):2379",
                "--listen-peer-urls", "http://\(address):2380", "--initial-advertise-peer-urls",
                "http://\(address):2380", "--initial-cluster",
                controllers.map { "\($0.name)=http://\($0.address):2380" }.joined(separator: ","),
            ]
        case .controller:
            [
                ControllerFixture.executable, "controller", "--data-dir", "\(disk)/data", "--name",
                service.machine.name, "--listen", "0.0.0.0:7420", "--server-name", address, "--member-address",
                address, "--etcd-dir", etcd, "--store", "etcd", "--store-endpoints", stores,
            ]
        case .agent: [ControllerFixture.executable, "host", "--data-dir", "\(disk)/data", "--etcd-dir", etcd]
        }
    }

    /// Sends a signal to the process of a service.
    func signal(_ service: Service, _ number: Int32) { processes.withLock { $0[service] }?.signal(number) }

    /// Starts a service again with a clock that is ten minutes ahead, or with the right one.
    func setMisled(_ service: Service, _ isMisled: Bool) {
        misled.withLock { services in
            services.remove(service)
            if isMisled { services.insert(service) }
        }
        signal(service, SIGTERM)
    }

    // MARK: Clients

    private var kubeconfig: String { "\(directory)/kubeconfig" }

    /// Runs a command that must succeed, as a user with the addresses of all controllers.
    @discardableResult
    func lodestone(_ arguments: String..., timeout: Duration = .seconds(120)) async throws -> String {
        let output = try await ChildProcess.run(
            ControllerFixture.executable, arguments + ["--kubeconfig", kubeconfig], timeout: timeout)
        guard output.status == 0 else { throw TestSupportError("\(arguments): \(output.errors)") }
        return output.output
    }

    /// All records of a kind.
    func records<Record: Resource>(_ type: Record.Type) async throws -> [Record] {
        let list = try Value(json: try await lodestone("get", Record.kind.plural, "-o", "json"))
        return try (list["items"]?.array ?? []).map { try Record(document: $0) }
    }

    /// Applies a manifest.
    func apply(_ manifest: String) async throws {
        let path = "\(directory)/manifest.yaml"
        try writeTextFile(path, manifest)
        try await lodestone("apply", "-f", path)
    }

    /// The API of one controller.
    func api(of machine: Machine) throws -> DirectAPI {
        let token = readTextFile("\(controllers[0].disk)/data/api/admin.token") ?? ""
        return try DirectAPI(engine, url: "https://\(machine.address):7420", token: token.filter { $0 != "\n" })
    }

    /// The controllers that lead by their own account; one that does not answer is not among them.
    func leaders() async -> [Machine] {
        var leaders: [Machine] = []
        for machine in controllers {
            let metrics = try? await api(of: machine).send("GET", "/metrics", timeout: .milliseconds(500))
            if metrics?.text.contains("\nlodestone_leader 1\n") ?? false { leaders.append(machine) }
        }
        return leaders
    }

    /// The members of a cluster, as its Secret for clients describes them.
    func members(of cluster: String, _ engine: HTTPEngine) async throws -> EtcdEndpoints {
        for machine in controllers {
            let path = "/api/v1/namespaces/default/secrets/\(cluster)-client"
            guard let answer = try? await api(of: machine).send("GET", path, timeout: .seconds(1)),
                let data = try Value(json: answer.body)["data"]
            else { continue }
            func text(_ name: String) -> String {
                String(decoding: data[name]?.string.flatMap { Base64.decode($0) } ?? [], as: UTF8.self)
            }
            let tls = TLSOptions(
                certificateAuthority: text("ca.crt"), clientCertificate: text("tls.crt"), clientKey: text("tls.key"))
            let clients = try text("endpoints").split(separator: ",").map { url in
                EtcdClient(engine: engine, endpoint: try Endpoint(url: String(url), tls: tls))
            }
            if let first = clients.first { return EtcdEndpoints(first, Array(clients.dropFirst())) }
        }
        throw TestSupportError("no controller knows the members of \(cluster)")
    }
}

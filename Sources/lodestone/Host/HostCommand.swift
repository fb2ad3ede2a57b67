import Build
import Client
import Glibc
import Model
import Hosts
import Plans
import Telemetry
import Transport

/// `lodestone host`: runs the agent of a machine.
struct HostCommand: Command {
    var dataDirectory = HostDirectory.standard
    var listen: ListenAddress?
    var address: String?
    var memberPorts = PortRange(ports: 23790...24789)
    var etcdDirectories: [String] = []
    var podIdentity: String?
    var logFormat = LogFormat.text
    var logLevel = LogLevel.info

    static let name = "host"
    static let summary = "Run members on this machine for a controller on another one, until SIGTERM or SIGINT"
    static let hasResult: Bool = false
    static let discussion = """
        The machine must have joined: "lodestone host invite" prints the command. The agent starts and stops members as the
        controller orders, and keeps them running while no controller answers.

        The etcd members keep running when the agent stops. The next start of the agent adopts them. In a Pod
        they end with it, so it waits up to 45 s until the controller has moved gateways and the leadership away.

        If no controller calls for a minute after a restart of the machine, the agent asks the one that it joined
        whether the machine was removed. If not, or without an answer, it starts the members that ran before. Without an
        answer and a week after the last call, they wait for a controller, because other machines may run them; the log
        shows how to start them nevertheless. Only one agent can use a data directory.
        """
    /// An empty value means the default: an installed service must start with the options of its settings file.
    static let options: [CommandOption<HostCommand>] = declarations.map(\.orEmpty)
    private static let declarations: [CommandOption<HostCommand>] = [
        CommandOption(
            "data-dir", \.dataDirectory, placeholder: "DIRECTORY", "Directory for the members and the certificate"),
        CommandOption(
            "listen", \.listen,
            "Address and port for controllers; those with which the machine joined if not given"),
        CommandOption(
            "address", \.address, placeholder: "ADDRESS",
            "Address at which the members listen; that with which the machine joined if not given"),
        CommandOption("member-ports", \.memberPorts, "Range of ports for the members"),
        CommandOption(
            "etcd-dir", \.etcdDirectories, placeholder: "DIRECTORY",
            "Directory with etcd binaries, as DIRECTORY/VERSION/etcd; PATH is searched too"),
        CommandOption(
            "pod", \.podIdentity, placeholder: "FILE",
            "Run as the first process of a Pod, with the identity that its pool has put into this file"),
        CommandOption("log-format", \.logFormat, "Format of log lines"),
        CommandOption("log-level", \.logLevel, "Write only log lines of this level or above"),
    ]
    static let examples = [
        CommandExample("lodestone host", "Run the agent as the system service does."),
        CommandExample(
            "lodestone host --listen 0.0.0.0:7421 --etcd-dir /opt/etcd",
            "Accept controllers at every address, and run the etcd versions below /opt/etcd."),
    ]

    func run(in session: Session) async throws -> ExitCode {
        let logger = Logger(label: "host", level: logLevel, sink: .standardError(format: logFormat))
        do {
            try await serve(logger)
        } catch {
            guard !Task.isCancelled else { return .success }
            throw CommandFailure("\(error)")
        }
        return .success
    }

    /// The identity with which the machine joined, or a copy of that of the Pod, whose Secret cannot be written.
    private func identity(in data: String) throws -> HostIdentity? {
        let path = HostDirectory.identity(in: data)
        guard let podIdentity else { return try HostIdentity(path: path) }
        guard let given = try HostIdentity(path: podIdentity) else {
            throw CommandFailure("\(podIdentity) does not exist; --pod is for the Pods that an EtcdHostPool creates")
        }
        return try HostIdentity(
            given.credentials, name: given.name, address: given.address, port: given.port, path: path)
    }

    private func serve(_ logger: Logger) async throws {
        umask(0o077)
        ControllerService.raiseFileLimit()
        Heap.returnFreeMemory()
        let data = try ControllerService.directory(dataDirectory)
        guard let identity = try identity(in: data) else {
            throw CommandFailure(
                "this machine has not joined a controller; run \"lodestone host invite NAME\" where you use the "
                    + "controller, and the printed command here")
        }
        var options = LocalHost.Options(
            root: data + "/members", binaries: etcdDirectories + [data + "/etcd-versions"], ports: memberPorts.ports,
            address: address ?? identity.address, name: identity.name, version: Version.current)
        (options.keepsOrders, options.isPod) = (true, podIdentity != nil)
        let engine = HTTPEngine(name: "members")
        defer { engine.shutdown() }
        let host = try LocalHost(options, engine: engine)
        try host.lockRoot()
        let listen = listen ?? ListenAddress(host: ListeningAddress.of(host: identity.address), port: identity.port)
        let agent = try HostAgent(
            host, identity: identity, listen: (listen.host, listen.port), silence: .seconds(options.isPod ? 20 : 60),
            registry: JoinedController(engine: engine)
        ) { note in
            switch note {
            case .info(let text): logger.info(text)
            case .warning(let text): logger.warning(text)
            }
        }
        logger.info(
            "The agent serves controllers",
            [
                "host": .text(identity.name), "address": .text("\(listen.host):\(agent.port)"),
                "version": .text(Version.current), "data": .text(data),
            ])
        if let podIdentity {
            let ports = (probe: PodNames.probePort, client: PodNames.clientPort)
            await (try PodAgent(agent, secret: podIdentity, ports: ports, engine: engine)).run()
            return logger.info("The agent and its member have stopped")
        }
        if identity.server.isEmpty {
            logger.warning(
                "The agent cannot ask whether this machine was removed: add \"server\": \"https://CONTROLLER:7420\" to "
                    + "identity.json and restart it")
        }
        await agent.run()
        logger.info("The agent has stopped. Its etcd members keep running")
    }
}

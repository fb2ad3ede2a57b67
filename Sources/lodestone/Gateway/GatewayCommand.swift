import Client
import Glibc
import Hosts
import Telemetry

/// `lodestone gateway`: runs one instance of a gateway.
struct GatewayCommand: Command {
    var dataDirectory: String?
    var takesOver: Bool = false

    static let name: String = "gateway"
    static let summary: String = "Run one instance of a gateway, until SIGTERM or SIGINT"
    static let hasResult: Bool = false
    static let discussion: String = """
        You do not need this command to get a gateway: apply an EtcdGateway, and the controller or the agent of a host starts
        its instances. They keep running when those stop.

        The instance serves from configuration.json in its directory. At a signal it accepts no more connections, finishes
        the calls that are under way, and ends.
        """
    static let options: [CommandOption<GatewayCommand>] = [
        CommandOption("data-dir", \.dataDirectory, placeholder: "DIRECTORY", "Directory of the instance"),
        CommandOption("take-over", \.takesOver, "Take the port from the process that serves now, which then ends"),
    ]
    static let examples: [CommandExample] = [
        CommandExample(
            "lodestone gateway --data-dir /var/lib/lodestone/members/.gateways/INSTANCE",
            "Run an instance while the controller is down.")
    ]

    func run(in session: Session) async throws -> ExitCode {
        guard let dataDirectory else {
            throw UsageError("--data-dir must name the directory of an instance", command: Self.name)
        }
        umask(0o077)
        ControllerService.raiseFileLimit()
        let logger = Logger(label: "gateway", level: .info, sink: .standardError(format: .text))
        do {
            try await GatewayProcess(GatewayDirectory(dataDirectory), takesOver: takesOver, logger: logger).run()
        } catch {
            throw CommandFailure("\(error)")
        }
        return .success
    }
}

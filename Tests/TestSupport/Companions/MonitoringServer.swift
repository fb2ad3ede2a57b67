import Glibc
public import Model
import Transport

/// A real Prometheus or Alertmanager on a free loopback port, for one test.
///
/// The kernel kills it should the test process die.
public final class MonitoringServer: Sendable {
    private static let companions =
        "\(Project.root)/.build-companions"
    private static let prometheus = "\(companions)/prometheus/prometheus"
    private static let alertmanager = "\(companions)/alertmanager"

    /// Whether both programs are here; `scripts/fetch-companions` installs them.
    public static var areInstalled: Bool {
        access(prometheus, X_OK) == 0 && access("\(alertmanager)/bin/prometheus-alertmanager", X_OK) == 0
    }

    /// The address, such as `127.0.0.1:9093`.
    public let address: String
    private let directory: TemporaryDirectory
    private let process: ChildProcess
    private let client: HTTPClient

    private init(_ address: String, _ directory: TemporaryDirectory, _ process: ChildProcess) throws {
        self.address = address
        self.directory = directory
        self.process = process
        client = HTTPClient(engine: HTTPEngine(), endpoint: try Endpoint(url: "http://\(address)"))
    }

    deinit { process.signal(SIGKILL) }

    /// Starts an Alertmanager whose only receiver does nothing.
    public static func startAlertmanager() async throws -> MonitoringServer {
        let directory = try TemporaryDirectory("alertmanager", holdsMembers: false)
        try writeTextFile(directory.file("config.yml"), "route: {receiver: none}\nreceivers: [{name: none}]\n")
        // Debian's Alertmanager reads its templates only from /usr/share, so it gets a /usr/share of its own.
        let script = """
            mount -t tmpfs none /usr/share && ln -s "$0/share/prometheus" /usr/share/prometheus &&
                exec "$0/bin/prometheus-alertmanager" "$@"
            """
        return try await start(
            "/usr/bin/unshare",
            [
                "--map-root-user", "--mount", "/bin/sh", "-c", script, alertmanager,
                "--config.file=\(directory.file("config.yml"))", "--storage.path=\(directory.file("data"))",
                "--cluster.listen-address=",
            ], in: directory)
    }

    /// Starts a Prometheus with a configuration file, which must exist as long as the server runs.
    public static func startPrometheus(configuration: String) async throws -> MonitoringServer {
        let directory = try TemporaryDirectory("prometheus", holdsMembers: false)
        return try await start(
            prometheus,
            [
                "--config.file=\(configuration)", "--storage.tsdb.path=\(directory.file("data"))",
                // An alert that does not arrive is otherwise sent again only after a minute.
                "--rules.alert.resend-delay=5s",
            ], in: directory)
    }

    private static func start(
        _ program: String, _ arguments: [String], in directory: TemporaryDirectory
    ) async throws -> MonitoringServer {
        let address = "127.0.0.1:\(try FreePort.next())"
        let log = directory.file("log")
        let process = try await ChildProcess.start(
            program, arguments + ["--web.listen-address=\(address)"], output: log)
        let server = try MonitoringServer(address, directory, process)
        try await eventually("\(program) at \(address) is ready", timeout: .seconds(30)) {
            guard process.isRunning else { return true }
            return try await server.client.send(HTTPClientRequest(path: "/-/ready")).status == 200
        }
        guard process.isRunning else {
            throw TestSupportError("\(program) has ended: \(readTextFile(log)?.suffix(1500) ?? "")")
        }
        return server
    }

    /// The JSON document at a path of the server's API.
    public func get(_ path: String) async throws -> Value {
        let answer = try await client.send(HTTPClientRequest(path: path))
        guard answer.status == 200 else {
            throw TestSupportError("\(address)\(path) answered with \(answer.status): \(answer.text.prefix(500))")
        }
        return try Value(json: answer.body)
    }

    /// Ends the server and waits until it is gone.
    public func stop() async throws {
        process.signal(SIGKILL)
        try await process.waitForExit()
    }
}

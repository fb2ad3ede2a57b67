public import Client
import Glibc
import Model
public import Telemetry

/// `lodestone controller`: runs the controller.
struct ControllerCommand: Command {
    var dataDirectory = ".lodestone"
    var listen = ListenAddress(host: "127.0.0.1", port: 7420)
    var memberPorts = PortRange(ports: 23790...24789)
    var memberAddress = "127.0.0.1"
    var etcdDirectories: [String] = []
    var backupDirectory: String?
    var storages: StorageGrantOptions = StorageGrantOptions()
    var secretsKeyFile: String?
    var access = AccessOptions()
    var records = StoreChoice()
    var selfBackup: SelfBackupOptions = SelfBackupOptions()
    var heartbeatFile: String?
    var backupsAtOnce = 2
    var quarantineAge = Duration.seconds(7 * 86400)
    var upgradeWatch = Duration.seconds(30)
    var logFormat = LogFormat.text
    var logLevel = LogLevel.info

    static let name = "controller"
    static let summary = "Run the controller until SIGTERM or SIGINT"
    static let hasResult: Bool = false
    static let discussion = """
        The controller stores the records in the data directory and serves the API over TLS. It creates and repairs
        clusters, runs inspections and makes backups as the records declare. At the first start it creates a certificate
        authority, an admin token and a kubeconfig in the data directory.

        The etcd members keep running when the controller stops. The next start of the controller adopts them.

        With --self-backup, the controller backs up its records and keys for "lodestone controller restore". The options
        --s3-endpoint, --s3-region, --s3-cacert and --s3-host-style apply only to that location.
        """
    /// An empty value means the default: an installed service must start with the options of its settings file.
    static let options: [CommandOption<ControllerCommand>] = declarations.map(\.orEmpty)
    private static let declarations: [CommandOption<ControllerCommand>] =
        [
            CommandOption(
                "data-dir", \.dataDirectory, placeholder: "DIRECTORY", environment: "LODESTONE_DATA_DIR",
                "Directory for the store, the members, the backups and the credentials"),
            CommandOption("listen", \.listen, "Address and port of the API"),
            CommandOption("member-ports", \.memberPorts, "Range of ports for the members of Local clusters"),
            CommandOption(
                "member-address", \.memberAddress, placeholder: "ADDRESS",
                "Address at which members on this machine listen; clusters over several machines need one that the "
                    + "others reach"),
            CommandOption(
                "etcd-dir", \.etcdDirectories, placeholder: "DIRECTORY",
                "Directory with etcd binaries, as DIRECTORY/VERSION/etcd; PATH is searched too"),
            CommandOption(
                "backup-dir", \.backupDirectory, placeholder: "DIRECTORY",
                "Directory for backups without configured storage; DATA-DIR/backups if not given"),
            CommandOption(
                "secrets-key-file", \.secretsKeyFile, placeholder: "FILE",
                "File with the keys that encrypt Secrets; DATA-DIR/keys/records.key if not given"),
            CommandOption(
                "backups-at-once", \.backupsAtOnce,
                "Maximum number of backups that run at the same time; one more runs if all of them use another storage"),
            CommandOption("quarantine-age", \.quarantineAge, "Time to keep the data of deleted clusters"),
            CommandOption(
                "upgrade-watch", \.upgradeWatch,
                "Time to watch the first member with a new etcd version before the next one gets it"),
            CommandOption(
                "heartbeat-url-file", \.heartbeatFile, placeholder: "FILE",
                "File with a URL that the controller calls every minute while it works"),
            CommandOption("log-format", \.logFormat, "Format of log lines"),
            CommandOption("log-level", \.logLevel, "Write only log lines of this level or above"),
        ] + AccessOptions.options.map { $0.within(\ControllerCommand.access) }
        + StorageGrantOptions.options.map { $0.within(\ControllerCommand.storages) }
        + StoreChoice.options.map { $0.within(\ControllerCommand.records) }
        + SelfBackupOptions.options.map { $0.within(\ControllerCommand.selfBackup) }
    static let examples = [
        CommandExample("lodestone controller", "Run the controller with its data in .lodestone."),
        CommandExample(
            "lodestone controller --data-dir /var/lib/lodestone --log-format json",
            "Run the controller as the system service does."),
        CommandExample(
            "lodestone controller --store etcd --store-endpoints http://10.0.0.1:2379,http://10.0.0.2:2379",
            "Run one of several controllers that share their records in etcd."),
    ]

    func complaint() -> String? {
        guard (1...64).contains(backupsAtOnce) else { return "\"--backups-at-once\" must be between 1 and 64" }
        return records.complaint() ?? access.complaint() ?? storages.complaint() ?? selfBackup.complaint()
    }

    func run(in session: Session) async throws -> ExitCode {
        let logger = Logger(label: "controller", level: logLevel, sink: .standardError(format: logFormat))
        do {
            try await ControllerService(self, in: session, logger: logger).run()
        } catch {
            guard !Task.isCancelled else { return .success }
            throw CommandFailure("\(error)")
        }
        return .success
    }
}

struct ListenAddress: OptionValue, Equatable {
    var host: String
    var port: UInt16

    init(host: String, port: UInt16) {
        self.host = host
        self.port = port
    }

    init?(argument: String) {
        guard let colon = argument.lastIndex(of: ":"), let port = UInt16(argument[argument.index(after: colon)...])
        else {
            return nil
        }
        var host = argument[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") { host = host.dropFirst().dropLast() }
        guard !host.isEmpty else { return nil }
        self.init(host: String(host), port: port)
    }

    static let expectation = "an address and a port, such as 127.0.0.1:7420"
    static let placeholder = "ADDRESS:PORT"
    var argument: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}

struct PortRange: OptionValue, Equatable {
    var ports: ClosedRange<Int>

    init(ports: ClosedRange<Int>) {
        self.ports = ports
    }

    init?(argument: String) {
        let ends = argument.split(separator: "-").compactMap { Int($0) }
        guard ends.count == 2, (1...65535).contains(ends[0]), (ends[0]...65535).contains(ends[1]) else { return nil }
        ports = ends[0]...ends[1]
    }

    static let expectation = "a range of ports, such as 23790-24789"
    static let placeholder = "FIRST-LAST"
    var argument: String { "\(ports.lowerBound)-\(ports.upperBound)" }
}

extension LogFormat: OptionValue {}

extension LogLevel: OptionValue {
    public init?(argument: String) { self.init(name: argument) }
    public static var choices: [String] { allCases.map(\.description) }
    public static var expectation: String { "one of \(choices.joined(separator: ", "))" }
    /// The names, as alternatives.
    public static var placeholder: String { choices.joined(separator: "|") }
    public var argument: String { description }
}

import Inspectors
import Model

/// `lodestone top`: shows who does what at the gateways of a cluster.
struct TopCommand: Command {
    var cluster: String = ""
    var parts: [TrafficText.Part] = []
    var isOnce: Bool = false
    var watches: Bool = false
    var interval: Duration = .seconds(1)
    var limited: String?
    var output: OutputFormat = .table
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "top"
    static let summary: String = "Show which clients read and write which keys, as the gateway of a cluster sees it"
    static let discussion: String = """
        On a terminal the tables are refreshed until Ctrl-C; in a pipe they are printed once. Rates are averages over the
        last 5 to 10 seconds. Clients and prefixes are sorted by the work that they cause in etcd, estimated from their
        requests, scanned keys and bytes. A key that ends with ".." is the start of a range.

        The cluster needs a gateway, which "lodestone expose" creates; only clients that use it are shown. Values are
        never shown. The names of keys need the right to get etcdclusters/keys.
        """
    static let operands: [Operand<TopCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<TopCommand>] =
        [
            CommandOption("show", \.parts, "Show only this table, with all its rows"),
            CommandOption("once", \.isOnce, "Print the tables once, also on a terminal"),
            CommandOption("watch", short: "w", \.watches, "Print again and again, also in a pipe and as JSON or YAML"),
            CommandOption("interval", \.interval, "Time between two refreshes"),
            CommandOption(
                "policy-for", \.limited, placeholder: "CLIENT",
                "Print an EtcdTrafficPolicy that would limit the client with this name or address"),
            CommandOption(
                "output", short: "o", \.output, only: [.table, .json, .yaml],
                "Output format; use json or yaml in scripts"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone top orders", "Follow the traffic of a cluster."),
        CommandExample("lodestone top orders --show clients --show slow", "Follow only clients and slow requests."),
        CommandExample("lodestone top orders -o json", "Print all figures once."),
        CommandExample(
            "lodestone top orders --policy-for reporter > limit.yaml", "Write a policy that would limit one client."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func complaint() -> String? {
        if interval < .milliseconds(200) { return "--interval must be at least 200ms" }
        if watches, isOnce || limited != nil { return "--watch cannot be used with --once or --policy-for" }
        return parts.isEmpty || !output.isDocument ? nil : "--show selects tables; it cannot be used with -o"
    }

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let traffic = try await read(connection)
        if let limited { return try await printPolicy(for: limited, traffic, connection, session) }
        let hasScreen = !output.isDocument && session.console.isTerminal && session.environment["TERM"] != "dumb"
        guard watches || hasScreen && !isOnce else {
            try print(traffic, session)
            guard traffic.traffic == nil else { return .success }
            throw CommandFailure("no instance of the gateway answers; run " + connection.command("get eg -o wide"))
        }
        return try await follow(traffic, on: hasScreen ? Screen(session.console) : nil, connection, session)
    }

    private func follow(
        _ first: ClusterTraffic, on screen: Screen?, _ connection: Connection, _ session: Session
    ) async throws -> ExitCode {
        var (traffic, away) = (first, (since: Timestamp, why: String)?.none)
        try screen?.enter()
        defer { screen?.leave() }
        while true {
            if let screen {
                let paint = session.console.paint
                let banner = away.map { since, why in
                    [
                        paint(.red, "The controller has not answered since \(since); the figures are old."),
                        paint(.dim, why),
                    ]
                }
                let height = (session.console.rows ?? 24) - (banner?.count ?? 0)
                try screen.draw((banner ?? []) + TrafficText(traffic, parts, paint).lines(height: height))
            } else if away == nil {
                if output == .yaml { try session.console.write("---\n") }
                try print(traffic, session)
                if !output.isDocument { try session.console.print() }
            }
            try await Task.sleep(for: interval)
            do {
                (traffic, away) = (try await read(connection), nil)
            } catch let error as APIError where error.isTemporary {
                if away == nil, screen == nil { try session.console.note("\(error)") }
                away = away ?? (session.now(), "\(error)")
            }
        }
    }

    private func print(_ traffic: ClusterTraffic, _ session: Session) throws {
        guard !output.isDocument else { return try session.console.write(output.text(of: traffic.encoded)) }
        for line in TrafficText(traffic, parts, session.console.paint).lines(height: nil) {
            try session.console.print(line)
        }
    }

    private func read(_ connection: Connection) async throws -> ClusterTraffic {
        let query = RecordQuery(EtcdCluster.kind, namespace: connection.namespace, name: cluster)
        let document: Value
        do {
            document = try await connection.client.json("GET", query.path + "/traffic")
        } catch let error as APIError where error.isNotFound {
            throw CommandFailure(
                "there is no cluster \"\(cluster)\" in namespace \(connection.namespace); see \"lodestone get ec -A\"")
        }
        let traffic: ClusterTraffic = try ClusterTraffic.read(answer: document)
        guard traffic.gateways.isEmpty else { return traffic }
        let gateways = try await connection.client.gateways(in: connection.namespace)
        if let moved = gateways.first(where: { $0.status.route?.formerClusters.contains(cluster) == true }) {
            throw CommandFailure(
                "etcdcluster/\(cluster) has no gateway, because gateway \(moved.metadata.name) now serves "
                    + "\(moved.clusterName); run \(connection.command("top \(moved.clusterName)"))")
        }
        throw CommandFailure(
            """
            etcdcluster/\(cluster) has no gateway, and only a gateway sees the requests of clients; run \
            \(connection.command("expose \(cluster)")), and give the clients the addresses that it prints
            """)
    }

    private func printPolicy(
        for name: String, _ traffic: ClusterTraffic, _ connection: Connection, _ session: Session
    ) async throws -> ExitCode {
        let clients = traffic.traffic?.clients ?? []
        guard let report = traffic.traffic,
            let client = clients.first(where: { $0.name == name }) ?? clients.first(where: { $0.address == name })
        else {
            throw CommandFailure(
                "the gateway has seen no recent traffic of \"\(name.inert)\"; run "
                    + connection.command("top \(cluster) --show clients"))
        }
        let records = try await connection.client.gateways(in: connection.namespace)
        for (index, gateway) in traffic.gateways.enumerated() {
            let judge = GrowthJudge(records.first { $0.metadata.name == gateway } ?? EtcdGateway())
            guard let limit = judge.limit(for: client, in: report) else {
                throw CommandFailure(
                    "\"\(name.inert)\" mostly watches keys or uses leases, which a gateway never limits")
            }
            var document = limit.policy(for: gateway, in: connection.namespace).document
            document["status"] = nil
            let format = output.isDocument ? output : .yaml
            try session.console.write((index > 0 && format == .yaml ? "---\n" : "") + format.text(of: document))
        }
        try session.console.note("the policy only counts what it would limit; set spec.mode to Enforce to limit it")
        return .success
    }
}

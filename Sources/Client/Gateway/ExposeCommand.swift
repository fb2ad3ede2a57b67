import Model

/// `lodestone expose`: gives a cluster a gateway.
struct ExposeCommand: Command {
    var cluster: String = ""
    var gateway: String?
    var port: Int?
    var replicas: Int?
    var pool: String?
    var isBalanced: Bool = false
    var advertised: [String] = []
    var switches: Bool = false
    var waits: Bool = true
    var timeout: Duration = .seconds(120)
    var isDryRun: Bool = false
    var connection: ConnectionOptions = ConnectionOptions()

    static let name: String = "expose"
    static let summary: String = "Create a gateway, a stable address in front of a cluster"
    static let discussion: String = """
        The command creates an EtcdGateway, waits until it serves, and prints its endpoints. "lodestone endpoints" and
        the cluster's client Secret then name the gateway. If the gateway exists, the given options change it. With
        --switch, a gateway of another cluster sends its clients to CLUSTER: no data is copied, and their watches end.
        To move the data too, use "lodestone migrate".
        """
    static let operands: [Operand<ExposeCommand>] = [
        Operand("CLUSTER", \.cluster, completing: .records(EtcdCluster.kind), "Name of the EtcdCluster")
    ]
    static let options: [CommandOption<ExposeCommand>] =
        [
            CommandOption(
                "name", \.gateway, placeholder: "NAME", "Name of the gateway; that of the cluster by default"),
            CommandOption("port", \.port, placeholder: "NUMBER", "Port of all instances; a free one by default"),
            CommandOption(
                "replicas", \.replicas, placeholder: "NUMBER", "Number of instances; 1 by default, 2 in a pool"),
            CommandOption(
                "pool", \.pool, placeholder: "NAME", completing: .records(EtcdHostPool.kind),
                "Pool in which the instances run as Pods; that of the cluster by default"),
            CommandOption("balanced", \.isBalanced, "Send ranges and watches to followers"),
            CommandOption(
                "advertise", \.advertised, placeholder: "URL", "URL for clients, such as that of a load balancer"),
            CommandOption("switch", \.switches, "Send the clients of the existing gateway to CLUSTER"),
            CommandOption("wait", \.waits, "Wait until the gateway serves; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Longest time to wait"),
            CommandOption("dry-run", \.isDryRun, "Let the controller check the record; nothing is stored"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples: [CommandExample] = [
        CommandExample("lodestone expose orders", "Give \"orders\" a gateway on a free port."),
        CommandExample("lodestone expose orders --replicas 2 --port 2379", "Serve at port 2379 of two machines."),
        CommandExample(
            "lodestone expose orders-restored --name orders --switch",
            "Send the clients of the gateway \"orders\" to a restored cluster."),
    ]
    static let exitCodes: [ExitCode] = [.unreachable, .timedOut]

    func run(in session: Session) async throws -> ExitCode {
        let connected = try await connection.connect(in: session)
        let (client, namespace, name) = (connected.client, connected.namespace, gateway ?? cluster)
        let query = RecordQuery(EtcdGateway.kind, namespace: namespace, name: name)
        guard let served = try await client.find(RecordQuery(EtcdCluster.kind, namespace: namespace, name: cluster))
        else {
            throw CommandFailure(
                "there is no cluster \"\(cluster)\" in namespace \(namespace); see \"lodestone get ec -A\"")
        }
        let exists = try await client.find(query) != nil
        if exists {
            _ = try await client.change(query, dryRun: isDryRun) { (record: inout EtcdGateway) in try change(&record) }
        } else if switches {
            throw CommandFailure("there is no gateway \"\(name)\" to switch; give its name with --name")
        } else {
            var record = EtcdGateway()
            (record.metadata, record.spec.clusterRef.name) = (ObjectMeta(name: name, namespace: namespace), cluster)
            if let pool = pool ?? served[path: "spec", "placement", "pool"]?.string {
                // A drain of its node takes one Pod away.
                (record.spec.placement, record.spec.replicas) = (GatewayPlacement(), 2)
                record.spec.placement?.pool = pool
            }
            try change(&record)
            _ = try await client.create(
                record.document, RecordQuery(EtcdGateway.kind, namespace: namespace), dryRun: isDryRun)
        }
        try session.console.print(
            "etcdgateway/\(name) \(exists ? "configured" : "created")\(isDryRun ? " (dry run)" : "")")
        guard waits, !isDryRun else { return .success }
        var wait = WaitCommand()
        (wait.targets, wait.goal, wait.timeout) = (["eg/\(name)"], .condition(.ready, "True"), timeout)
        wait.connection = connection
        _ = try await wait.run(in: session)
        let endpoints = try EtcdGateway(answer: try await client.get(query)).status.endpoints
        try session.console.print("endpoints: \(endpoints.joined(separator: ","))")
        return .success
    }

    private func change(_ record: inout EtcdGateway) throws {
        if record.clusterName != cluster {
            guard switches else {
                throw CommandFailure(
                    "etcdgateway/\(record.metadata.name) serves \"\(record.clusterName)\"; choose another name with "
                        + "--name, or add --switch to send its clients to \"\(cluster)\"")
            }
            record.point(to: cluster, continuesHistory: false, cause: .user)
        }
        record.spec.clusterRef.name = cluster
        (record.spec.port, record.spec.replicas) = (port ?? record.spec.port, replicas ?? record.spec.replicas)
        if let pool {
            record.spec.placement = record.spec.placement ?? GatewayPlacement()
            record.spec.placement?.pool = pool
        }
        if isBalanced { record.spec.routing = .balanced }
        if !advertised.isEmpty { record.spec.advertisedURLs = advertised }
    }
}

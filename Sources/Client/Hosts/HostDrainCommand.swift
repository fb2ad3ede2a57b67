import Model

/// `lodestone host drain`: moves all members of a machine to other machines.
struct HostDrainCommand: Command {
    var host = ""
    var isDryRun = false
    var waits = true
    var timeout = Duration.seconds(3600)
    var connection = ConnectionOptions()

    static let name = "host drain"
    static let summary = "Move all members of a machine to other machines"
    static let discussion = """
        Each cluster moves one member at a time: another member joins on the new machine and copies the data, and only
        then the old one leaves. The machine gets no members until "lodestone host uncordon". With --dry-run, the
        controller shows the moves, and nothing is changed. The moves continue if you interrupt the command.
        "lodestone budget set" limits how many clusters move at once.
        """
    static let operands: [Operand<HostDrainCommand>] = [
        Operand("HOST", \.host, completing: .records(EtcdHost.kind), "Name of the machine")
    ]
    static let options: [CommandOption<HostDrainCommand>] =
        [
            CommandOption("dry-run", \.isDryRun, "Show the moves; nothing is changed"),
            CommandOption("wait", \.waits, "Wait until the machine has no members; --wait=false returns at once"),
            CommandOption("timeout", \.timeout, "Maximum time to wait"),
        ] + ConnectionOptions.options.map { $0.within(\.connection) }
    static let examples = [
        CommandExample("lodestone host drain rack2 --dry-run", "Show where the members of \"rack2\" would move."),
        CommandExample("lodestone host drain rack2", "Empty \"rack2\" before its maintenance."),
    ]
    static let exitCodes = [ExitCode.unreachable, .timedOut]

    private static let endpointNote: String =
        "members that move get new endpoints, and their former ones if they return. Clients that use no gateway and "
        + "know no other member need the output of \"lodestone endpoints CLUSTER\""

    /// Why no other machine can ever take the members of this one; nil if one may.
    static func objection(toDraining name: String, among hosts: [EtcdHost]) -> String? {
        func isLoopback(_ host: EtcdHost) -> Bool { host.status.address.hasPrefix("127.") }
        let others = hosts.filter { $0.metadata.name != name }
        guard let host = hosts.first(where: { $0.metadata.name == name }), host.spec.url.isEmpty, isLoopback(host),
            host.status.members > 0, !others.isEmpty, !others.contains(where: isLoopback)
        else { return nil }
        return
            "etcdhost/\(name) cannot be drained: its members listen on \(host.status.address), which members on other "
            + "machines cannot reach. Add \"--member-address ADDRESS\" to /etc/lodestone/controller.env, with an address "
            + "that they reach, run \"sudo systemctl restart lodestone\", and then this command again"
    }

    func run(in session: Session) async throws -> ExitCode {
        let connection = try await connection.connect(in: session)
        let query = RecordQuery(EtcdHost.kind, namespace: nil, name: host)
        var client: APIClient = connection.client
        client.showOutline = { try session.console.print($0) }
        // A user may have the right to one machine only; the controller then holds the moves that are impossible.
        let hosts = (try? await client.list(RecordQuery(EtcdHost.kind, namespace: nil)).items) ?? []
        if let objection = Self.objection(toDraining: host, among: try hosts.map(EtcdHost.init(answer:))) {
            throw CommandFailure(objection)
        }
        let record = try await client.change(query, dryRun: isDryRun) { (host: inout EtcdHost) in
            host.spec.drained = true
        }
        if try EtcdHost(answer: record).status.members > 0 { try session.console.note(Self.endpointNote) }
        for gateway in try await client.gateways(in: nil)
        where gateway.spec.placement?.replaceAfter == nil && gateway.spec.placement?.pool.isEmpty != false
            && gateway.status.instances.contains(where: { $0.host == host })
        {
            let isAlone = gateway.status.instances.allSatisfy { $0.host == host }
            try session.console.note(
                "gateway \(gateway.displayName) keeps its address on this machine"
                    + (isAlone ? "; it has no other, so its clients fail while the machine is down" : ""))
        }
        guard !isDryRun else {
            try session.console.print("\(record.reference): nothing was changed (dry run)")
            return .success
        }
        guard waits else {
            try session.console.print("\(record.reference) is being drained")
            return .success
        }
        try await follow(record, query, connection.client, session)
        try session.console.print("\(record.reference) drained")
        return .success
    }

    private func follow(_ record: Value, _ query: RecordQuery, _ client: APIClient, _ session: Session) async throws {
        let name: String = host
        try await FollowedRecord<EtcdHost>(
            client: client, query: query, limit: timeout,
            late: { seen in
                "etcdhost/\(name) still has members after \(timeout.goText) (\(seen)). The moves continue"
            }, gone: "etcdhost/\(name) was deleted during the drain"
        ).follow(from: record) { host, seen in
            guard host.spec.drained else { throw CommandFailure("etcdhost/\(name) was uncordoned during the drain") }
            guard let ready = host.status.conditions[.ready],
                ready.observedGeneration ?? 0 >= host.metadata.generation ?? 0
            else { return false }
            if ready.reason == "Drained" { return true }
            if seen.replace(with: ready.message) { try session.console.note(ready.message) }
            return false
        }
    }
}

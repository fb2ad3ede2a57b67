import Glibc
import TestSupport

/// Many clusters on distinct addresses, answered by few real etcd servers.
///
/// A thousand etcd processes do not fit here. Each server listens on some tens of addresses of 127.0.0.0/8, and each
/// address is a cluster of one member to the controller: its record names that address, and maps the one URL that the
/// server advertises to it. So the controller keeps a connection of its own to every address.
struct Fleet: Sendable {
    /// The servers that stay up.
    let living: [FleetServer]
    /// A server to be killed: its addresses then refuse connections.
    let killed: FleetServer
    /// A server to be frozen: its addresses then take connections and say nothing.
    let frozen: FleetServer
    /// The file with the records of all clusters.
    let manifest: String

    /// All servers.
    var servers: [FleetServer] { living + [killed, frozen] }

    /// How many records name each address.
    let repetitions: Int

    /// The client URLs of all clusters, in the order of their names.
    var endpoints: [String] {
        servers.flatMap { server in (0..<repetitions).flatMap { _ in server.endpoints } }
    }

    /// The number of clusters that die with the two servers, which are the last ones.
    var dying: Int { (killed.endpoints.count + frozen.endpoints.count) * repetitions }

    /// The name of the cluster at a place among the endpoints.
    static func name(_ index: Int) -> String { "fleet-\(index + 1)" }

    /// Lends a fleet of so many clusters and ends it afterwards.
    ///
    /// Up to `share` of them are answered by one etcd; with a share of 1 each has its own. The controller looks at the
    /// health of each every `interval` seconds. With `repetitions`, several records name each address. One cluster in
    /// `lot` dies, half of them in each way.
    static func with(
        _ records: Int, share: Int = 50, interval: Int = 10, repetitions: Int = 1, oneDeadIn lot: Int = 20,
        _ options: BenchOptions,
        _ body: (Fleet) async throws -> String
    ) async throws -> String {
        let count = records / repetitions
        guard count >= 40 else { throw BenchError("a fleet has at least 40 clusters") }
        let dying = count / lot
        var sizes = [Int](repeating: share, count: (count - dying) / share)
        if (count - dying) % share > 0 { sizes.append((count - dying) % share) }
        sizes += share == 1 ? Array(repeating: 1, count: dying) : [dying / 2, dying - dying / 2]
        options.say("starting \(sizes.count) etcd servers for \(count) addresses")
        let directory = try TemporaryDirectory("fleet")
        var servers: [FleetServer] = []
        defer { for server in servers { server.process.signal(SIGKILL) } }
        for (number, addresses) in sizes.enumerated() {
            servers.append(
                try await FleetServer.start(number: number, addresses: addresses, of: options.etcd, in: directory.path))
        }
        let fleet = Fleet(
            living: Array(servers.dropLast(2)), killed: servers[servers.count - 2], frozen: servers[servers.count - 1],
            manifest: directory.file("fleet.yaml"), repetitions: repetitions)
        try writeTextFile(fleet.manifest, fleet.records(options, every: interval))
        let text = try await body(fleet)
        _ = consume directory
        return text
    }

    /// How many calls of a method the given servers have answered.
    static func answered(_ method: String, by servers: [FleetServer]) async throws -> Int {
        var sum = 0
        for server in servers { sum += try await server.answered(method) }
        return sum
    }

    private func records(_ options: BenchOptions, every interval: Int) -> String {
        // All inspections run at their default intervals.
        let inspections =
            options.inspections == "all"
            ? "{health: {interval: \(interval)s}}"
            : "{health: {interval: \(interval)s}, consistency: {enabled: false}, checkup: {enabled: false}}"
        var index = 0
        return servers.map { server in
            (0..<repetitions).flatMap { _ in server.endpoints }.map { endpoint in
                defer { index += 1 }
                return """
                    ---
                    apiVersion: lodestone.dev/v1alpha1
                    kind: EtcdCluster
                    metadata: {name: \(Self.name(index))}
                    spec:
                      provider: Imported
                      endpoints: ["\(endpoint)"]
                      endpointMap: [{advertised: "\(server.advertised)", reachable: "\(endpoint)"}]
                      inspections: \(inspections)
                      backup: {enabled: false}

                    """
            }.joined()
        }.joined()
    }
}

/// What a member has done for its clients since its start, by its own counters.
public struct MemberWork: Sendable, Equatable {
    /// The hashes that it has computed.
    public let hashes: Int
    /// The snapshots that it has begun to send.
    public let snapshots: Int
    /// Those of them that have not ended.
    public let openSnapshots: Int
    /// The events that it has sent to watchers.
    public let events: Int
    /// The lists of leases that it has sent.
    public let leaseLists: Int

    public init(of member: RealEtcd.Member) async throws {
        let lines = try await LoopbackHTTP.get(port: member.healthPort, path: "/metrics").body.split(separator: "\n")
        func sum(_ name: String, _ label: String = "") throws -> Int {
            let found = lines.filter { $0.hasPrefix(name) }
            guard !found.isEmpty else { throw TestSupportError("\(member.name) has no metric \(name).") }
            return found.filter { label.isEmpty || $0.contains(label) }
                .compactMap { $0.split(separator: " ").last.flatMap { Double($0) } }.reduce(0) { $0 + Int($1) }
        }
        hashes = try sum("etcd_mvcc_hash_rev_duration_seconds_count")
        snapshots = try sum("grpc_server_started_total", "grpc_method=\"Snapshot\"")
        openSnapshots = try snapshots - sum("grpc_server_handled_total", "grpc_method=\"Snapshot\"")
        leaseLists = try sum("grpc_server_started_total", "grpc_method=\"LeaseLeases\"")
        events = try sum("etcd_debugging_mvcc_events_total")
    }
}

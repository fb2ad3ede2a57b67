import Model
public import Store
public import Transport

/// Finds out whether a controller, leading or not, can connect to the hosts.
///
/// All controllers try the same addresses in the same way, so their results can be compared. Imported clusters are
/// tried only while the leader reaches none of them, because their members log connections without a request.
public struct HostReach: Sendable {
    /// How many records are read; a controller that reaches none of them is cut off.
    private static let sample: Int = 64
    private static let patience: Duration = .seconds(2)

    private let store: RecordStore
    private let engine: HTTPEngine

    public init(store: RecordStore, engine: HTTPEngine) {
        (self.store, self.engine) = (store, engine)
    }

    /// Why this controller reaches no host; nil if it reaches one, or if there is none.
    ///
    /// With `isThorough`, agents are tried also while the leader reaches them.
    public func problem(isThorough: Bool) async -> String? {
        let urls = Self.doubtful(await first(EtcdHost.self), await first(EtcdCluster.self), isThorough: isThorough)
        let endpoints = urls.compactMap { try? Endpoint(url: $0) }
        guard let example = endpoints.first else { return nil }
        return await withTaskGroup(of: Bool.self) { group in
            for endpoint in endpoints {
                group.addTask { (try? await TCPProbe.connect(to: endpoint, timeout: Self.patience, on: engine)) != nil }
            }
            defer { group.cancelAll() }
            return await group.contains(true) ? nil : "it cannot connect to any machine, such as \(example.url)"
        }
    }

    /// The URLs of the agents if the leader reaches none; in a fleet without agents, those of Imported clusters.
    static func doubtful(_ hosts: [EtcdHost], _ clusters: [EtcdCluster], isThorough: Bool = false) -> [String] {
        // No controller reaches a Pod that does not run.
        let running = hosts.filter { $0.spec.pod == nil || $0.status.pod?.problem == "" }
        let agents = running.filter { !$0.spec.url.isEmpty }.map { ([$0.spec.url], $0.status.answers) }
        if isThorough, !agents.isEmpty { return agents.flatMap(\.0) }
        let imported = clusters.filter { $0.spec.provider == .imported }.map {
            (Array($0.spec.endpoints.prefix(3)), $0.status.conditions[.available]?.status == .true)
        }
        let places = agents.isEmpty ? imported : agents
        return places.contains(where: \.1) ? [] : places.flatMap(\.0)
    }

    private func first<Object: Resource>(_ type: Object.Type) async -> [Object] {
        var query = StoreQuery(Object.kind)
        query.limit = Self.sample
        // Records that cannot be read are an obstacle of their own.
        return ((try? await store.list(query).records) ?? []).compactMap { try? $0.decoded(as: type) }
    }
}

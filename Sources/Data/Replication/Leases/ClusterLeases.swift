public import Etcd
import Synchronization

/// The leases of one cluster of a migration, by the IDs that they have at the source.
public final class ClusterLeases: Sendable {
    public struct List: Sendable {
        public let ids: Set<Int64>
        /// Without the own leases of a cluster that keys were copied into.
        public let copied: Set<Int64>
        public let term: UInt64
    }

    private static let timeout: Duration = .seconds(5)

    private let endpoints: EtcdEndpoints
    private let copy: CopyState?
    private let knownTargets: Mutex<[Int64: Int64]?> = Mutex(nil)

    /// Creates the access; `copy` names a copy into this cluster, which must have ended before the first call.
    public init(_ endpoints: EtcdEndpoints, copy: CopyState? = nil) { (self.endpoints, self.copy) = (endpoints, copy) }

    public func list() async throws(EtcdError) -> List {
        let targets: [Int64: Int64] = try await targets()
        let (header, ids): (ResponseHeader, [Int64]) = try await endpoints.perform { (client) throws(EtcdError) in
            // A member lists its own leases, so it must first apply all that is committed. A call of Range would look
            // like a forgotten reader of a retired cluster.
            let read: Transaction = Transaction(then: [.range(RangeRequest(.key("health"), content: .countOnly))])
            _ = try await client.commit(read, timeout: Self.timeout)
            return try await client.leaseList(timeout: Self.timeout)
        }
        let all: Set<Int64> = Set(ids)
        let copied: Set<Int64> = copy == nil ? all : Set(targets.filter { all.contains($0.value) }.keys)
        return List(ids: all.subtracting(targets.keys).union(copied), copied: copied, term: header.raftTerm)
    }

    /// The state of each lease that the cluster has.
    public func read(_ ids: [Int64], includesKeys: Bool = false) async throws(EtcdError) -> [Int64: LeaseStatus] {
        try await translating(ids) { (own) throws(EtcdError) in
            try await LeaseSurvey.read(
                own, in: endpoints, includesKeys: includesKeys, concurrency: 16, timeout: .seconds(2))
        }
    }

    /// Renews leases once, and returns the time to live of those that have not ended.
    public func renew(_ ids: [Int64], silence: Duration) async throws(EtcdError) -> [Int64: Duration] {
        do {
            return try await send(ids, silence)
        } catch {
            // A frozen cluster never answers the renewal of an expired lease, nor any later one of its stream.
            let states: [Int64: LeaseStatus] = try await read(ids)
            return try await send(ids.filter { states[$0]?.exists != false }, silence)
        }
    }

    /// The leases of the other cluster that have a key which exists here; at most eight keys of each are tried.
    public func withPresentKeys(among leases: [Int64: LeaseStatus]) async throws(EtcdError) -> [Int64] {
        try await LeaseCalls.each(Array(leases.keys), concurrency: 16) { [endpoints] (id) throws(EtcdError) -> Int64? in
            for key in leases[id]?.keys.prefix(8) ?? [] {
                let count: Int64 = try await endpoints.perform { (client) throws(EtcdError) in
                    try await client.count(.key(key), timeout: .seconds(1))
                }
                if count > 0 { return id }
            }
            return nil
        }.compactMap(\.self)
    }

    private func send(_ ids: [Int64], _ silence: Duration) async throws(EtcdError) -> [Int64: Duration] {
        try await translating(ids) { (own) throws(EtcdError) in
            try await endpoints.perform { (client) throws(EtcdError) in
                try await client.leaseKeepAliveOnce(each: own, silence: silence)
            }
        }
    }

    private func translating<Answer>(
        _ ids: [Int64], _ call: ([Int64]) async throws(EtcdError) -> [Int64: Answer]
    ) async throws(EtcdError) -> [Int64: Answer] {
        let targets: [Int64: Int64] = try await targets()
        let answers: [Int64: Answer] = try await call(ids.map { targets[$0] ?? $0 })
        return ids.reduce(into: [:]) { $0[$1] = answers[targets[$1] ?? $1] }
    }

    /// The IDs that the leases of a copy have here.
    private func targets() async throws(EtcdError) -> [Int64: Int64] {
        guard let copy else { return [:] }
        if let known = knownTargets.withLock({ $0 }) { return known }
        let markers: [KeyValue] = try await endpoints.perform { (client) throws(EtcdError) in
            try await client.range(RangeRequest(.prefix(copy.leases)), timeout: Self.timeout).keyValues
        }
        let targets: [Int64: Int64] = markers.reduce(into: [:]) { all, marker in
            if let id = copy.lease(of: marker.key) { all[id] = marker.lease }
        }
        knownTargets.withLock { $0 = targets }
        return targets
    }
}

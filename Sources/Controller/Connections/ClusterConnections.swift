import Model
import Observers
import Store
import Synchronization
import Transport

/// Owns the connections of the jobs that last, such as change logs and replications.
///
/// Short work reads the record each time and gets its clients from `MemberFinder`. A job that lasts runs inside
/// ``hold(_:in:while:)``, which starts it again with new clients when the way to one of its clusters changes.
final class ClusterConnections: Sendable {
    /// Everything on which a connection to a cluster depends.
    struct Way: Equatable, Sendable {
        private var target: ClusterTarget
        /// The members of an Imported cluster change without a change of its spec.
        private let members: Set<String>

        /// The way to a cluster, without the settings that only inspections use.
        init(to cluster: EtcdCluster, _ full: ClusterTarget) {
            target = ClusterTarget(
                endpoints: full.endpoints, endpointMap: full.endpointMap, tls: full.tls, credentials: full.credentials)
            target.expectedClusterID = full.expectedClusterID
            members = Set(cluster.status.members.map(\.endpoint))
        }
    }

    private struct Holder {
        let way: Way?
        let renewal: AsyncStream<Void>.Continuation
    }

    private struct State {
        var holders: [RecordID: [Int: Holder]] = [:]
        var count: Int = 0
    }

    private let access: ClusterAccess
    private let state: Mutex<State> = Mutex(State())

    init(_ access: ClusterAccess) {
        self.access = access
    }

    /// Runs `work`, and cancels and repeats it when endpoints, certificates, credentials or the ID of a cluster change.
    ///
    /// The work must read the records of the clusters itself, and must be able to continue after an interruption.
    func hold<Result: Sendable>(
        _ names: [String], in namespace: String, while work: @escaping @Sendable () async throws -> Result
    ) async throws -> Result {
        while true {
            try Task.checkCancellation()
            if let result = try await holdOnce(names, in: namespace, while: work) { return result }
        }
    }

    /// Renews the jobs whose way to a cluster is not the one in its record and Secrets.
    func review(_ cluster: RecordID) async {
        guard state.withLock({ $0.holders[cluster] != nil }) else { return }
        let present: Way?
        do {
            present = try await way(to: cluster)
        } catch {
            return  // The jobs continue while the store fails, and the next pass asks again.
        }
        for holder in state.withLock({ $0.holders[cluster] ?? [:] }).values where holder.way != present {
            holder.renewal.finish()
        }
    }

    /// Runs the work once; nil if it was cancelled for new connections.
    func holdOnce<Result: Sendable>(
        _ names: [String], in namespace: String, while work: @escaping @Sendable () async throws -> Result
    ) async throws -> Result? {
        let clusters = names.map { RecordID(EtcdCluster.kind, namespace: namespace, name: $0) }
        let (renewals, renewal) = AsyncStream.makeStream(of: Void.self)
        let number = state.withLock { state in
            state.count += 1
            return state.count
        }
        defer { release(number, of: clusters) }
        for cluster in clusters {
            let holder = Holder(way: try await way(to: cluster), renewal: renewal)
            state.withLock { $0.holders[cluster, default: [:]][number] = holder }
        }
        return try await withThrowingTaskGroup(of: Result?.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await work() }
            group.addTask {
                for await _ in renewals {}
                return nil
            }
            // The group waits for the cancelled work, so two attempts never run together.
            return try await group.next() ?? nil
        }
    }

    private func release(_ number: Int, of clusters: [RecordID]) {
        state.withLock { state in
            for cluster in clusters {
                state.holders[cluster]?[number] = nil
                if state.holders[cluster]?.isEmpty ?? false { state.holders[cluster] = nil }
            }
        }
    }

    /// The present way to a cluster; nil if there is none, which the job reports itself.
    private func way(to id: RecordID) async throws -> Way? {
        guard let cluster = try await access.store.find(EtcdCluster.self, named: id.name, in: id.namespace) else {
            return nil
        }
        do {
            return Way(to: cluster, try await access.target(for: cluster))
        } catch is AccessProblem {
            return nil
        }
    }
}

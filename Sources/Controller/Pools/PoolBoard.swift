import ControllerRuntime
import Inspectors
import Model
import Plans
import Store
import Synchronization
import Transport

/// Keeps the connection of each pool while its record exists, and what the last pass has found.
final class PoolBoard: Component {
    let name: String = "watches of Kubernetes"

    private let store: RecordStore
    private let engine: HTTPEngine
    private let wakeups: Wakeups
    private let connections: Mutex<[String: PoolConnection]> = Mutex([:])
    private let problems: Mutex<[String: Finding]> = Mutex([:])
    private let opened: (stream: AsyncStream<PoolConnection>, continuation: AsyncStream<PoolConnection>.Continuation) =
        AsyncStream.makeStream()

    init(store: RecordStore, engine: HTTPEngine, wakeups: Wakeups) {
        (self.store, self.engine, self.wakeups) = (store, engine, wakeups)
    }

    func connection(of pool: String) -> PoolConnection? { connections.withLock { $0[pool] } }

    /// Opens a connection, which replaces the one that the pool had.
    func connect(_ pool: String, to target: PoolConnection.Target) -> PoolConnection {
        connections.withLock { connections in
            let connection = PoolConnection(of: pool, to: target, engine: engine, wakeups: wakeups)
            connections.updateValue(connection, forKey: pool)?.close()
            opened.continuation.yield(connection)
            return connection
        }
    }

    func disconnect(_ pool: String) { connections.withLock { $0.removeValue(forKey: pool) }?.close() }

    /// What Kubernetes says about a host; nil for a machine.
    func sighting(of host: EtcdHost) -> PodSighting? {
        host.spec.pod.map { pod in connections.withLock { $0[pod.pool] }?.sighting(of: host.metadata.name) ?? .unknown }
    }

    /// Notes the status of a pool after a pass.
    func note(_ pool: EtcdHostPool) { problems.withLock { $0[pool.metadata.name] = StoppedWork.finding(of: pool) } }

    /// The pools that have had a pass.
    var names: [String] { Set(connections.withLock { Array($0.keys) } + problems.withLock { Array($0.keys) }).sorted() }

    /// A finding for each pool that does not work.
    var findings: [Finding] { problems.withLock { $0.sorted { $0.key < $1.key }.map(\.value) } }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask {
                // A deleted record gets no pass.
                while (try? await Task.sleep(for: .seconds(5))) != nil { await self.forgetDeletedPools() }
            }
            for await connection in opened.stream { group.addTask { await connection.run() } }
        }
    }

    private func forgetDeletedPools() async {
        for name in names where (try? await store.find(EtcdHostPool.self, named: name) == nil) == true {
            disconnect(name)
            problems.withLock { $0[name] = nil }
        }
    }
}

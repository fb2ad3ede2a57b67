import ControllerRuntime
import Model
import Plans
import Pods
import Store
import Synchronization
import Transport

/// The connection of one pool to its Kubernetes: a watch for each kind of object.
final class PoolConnection: Sendable {
    /// What a connection was made for; another value needs a new one.
    struct Target: Equatable {
        let uid: String
        let namespace: String
        let access: KubernetesAccess
    }

    let target: Target
    let api: KubernetesAPI
    /// Why Kubernetes has refused to create the objects of a host, by the name of the host.
    let refusals: Mutex<[String: String]> = Mutex([:])
    /// The objects that had another owner when a host needed their names, each with the name of that host.
    let foreignObjects: Mutex<[PoolObject.Key: String]> = Mutex([:])
    /// The names of the Pods whose successor Kubernetes has refused in the last pass.
    let irreplaceable: Mutex<Set<String>> = Mutex([])
    private let mirrors: [PoolObject.Kind: ObjectMirror<PoolObject>]
    private let life: (stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation) =
        AsyncStream.makeStream()

    init(of pool: String, to target: Target, engine: HTTPEngine, wakeups: Wakeups) {
        let api = KubernetesAPI(target.access, engine: engine)
        (self.target, self.api) = (target, api)
        let mirrors = PoolObject.Kind.allCases.map { kind in
            let path = KubernetesAPI.path(of: kind.rawValue, apiVersion: kind.apiVersion, in: target.namespace)
            return ObjectMirror(path, selector: "\(PodNames.poolLabel)=\(pool)", on: api) {
                PoolObject($0, of: kind)
            } changed: { names in
                wakeups.wake(RecordID(EtcdHostPool.kind, namespace: "", name: pool))
                for name in names where kind == .pod {
                    wakeups.wake(RecordID(EtcdHost.kind, namespace: "", name: name))
                }
            }
        }
        self.mirrors = Dictionary(uniqueKeysWithValues: zip(PoolObject.Kind.allCases, mirrors))
    }

    /// Watches until ``close()`` is called or the task is cancelled.
    func run() async {
        await withTaskGroup { group in
            for mirror in mirrors.values { group.addTask { await mirror.run() } }
            for await _ in life.stream {}
            group.cancelAll()
        }
    }

    func close() { life.continuation.finish() }

    func path(of kind: PoolObject.Kind, _ name: String = "") -> String {
        KubernetesAPI.path(of: kind.rawValue, apiVersion: kind.apiVersion, in: target.namespace)
            + (name.isEmpty ? "" : "/\(name)")
    }

    /// All objects of the pool.
    ///
    /// - Throws: `AccessProblem` unless the copies of all kinds are up to date.
    func objects() throws(AccessProblem) -> [PoolObject.Key: PoolObject] {
        var all: [PoolObject.Key: PoolObject] = [:]
        var isAwaited = false
        for kind in PoolObject.Kind.allCases {
            switch mirrors[kind]?.content {
            case .current(let items): for item in items.values { all[item.key] = item }
            case .failed(let error):
                throw AccessProblem(
                    reason: error.status == 401 || error.status == 403 ? "Forbidden" : "NoAnswer",
                    description:
                        "Kubernetes does not show the \(kind.rawValue) of namespace \(target.namespace): \(error.description.withoutFullStop)"
                )
            case .awaited, nil: isAwaited = true
            }
        }
        guard !isAwaited else {
            throw AccessProblem(reason: EtcdHostPool.connectingReason, description: "Kubernetes is being asked")
        }
        return all
    }

    /// What Kubernetes says about the Pod of a host.
    func sighting(of host: String) -> PodSighting {
        guard case .current(let pods) = mirrors[.pod]?.content else { return .unknown }
        return pods[host]?.pod.map(PodSighting.found) ?? .missing(refusal: refusals.withLock { $0[host] } ?? "")
    }
}

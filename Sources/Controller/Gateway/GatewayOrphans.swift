import ControllerRuntime
import Members
import Model
import Hosts
import Plans
import Store
import Synchronization

/// Searches all hosts for instances of gateways that no record lists, at the start and every minute.
///
/// An instance that its gateway has given up with its host is removed, because it may serve a cluster that the others have
/// left. One whose record was lost may be the only address that clients have, so it is only reported.
final class GatewayOrphans: Component {
    private static let interval: Duration = .seconds(60)

    let name: String = "search for gateways without a record"
    private let store: RecordStore
    private let hosts: HostBoard
    private let instances: GatewayInstances
    private let events: EventRecorder
    /// The names of the instances by host; nil before the first search.
    private let found: Mutex<[String: [String]]?> = Mutex(nil)

    init(store: RecordStore, hosts: HostBoard, instances: GatewayInstances, events: EventRecorder) {
        (self.store, self.hosts, self.instances, self.events) = (store, hosts, instances, events)
    }

    var hasSearched: Bool { found.withLock { $0 != nil } }

    /// A finding for each host with such instances.
    var findings: [Finding] {
        (found.withLock(\.self) ?? [:]).filter { !$0.value.isEmpty }.sorted { $0.key < $1.key }.map { host, keys in
            Finding(orphanGateways: keys, on: host)
        }
    }

    func run() async {
        while !Task.isCancelled {
            // After an error of the store, the findings stay until the next search.
            try? await search()
            // At the start, other hosts have not answered yet. The sleep ends early only if the controller stops.
            try? await Task.sleep(for: hosts.expectsAnswers ? .seconds(5) : Self.interval)
        }
    }

    /// An instance is stored before it starts and removed before it is dropped, so its host is asked before and after.
    func search() async throws {
        var result: [String: [String]] = [:]
        // With a host for each instance, the records are read again only for one that they lacked at first.
        let known = Set(
            try await store.list(EtcdGateway.self).flatMap { gateway in
                gateway.status.instances.map { [$0.host, gateway.key(of: $0)] }
            })
        for name in hosts.all.map(\.name) {
            guard let keys = await instances.keys(on: name) else {
                result[name] = found.withLock { $0?[name] }
                continue
            }
            guard !keys.allSatisfy({ known.contains([name, $0]) }) else { continue }
            let gateways = try await store.list(EtcdGateway.self)
            let listed = gateways.flatMap { gateway in
                gateway.status.instances.filter { $0.host == name }.map(gateway.key(of:))
            }
            let unlisted = keys.filter { !listed.contains($0) }
            guard !unlisted.isEmpty else { continue }
            for key in (await instances.keys(on: name) ?? keys).filter(unlisted.contains).sorted() {
                let owner = gateways.first { key.hasPrefix("\($0.metadata.uid)-") }
                if let owner, await instances.remove(key, from: name) {
                    events.normal(owner, "InstanceRemoved", "a former instance on machine \(name) was removed")
                } else {
                    result[name, default: []].append(key)
                }
            }
        }
        found.withLock { $0 = result }
    }
}

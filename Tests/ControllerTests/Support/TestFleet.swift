import ControllerRuntime
import Etcd
import Members
import Model
import Observers
import Store
import TestSupport
import Testing
import Transport

@testable import Controller
@testable import Plans
@testable import Services

/// What tests do with the records of machines and of clusters on them.
struct TestFleet {
    /// The etcd version of the clusters.
    static let version = "3.4.23"

    let parts: ControllerParts

    /// Requests an operation, and waits for its end.
    func operate(
        _ type: ClusterOperation.Kind, on name: String, member: String? = nil
    ) async throws -> ClusterOperation {
        var operation = ClusterOperation()
        (operation.id, operation.type) = (uniqueName(), type)
        operation.members = [member].compactMap(\.self)
        try await eventually("the operation is requested", timeout: .seconds(10)) {
            var cluster = try await parts.store.get(EtcdCluster.self, named: name, in: "default")
            cluster.metadata.annotations[EtcdCluster.operationKey] = operation.request
            do {
                try await parts.store.update(cluster)
                return true
            } catch {
                return false  // The controller has changed the record meanwhile.
            }
        }
        return try await eventually("the operation ends", timeout: .seconds(90), poll: .milliseconds(200)) {
            let found = try await parts.store.get(EtcdCluster.self, named: name, in: "default").status.operation
            return found?.id == operation.id && found?.state != .running ? found : nil
        }
    }

    /// Adds all machines, and waits until they and the controller's own answer.
    func addMachines() async throws {
        for name in parts.machines.keys.sorted() { try await parts.addMachine(name) }
        try await parts.services.prepareHosts()
        try await waitForMachines(parts.machines.count + 1)
    }

    func waitForMachines(_ count: Int) async throws {
        try await eventually("\(count) machines answer", timeout: .seconds(30)) {
            try await parts.store.list(EtcdHost.self).count { $0.status.conditions[.ready]?.status == .true } == count
        }
    }

    func change(_ name: String, _ change: (inout EtcdHost) -> Void) async throws {
        var record = try await parts.store.get(EtcdHost.self, named: name)
        change(&record)
        record.metadata.resourceVersion = ""
        try await parts.store.update(record)
    }

    /// Checks that the members which left were not reported as failed.
    func expectNoExits(of name: String) async throws {
        let cluster = try await parts.store.get(EtcdCluster.self, named: name, in: "default")
        let exits = cluster.status.lastErrors.filter { $0.code == "MemberExited" }
        #expect(exits.isEmpty, "a member that moves has not failed")
    }

    /// Deletes a cluster, whose data is then in quarantine on each machine, and restores it.
    func deleteAndRestore(_ name: String) async throws {
        let former = try await parts.store.get(EtcdCluster.self, named: name, in: "default")
        try await parts.store.delete(former)
        let deleted = try await eventually("the deleted cluster is listed", timeout: .seconds(30)) {
            let isGone = try await parts.store.find(EtcdCluster.self, named: name, in: "default") == nil
            return isGone ? await parts.services.local.remains.deletedClusters().first : nil
        }
        #expect(deleted.members.count == 3 && deleted.size.bytes > 0)
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: name)
        cluster.metadata.annotations[EtcdCluster.undeletionKey] = deleted.uid
        cluster.spec = former.spec
        try await parts.store.create(cluster)
        let machines = former.plannedMembers.map(\.hostName).sorted()
        _ = try await hosts(of: name) { $0 == machines }
    }

    func wake(_ name: String) { parts.wakeups.wake(RecordID(EtcdHost.kind, namespace: "", name: name)) }

    /// The machines of a cluster's members once all serve there and `isWanted` accepts them.
    func hosts(of name: String, _ isWanted: ([String]) -> Bool) async throws -> [String] {
        var status = EtcdClusterStatus()
        do {
            return try await eventually(
                "the members of \(name) are where they belong", timeout: .seconds(60), poll: .milliseconds(200)
            ) {
                status = try await parts.store.get(EtcdCluster.self, named: name, in: "default").status
                let hosts = status.members.map(\.hostName).sorted()
                return status.phase == .running && isWanted(hosts) ? hosts : nil
            }
        } catch {
            let members = status.members.map { "\($0.name) on \($0.hostName) is \($0.phase.rawValue)" }
            let conditions = status.conditions.map { "\($0.reason): \($0.message)" }
            throw TestSupportError("\(error) The cluster is \(status.phase.rawValue); \(members); \(conditions)")
        }
    }
}

/// A client that writes one key after the other to whichever member serves.
actor TestWriter {
    private let parts: ControllerParts
    private let cluster: String
    private var acknowledged: Set<String> = []

    init(parts: ControllerParts, to cluster: String = "orders") { (self.parts, self.cluster) = (parts, cluster) }

    /// Writes some keys.
    func put(_ keys: Set<String>) async throws {
        try await withClient { client in
            for key in keys { _ = try await client.put(key, "value", timeout: .seconds(5)) }
        }
    }

    /// The number of acknowledged writes.
    var count: Int { acknowledged.count }

    /// Waits until so many writes were acknowledged.
    func reach(_ count: Int) async throws {
        try await eventually("\(count) writes were acknowledged", timeout: .seconds(30)) { acknowledged.count >= count }
    }

    /// Writes until the task is cancelled.
    func run() async {
        var number = 0
        while !Task.isCancelled {
            number += 1
            let key = "key-\(number)"
            // A write without an acknowledgement is not a lost write.
            if (try? await withClient { _ = try await $0.put(key, "value", timeout: .seconds(2)) }) != nil {
                acknowledged.insert(key)
            }
            try? await Task.sleep(for: .milliseconds(100))  // Ends early only if the test ends.
        }
    }

    /// The acknowledged keys.
    func stop() -> Set<String> { acknowledged }

    /// All keys in the cluster.
    func keys() async throws -> Set<String> {
        try await withClient { client in
            Set(try await client.range(RangeRequest(.all)).keyValues.map { String(decoding: $0.key, as: UTF8.self) })
        }
    }

    /// Uses the first member that answers.
    private func withClient<Result>(_ work: (EtcdClient) async throws -> Result) async throws -> Result {
        let record = try await parts.store.get(EtcdCluster.self, named: cluster, in: "default")
        let target = try await parts.services.access.target(for: record)
        for member in TestSeed.shuffle(record.status.members) where member.phase == .running {
            let endpoint = try Endpoint(url: member.endpoint, tls: target.tls)
            let client = EtcdClient(engine: parts.services.engine, endpoint: endpoint)
            defer { client.close() }
            do {
                return try await work(client)
            } catch is EtcdError {
                continue
            }
        }
        throw TestSupportError("no member answers")
    }
}

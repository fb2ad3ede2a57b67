import Admission
import ControllerRuntime
import Etcd
import Model
import Observers
import Store
import TestSupport

@testable import Controller

/// The cluster `orders` under a controller that runs all its loops.
struct RunningCluster {
    let parts: ControllerParts
    let directory: String

    /// Runs `body` when the cluster has its first backup.
    static func run(_ spec: Value, _ body: (RunningCluster) async throws -> Void) async throws {
        let directory = try TemporaryDirectory("fields")
        defer { endMembers(under: directory.path) }
        try await ControllerParts.run(loops: ControllerLoops.Options(), in: directory) { parts in
            try await RecordFields.storeSecrets(in: parts.store)
            var record = EtcdCluster()
            record.metadata = ObjectMeta(name: "orders")
            try await parts.store.create(try EtcdCluster(document: record.document.merging(patch: ["spec": spec])))
            let cluster = RunningCluster(parts: parts, directory: directory.path)
            try await cluster.wait("the first backup exists") { try await $0.status.backup?.lastSuccessTime != nil }
            try await body(cluster)
        }
    }

    var record: EtcdCluster {
        get async throws { try await parts.store.get(EtcdCluster.self, named: "orders", in: "default") }
    }

    var status: EtcdClusterStatus {
        get async throws { try await record.status }
    }

    /// Stores a change of the spec that admission takes.
    @discardableResult
    func change(_ patch: Value) async throws -> EtcdCluster {
        let old = try await record
        var new = try EtcdCluster(document: old.document.merging(patch: ["spec": patch]))
        let problems = await RecordAdmission(store: parts.store).problems(
            new.document, replacing: old.document, of: EtcdCluster.kind)
        guard problems.isEmpty else { throw TestSupportError("\(problems)") }
        new.metadata.resourceVersion = ""
        return try await parts.store.update(new)
    }

    /// Waits for a condition, whose errors mean that it does not hold yet.
    func wait(_ what: String, _ holds: (RunningCluster) async throws -> Bool) async throws {
        do {
            try await eventually(what, timeout: .seconds(60), poll: .milliseconds(200)) {
                (try? await holds(self)) ?? false
            }
        } catch {
            throw TestSupportError("\(error) The status: \(try await status.encoded.json)")
        }
    }

    /// A client of the first member, as the controller connects.
    var client: EtcdClient {
        get async throws {
            let record = try await record
            return try parts.services.members.client(
                for: record.status.members.first?.endpoint ?? "",
                of: try await parts.services.access.target(for: record))
        }
    }

    /// The arguments of the first member's process.
    var arguments: [Substring] {
        get async throws {
            readTextFile("/proc/\(try await status.members.first?.pid ?? 0)/cmdline")?.split(separator: "\0") ?? []
        }
    }

    /// The paths of the segments of the change log in a directory, oldest first.
    func segments(in storage: String = "backups") -> [String] {
        let home = "\(directory)/\(storage)/default/orders"
        return directoryEntries(home).flatMap { incarnation in
            directoryEntries("\(home)/\(incarnation)/log").filter { !$0.hasPrefix(".") }.sorted().map {
                "\(home)/\(incarnation)/log/\($0)"
            }
        }
    }

    /// Writes a key, so that a further segment follows, and returns the newest one.
    func newestSegment(in storage: String = "backups") async throws -> String? {
        try await client.put("key", "value")
        // The progress of the log reaches the status only in a pass.
        parts.wakeups.wake(try await record)
        return segments(in: storage).last
    }

    /// Whether the newest segment has the key of this name, which follows the fixed part of its header.
    func logs(withKey name: String) async throws -> Bool {
        try await readFile(newestSegment() ?? "").dropFirst(78).starts(with: name.utf8)
    }
}

import Etcd
import KeyRestore
import Model

/// Checks after the writes of a plan that Kubernetes keeps the objects.
struct RestoreWatcher {
    /// The time in which the garbage collector begins to delete objects.
    private static let watching: Duration = .seconds(4)
    /// How often a controller may change an object while it gets its owners.
    private static let attempts: Int = 10

    let watch: RestoreWatch
    let members: EtcdEndpoints
    /// Returns the present values of some keys.
    let read: ([[UInt8]]) async throws -> [KeyValue]
    /// Why objects did not stay, or may not stay.
    private(set) var failures: [String] = []
    /// The writes that gave objects their owners, each with its revision.
    private(set) var attached: [(write: KeyWritePlan.Write, revision: Int64)] = []

    /// Gives objects the owners that were held back, and notes the objects that Kubernetes deletes again.
    mutating func run() async {
        do {
            if !watch.detachedKeys.isEmpty {
                try await Task.sleep(for: watch.delay)
                try await attach()
            }
            guard !watch.keys.isEmpty else { return }
            try await Task.sleep(for: Self.watching)
            if let failure = watch.failure(try await read(watch.keys)) { failures.append(failure) }
        } catch {
            failures.append("it is unknown whether the restored objects stay; check them with kubectl (\(error))")
        }
    }

    private mutating func attach() async throws {
        var open = watch.attachments(try await read(watch.detachedKeys))
        for _ in 0..<Self.attempts where !open.isEmpty {
            var writer = GuardedWriter(open, to: members)
            await writer.run()
            attached += writer.written { _ in true }
            open = watch.attachments(try await read(open.map(\.entry.key.bytes)))
        }
        guard let first = open.first else { return }
        failures.append(
            "\(open.count.counted("object")), such as \(first.entry.key), did not get their owner references; run this restore "
                + "again with --overwrite")
    }
}

import Etcd
import KeyRestore
import Model

/// Writes a plan, and then checks that Kubernetes keeps the objects.
struct RestoreWriter {
    /// The time in which the garbage collector begins to delete objects.
    private static let watching: Duration = .seconds(4)
    /// How often a controller may change an object while it gets its owners.
    private static let attempts: Int = 10

    /// The outcome of each write, with its revision.
    private(set) var results: [(outcome: KeyRestoreEntry.Outcome, revision: Int64)]
    /// Why keys were not written, or did not stay.
    private(set) var failures: [String] = []
    /// The writes that gave objects their owners, each with its revision.
    private(set) var attached: [(write: KeyWritePlan.Write, revision: Int64)] = []
    private let writes: [KeyWritePlan.Write]
    private let members: EtcdEndpoints

    init(_ writes: [KeyWritePlan.Write], to members: EtcdEndpoints) {
        (self.writes, self.members) = (writes, members)
        results = writes.map { _ in (.notWritten, 0) }
    }

    /// Writes until the end, or until an error that concerns more than one key.
    mutating func write() async {
        let writes = writes
        // A volume waits for the result of its claim.
        let split = writes.firstIndex { $0.claim != nil } ?? writes.count
        var done: Set<[UInt8]> = []
        for part in [0..<split, split..<writes.count] {
            for index in part { results[index].outcome = .conflict }
            let ready = part.filter { writes[$0].claim.map(done.contains) ?? true }
            var writer = GuardedWriter(ready.map { writes[$0] }, to: members)
            await writer.run()
            for (index, result) in zip(ready, writer.results) {
                results[index] = result
                if result.outcome == .written { done.insert(writes[index].entry.key.bytes) }
            }
            if let failure = writer.failure { failures = [failure.description] }
            if writer.isStopped { return }
        }
    }

    /// Gives objects the owners that were held back, and notes the objects that Kubernetes deletes again.
    ///
    /// `read` returns the present values of some keys.
    mutating func watch(registry: String?, _ read: ([[UInt8]]) async throws -> [KeyValue]) async {
        let written = zip(writes, results).filter { $1.outcome == .written }.map { (write: $0, revision: $1.revision) }
        let watch = RestoreWatch(of: written, registry: registry)
        do {
            if !watch.detachedKeys.isEmpty {
                try await Task.sleep(for: watch.delay)
                try await attach(watch, read)
            }
            guard !watch.keys.isEmpty else { return }
            try await Task.sleep(for: Self.watching)
            if let failure = watch.failure(try await read(watch.keys)) { failures.append(failure) }
        } catch {
            failures.append("it is unknown whether the restored objects stay; check them with kubectl (\(error))")
        }
    }

    private mutating func attach(_ watch: RestoreWatch, _ read: ([[UInt8]]) async throws -> [KeyValue]) async throws {
        var open = watch.attachments(try await read(watch.detachedKeys))
        for _ in 0..<Self.attempts where !open.isEmpty {
            var writer = GuardedWriter(open, to: members)
            await writer.run()
            attached += zip(open, writer.results).filter { $1.outcome == .written }.map {
                (write: $0, revision: $1.revision)
            }
            open = watch.attachments(try await read(open.map(\.entry.key.bytes)))
        }
        guard let first = open.first else { return }
        failures.append(
            "\(open.count.counted("object")), such as \(first.entry.key), did not get their owner references; run this restore "
                + "again with --overwrite")
    }
}

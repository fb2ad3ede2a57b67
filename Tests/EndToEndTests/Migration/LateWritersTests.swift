import Etcd
import Model
import Synchronization
import TestSupport
import Testing
import Transport

/// A part of a store is moved, and its clients change to the destination long after the cut-over.
@Suite(.timeLimit(.minutes(10)))
struct LateWritersTests {
    @Test("No acknowledged write of a client that moves late is lost, and conflicts are named until they are solved")
    func lateWriters() async throws {
        try await ControllerFixture.run { fixture, _ in
            for name in ["kube", "part"] { try await fixture.apply(ControllerFixture.manifest(name, size: 1)) }
            let source = try await fixture.waitForCluster("kube").status.members[0].endpoint
            let destination = try await fixture.waitForCluster("part").status.members[0].endpoint
            _ = try await Etcdctl.run(source, ["put", "/other/x", "stays"])
            for key in ["/part/old/1", "/part/old/2"] { _ = try await Etcdctl.run(source, ["put", key, "moved"]) }
            let ledger = Ledger()
            let writers = (0..<4).map { LateWriter(number: $0, ledger: ledger) }
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                for writer in writers { group.addTask { try await writer.run(at: source, then: destination) } }
                try await fixture.succeed(
                    "migrate", "kube", "part", "--method", "Copy", "--select", "/part/", "--automatic")
                // API servers are restarted one after the other.
                for writer in writers {
                    let goal = writer.deletions + 3
                    try await Task.sleep(for: Soak.isLong ? .seconds(30) : .seconds(2))
                    // The counts below need late writes and deletions, however slow the machine is.
                    try await eventually("a client deletes keys at the source", timeout: .seconds(60)) {
                        writer.deletions >= goal
                    }
                    writer.move()
                }
                try await eventually("all clients write to the destination") { writers.allSatisfy { $0.hasMoved } }
                for writer in writers { writer.stop() }
                try await group.waitForAll()
            }

            _ = try await Etcdctl.run(source, ["del", "/part/old/", "--prefix"])
            let status = try await settled(fixture, at: source)
            let late = try #require(status.lateWrites)
            #expect(late.carried > 50 && late.conflictCount == Int64(late.conflicts.count), "\(late)")
            try await ledger.check(destination, except: late.conflicts)

            // The deletion of a range is not copied, so there are conflicts.
            #expect(!late.conflicts.isEmpty)
            let refusal = try await fixture.lodestone("migrate", "remove", "kube-to-part", "--yes")
            #expect(refusal.status == 1 && refusal.errors.contains("spec.cutover.source"), "\(refusal.errors)")
            try await agree(on: late.conflicts, source, destination)
            try await eventually("no conflict is left", timeout: .seconds(60)) {
                try await fixture.record(EtcdMigration.self, "kube-to-part")?.status.lateWrites?.conflictCount == 0
            }
            let before = try await Etcdctl.run(destination, ["get", "/part/", "--prefix"])
            try await fixture.succeed("migrate", "remove", "kube-to-part", "--yes")
            #expect(
                try await Etcdctl.run(source, ["get", "/", "--prefix", "--keys-only"]).split(separator: "\n")
                    == ["/other/x"])
            #expect(try await Etcdctl.run(destination, ["get", "/part/", "--prefix"]) == before)
        }
    }

    /// The status after all writes to the source are handled.
    private func settled(_ fixture: ControllerFixture, at source: String) async throws -> EtcdMigrationStatus {
        let answer = try Value(json: try await Etcdctl.run(source, ["get", "x", "-w", "json"]))
        let revision = try #require(answer[path: "header", "revision"]?.integer)
        return try await eventually("the writes up to revision \(revision) are handled", timeout: .seconds(90)) {
            let status = try await fixture.record(EtcdMigration.self, "kube-to-part")?.status
            return (status?.lateWrites?.revision ?? 0) >= revision ? status : nil
        }
    }

    /// Solves conflicts in favour of the source.
    private func agree(on keys: [String], _ source: String, _ destination: String) async throws {
        try await withClients(source, destination) { source, destination in
            for key in keys {
                if let pair = try await source.get(key) {
                    try await destination.put(key, pair.valueText)
                } else {
                    try await destination.delete(.key(key))
                }
            }
        }
    }
}

/// Calls `body` with clients of two members.
private func withClients(
    _ first: String, _ second: String, _ body: (EtcdClient, EtcdClient) async throws -> Void
) async throws {
    let engine = HTTPEngine(name: "late writers")
    defer { engine.shutdown() }
    try await body(
        EtcdClient(engine: engine, endpoint: try Endpoint(url: first)),
        EtcdClient(engine: engine, endpoint: try Endpoint(url: second)))
}

/// The last acknowledged state of every key, whichever cluster acknowledged it.
private final class Ledger: Sendable {
    /// A value; nil if the key was deleted, or if an attempt failed, so that its result is unknown.
    enum State: Equatable {
        case value(String)
        case deleted
        case unknown
    }

    private let states = Mutex<[String: State]>([:])

    func note(_ key: String, _ state: State) { states.withLock { $0[key] = state } }

    /// Compares the destination with the acknowledged states, except those of conflicts.
    func check(_ endpoint: String, except conflicts: [String]) async throws {
        var found: [String: String] = [:]
        let engine = HTTPEngine(name: "ledger")
        defer { engine.shutdown() }
        let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: endpoint))
        for pair in try await client.range(RangeRequest(.prefix("/part/"))).keyValues {
            found[pair.keyText] = pair.valueText
        }
        let states = states.withLock { $0 }
        #expect(states.count > 200)
        let lost = states.filter { key, state in
            switch state {
            case .value(let value): found[key] != value
            case .deleted: found[key] != nil
            case .unknown: false
            }
        }.keys.filter { !conflicts.contains($0) }
        #expect(lost.isEmpty, "lost: \(lost.sorted().prefix(10)) of \(states.count)")
    }
}

/// A client that writes to the source until the test moves it to the destination.
private final class LateWriter: Sendable {
    private enum Step { case early, moving, moved, stopped }

    let number: Int
    let ledger: Ledger
    private let step = Mutex(Step.early)
    private let deleted = Mutex<Int>(0)

    init(number: Int, ledger: Ledger) {
        (self.number, self.ledger) = (number, ledger)
    }

    var hasMoved: Bool { step.withLock { $0 != .early && $0 != .moving } }

    /// The number of acknowledged deletions that removed a key.
    var deletions: Int { deleted.withLock { $0 } }

    func move() { step.withLock { $0 = .moving } }

    func stop() { step.withLock { $0 = .stopped } }

    func run(at source: String, then destination: String) async throws {
        try await withClients(source, destination) { source, destination in
            var count = 0
            while step.withLock({ $0 != .stopped }) {
                count += 1
                let isLate = step.withLock { $0 != .early }
                let client = isLate ? destination : source
                // New keys, keys that change all the time, and deletions.
                await write("/part/\(number)/new/\(count)", "\(count)", client)
                await write("/part/\(number)/hot/\(count % 3)", "\(count)", client)
                // The status names up to 100 conflicts.
                if count % (Soak.isLong ? 1000 : 25) == 0 { await delete("/part/\(number)/new/\(count - 20)", client) }
                if isLate { step.withLock { if $0 == .moving { $0 = .moved } } }
                try await Task.sleep(for: .milliseconds(Soak.rounds(30, long: 10)))
            }
        }
    }

    private func write(_ key: String, _ value: String, _ client: EtcdClient) async {
        do {
            try await client.put(key, value, timeout: .seconds(5))
            ledger.note(key, .value(value))
        } catch {
            ledger.note(key, .unknown)
        }
    }

    private func delete(_ key: String, _ client: EtcdClient) async {
        do {
            let answer = try await client.delete(.key(key), timeout: .seconds(5))
            // A write to the source that was not copied yet arrives after this deletion.
            ledger.note(key, answer.deleted > 0 ? .deleted : .unknown)
            if answer.deleted > 0 { deleted.withLock { $0 += 1 } }
        } catch {
            ledger.note(key, .unknown)
        }
    }
}

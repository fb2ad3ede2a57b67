import Etcd
import Model
import Store
import TestSupport
import Testing

@testable import EtcdStore

@Suite(.timeLimit(.minutes(5)))
struct EtcdCommitLogTests {
    @Test("The history in etcd is bounded in bytes, unless etcd has the keys of others", arguments: [nil, "/a", "/z"])
    func compaction(beside other: String?) async throws {
        let directory = try TemporaryDirectory("etcd-store")
        try await EtcdCase.withLog { usual, _ in
            let client = usual.endpoints.preferred
            if let other { try await client.put(other, "value") }
            let log = EtcdCommitLog(usual.endpoints, prefix: "/lodestone", compactingEvery: 100_000)
            let store = try await EtcdCase.open(directory.file("a"), log)
            var secret = try await store.create(EtcdCase.secret("s", String(repeating: "YWFh", count: 5000)))
            for index in 0..<30 {
                secret.metadata.labels["n"] = "\(index)"
                secret = try await store.update(secret)
            }
            let head = try await client.latestRevision()
            _ = try await client.get(log.keys.head, revision: head - 3)
            do throws(EtcdError) {
                _ = try await client.get(log.keys.head, revision: head - 12)
                #expect(other != nil)
            } catch {
                #expect(error.code == .compacted && other == nil)
            }
            await store.close()
        }
    }

    @Test("Records of format 3 are converted and their leader loses its lease; a newer format is refused")
    func formats() async throws {
        let directory = try TemporaryDirectory("etcd-store")
        try await EtcdCase.withLog { log, _ in
            let client = log.endpoints.preferred
            await (try await EtcdCase.open(directory.file("a"), log)).close()
            let status = #"{"phase":"Restoring","restore":{"phase":"Following"},"readyMembers":1,"observedTime":"x"}"#
            let record = #"{"kind":"EtcdCluster","status":\#(status)}"#
            try await client.put("/lodestone/log/records/lodestone.dev/EtcdCluster/default/b", "2\n\(record)")
            try await client.put("/lodestone/log/head", "2")
            let lease = try await client.leaseGrant(timeToLive: .seconds(600))
            try await client.put(PutRequest(log.keys.leader, [], lease: .id(lease.id)))
            await #expect(throws: CommitLogError.unconverted) {
                try await log.append(LoggedCommit(base: 2, revision: 3, changes: []))
            }

            let store = try await EtcdCase.open(directory.file("a"), log)
            try await store.create(EtcdCase.secret("s"))
            let cluster = try #require(try await log.page(after: nil).records.first { $0.name == "b" })
            #expect(try Value(json: cluster.document ?? [])[path: "status", "phase"]?.string == "Standby")
            #expect(cluster.revision == 2)
            #expect(try await log.get(log.keys.head)?.valueText == "4 3")
            #expect(try await log.get(log.keys.leader) == nil)

            try await client.put("/lodestone/log/head", "5 3 converting")
            await #expect(throws: StoreError.self) { try await store.create(EtcdCase.secret("t")) }
            await store.close()
            let error = await #expect(throws: StoreError.self) { try await EtcdCase.open(directory.file("a"), log) }
            #expect(error?.description.contains("upgrade this controller") == true)
        }
    }

    @Test("Two controllers share records, also after a compaction and in large transactions")
    func sharing() async throws {
        let directory = try TemporaryDirectory("etcd-store")
        try await EtcdCase.withLog { log, _ in
            let first = try await EtcdCase.open(directory.file("a"), log)
            let key = directory.file("a") + "/keys/records.key"
            let second = try await EtcdCase.open(directory.file("b"), log, key: key)
            try await first.create(Namespace(name: "many"))
            try await withThrowingDiscardingTaskGroup { group in
                for index in 0..<300 {
                    group.addTask {
                        var secret = EtcdCase.secret("s\(index)")
                        secret.metadata.namespace = "many"
                        try await (index % 2 == 0 ? first : second).create(secret)
                    }
                }
            }
            try await first.reach(second.revision)
            try await second.reach(first.revision)
            #expect(try await first.list(Secret.self).count == 300)
            #expect(try await first.list(Secret.self) == second.list(Secret.self))
            await second.close()

            // One transaction deletes 301 records.
            try await first.delete(RecordID(Namespace.kind, namespace: "", name: "many"))
            try await first.create(EtcdCase.secret("last"))
            let revision = try #require(try await log.get(log.keys.head)).modRevision
            try await log.endpoints.preferred.compact(at: revision)
            let reopened = try await EtcdCase.open(directory.file("b"), log, key: key)
            #expect(try await reopened.list(Secret.self).map(\.metadata.name) == ["last"])
            #expect(reopened.revision == first.revision)
            await reopened.close()
            await first.close()
        }
    }

    @Test("A commit whose answer is lost is stored once; one on an old state or of an old term is refused")
    func lostAnswer() async throws {
        try await EtcdCase.withLog { log, etcd in
            _ = try await log.start(LogIdentity(number: 1, keyID: ""))
            func change(_ revision: Int64) -> LoggedChange {
                LoggedChange(kind: "Secret", namespace: "default", name: "a", revision: revision, document: [1])
            }
            let first = try await log.append(LoggedCommit(base: 0, revision: 1, changes: [change(1)]))
            let commit = LoggedCommit(base: 1, revision: 2, changes: [change(2)], position: first)
            etcd.pause(0)
            async let appended = log.append(commit)
            // Longer than the time limit of a call: the commit is sent twice.
            try await Task.sleep(for: EtcdCommitLog.callLimit + .milliseconds(500))
            etcd.resume(0)
            let position = try await appended
            #expect(try await log.head() == 2 && position > first)
            #expect(try await log.get(log.keys.record(change(2)))?.version == 2)
            await #expect(throws: CommitLogError.overtaken(revision: 2)) { try await log.append(commit) }
            let late = LoggedCommit(base: 2, revision: 3, changes: [], term: 5, position: position)
            await #expect(throws: CommitLogError.termEnded) { try await log.append(late) }
        }
    }

    @Test("A commit that one member does not answer is stored through another one")
    func hangingMember() async throws {
        try await EtcdCase.withLog(members: 3) { log, etcd in
            _ = try await log.start(LogIdentity(number: 1, keyID: ""))
            // Without its leader, no member would answer for a while.
            let clients = log.endpoints.clients
            var follower = 0
            while try await clients[follower].status().isLeader { follower += 1 }
            let others = clients.enumerated().filter { $0.offset != follower }.map(\.element)
            let own = EtcdCommitLog(EtcdEndpoints(clients[follower], others), prefix: "/lodestone")
            let change = LoggedChange(kind: "Secret", namespace: "default", name: "a", revision: 1, document: [1])
            etcd.pause(follower)
            let position = try await own.append(LoggedCommit(base: 0, revision: 1, changes: [change]))
            #expect(try await own.head() == 1 && position > 0)
            etcd.resume(follower)
        }
    }

    @Test("A commit of a former leader whose answer is lost is refused, also if no other commit follows")
    func lostAnswerOfFormerLeader() async throws {
        try await EtcdCase.withLog { log, etcd in
            _ = try await log.start(LogIdentity(number: 1, keyID: ""))
            etcd.pause(0)
            let appended = Task { try await log.append(LoggedCommit(base: 0, revision: 1, changes: [], term: 5)) }
            // Longer than the time limit of a call: the commit is sent twice.
            try await Task.sleep(for: EtcdCommitLog.callLimit + .milliseconds(500))
            etcd.resume(0)
            await #expect(throws: CommitLogError.termEnded) { try await appended.value }
        }
    }

    @Test("Records move to etcd and back with their revisions, also after an interruption")
    func moving() async throws {
        let directory = try TemporaryDirectory("store-move")
        try await EtcdCase.withLog { log, _ in
            let options = EtcdCase.options(directory.file("a"))
            let file = try await EtcdCase.open(options.directory, nil)
            for index in 0..<150 { try await file.create(EtcdCase.secret("s\(index)")) }
            try await file.delete(RecordID(of: EtcdCase.secret("s149")))
            let (records, revision) = (try await file.list(Secret.self), file.revision)
            await file.close()

            // Another number is that of another store.
            _ = try await log.receive(5)
            await #expect(throws: StoreError.self) { try await RecordStore.move(options, to: log) }
            try await log.endpoints.preferred.deleteRange(DeleteRangeRequest(.prefix("/lodestone")))

            let moved = try await RecordStore.move(options, to: log)
            #expect(moved.records == 150 && moved.revision == revision)
            let shared = try await EtcdCase.open(options.directory, log)
            #expect(try await shared.list(Secret.self) == records)
            try await shared.create(EtcdCase.secret("new"))
            await shared.close()

            let back = try await RecordStore.move(options, from: log)
            #expect(back.records == 151)
            #expect(try await RecordStore.move(options, from: log) == back, "a repetition changes nothing")
            await #expect(throws: StoreError.self) { try await EtcdCase.open(directory.file("b"), log) }
            let alone = try await EtcdCase.open(options.directory, nil)
            #expect(try await alone.list(Secret.self).count == 150)
            await alone.close()
            #expect(try await RecordStore.move(options, to: log) == back)
        }
    }
}

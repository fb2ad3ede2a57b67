import Model
import System
import TestSupport
import Testing

@testable import Etcd

@Suite(.timeLimit(.minutes(5)))
struct HistoryComparisonTests {
    /// A single member that begins each history with a saved directory.
    private struct Histories {
        let etcd: RealEtcd
        var member: String { "\(etcd.members[0].dataDirectory)/member" }

        /// Continues a saved history, or else the present one, and saves the result.
        func write(_ name: String, after base: String? = nil, _ body: (EtcdClient) async throws -> Void) async throws {
            if let base {
                try File.removeTree(member)
                try File.makeDirectory("\(member)/snap")
                try File.makeDirectory("\(member)/wal")
                try writeFile(try readFile(path(base, "db")), to: "\(member)/snap/db")
                try writeFile(try readFile(path(base, "wal")), to: log)
                try await etcd.launch(0)
                try await etcd.waitUntilHealthy()
            }
            let client = try etcd.client()
            defer { client.close() }
            try await body(client)
            // etcd serves before it handles SIGTERM, and can so end without its last commit. A snapshot commits.
            for try await _ in try await client.snapshot() {}
            let revision = try await client.latestRevision()
            try await etcd.stop(0)
            try File.makeDirectory("\(etcd.scratchDirectory)/\(name)")
            try writeFile(try readFile("\(member)/snap/db"), to: path(name, "db"))
            try writeFile(try #require(try File.read(log, upTo: 1 << 20)), to: path(name, "wal"))
            let saved = try file(name).summary().revision
            try #require(saved == revision, "the database of \(name)")
        }

        private let first = "0000000000000000-0000000000000000"
        private var log: String { "\(member)/wal/\(first).wal" }
        func path(_ name: String, _ kind: String) -> String { "\(etcd.scratchDirectory)/\(name)/\(first).\(kind)" }
        func file(_ name: String) throws -> DatabaseFile { try DatabaseFile(path: path(name, "db")) }

        /// The changes that the log of one history adds to the database of another.
        func tail(of name: String, after base: String) throws -> [RevisionChange] {
            let tail = LogTail(files: [path(name, "wal")], after: try file(base).storedMembers().index)
            return try TailChanges(of: tail, after: try file(base)).changes
        }

        func writes(of name: String, _ tail: [RevisionChange] = [], isAcknowledged: Bool = true, notIn other: String)
            throws -> UnsharedWrites
        {
            try HistoryComparison.writes(
                of: DatabaseOutline(try file(name)), followedBy: tail, isTailAcknowledged: isAcknowledged,
                missingIn: DatabaseOutline(try file(other)))
        }

        /// The proven and the unverified writes.
        func counts(of name: String, notIn other: String) throws -> [Int] {
            let found = try writes(of: name, notIn: other)
            return [found.count, found.unverified]
        }
    }

    private func put(_ keys: String..., at client: EtcdClient) async throws {
        for key in keys { try await client.put(key, "value of \(key)") }
    }

    private func compact(_ client: EtcdClient) async throws {
        _ = try await client.compact(at: try await client.latestRevision(), isPhysical: true)
    }

    @Test("A history that is behind has lost nothing, and a fork has", arguments: RealEtcd.availableVersions)
    func forks(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            let lines = Histories(etcd: etcd)
            try await lines.write("base") { try await put("a", "b", "c", at: $0) }
            try await lines.write("ahead", after: "base") { client in
                try await put("b", "d", at: client)
                _ = try await client.delete(.key("c"))
            }
            try await lines.write("fork", after: "base") { try await put("x", "y", "z", "z", "z", at: $0) }
            #expect(try lines.writes(of: "base", notIn: "ahead") == .init(sharedRevision: 4, lastRevision: 4))
            #expect(try lines.counts(of: "ahead", notIn: "base") == [3, 0])
            let forked = try lines.writes(of: "ahead", notIn: "fork")
            #expect(forked.count == 3 && forked.sharedRevision == 4 && forked.keys == ["b", "d", "c"].map(bytes))
            #expect(try lines.counts(of: "fork", notIn: "ahead") == [5, 0])

            // The prints of a database and of its changes are the same, and show the fork on another machine.
            let prints = try WritePrint.last(in: try lines.file("ahead"), upTo: 7)
            #expect(prints.map(\.revision) == [2, 3, 4, 5, 6, 7])
            #expect(WritePrint.last(in: try lines.tail(of: "ahead", after: "base"), upTo: 7) == Array(prints.suffix(3)))
            #expect(try HistoryComparison.writes(of: prints, missingIn: try lines.file("fork")).count == 3)
            let shared = try WritePrint.last(in: try lines.file("ahead"), upTo: 4)
            #expect(try HistoryComparison.writes(of: shared, missingIn: try lines.file("fork")).isNone)

            // The writes of b and c are removed, and no later one shows that they were there.
            try await lines.write("compacted", after: "ahead") { client in
                try await put("e", at: client)
                try await compact(client)
            }
            #expect(
                try lines.writes(of: "base", notIn: "compacted")
                    == .init(unverified: 2, sharedRevision: 2, lastRevision: 4))
            #expect(try lines.counts(of: "ahead", notIn: "compacted") == [0, 1])
            #expect(try lines.counts(of: "fork", notIn: "compacted") == [5, 2])

            // Only the older record of b is left to show the fork.
            try await lines.write("busy", after: "base") { client in
                try await put("z", "z", "z", "z", "z", at: client)
                try await compact(client)
            }
            #expect(try lines.counts(of: "ahead", notIn: "busy") == [3, 0])
        }
    }

    @Test("The revisions that a raise has left out are no compacted ones", arguments: RealEtcd.availableVersions)
    func raise(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            let lines = Histories(etcd: etcd)
            try await lines.write("base") { try await put("a", "b", at: $0) }
            try await lines.write("former", after: "base") { try await put("c", "d", at: $0) }
            for (name, isNoted) in [("raised", true), ("unnoted", false)] {
                try await lines.write(name, after: "base") { _ in }
                var content = try SystemContent(of: try lines.file(name))
                if isNoted { content.raise(from: 3, to: 1_000_000_003) } else { content.compact(at: 1_000_000_003) }
                try content.write(into: lines.path(name, "db"))
                let lost = try lines.counts(of: "former", notIn: name)
                #expect(lost == [2, 0])
                #expect(try lines.writes(of: name, notIn: "former").isNone)
                try await lines.write("\(name) later", after: name) { client in
                    try await put("e", at: client)
                    try await compact(client)
                    try await client.defragment()
                }
                #expect(try lines.counts(of: "\(name) later", notIn: "former") == [1, 0])
                #expect(try lines.counts(of: "former", notIn: "\(name) later") == (isNoted ? [2, 0] : [0, 2]))
            }
        }
    }

    @Test("The changes of a log are those that etcd has made of it", arguments: RealEtcd.availableVersions)
    func tail(version: RealEtcd.Version) async throws {
        var random = TestSeed.generator()
        func pick<Value>(_ values: Value...) -> Value { values[Int.random(in: values.indices, using: &random)] }
        func key() -> [UInt8] { bytes(pick("a", "b", "c", "d/1", "d/2", "e")) }
        func range() -> KeyRange { pick(.key(key()), .key(key()), .key(key()), .prefix("d/"), .from(bytes("e"))) }
        func transaction(depth: Int) -> Transaction {
            func operation() -> Transaction.Operation {
                let put = PutRequest(key(), pick([1], [2], []), lease: pick(.none, .none, .id(1), .id(2)))
                if depth > 0, pick(true, false, false) { return .transaction(transaction(depth: depth - 1)) }
                return pick(.put(put), .put(put), .put(put), .deleteRange(DeleteRangeRequest(range())))
            }
            let revision = Int64.random(in: 0..<200, using: &random)
            let condition = Compare(
                range(), pick(.equal, .less, .greater, .notEqual),
                pick(.version(pick(0, 1, 2)), .createRevision(revision), .modRevision(revision), .value([1]), .lease(1))
            )
            return Transaction(if: pick([], [condition]), then: [operation(), operation()], otherwise: [operation()])
        }
        func act(_ count: Int, at client: EtcdClient) async throws {
            var isFull = false
            for _ in 0..<count {
                let alarm = EtcdAlarm(memberID: 7, kind: .noSpace)
                // Many of these requests fail, and most of those are in the log.
                switch Int.random(in: 0..<40, using: &random) {
                case 0..<4: _ = try? await client.leaseGrant(timeToLive: .seconds(600), id: pick(1, 2))
                case 4..<6: try? await client.leaseRevoke(pick(1, 2))
                case 6:
                    _ = try await client.activateAlarm(alarm)
                    isFull = true
                case 7..<12:
                    _ = try await client.deactivateAlarm(alarm)
                    isFull = false
                case 12..<14: _ = try? await client.delete(range())
                case 14..<24:
                    // etcd can end if a transaction deletes a key, and then puts it with its former value.
                    let value: PutRequest.Value = pick(.bytes([1]), .bytes([2]), .unchanged)
                    _ = try? await client.put(
                        PutRequest(key: key(), value: value, lease: pick(.none, .id(1), .unchanged)))
                default: _ = try? await client.commit(transaction(depth: isFull ? 0 : 1))
                }
            }
            _ = try await client.deactivateAlarm(EtcdAlarm(memberID: 7, kind: .noSpace))
        }
        try await withRealEtcd(version: version) { etcd in
            let lines = Histories(etcd: etcd)
            try await lines.write("base") { try await act(60, at: $0) }
            try await lines.write("ahead", after: "base") { try await act(600, at: $0) }
            let changes = try lines.tail(of: "ahead", after: "base")
            let revision = try lines.file("ahead").summary().revision
            #expect(changes.count > 50)
            #expect(changes.last?.revision == revision)
            let (base, ahead) = (DatabaseOutline(try lines.file("base")), DatabaseOutline(try lines.file("ahead")))
            #expect(try HistoryComparison.writes(of: ahead, missingIn: base, otherTail: changes).isNone)
            #expect(try lines.writes(of: "base", changes, notIn: "ahead").isNone)
            #expect(try lines.writes(of: "base", changes, notIn: "base").count == changes.count)
            let dropped = try lines.writes(of: "base", changes, isAcknowledged: false, notIn: "base")
            #expect(dropped.count == 0 && dropped.unverified == changes.count)
        }
    }

    @Test("Without its database, the end of a log still shows writes that are missing")
    func requests() async throws {
        try await withRealEtcd { etcd in
            let lines = Histories(etcd: etcd)
            try await lines.write("base") { try await put("a", "b", "c", at: $0) }
            try await lines.write("fork", after: "base") { try await put("x", "y", "z", at: $0) }
            try await lines.write("ahead", after: "base") { client in
                try await put("d", "e", at: client)
                _ = try await client.commit(Transaction(if: [.isAbsent(bytes("f"))], then: [.put(PutRequest("f", ""))]))
            }
            func counts(last count: Int, isAcknowledged: Bool = true, notIn other: String) throws -> [Int?] {
                let found = try RequestSearch.writes(
                    of: LogTail(files: [lines.path("ahead", "wal")], last: count), isAcknowledged: isAcknowledged,
                    missingIn: DatabaseOutline(try lines.file(other)))
                #expect(!found.isNone)
                return [found.comparedRequests, found.count, found.unverified]
            }
            #expect(try counts(last: 100, notIn: "ahead") == [6, 0, 0])
            #expect(try counts(last: 2, notIn: "ahead") == [2, 0, 0])
            #expect(try counts(last: 100, notIn: "fork") == [6, 2, 1])
            #expect(try counts(last: 100, isAcknowledged: false, notIn: "fork") == [6, 0, 3])
        }
    }
}

import Etcd
import Model
import Synchronization
import TestSupport
import Testing
import Transport

@testable import Archive

/// Which calls a recorder can leave out.
@Suite(.timeLimit(.minutes(10)))
struct RecorderCallTests {
    @Test("Leases cost calls only when they can have changed", arguments: RealEtcd.availableVersions)
    func leases(version: RealEtcd.Version) async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        try await withRealEtcd(version: version) { etcd in
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            let answers = Mutex(0)
            var counting = client
            counting.isBarred = { _ in
                answers.withLock { $0 += 1 }
                return false
            }
            var leases = LeaseNotes(care: MemberCare())
            func round(used: Set<Int64> = []) async throws -> String {
                // A member answers a write before it counts the entry as applied, but not a read.
                _ = try await client.latestRevision()
                leases.noteUse(of: used)
                let notes = await leases.changes(
                    at: counting, RaftPosition(try await client.status()), until: .now + .seconds(60))
                let calls = answers.withLock { exchange(&$0, with: 0) }
                return "\(calls) calls" + notes.map { ", \($0.id): \($0.timeToLive ?? 0)" }.joined()
            }
            func settle() async throws { try await eventually("no call is made") { try await round() == "0 calls" } }
            #expect(try await round() == "1 calls, 0: 0")
            // A new member has entries of its own.
            try await eventually("a write needs no list") { () -> Bool in
                try await client.put("a", "1")
                return try await round() == "0 calls"
            }
            for id in [1, 2] as [Int64] { _ = try await client.leaseGrant(timeToLive: .seconds(700), id: id) }
            #expect(try await round() == "3 calls, 1: 700, 2: 700")
            try await settle()
            try await client.put("a", "2")
            #expect(try await round() == "1 calls")

            try await client.leaseRevoke(1)
            _ = try await client.leaseGrant(timeToLive: .seconds(800), id: 1)
            #expect(try await round() == "3 calls, 1: 800")
            try await settle()
            _ = try await client.leaseGrant(timeToLive: .seconds(900), id: 3)
            #expect(try await round() == "2 calls, 3: 900")
            try await settle()
            try await client.put([1], [1], lease: .id(1))
            #expect(try await round(used: [1]) == "1 calls")
            try await client.leaseRevoke(1)
            #expect(try await round() == "1 calls, 1: 0")
        }
    }

    @Test("Among many leases, those with new keys and the new ones come first, and the census waits for all")
    func manyLeases() async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        try await withRealEtcd { etcd in
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            let stock: Int64 = 4_100
            try await withThrowingTaskGroup(of: Void.self) { group in
                for lane in 1...Int64(32) {
                    group.addTask {
                        for id in stride(from: lane, through: stock, by: 32) {
                            _ = try await client.leaseGrant(timeToLive: .seconds(86_400), id: id)
                        }
                    }
                }
                try await group.waitForAll()
            }
            var leases = LeaseNotes(care: MemberCare())
            func round() async throws -> [LogSegment.LeaseNote] {
                _ = try await client.latestRevision()
                return await leases.changes(
                    at: client, RaftPosition(try await client.status()), until: .now + .seconds(120))
            }
            let first = try await round()
            #expect(first.count == 2000 && !first.contains { $0.isCensus })

            _ = try await client.leaseGrant(timeToLive: .seconds(300), id: 9001)
            _ = try await client.leaseGrant(timeToLive: .seconds(2_592_000), id: 9002)
            let used = await leases.times(at: client, until: .now + .seconds(120)) { [9001] }
            #expect(used.map(\.id) == [9001] && used.map(\.timeToLive) == [300])
            let unread = try #require(Set(1...stock).subtracting(first.map(\.id)).first)
            try await client.leaseRevoke(unread)
            let second = try await round()
            #expect(second.contains { $0.id == 9002 && $0.timeToLive == 2_592_000 })
            #expect(second.contains { $0.id == unread && $0.timeToLive == nil } && !second.contains { $0.isCensus })

            let census = try await round().drop { !$0.isCensus }.dropFirst()
            #expect(Set(census.map(\.id)) == Set(try await client.leases()))
        }
    }

    @Test("The history is checked twice after each sign of a restart")
    func doubt() {
        let first = RaftPosition(member: 1, term: 2, index: 50, revision: 10)
        let cases: [(RaftPosition?, connections: Int, isDoubted: Bool)] = [
            (first, 1, false), (RaftPosition(member: 1, term: 2, index: 60, revision: 15), 1, false),
            (first, 2, true), (nil, 1, true), (RaftPosition(member: 2, term: 2, index: 50, revision: 10), 1, true),
            (RaftPosition(member: 1, term: 3, index: 50, revision: 10), 1, true),
            (RaftPosition(member: 1, term: 2, index: 9, revision: 11), 1, true),
            (RaftPosition(member: 1, term: 2, index: 60, revision: 9), 1, true),
        ]
        for (position, connections, isDoubted) in cases {
            var doubt = HistoryDoubt()
            doubt.note(first, connections: 1)
            doubt.noteConfirmed()
            #expect(doubt.isOpen)
            doubt.noteConfirmed()
            doubt.note(position, connections: connections)
            #expect(doubt.isOpen == isDoubted, "\(String(describing: position))")
        }
    }
}

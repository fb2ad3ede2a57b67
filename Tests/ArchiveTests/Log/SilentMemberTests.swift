import Etcd
import Model
import Synchronization
import System
import TestSupport
import Testing
import Transport

@testable import Archive

/// Members that keep their connections and answer nothing, as in a partition.
@Suite(.timeLimit(.minutes(10)))
struct SilentMemberTests {
    /// Longer than any test, so that neither a heartbeat nor the default limit of a call ends a wait.
    private static let never: Duration = .seconds(3600)

    /// Runs `body` with the clients of a cluster; the leader is the first one.
    private func withMembers(
        _ count: Int, _ body: (RealEtcd, [(index: Int, client: EtcdClient)]) async throws -> Void
    ) async throws {
        let engine: HTTPEngine = HTTPEngine()
        defer { engine.shutdown() }
        try await withRealEtcd(members: count) { etcd in
            var members: [(index: Int, client: EtcdClient)] = []
            for (index, url) in etcd.endpoints.enumerated() {
                let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: url), timeout: Self.never)
                let status: EtcdStatus = try await client.status()
                members.insert((index, client), at: status.leader == status.header.memberID ? 0 : members.count)
            }
            try await body(etcd, members)
        }
    }

    @Test(
        "The log continues while the watched member and the next one are silent",
        arguments: [(3, true), (3, false), (5, true)])
    func logContinues(size: Int, watchesLeader: Bool) async throws {
        try await withMembers(size) { etcd, found in
            let members = watchesLeader ? found : found.reversed()
            let endpoints = EtcdEndpoints(members[0].client, members.dropFirst().map(\.client))
            let writer = try #require(members.last).client
            let header = try await writer.put("a", "0").header
            let log = ChangeLog(of: orders, in: try DirectoryStorage(path: "\(etcd.scratchDirectory)/backups"))
            var options = ChangeLogRecorder.Options()
            options.interval = .milliseconds(500)
            let recorder = ChangeLogRecorder(log, of: endpoints, clusterID: header.clusterID, options: options)
            try await withThrowingTaskGroup(of: Void.self) { group in
                let stored = Mutex<Int64>(0)
                defer { group.cancelAll() }
                group.addTask {
                    var watch = WatchStream.Options()
                    watch.heartbeat = Self.never
                    try await ChangeFeed.with(endpoints, after: header.revision, care: MemberCare(), options: watch) {
                        try await recorder.run($0, after: header.revision) { new in
                            stored.withLock { $0 = new.revision }
                        }
                    }
                }
                for round in 0..<4 {
                    if round == 1 { for member in members.prefix(size / 2) { etcd.pause(member.index) } }
                    let revision: Int64 = try await eventually("the majority takes a write", timeout: .seconds(60)) {
                        try? await withTimeLimit(.seconds(2)) {
                            let lease = try await writer.leaseGrant(timeToLive: .seconds(600))
                            return try await writer.put([1], [1], lease: .id(lease.id)).header.revision
                        }
                    }
                    let limit: Duration = Soak.isLong ? RecorderPace.longestPause(at: options.interval) : .seconds(60)
                    try await eventually("the write is stored", timeout: limit) { stored.withLock { $0 >= revision } }
                }
                let segments: [LogSegmentName] = try await log.segments()
                #expect(LogSegmentName.reach(segments, from: header.revision) >= header.revision + 4)
            }
            for member in members { etcd.resume(member.index) }
        }
    }

    @Test("Notes end at their deadline, and a later call finds what they have missed")
    func notes() async throws {
        try await withMembers(1) { etcd, members in
            let client: EtcdClient = members[0].client
            _ = try await client.leaseGrant(timeToLive: .seconds(700), id: 7)
            let position = RaftPosition(try await client.status())
            var (leases, list) = (LeaseNotes(care: MemberCare()), MemberNotes())
            for isSilent in [true, false] {
                if isSilent { etcd.pause(0) } else { etcd.resume(0) }
                try await eventually("the signal has arrived") {
                    ((try? await client.status(timeout: .seconds(1))) == nil) == isSilent
                }
                let limit: Duration = isSilent ? .milliseconds(200) : .seconds(60)
                let notes = await leases.changes(at: client, position, until: .now + limit)
                #expect(notes.contains { $0.id == 7 } != isSilent)
                #expect((await list.change(at: client, position, until: .now + limit) == nil) == isSilent)
            }
        }
    }
}

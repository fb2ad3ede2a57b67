import Etcd
import Model
import System
import TestSupport
import Testing
import Transport

@testable import Hosts

@Suite(.timeLimit(.minutes(5)))
struct SurvivorCopyTests {
    @Test(
        "A copy gets each write that etcd has made, and none that it has refused", arguments: RealEtcd.availableVersions
    )
    func replay(version: RealEtcd.Version) async throws {
        let engine = HTTPEngine(name: "survivor")
        defer { engine.shutdown() }
        try await withRealEtcd(version: version) { etcd in
            let home = try MemberDirectory("\(etcd.scratchDirectory)/home")
            let own = "\(etcd.members[0].dataDirectory)/member/snap/db"
            try await etcd.etcdctl("put", "a", "1")
            try await etcd.stop(0)
            let older = try readFile(own)
            try await etcd.launch(0)
            try await etcd.waitUntilHealthy()
            try await Self.write(to: etcd, EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0])))
            try await etcd.stop(0)
            let wanted = try Self.figures(of: own)

            try writeFile(older, to: own)
            try LocalFiles.makeDirectory(home.path)
            try LocalFiles.move(etcd.members[0].dataDirectory, to: home.dataPath)
            let identity = MemberIdentity(cluster: "default/c", clusterUID: "u", incarnation: "i", member: "c-0")
            let copy = SurvivorCopy(identity: identity, path: "\(etcd.scratchDirectory)/copy")
            try await copy.make(of: home)
            let tail = try await copy.tail(of: home.logFiles)
            #expect(!tail.isDamaged && tail.reliable == tail)
            let urls = try FreePort.next(2).map { "http://127.0.0.1:\($0)" }
            let binary = try await EtcdBinaries(directories: [#require(version.directory)]).find(version.number)
            try await copy.apply(tail, with: binary, at: MemberAddresses(client: urls[0], peer: urls[1]))
            #expect(try Self.figures(of: copy.database) == wanted)
            #expect(try readFile(home.databasePath) == older)
        }
    }

    /// Leases, a transaction, a compaction, a learner, and writes that an alarm and a missing right refuse.
    private static func write(to etcd: RealEtcd, _ client: EtcdClient) async throws {
        for id: Int64 in [7, 8] {
            _ = try await client.leaseGrant(timeToLive: .seconds(600), id: id)
            try await client.put("leased-\(id)", "1", lease: .id(id))
        }
        try await client.leaseRevoke(8)
        let change = Transaction(if: [Compare(.key("a"), .equal, .version(1))], then: [.put(PutRequest("a", "2"))])
        for _ in 1...2 { try await client.commit(change) }
        _ = try await client.compact(at: 4, isPhysical: true)
        let alarm = EtcdAlarm(memberID: try await client.status().header.memberID, kind: .noSpace)
        _ = try await client.activateAlarm(alarm)
        await #expect(throws: EtcdError.self) { _ = try await client.put("refused", "1") }
        _ = try await client.deactivateAlarm(alarm)
        try await etcd.etcdctl("member", "add", "b", "--learner", "--peer-urls", "http://127.0.0.1:9")
        for name in ["root", "app"] {
            try await etcd.etcdctl("user", "add", "\(name):secret")
            try await etcd.etcdctl("role", "add", name)
            try await etcd.etcdctl("user", "grant-role", name, name)
        }
        try await etcd.etcdctl("role", "grant-permission", "app", "readwrite", "allowed")
        try await etcd.etcdctl("auth", "enable")
        await #expect(throws: TestSupportError.self) {
            _ = try await etcd.etcdctl("--user=app:secret", "put", "no", "1")
        }
        try await etcd.etcdctl("--user=app:secret", "put", "allowed", "1")
    }

    /// etcd 3.4 hashes a password again in each replay, so users are compared by their number and their revision.
    private static func figures(of path: String) throws -> [String] {
        let file = try DatabaseFile(path: path)
        let summary = try file.summary()
        return [
            "\(summary.hash)", "\(summary.liveKeys) keys", "\(try file.leases().keys.sorted())", "\(summary.alarms)",
            "\(summary.users) users, \(summary.roles) roles", "\(try AuthState(of: file).version)",
        ]
    }
}

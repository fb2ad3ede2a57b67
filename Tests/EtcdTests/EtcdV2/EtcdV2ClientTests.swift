import Model
import TestSupport
import Testing
import Transport

@testable import Etcd

@Suite(.enabled(if: RealEtcd.isAvailable(.v3_4), "an etcd is missing"), .timeLimit(.minutes(10)))
struct EtcdV2ClientTests {
    private func client(_ etcd: RealEtcd, _ credentials: EtcdCredentials? = nil) throws -> EtcdV2Client {
        EtcdV2Client(
            engine: sharedEngine, try Endpoint(url: etcd.endpoints[0]), credentials: credentials)
    }

    private func code<Result>(_ call: () async throws -> Result) async -> EtcdV2Error.Code? {
        do {
            _ = try await call()
            return nil
        } catch {
            return (error as? EtcdV2Error)?.code
        }
    }

    @Test("Nodes, directories, unusual names and values are read unchanged, and hidden nodes only by name")
    func reading() async throws {
        try await withRealEtcd(extraArguments: EtcdV2Store.arguments) { etcd in
            let store = try EtcdV2Store(engine: sharedEngine, url: etcd.endpoints[0])
            let client = try client(etcd)
            try await store.put("/a/x", "1")
            try await store.put("/a/_secret/y", "\"2\"\u{0}\u{2028}<&>")
            try await store.put("/a/sub/z", "3", ("ttl", "1000"))
            try await store.put("/we%20ird%2525/%C3%A9", "4")
            try await store.put("/binary", bytes: [0x61, 0xFF, 0xFE, 0x62])
            try await store.touch("/empty", ("dir", "true"))

            let root = try await client.get(.root)
            #expect(root.node.isDirectory)
            #expect(Set(root.node.children.map(\.path)) == ["/a", "/binary", "/empty", "/we ird%25"])
            #expect(try await client.index().index == root.index)
            #expect(try await client.index(isQuorum: true).clusterID == root.clusterID)
            #expect(try await client.get("/a").node.children.map(\.path).count == 2)
            let whole = try await client.get("/a", isQuorum: true, isRecursive: true)
            #expect(!whole.node.children.contains { $0.path == "/a/_secret" })
            #expect(try await client.get("/a/_secret").node.children.map(\.path) == ["/a/_secret/y"])
            let hidden = try await client.get("/a/_secret/y").node
            #expect(hidden.value == bytes("\"2\"\u{0}\u{2028}<&>"))
            #expect(try await client.get("/we ird%25/\u{E9}").node.value == bytes("4"))
            // The API cannot return these bytes unchanged.
            #expect(try await client.get("/binary").node.value?.containsReplacement == true)
            let timed = try #require(try await client.get("/a/sub/z").node.expiration)
            #expect((900...1_001).contains(timed.secondsSinceEpoch - client.clock.now.secondsSinceEpoch))
            #expect(await code { try await client.get("/absent") } == .keyNotFound)
        }
    }

    @Test("A stream omits hidden nodes and renewals, and the history contains the hidden nodes")
    func watching() async throws {
        try await withRealEtcd(extraArguments: EtcdV2Store.arguments) { etcd in
            let store = try EtcdV2Store(engine: sharedEngine, url: etcd.endpoints[0])
            let client = try client(etcd)
            let watch = try await client.changes()
            let start = watch.index
            #expect(try await client.historyEvent(from: start + 1, grace: .milliseconds(60)).event == nil)
            try await store.put("/a", "1", ("ttl", "60"))
            try await store.put("/_b", "2")
            try await store.touch("/a", ("ttl", "90"), ("refresh", "true"), ("prevExist", "true"))
            try await store.delete("/a")
            var seen: [EtcdV2Event] = []
            while seen.count < 2 { seen += try #require(try await watch.nextBatch()) }
            #expect(seen.map(\.action) == [.set, .delete])
            #expect(seen.map(\.index) == [start + 1, start + 4])
            #expect(seen[1].previous?.value == bytes("1"))
            let hidden = try await client.knownEvent(from: start + 2)
            #expect(hidden.node.path == "/_b")
            #expect(try await client.knownEvent(from: start + 3).index == start + 4)
            let (none, index) = try await client.historyEvent(from: start + 5, grace: .milliseconds(60))
            #expect(none == nil)
            #expect(index == start + 4)
        }
    }

    @Test("A cleared history, a disabled store, a missing permission and a dead member have different codes")
    func refusals() async throws {
        try await withRealEtcd { etcd in
            #expect(await code { try await client(etcd).index() } == .disabled)
        }
        try await withRealEtcd(extraArguments: EtcdV2Store.arguments) { etcd in
            let store = try EtcdV2Store(engine: sharedEngine, url: etcd.endpoints[0])
            for number in 0..<1_010 { try await store.put("/flood", "\(number)") }
            #expect(await code { try await client(etcd).knownEvent(from: 3) } == .indexCleared)
            #expect(
                await code { try await client(etcd).historyEvent(from: 3, grace: .milliseconds(60)) } == .indexCleared)

            try await store.enableAuthentication(password: "s3cret")
            let root = try client(etcd, EtcdCredentials(user: "root", password: "s3cret"))
            #expect(try await root.get("/flood").node.value == bytes("1009"))
            let wrong = try client(etcd, EtcdCredentials(user: "root", password: "wrong"))
            #expect(await code { try await wrong.get("/flood") } == .unauthorized)
        }
        let unreachable = EtcdV2Client(
            engine: sharedEngine, try Endpoint(url: "http://127.0.0.1:\(try FreePort.next())"))
        #expect(await code { try await unreachable.index() } == .unavailable)
    }

    @Test("A change that takes longer than the grace to read is not taken for a missing one")
    func largeChange() async throws {
        try await withRealEtcd(extraArguments: EtcdV2Store.arguments) { etcd in
            let client = EtcdV2Client(engine: sharedEngine, try Endpoint(url: etcd.endpoints[0]))
            let start = try await client.index().index
            let store = try EtcdV2Store(engine: sharedEngine, url: etcd.endpoints[0])
            for steps in DataShape(.largestValues, size: 2).filling(0) { try await store.write(steps) }
            let event = try await client.historyEvent(from: start + 1, grace: .milliseconds(400)).event
            #expect(event?.node.value?.count ?? 0 > 2 << 20)
        }
    }

    @Test("TLS with a client certificate works as with the v3 API")
    func tls() async throws {
        let certificates = try TLSFixture()
        try await withRealEtcd(tls: certificates.server, extraArguments: EtcdV2Store.arguments) { etcd in
            let options = TLSOptions(certificateAuthority: certificates.client.certificateAuthority)
            let anonymous = EtcdV2Client(engine: sharedEngine, try Endpoint(url: etcd.endpoints[0], tls: options))
            #expect(await code { try await anonymous.index() } == .unavailable)
            let endpoint = try Endpoint(url: etcd.endpoints[0], tls: certificates.client)
            let client = EtcdV2Client(engine: sharedEngine, endpoint)
            let watch = try await client.changes()
            #expect(try await client.get(.root).node.children.isEmpty)
            #expect(try await client.index().clusterID == watch.clusterID)
        }
    }

    @Test("Another member answers if the first one is unreachable")
    func failover() async throws {
        try await withRealEtcd(extraArguments: EtcdV2Store.arguments) { etcd in
            let store = try EtcdV2Store(engine: sharedEngine, url: etcd.endpoints[0])
            try await store.put("/a", "1")
            let gone = try Endpoint(url: "http://127.0.0.1:\(try FreePort.next())")
            let client = EtcdV2Client(engine: sharedEngine, gone, [try Endpoint(url: etcd.endpoints[0])])
            #expect(try await client.get("/a").node.value == bytes("1"))
            #expect(client.preferred == etcd.endpoints[0])
        }
    }
}

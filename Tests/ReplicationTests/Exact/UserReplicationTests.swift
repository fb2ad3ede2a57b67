import Etcd
import TestSupport
import Testing
import Transport

@testable import Replication

@Suite(.timeLimit(.minutes(10)))
struct UserReplicationTests {
    @Test(
        "Users, roles and permissions are copied, and passwords if the destination accepts their hashes",
        arguments: [RealEtcd.Version.v3_4, .v3_5].filter { $0.directory != nil }, [0, 1])
    func copies(to version: RealEtcd.Version, membersMissingAtStart missing: Int) async throws {
        let setting = ExactSetting(destination: version, members: (1, 1 + missing), hasAuthentication: true)
        try await withExactPair(setting) { pair in
            let source = pair.from.clients[0]
            let replication = UserReplication(
                source: .init(pair.from, login: pair.credentials),
                destination: .init(EtcdEndpoints(pair.to.clients[0]), login: pair.credentials)
            ) { member in
                let path = "\(pair.source.scratchDirectory)/users.db"
                let etcd = member.endpoint.url == source.endpoint.url ? pair.source : pair.destination
                try await etcd.save(path, ["--user", "root:secret"])
                let logins = try StoredLogin.all(in: try DatabaseFile(path: path))
                return Dictionary(uniqueKeysWithValues: logins.map { ($0.name, $0.hash) })
            } findDestination: {
                pair.to
            }
            func settled() async throws -> [ExactDifference]? {
                try await replication.settle(until: .now + .seconds(120))
                return try await replication.differences()
            }
            func canRead(with password: String) async throws -> Bool {
                let client = EtcdClient(
                    engine: pair.engine, endpoint: pair.to.clients[0].endpoint,
                    credentials: EtcdCredentials(user: "app", password: password), timeout: .seconds(60))
                do throws(EtcdError) {
                    return try await client.get("/leased") != nil
                } catch {
                    guard error.code == .wrongPassword else { throw error }
                    return false
                }
            }
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                group.addTask {
                    try await replication.run(known: nil, interval: .seconds(3600), secrets: { ["app": "known"] })
                }
                #expect(try await settled() == [])
                try await source.userAdd("app", password: "first")
                try await source.userAdd("certificate", password: nil)
                try await source.roleGrantPermission("reader", EtcdPermission(.read, on: .prefix("/")))
                try await source.userGrantRole("app", role: "reader")
                #expect(try await replication.differences() == nil, "a change is noticed before it is copied")
                let left: [ExactDifference] = version == .v3_4 ? [.password("app")] : []
                #expect(try await settled() == left)
                #expect(try await canRead(with: "first") == (version != .v3_4))

                try await source.userChangePassword("app", password: "second")
                try await source.userDelete("certificate")
                #expect(try await settled() == left)
                #expect(try await canRead(with: "second") == (version != .v3_4))
                #expect(try await !canRead(with: "first"))

                try await source.userChangePassword("app", password: "known")
                #expect(try await settled() == [])
                // A new user alone is read alone. With another change, the count of changes shows that more is needed.
                let asked = try await userQuestions(at: pair.source.members[0])
                try await source.userAdd("new", password: nil)
                try await source.userGrantRole("new", role: "reader")
                #expect(try await settled() == [])
                #expect(try await userQuestions(at: pair.source.members[0]) == asked + 1)
                try await source.userAdd("newer", password: nil)
                try await source.userRevokeRole("new", role: "reader")
                #expect(try await settled() == [])
                #expect(try await canRead(with: "known"))
                #expect(try await AuthSurvey.read(pair.from) == AuthSurvey.read(pair.to))

                // A source that is behind its destination has lost data.
                try await pair.to.clients[0].put("lost", "1")
                try await source.userDelete("app")
                await #expect(throws: ReplicationError.self) { try await settled() }
                #expect(try await canRead(with: "known"))
            }
        }
    }

    private func userQuestions(at member: RealEtcd.Member) async throws -> Int {
        let lines = try await LoopbackHTTP.get(port: member.healthPort, path: "/metrics").body.split(separator: "\n")
        let line = lines.first { $0.hasPrefix("grpc_server_started_total{grpc_method=\"UserGet\"") }
        return try #require(line?.split(separator: " ").last.flatMap { Int($0) })
    }

    @Test("The user of the copy keeps the password and the roles, and authentication is enabled only with a login")
    func changes() {
        let (reading, writing) = (EtcdPermission(.read, on: .key("a")), EtcdPermission(.write, on: .key("b")))
        let wanted = AuthSurvey(
            isEnabled: true, users: ["root": [], "app": ["r"]], roles: ["r": [reading]],
            passwords: ["root": [1], "app": [2]])
        let found = AuthSurvey(
            users: ["root": ["root"], "app": ["r"], "former": []], roles: ["r": [writing], "former": []],
            passwords: ["root": [3], "app": [], "former": [4]])
        #expect(
            wanted.changes(of: found, login: "root", takesHashes: true) == [
                .revoke(writing.range, from: "r"), .grant(reading, to: "r"), .deleteUser("app"),
                .addUser("app", hasPassword: true), .setPassword("app", hash: [2]), .give(role: "r", to: "app"),
                .deleteUser("former"), .deleteRole("former"), .setOwnPassword, .enable(true),
            ])
        #expect(!wanted.changes(of: found, login: nil, takesHashes: true).contains(.enable(true)))
        #expect(wanted.changes(of: wanted, login: nil, takesHashes: true).isEmpty)
    }

    @Test(
        "The user of the copy gets its own password before authentication is enabled, unless the hash is the source's",
        arguments: [
            (nil, true, false), (nil, false, true), ([1], false, false), ([2], false, true), ([2], true, true),
        ] as [([UInt8]?, Bool, Bool)])
    func ownPassword(hash: [UInt8]?, takesHashes: Bool, isSet: Bool) {
        let wanted = AuthSurvey(isEnabled: true, users: ["root": []], passwords: ["root": [1]])
        let found = hash.map { AuthSurvey(users: ["root": []], passwords: ["root": $0]) } ?? AuthSurvey()
        let changes = wanted.changes(of: found, login: "root", takesHashes: takesHashes)
        #expect(changes.last == .enable(true))
        #expect(changes.contains(.setOwnPassword) == isSet)
    }
}

import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

@testable import Archive

/// Users and roles on their way from a real etcd, through a storage, to a restored one.
@Suite(.timeLimit(.minutes(5)))
struct RestoredRightsTests {
    private static func backUp(_ source: LogSource, form: StoredForm = StoredForm()) async throws {
        let origin = BackupPipeline.Origin(
            clusterID: source.clusterID, memberName: "m0", memberID: 1, endpoint: "",
            etcdVersion: source.etcd.version.number)
        _ = try await BackupPipeline(storage: source.storage, writer: "test", form: form, scratch: source.directory)
            .run(
                BackupID(cluster: source.log.cluster, name: "20200101000000-b1"), from: origin,
                try await source.client.snapshot())
    }

    private static func recorder(_ source: LogSource) -> RightsRecorder {
        var sources = RightsRecorder.Sources()
        sources.knowsAuthStatus = { true }
        return RightsRecorder(clusterID: source.clusterID, scratch: source.directory, sources: sources, interval: .zero)
    }

    /// Takes rounds until the recorder has a note with passwords that fits.
    private static func note(
        of recorder: RightsRecorder, at client: EtcdClient, where fits: @escaping @Sendable (RightsNote) -> Bool
    ) async throws -> RightsNote {
        try await eventually("the rights are noted") {
            try? await recorder.look(at: EtcdEndpoints(client))
            await recorder.finish(cancelled: false)
            return await recorder.note.map { $0.passwordRevision == nil && fits($0) } ?? false
        }
        return try #require(await recorder.note)
    }

    private static func state(_ source: LogSource, at point: PastPoint, keys: BackupKeyring? = nil) async throws -> (
        file: StateFile, path: String
    ) {
        let cluster = source.log.cluster
        let states = StoredStates(of: cluster.name, namespace: cluster.namespace, in: source.storage, keys: keys)
        let path = "\(source.directory)/\(uniqueName()).db"
        let feed = states.feed(at: point)
        // Each part takes the way from the controller to a command.
        let file = try await StateFile.write(
            { verifies, take in
                try await feed(verifies) { part in
                    var frame = part.frame
                    try await take(try #require(try StatePart.take(from: &frame)))
                }
            }, to: path, isSnapshot: true)
        return (file, path)
    }

    @Test(
        "The latest state has today's rights without a new backup, and an earlier one names what it returns",
        arguments: RealEtcd.Version.allCases.filter(RealEtcd.isAvailable))
    func story(version: RealEtcd.Version) async throws {
        try await withLogSource(version: version) { source in
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            func client(_ user: String, _ password: String) -> EtcdClient {
                EtcdClient(
                    engine: engine, endpoint: source.client.endpoint,
                    credentials: EtcdCredentials(user: user, password: password))
            }
            let root = client("root", "r")
            let recorder = Self.recorder(source)
            let archive = RightsArchive(
                of: source.log.cluster, in: source.storage, form: StoredForm(), trust: StorageTrust(keys: nil))
            try await recorder.look(at: EtcdEndpoints(source.client))
            #expect(await recorder.note == nil)

            for role in ["root", "app"] { try await root.roleAdd(role) }
            for key in ["a", "b"] { try await root.roleGrantPermission("app", EtcdPermission(.read, on: .key(key))) }
            for (user, role) in [("root", "root"), ("bob", "app"), ("eve", "app")] {
                try await root.userAdd(user, password: String(user.prefix(1)))
                try await root.userGrantRole(user, role: role)
            }
            try await Self.backUp(source)
            _ = try await Self.note(of: recorder, at: root) { $0.state.has(user: "bob") }
            // etcd does not count this change.
            try await root.authEnable()
            let enabled = try await Self.note(of: recorder, at: root) { $0.state.version.isEnabled }
            try await root.userDelete("bob")
            try await root.userChangePassword("eve", password: "new")
            try await root.roleRevokePermission("app", on: .key("b"))
            let note = try await Self.note(of: recorder, at: root) { !$0.state.has(user: "bob") }
            for _ in 0..<2 { try await archive.keep(note, clusterID: source.clusterID.text) }
            #expect(try await archive.newest()?.state == note.state)
            #expect(
                try await source.storage.list(below: source.log.cluster.key()).count {
                    $0.key.components[3].hasPrefix("rights-")
                } == 1)
            #expect(
                enabled.state.surplus(over: note.state) == [
                    #"the user "bob" (with "app")"#, #"a former password of "eve""#,
                    #"the permission of the role "app" to read key b"#,
                ])
            var surveyed = try await AuthState.survey(root, at: note.state.version)
            surveyed.takePasswords(of: note.state)
            #expect(surveyed.surplus(over: note.state) == [] && note.state.surplus(over: surveyed) == [])

            // An idle cluster gets no further entry of raft.
            try await recorder.look(at: EtcdEndpoints(root))
            let index = try await root.status().raftIndex
            try await recorder.look(at: EtcdEndpoints(root))
            #expect(try await root.status().raftIndex == index)
            _ = try await Self.note(of: Self.recorder(source), at: source.client) { $0.isRefused }

            let earlier = try await Self.state(source, at: PastPoint(backup: "20200101000000-b1"))
            #expect(!earlier.file.summary.authEnabled && earlier.file.summary.users == 3)
            #expect(earlier.file.plan.warnings.joined().contains("access without a login"))
            let latest = try await Self.state(source, at: PastPoint())
            #expect(latest.file.plan.warnings == [] && latest.file.rightsObstacle == nil)
            // The other members of a restore name the revision.
            let named = try await Self.state(source, at: PastPoint(revision: latest.file.plan.revision))
            #expect(try AuthState(of: DatabaseFile(path: named.path)) == note.state)

            let data = source.etcd.members[0].dataDirectory
            try await source.etcd.stop(0)
            rename(data, "\(data)-former")
            try await source.etcd.restore(latest.path)
            try await source.etcd.launch(0)
            let eve = client("eve", "new")
            try await eventually("the new password is valid") {
                (try? await eve.accepts("eve", password: "new")) == true
            }
            #expect(try await eve.get("a") == nil)
            for (refused, key) in [
                (eve, "b"), (client("eve", "e"), "a"), (client("bob", "b"), "a"), (source.client, "a"),
            ] {
                let error = await #expect(throws: EtcdError.self) { try await refused.get(key) }
                #expect([.permissionDenied, .wrongPassword, .unauthenticated].contains(error?.code))
            }
        }
    }

    @Test("A note that is damaged, or in clear after an encrypted backup, gives no rights and is an obstacle")
    func untrusted() async throws {
        try await withLogSource { source in
            let keys = try BackupKeyring(
                entries: ["k": Array(repeating: 1, count: 32), "current": Array("k".utf8)], source: "a test")
            let form = StoredForm(compression: .zstd, key: try keys.current())
            try await Self.backUp(source, form: form)
            try await source.client.userAdd("mallory", password: "m")
            var note = try await Self.note(of: Self.recorder(source), at: source.client) { $0.state.hasUsers }
            func store(_ form: StoredForm) async throws -> StateFile {
                note.droppedUsers.append("another")
                try await RightsArchive(
                    of: source.log.cluster, in: source.storage, form: form, trust: StorageTrust(keys: keys)
                )
                .keep(note, clusterID: source.clusterID.text)
                return try await Self.state(source, at: PastPoint(), keys: keys).file
            }
            let plain = try await store(StoredForm())
            #expect(plain.summary.users == 0 && plain.rightsObstacle?.contains("not encrypted") == true)
            let sealed = try await store(form)
            #expect(sealed.summary.users == 1 && sealed.rightsObstacle == nil)

            let objects = try await source.storage.list(below: source.log.cluster.key()).map(\.key)
            let last = try #require(RightsArchive.Entry.all(among: objects).last)
            #expect(ClusterObjects.hasData(last.key))
            try flipBit(inTheMiddleOf: source.storage.address(of: last.key))
            let damaged = try await Self.state(source, at: PastPoint(), keys: keys).file
            #expect(damaged.summary.users == 0 && damaged.rightsObstacle != nil)

            try await BackupArchive(storage: source.storage).delete(damaged.plan.backup.id, endsLog: true)
            #expect(try await source.storage.list(below: source.log.cluster.key()).isEmpty)
        }
    }
}

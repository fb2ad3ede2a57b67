import Etcd
import Model
import TestSupport
import Testing

@testable import Archive

/// The member lists in manifests and in the change log.
@Suite(.timeLimit(.minutes(5)))
struct ReportedMembersTests {
    @Test("A manifest keeps the list; in format 2, a list that cannot be read whole counts as missing")
    func manifest() throws {
        let members = [
            EtcdMember(id: 2, name: "näme \"2\"", peerURLs: ["http://a:1", "http://a:2"], clientURLs: ["http://a:3"]),
            EtcdMember(id: MemberID(.max), peerURLs: ["http://b:1"], isLearner: true),
        ]
        var manifest = BackupManifest()
        manifest.members = members.reversed()
        #expect(try ManifestDocument(bytes: manifest.bytes, subject: "b1").manifest.members == members)
        var stored = manifest.encoded
        stored["formatVersion"] = 2
        for broken: Value in [[], "a", [["id": "2"], ["id": "no number"]]] {
            stored["settings"] = ["members": broken, "labels": ["team": "shop"]]
            let read = try ManifestDocument(bytes: stored.jsonBytes, subject: "b1").manifest
            #expect(read.members == nil && read.settings == ["labels": ["team": "shop"]])
        }
    }

    @Test("A backup whose manifest has the settings of the largest record can be read")
    func largeManifest() async throws {
        try await withLogSource { source in
            var origin = BackupPipeline.Origin(
                clusterID: source.clusterID, memberName: "m0", memberID: 1, endpoint: "", etcdVersion: "3.4.23")
            let settings: Value = ["spec": ["args": ["cors": .string(String(repeating: "a", count: 3 << 20))]]]
            origin.settings = settings
            let id = BackupID(cluster: source.log.cluster, name: "b1")
            _ = try await BackupPipeline(storage: source.storage, writer: "test", scratch: source.directory)
                .run(id, from: origin, try await source.client.snapshot())
            let stored = try await BackupArchive(storage: source.storage).manifest(of: id)
            #expect(stored.settings?[path: "spec", "args", "cors"]?.string?.utf8.count == 3 << 20)
        }
    }

    @Test(
        "A state has the members of its revision",
        arguments: [RealEtcd.Version.v3_4, .v3_5_16].filter(RealEtcd.isAvailable))
    func log(version: RealEtcd.Version) async throws {
        try await withLogSource(version: version) { source in
            let (cluster, client) = (source.log.cluster, source.client)
            var origin = BackupPipeline.Origin(
                clusterID: source.clusterID, memberName: "m0", memberID: 1, endpoint: "", etcdVersion: version.number)
            origin.members = { try? await client.memberList().members }
            let backup = try await BackupPipeline(storage: source.storage, writer: "test", scratch: source.directory)
                .run(BackupID(cluster: cluster, name: "b1"), from: origin, try await client.snapshot())
            let base = backup.content.revision
            #expect(backup.members?.map(\.clientURLs) == [source.etcd.endpoints])

            try await client.put("before", "the change")
            try await source.record(after: base, through: base + 1)
            try await client.put("also before", "the change")
            let added = try await client.memberAdd(peerURLs: ["http://127.0.0.1:9"], isLearner: true)
            try await client.put("after", "the change")
            try await source.record(after: base + 1, through: base + 3)

            let states = StoredStates(of: cluster.name, namespace: cluster.namespace, in: source.storage, keys: nil)
            for (revision, learners) in [(base, []), (base + 2, []), (base + 3, [added.member])]
                as [(Int64, [EtcdMember])]
            {
                let state = try await StateFile.write(
                    states.feed(at: PastPoint(revision: revision)), to: "\(source.directory)/\(revision).db",
                    isSnapshot: false)
                #expect(state.reportedMembers?.filter(\.isLearner) == learners)
                #expect(state.reportedMembers?.filter { !$0.isLearner } == backup.members)
            }
        }
    }
}

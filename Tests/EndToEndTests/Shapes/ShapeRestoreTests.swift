import Etcd
import Model
import TestSupport
import Testing

/// Each shape of data through backup, change log and each way of restoring.
@Suite(.serialized, .timeLimit(.minutes(Soak.isLong ? 60 : 15)))
struct ShapeRestoreTests {
    @Test(
        "Each way of restoring gives the keys, revisions and leases, and takes a write",
        arguments: try ShapeCase.chosen())
    func restores(_ shapeCase: ShapeCase) async throws {
        try await ShapeRig.run(shapeCase) { rig in
            let history = try await ShapeHistory(in: rig)
            try await restore("backup", ["--from-backup", "first"], to: history.backedUp, rig)
            try await restore(
                "point", ["--source-cluster", "source"] + history.beforeDeletions, to: history.filled, rig)
            try await rig.succeed(["backup", "drill", "source"])
            try await export(history, rig)
            try await restoreMember(history, rig)
            try await recover(history, rig)
        }
    }

    private func restore(_ name: String, _ origin: [String], to state: ClusterContent, _ rig: ShapeRig) async throws {
        try await rig.succeed(["restore", name, "--size", "1", "--without", "backup"] + origin)
        try await rig.expect(try await rig.client(of: name), toHave: state, in: .revisions, "\(name)")
        try await rig.fixture.succeed("delete", "ec", name, "--unprotect")
    }

    /// etcd's own tool and `restore --from-file` take the exported files, and `snapshot diff` compares them.
    private func export(_ history: ShapeHistory, _ rig: ShapeRig) async throws {
        let filled = rig.fixture.file("filled.db")
        let latest = rig.fixture.file("latest.db")
        try await rig.succeed(["snapshot", "export", "ec/source", filled] + history.beforeDeletions)
        try await rig.succeed(["snapshot", "export", "ec/source", latest])
        try await rig.withMember(from: filled) { etcd in
            try await rig.expect(
                try rig.client(at: etcd.endpoints[0]), toHave: history.filled, in: .revisions, "export")
        }
        let differences = try await rig.succeed(["snapshot", "diff", filled, latest])
        let changed = history.latest.changedKeys(since: history.filled, by: \.valueHash)
        #expect(differences.utf8.count { $0 == UInt8(ascii: "\n") } == changed.count)

        // A file has no settings, so this cluster gets etcd's defaults.
        let version = rig.shapeCase.version.number
        try await rig.succeed(
            ["restore", "file", "--from-file", latest, "--size", "1", "--without", "backup", "--etcd-version", version])
        let member = try #require(try await rig.fixture.waitForCluster("file").status.members.first)
        try await expectLatest(history, at: rig.client(at: member.endpoint), "file", rig)
        try await rig.fixture.succeed("delete", "ec", "file", "--unprotect")
    }

    private func restoreMember(_ history: ShapeHistory, _ rig: ShapeRig) async throws {
        try await rig.withMember { etcd in
            let member = etcd.members[0]
            try await etcd.kill(0)
            removeTree(member.dataDirectory)
            try await rig.succeed([
                "restore", "member", "source", "--force", "--member", member.name, "--data-dir", member.dataDirectory,
                "--initial-cluster", "\(member.name)=\(member.peerURL)",
            ])
            try await etcd.restart(0, timeout: rig.shapeCase.timeout)
            try await expectLatest(history, at: rig.client(at: member.clientURL), "member", rig)
        }
    }

    private func recover(_ history: ShapeHistory, _ rig: ShapeRig) async throws {
        try rig.fixture.destroy(try #require(try await rig.fixture.waitForCluster("source").status.members.first))
        try await rig.fixture.wait(for: EtcdCluster.self, "source", until: "is lost") {
            [.quorumLost, .failed].contains($0.status.phase)
        }
        try await rig.succeed(["recover", "source", "--yes"])
        try await expectLatest(history, at: rig.client(of: "source"), "recover", rig)
    }

    private func expectLatest(
        _ history: ShapeHistory, at client: EtcdClient, _ way: Comment, _ rig: ShapeRig
    ) async throws {
        try await rig.expect(client, toHave: history.latest, in: .revisions, way, allowsEndedLeases: true)
    }
}

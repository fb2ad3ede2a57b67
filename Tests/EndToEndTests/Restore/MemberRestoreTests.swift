import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

/// Data directories that `lodestone restore member` writes, with the real etcd that starts from them.
@Suite(.timeLimit(.minutes(10)))
struct MemberRestoreTests {
    private static let raise: Int64 = 1_000_000_000

    @Test("Members that are restored apart, with and without the controller, form one cluster that the record accepts")
    func cluster() async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await ControllerFixture.run { fixture, _ in
                let location = try await protect(etcd, fixture)
                try await etcd.etcdctl("put", "kept", "before the mistake")
                let lease = String(try await etcd.etcdctl("lease", "grant", "5000").split(separator: " ")[1])
                try await etcd.etcdctl("put", "leased", "x", "--lease", lease)
                try await etcd.etcdctl("del", "kept")
                try await fixture.wait(for: EtcdCluster.self, "prod", until: "has recorded the deletion") {
                    $0.status.backup?.log?.revision == 4
                }
                func restore(_ index: Int, _ more: [String] = []) -> [String] {
                    let member = etcd.members[index]
                    return ["restore", "member", "prod", "--member", member.name, "--data-dir", member.dataDirectory]
                        + ["--at-revision", "3"] + more
                }
                let running = try await fixture.lodestone(all: restore(0))
                #expect(running.status == 1 && running.errors.contains("an etcd uses"), "\(running)")
                #expect(directoryEntries(etcd.members[0].dataDirectory) == ["member"])
                try await requireRights(fixture)
                let keys = ["--key-file", fixture.file("keys.yaml")]
                try await fixture.succeed(
                    all: ["snapshot", "export", location, fixture.file("at.db"), "--latest"] + keys)
                #expect(try await fixture.succeed("snapshot", "verify", fixture.file("at.db")).contains("revision 4,"))

                for index in 0..<3 { try await etcd.kill(index) }
                removeTree(etcd.members[1].dataDirectory)
                let steps = try await fixture.succeed(
                    "recover", "prod", "--dry-run", "--at-revision", "3", "--data-dir", etcd.members[0].dataDirectory)
                let lines = steps.split(separator: "\n").filter { $0.contains("lodestone restore member") }
                try #require(lines.count == 3, "\(steps)")
                let first = try await fixture.succeed(all: lines[0].split(separator: " ").dropFirst().map(String.init))
                #expect(
                    first.contains("member.before-") && first.contains("--member \(etcd.members[2].name)"), "\(first)")
                let keyless = try await fixture.lodestone(all: restore(1, ["--from", location]))
                #expect(keyless.status == 1 && keyless.errors.contains("needs the key"), "\(keyless)")
                try await fixture.succeed(all: restore(1, ["--from", location] + keys))
                for index in 0..<2 { try await etcd.launch(index) }
                try await etcd.waitUntilHealthy([0, 1])
                try await etcd.etcdctl("put", "after", "the restore", endpoint: 0)

                // A quorum is accepted and protected, while the command still waits for the last member.
                try await fixture.wait(for: EtcdCluster.self, "prod", until: "has seen two restored members") {
                    $0.status.members.count { $0.revision == Self.raise + 4 } == 2
                }
                try await eventually("the quorum is accepted") {
                    let partial = try await fixture.lodestone("recover", "prod", "--timeout", "1s")
                    #expect(partial.status == 5, "\(partial)")
                    let record = try await fixture.record(EtcdCluster.self, "prod")
                    return record?.metadata.annotations[EtcdCluster.acceptedClusterID] != nil
                }
                // By now the highest known revision is a raised one, and the last member must still get the same.
                try await fixture.wait(for: EtcdCluster.self, "prod", until: "has a backup of the restored cluster") {
                    $0.history?.highestRevision == Self.raise + 4 && $0.status.backup?.kept ?? 0 > 0
                }
                try await fixture.succeed(all: restore(2))
                try await etcd.restart(2)
                let confirmed = try await fixture.succeed("recover", "prod", "--timeout", "100s")
                #expect(
                    confirmed.contains("with 3 members") && confirmed.contains("changes are recorded"), "\(confirmed)")
                let engine = HTTPEngine()
                defer { engine.shutdown() }
                let late = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[2]))
                #expect(try await late.get("kept")?.modRevision == 2)
                #expect(try await late.get("after")?.modRevision == Self.raise + 4)
                #expect(try await etcd.etcdctl("lease", "list").contains(lease))
                let record = try #require(try await fixture.record(EtcdCluster.self, "prod"))
                #expect(try await late.status().header.clusterID.text == record.status.clusterID)
            }
        }
    }

    @Test(
        "Every release starts from a restored snapshot file, with a raised revision, and can grow",
        arguments: RealEtcd.availableReleases)
    func release(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            let (member, snapshot) = (etcd.members[0], "\(etcd.scratchDirectory)/snapshot.db")
            try await etcd.etcdctl("put", "key", "value")
            try await etcd.etcdctl("user", "add", "root:secret")
            try await etcd.etcdctl("snapshot", "save", snapshot)
            func restore() async throws -> ChildProcess.Output {
                try await ChildProcess.run(
                    ControllerFixture.executable,
                    ["restore", "member", "--from", snapshot, "--data-dir", "\(member.dataDirectory)/"],
                    environment: ["PATH": "/usr/bin:/bin"], timeout: .seconds(120))
            }
            // Without its directories, etcd would end at its next purge of old files.
            let (database, moved) = ("\(member.dataDirectory)/member/snap/db", "\(member.dataDirectory)/old/snap/db")
            mkdir("\(member.dataDirectory)/old", 0o700)
            mkdir("\(member.dataDirectory)/old/snap", 0o700)
            for change in [{ rename(database, moved) }, { unlink(moved) }] {
                try #require(change() == 0)
                let refused = try await restore()
                #expect(refused.status == 1 && refused.errors.contains("still runs on the deleted or"), "\(refused)")
            }
            try await etcd.kill(0)
            for name in ["member", "old"] { removeTree("\(member.dataDirectory)/\(name)") }
            let restored = try await restore()
            try #require(restored.status == 0, "\(restored)")
            var status = stat()
            #expect(stat("\(member.dataDirectory)/member/snap/db", &status) == 0 && status.st_mode & 0o777 == 0o600)
            #expect(stat("\(member.dataDirectory)/member", &status) == 0 && status.st_mode & 0o777 == 0o700)

            try await etcd.restart(0)
            let engine = HTTPEngine()
            defer { engine.shutdown() }
            var client = EtcdClient(engine: engine, endpoint: try Endpoint(url: member.clientURL))
            let old = await #expect(throws: EtcdError.self) { _ = try await client.count(.all, revision: 2) }
            #expect(old?.code == .compacted)
            try await client.put("after", "the restore")
            try await etcd.restart(0)
            client = EtcdClient(engine: engine, endpoint: try Endpoint(url: member.clientURL))
            #expect(try await client.get("after")?.modRevision == Self.raise + 3)
            #expect(try await etcd.etcdctl("get", "key").contains("value"))
            #expect(try await etcd.etcdctl("user", "list").contains("root"))
            try await etcd.etcdctl("member", "add", "next", "--learner", "--peer-urls", "http://127.0.0.1:1")

            // The same raise again would use the revisions of these writes twice.
            try await etcd.stop(0)
            let again = try await restore()
            #expect(again.status == 0 && again.output.contains("raised to 2000000002"), "\(again)")
            #expect(again.errors.contains("this disk has 1 write after revision 2"), "\(again)")
            #expect(again.errors.contains("loses these writes") && directoryEntries(member.dataDirectory).count == 2)
        }
    }

    @Test(
        "Members that joined as learners, after the backup, are restored; a snapshot file alone leads to a question",
        arguments: [RealEtcd.Version.v3_4, .v3_5_16].filter(RealEtcd.isAvailable))
    func joinedMembers(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            try await ControllerFixture.run { fixture, _ in
                let (location, snapshot) = (try await protect(etcd, fixture), fixture.file("plain.db"))
                var both = "m0=\(etcd.members[0].peerURL)"
                try await etcd.withPromotedLearner(named: "m1") { _, peerURL in
                    both += ",m1=\(peerURL)"
                    try await eventually("the change log has the new voter", timeout: .seconds(60)) {
                        try await etcd.etcdctl("put", "key", "value")
                        let line = ["restore", "member", "--from", location, "--latest", "--member", "m1", "--force"]
                        let place = ["--key-file", fixture.file("keys.yaml"), "--data-dir", fixture.file("erased")]
                        return try await fixture.lodestone(all: line + place).output.contains(both)
                    }
                    try await etcd.etcdctl("snapshot", "save", snapshot)
                    try await etcd.kill(0)
                }
                let restore = ["restore", "member", "--from", snapshot, "--member", "m0", "--data-dir"]
                let asked = try await fixture.lodestone(all: restore + [fixture.file("other")])
                #expect(asked.status == 1 && asked.errors.contains("--initial-cluster"), "\(asked)")
                #expect(asked.errors.contains("m0=\(etcd.members[0].peerURL)"), "\(asked)")
                #expect(directoryEntries(fixture.file("other")).isEmpty)
                // The write-ahead log of the former data has what the database lacks.
                #expect(try await fixture.succeed(all: restore + [etcd.members[0].dataDirectory]).contains(both))
            }
        }
    }

    /// Imports the cluster with encrypted backups and a change log, and returns the location of its first backup.
    private func protect(_ etcd: RealEtcd, _ fixture: ControllerFixture) async throws -> String {
        let keys = try await fixture.succeed("backup", "key", "new")
        try writeTextFile(fixture.file("keys.yaml"), keys)
        try await fixture.apply(keys)
        let applied = try await fixture.apply(
            """
            apiVersion: lodestone.dev/v1alpha1
            kind: EtcdCluster
            metadata: {name: prod}
            spec:
              provider: Imported
              endpoints: ["\(etcd.endpoints[0])"]
              inspections: {health: {interval: 2s}}
              backup: {interval: 24h, log: {interval: 1s}, encryption: {secretRef: {name: backup-keys}}}
            """)
        try #require(applied.status == 0, "\(applied)")
        try await fixture.succeed("wait", "ec/prod", "--for", "condition=BackupReady", "--timeout", "90s")
        return try #require(try await fixture.records(EtcdBackup.self).first).status.location
    }

    /// The whole data contains the values of Secrets, so the right to read values is not enough.
    private func requireRights(_ fixture: ControllerFixture) async throws {
        let (theirs, target) = (fixture.file("vera.yaml"), fixture.file("vera.db"))
        try await fixture.apply(
            """
            apiVersion: lodestone.dev/v1alpha1
            kind: Role
            metadata: {name: reader}
            spec: {rules: [{verbs: [get], resources: [etcdclusters, etcdclusters/values]}]}
            ---
            apiVersion: lodestone.dev/v1alpha1
            kind: RoleBinding
            metadata: {name: readers}
            spec: {role: reader, subjects: [{kind: User, name: vera}]}
            """)
        try await fixture.succeed("kubeconfig", "--user", "vera", "-o", theirs)
        try await eventually("the user may see the steps") {
            try await fixture.lodestone("recover", "prod", "--dry-run", "--kubeconfig", theirs).status == 0
        }
        let refused = try await fixture.lodestone("snapshot", "export", "ec/prod", target, "--kubeconfig", theirs)
        #expect(refused.status == 1 && refused.errors.contains("reveal") && access(target, F_OK) != 0, "\(refused)")
        try await fixture.succeed("snapshot", "export", "ec/prod", target)
        try await eventually("the audit log has the transfer") {
            (readTextFile("\(fixture.data)/audit/audit.log") ?? "").split(separator: "\n").contains {
                $0.contains("/prod/state") && $0.contains("\"reveal\"") && $0.contains("\"status\":200")
            }
        }
    }
}

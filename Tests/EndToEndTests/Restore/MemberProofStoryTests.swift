import Model
import TestSupport
import Testing

/// `lodestone restore member` for a static Pod, whose etcd the machine also has as a program.
@Suite(.timeLimit(.minutes(5)))
struct MemberProofStoryTests {
    @Test("The data is tried on a copy, and is not written for an etcd that would not serve it")
    func trial() async throws {
        try await withRealEtcd(version: .v3_5_16) { etcd in
            let place = etcd.scratchDirectory
            try await etcd.etcdctl("put", "key", "value")
            try await etcd.etcdctl("snapshot", "save", "\(place)/saved.db")
            try await etcd.kill(0)
            let programs = try #require(etcd.version.directory)
            func restore(_ flags: String, path: String = programs, _ more: String...) async throws
                -> ControllerFixture.Output
            {
                try writeTextFile(
                    "\(place)/etcd.yaml",
                    """
                    kind: Pod
                    spec:
                      containers:
                      - image: etcd:\(etcd.version.number)-0
                        command: [etcd, --name=a, '--advertise-client-urls=http://127.0.0.1:1', \(flags)]
                        volumeMounts: [{name: data, mountPath: /data}]
                      volumes: [{name: data, hostPath: {path: \(place)/volume}}]
                    """)
                let line = [
                    "restore", "member", "--kubeadm", "--manifest", "\(place)/etcd.yaml", "--from", "\(place)/saved.db",
                ]
                return try await ChildProcess.run(
                    ControllerFixture.executable, line + ["--initial-cluster", "a=http://127.0.0.1:2"] + more,
                    environment: ["PATH": path, "HOME": place], timeout: .seconds(120))
            }
            let outside = try await restore("--data-dir=\(place)/outside")
            #expect(outside.status == 1 && outside.errors.contains("no volume of the Pod"), "\(outside)")
            #expect(!directoryEntries(place).contains("outside"))

            let refused = try await restore("--data-dir=/data/etcd, --no-such-flag=1")
            #expect(refused.status == 1 && refused.errors.contains("does not start on a copy"), "\(refused)")
            #expect(directoryEntries("\(place)/volume/etcd").isEmpty)

            let proven = try await restore("--data-dir=/data/etcd, --wal-dir=/data/log")
            #expect(proven.status == 0, "\(proven)")
            #expect(
                proven.output.contains("serves revision 1000000002 on a copy with 1 key, and takes a write"),
                "\(proven)")
            #expect(directoryEntries("\(place)/volume/etcd") == ["member"])
            #expect(directoryEntries("\(place)/volume/etcd/member") == ["snap"])
            #expect(directoryEntries("\(place)/volume/log").map { $0.hasSuffix(".wal") } == [true])

            let untried = try await restore("--data-dir=/data/other", path: place)
            #expect(untried.status == 0 && untried.output.contains("is only in the image"), "\(untried)")
            let forced = try await restore("--data-dir=/data/forced, --no-such-flag=1", "--force")
            #expect(forced.status == 1 && directoryEntries("\(place)/volume/forced") == ["member"], "\(forced)")
        }
    }
}

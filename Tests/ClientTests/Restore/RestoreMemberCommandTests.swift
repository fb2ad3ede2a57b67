import Etcd
import Model
import System
import TestSupport
import Testing

@testable import Client
@testable import Diagnosis
@testable import NodeReading
@testable import NodeRepair

struct RestoreMemberCommandTests {
    private static func member(_ name: String, _ urls: String...) -> EtcdMember {
        EtcdMember(id: 1, name: name, peerURLs: urls, clientURLs: [])
    }

    private static func restoredID(from source: ClusterID) -> String {
        RestoredCluster(members: [member("a", "http://a:1")], source: source, revision: 9, data: []).id.text
    }

    @Test(
        "Wrong lines are refused with the cause, and a cluster can still be named \"member\"",
        arguments: [
            ("member prod --data-dir d", nil), ("member --from-backup b --size 1", nil),
            ("member --from-backup b", nil),
            ("member prod", "\"--data-dir\""), ("member --data-dir d", "name the cluster"),
            ("member prod --data-dir d --size 1", "unknown option --size"),
            ("member prod --data-dir d --latest --at-revision 3", "\"--latest\" cannot"),
            ("member prod --data-dir d --initial-cluster a=h:2380", "NAME=https://HOST:PORT"),
            ("member prod --data-dir d --initial-cluster a=http://h", "NAME=https://HOST:PORT"),
            ("member prod --data-dir d --initial-cluster a=http://h:1,b=http://h:1", "listed twice"),
            ("member prod --data-dir d --initial-cluster a=http://[::1]:1,a=https://h:2", nil),
            ("member prod --data-dir d --owner no-such-user", "a user of this machine"),
        ] as [(String, String?)])
    func lines(line: String, words: String?) async {
        let session = TestSession(in: "/tmp")
        // Without a kubeconfig, a valid line fails later.
        let code = await session.run("restore \(line)")
        #expect((code == .usage) == (words != nil), "\(session.errors)")
        if let words { #expect(session.errors.contains(words), "\(session.errors)") }
    }

    private static let debianUnit = [
        "/lib/systemd/system/etcd.service":
            "[Service]\nEnvironment=ETCD_DATA_DIR=/var/lib/etcd/default\nEnvironmentFile=-/etc/default/%p\nExecStart=etcd $ARGS"
    ]
    private static let parkedPod = [
        "/etc/kubernetes/etcd.yaml":
            "{kind: Pod, spec: {containers: [{command: [etcd, --data-dir=/srv/kube, '--advertise-client-urls=http://a:1']}]}}"
    ]
    private static let variables = ["/etc/default/etcd": "\u{FEFF}ETCD_DATA_DIR=\"/srv/a/\"\r\n# ETCD_DATA_DIR=/b\r\n"]

    @Test(
        "The data directory is the one that the files of the machine name, whichever other one has data",
        arguments: [
            ([debianUnit], [], "/var/lib/etcd/default"), ([], ["/var/lib/etcd"], "/var/lib/etcd"),
            ([debianUnit, variables], [], "/srv/a"),
            ([["/etc/systemd/system/etcd.service": "[Service]\nExecStart=etcd \\\n  --data-dir /srv/b"]], [], "/srv/b"),
            ([debianUnit, parkedPod], ["/srv/kube"], "/srv/kube"),
            ([], ["/var/lib/rancher/k3s/server/db/etcd"], "/var/lib/rancher/k3s/server/db/etcd"),
            ([debianUnit, parkedPod], ["/var/lib/etcd/default"], "/srv/kube"),
            ([debianUnit, variables], ["/var/lib/etcd/default"], "/srv/a"),
            (
                [debianUnit, ["/etc/systemd/system/etcd.service.d/a.conf": "[Service]\nEnvironment=ETCD_DATA_DIR=/d"]],
                [], "/d"
            ),
            ([debianUnit, ["/etc/default/etcd": "ARGS=--config-file=/c", "/c": "data-dir: /d"]], [], "/d"),
            ([["/etc/systemd/system/etcd.service": "[Service]\nExecStart=docker run a"]], ["/var/lib/etcd"], nil),
            ([], ["/var/lib/etcd", "/var/lib/etcd/default"], nil),
            ([["/etc/etcd.env": "ETCD_DATA_DIR=/srv/${NAME}"]], [], nil),
        ] as [([[String: String]], [String], String?)])
    func search(texts: [[String: String]], data: [String], found: String?) throws {
        let root = try TemporaryDirectory("search", holdsMembers: false)
        for (path, text) in (texts + data.map { ["\($0)/member/snap/db": ""] }).joined() {
            try Files<FileError>.makeDirectory(File.parent(root.path + path))
            try writeTextFile(root.path + path, text)
        }
        let search = DataDirectorySearch(files: NodeFiles(root: root.path))
        #expect((try? search.directory()) == found.map { root.path + $0 })
    }

    @Test("The only member of a machine stands for another name only while it has no data", arguments: [false, true])
    func otherName(hasData: Bool) throws {
        let root = try TemporaryDirectory("search", holdsMembers: false)
        let unit = ["/etc/systemd/system/etcd.service": "[Service]\nExecStart=etcd --name a --data-dir /srv/a"]
        for (path, text) in unit.merging(hasData ? ["/srv/a/member/snap/db": "keys"] : [:], uniquingKeysWith: { $1 }) {
            try Files<FileError>.makeDirectory(File.parent(root.path + path))
            try writeTextFile(root.path + path, text)
        }
        let search = DataDirectorySearch(files: NodeFiles(root: root.path))
        #expect(try search.directory(of: "a") == root.path + "/srv/a")
        #expect(((try? search.directory(of: "b")) == nil) == hasData)
    }

    @Test("The parent of a data directory is refused, and the message names the right one")
    func parentDirectory() throws {
        let root = try TemporaryDirectory("parent", holdsMembers: false)
        try Files<FileError>.makeDirectory(root.file("default/member/snap"))
        let error = #expect(throws: NodeFailure.self) { try DataDirectory.requireRightLevel(root.path) }
        #expect(error?.description.contains("--data-dir \(root.path)/default") == true)
        try Files<FileError>.makeDirectory(root.file("member"))
        try DataDirectory.requireRightLevel(root.path)
    }

    @Test("Of several names, a machine takes the given one or its host name")
    func members() throws {
        #expect(try MemberChoice.own(nil, among: ["a", "b"], host: "b") == "b")
        #expect(try MemberChoice.own(nil, among: ["a"], host: "b") == "a")
        #expect(throws: NodeFailure.self) { try MemberChoice.own(nil, among: ["a", "b"], host: "x") }
        #expect(throws: NodeFailure.self) { try MemberChoice.own("x", among: ["a"], host: "a") }
    }

    @Test("The IDs depend on data, revision and members, but not on their order")
    func identity() {
        let (a, b) = (Self.member("a", "a1", "a2"), Self.member("b", "b1"))
        let cluster = RestoredCluster(members: [a, b], source: 7, revision: 9, data: [1])
        #expect(
            cluster == RestoredCluster(members: [b, Self.member("a", "a2", "a1")], source: 7, revision: 9, data: [1]))
        let others = [
            RestoredCluster(members: [a], source: 7, revision: 9, data: [1]),
            RestoredCluster(members: [a, b], source: 7, revision: 10, data: [1]),
            RestoredCluster(members: [a, b], source: 7, revision: 9, data: [2]),
        ]
        #expect(Set((others + [cluster]).map(\.id)).count == 4 && Set(cluster.members.map(\.id)).count == 2)
    }

    @Test(
        "A member takes the raise of running members only if the controller has not seen it among them",
        arguments: [(5, 1_000_000_009, 1_000_000_000), (1_000_000_005, 1_000_000_009, nil), (5, 5, nil)]
            as [(Int64, Int64, Int64?)])
    func joining(own: Int64, other: Int64, bump: Int64?) {
        var record = EtcdCluster()
        record.status.incarnation = String(1_000_000_000, radix: 16)
        record.status.members = [("own", own), ("other", other)].map { name, revision in
            var member = MemberStatus()
            (member.name, member.revision) = (name, revision)
            return member
        }
        #expect(
            MemberChoice.bump(joining: record, as: "own", from: 5, upTo: 2_000_000_000) { ClusterID(UInt64($0)) }
                == bump)
        #expect(MemberChoice.bump(joining: record, as: "own", from: 5, upTo: 2_000_000_000) { _ in 1 } == nil)
        #expect(
            MemberChoice.bump(joining: record, as: "unlisted", from: 5, upTo: 2_000_000_000) { ClusterID(UInt64($0)) }
                == nil)
    }

    @Test("A recovery accepts only a cluster that answers and was restored from the record's data")
    func acceptance() {
        var (record, member, backup) = (EtcdCluster(), MemberStatus(), EtcdBackup())
        (member.phase, record.status.clusterID, backup.status.clusterID) = (.unhealthy, "a", "b")
        record.status.members = [member]
        let progress = ImportedProgress(of: record, backups: [backup])
        let cases = [("a", false), ("c", false)] + [0xa, 0xb, 0xc].map { (Self.restoredID(from: $0), $0 != 0xc) }
        for (id, isAccepted) in cases {
            record.status.incarnation = id
            #expect((progress.restoredID(of: record) == id) == isAccepted, "\(id)")
        }
        (record.status.incarnation, record.status.members[0].phase) = (Self.restoredID(from: 0xa), .unreachable)
        #expect(progress.restoredID(of: record) == nil)

        // One restored member beside two of the former cluster is a mistake.
        var restored = member
        (restored.foreignClusterID, record.status.incarnation) = ("\(Self.restoredID(from: 0xa))", "a")
        record.status.members = [restored, member, member]
        #expect(progress.restoredID(of: record) == nil)
        record.status.members = [restored, member, restored]
        #expect(progress.restoredID(of: record) == Self.restoredID(from: 0xa))

        // After the loss of two machines, the cluster is restored with one member.
        member.phase = .unreachable
        record.status.members = [restored, member, member]
        #expect(progress.restoredID(of: record) == Self.restoredID(from: 0xa))
    }

    @Test("Former data is kept, other files stay, a second restore waits, and a failed one leaves nothing")
    func directory() throws {
        let temporary = try TemporaryDirectory("member")
        defer { withExtendedLifetime(temporary) {} }
        let place = temporary.file("etcd")
        _ = try DataDirectory(place, owner: nil)
        try writeTextFile("\(place)/config", "of k3s")
        for round in 0..<3 {
            let directory = try DataDirectory(place, owner: nil)
            #expect(throws: NodeFailure.self) { try DataDirectory(place, owner: nil) }
            try writeTextFile("\(directory.draft)/snap/db", "\(round)")
            let kept = try directory.replace(at: Timestamp(secondsSinceEpoch: 0))
            #expect(kept.flatMap { readTextFile("\($0)/snap/db") } == (round == 0 ? nil : "\(round - 1)"))
        }
        _ = try DataDirectory(place, owner: nil)
        let kept = "member.before-19700101000000"
        #expect(directoryEntries(place).sorted() == ["config", "member", kept, "\(kept)-2"])
        #expect(throws: NodeFailure.self) { try DataDirectory.requireRightLevel("\(place)/member") }
    }
}

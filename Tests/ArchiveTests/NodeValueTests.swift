import Etcd
import Model
import Testing

@testable import Archive

struct NodeValueTests {
    private static func set(_ node: String, host: String?) -> NodeFileSet {
        var set = NodeFileSet()
        set.node = node
        set.distribution = "kubeadm"
        set.host = host
        return set
    }

    @Test("No node leads a machine to its own files by naming the host of another")
    func ownFiles() {
        let sets = [
            Self.set("a", host: "cp1"), Self.set("cp1", host: "cp1"), Self.set("b", host: "two"),
            Self.set("c", host: "two"), Self.set("d", host: "one"),
        ]
        #expect(["cp1", "two", "one"].map { NodeFileSet.own(among: sets, host: $0)?.node } == ["cp1", nil, "d"])
    }

    @Test("Node files are not read if a name or the version has a line break or an escape")
    func texts() {
        var set = Self.set("cp1", host: "cp1.example")
        set.etcdVersion = "3.5.16+dfsg"
        #expect(NodeFileSet(stored: set.encoded) == set)
        #expect(NodeFileSet(stored: Self.set("cp1\u{1B}[2J", host: nil).encoded) == nil)
        set.etcdVersion = "3.5.16-\n  - --force-new-cluster"
        #expect(NodeFileSet(stored: set.encoded) == nil)
    }

    @Test("A recovery note counts only with a name, URLs and a revision of their kinds")
    func notes() {
        let table: [(name: String, url: String, revision: Int64, isUsable: Bool)] = [
            ("cp1", "https://[fd00::1]:2380", 1, true), ("my node", "unix://localhost:2380", 1, true),
            ("cp1,b=c", "https://h:1", 1, false), ("cp1'", "https://h:1", 1, false),
            ("../cp1", "https://h:1", 1, false), ("cp1", "https://h:1\nx", 1, false),
            ("cp1", "https://h:1/path", 1, false), ("cp1", "file://h", 1, false), ("cp1", "https://h:1", .max, false),
        ]
        for row in table {
            let note = RecoveryNote(of: EtcdMember(name: row.name, peerURLs: [row.url]), in: 7, at: row.revision)
            #expect(note.isUsable == row.isUsable, "\(row)")
        }
    }
}

import Glibc
import Model
import System
import TestSupport
import Testing

@testable import Diagnosis
@testable import NodeReading
@testable import NodeRepair

struct FlagEditorTests {
    private static let unit = "/etc/systemd/system/etcd.service"
    private static let configuration = "advertise-client-urls: http://a:1\nforce-new-cluster: on # why\n"
    private static let pod = "kind: Pod\nspec:\n  containers:\n  - command:\n    - etcd\n"

    private static let volume =
        "    volumeMounts: [{name: a, mountPath: /etc}]\n  volumes: [{name: a, hostPath: {path: /etc}}]\n"

    static let layouts: [[String: String]] = [
        [NodeLayout.etcdManifest: pod + "    - --advertise-client-urls=http://a:1\n    - --force-new-cluster # why\n"],
        [NodeLayout.etcdManifest: pod + "    - --config-file=/etc/c.yaml\n" + volume, "/etc/c.yaml": configuration],
        [unit: "[Service]\nExecStart=/bin/etcd --config-file /etc/c.yaml", "/etc/c.yaml": configuration],
        [
            unit: "[Service]\nEnvironmentFile=/etc/e/*.env\nExecStart=/bin/etcd",
            "/etc/e/a.env": "# why\nETCD_FORCE_NEW_CLUSTER=1", "/etc/e/b.env.old": "ETCD_FORCE_NEW_CLUSTER=0",
        ],
        [
            unit: "[Service]\nExecStart=/bin/etcd",
            "\(unit).d/a.conf": "[Service]\n# why\nEnvironment=ETCD_FORCE_NEW_CLUSTER=True",
            "\(unit).d/.hidden.conf": "[Service]\nExecStart=/bin/false",
        ],
    ]

    @Test(
        "Edited files keep their attributes and comments, and only hidden files and the drop-in appear beside them",
        arguments: layouts)
    func write(texts: [String: String]) throws {
        let root = try TemporaryDirectory("node", holdsMembers: false)
        defer { withExtendedLifetime(root) {} }
        let files = NodeFiles(root: root.path)
        let watcher = inotify_init1(Int32(IN_NONBLOCK))
        defer { close(watcher) }
        for (path, text) in texts {
            try File.makeDirectory(File.parent(files.path(path)))
            try writeTextFile(files.path(path), text, mode: 0o640)
        }
        for path in texts.keys { inotify_add_watch(watcher, File.parent(files.path(path)), UInt32(IN_CREATE)) }
        let attributes = try texts.keys.sorted().map { try FileAttributes(of: files.path($0)) }
        let node = try #require(try NodeReader(files: files).read())
        #expect(node.flags["force-new-cluster"] == "true")

        let wanted = ["force-new-cluster": "false", "quota-backend-bytes": "4294967296"]
        try FlagEditor(node: node, files: files).write(wanted, at: Timestamp(secondsSinceEpoch: 0))
        #expect(try NodeReader(files: files).read()?.flags == node.flags.merging(wanted) { $1 })
        #expect(try texts.keys.sorted().map { try FileAttributes(of: files.path($0)) } == attributes)
        for (path, text) in texts where text.contains("# why") {
            #expect(readTextFile(files.path(path))?.contains("# why") == true)
            let kept = FormerFile.name(of: FormerFile.hidden(files.path(path)), at: Timestamp(secondsSinceEpoch: 0))
            #expect(readTextFile(kept) == text)
        }
        let created = Self.names(reportedBy: watcher)
        #expect(!created.isEmpty && created.allSatisfy { $0.hasPrefix(".") }, "\(created)")
    }

    /// Each event of inotify has 16 bytes, the last four with the length of the name that follows.
    private static func names(reportedBy watcher: Int32) -> [String] {
        var bytes = [UInt8](repeating: 0, count: 4096)
        let count = read(watcher, &bytes, 4096)
        var rest = bytes.prefix(max(0, count))
        var names: [String] = []
        while rest.count >= 16 {
            let length = Int(rest[rest.startIndex + 12])
            names.append(String(decoding: rest.dropFirst(16).prefix(length).prefix { $0 != 0 }, as: UTF8.self))
            rest = rest.dropFirst(16 + length)
        }
        return names
    }
}

import System
import TestSupport
import Testing

@testable import Diagnosis
@testable import NodeReading

/// Each machine is a directory; its systemd answers in the form of `systemctl show` of version 252.
struct NodeMembersTests {
    typealias Texts = [String: String]

    private static let units = "/etc/systemd/system"
    private static let packaged = [
        "/usr/lib/systemd/system/etcd.service": "[Service]\nExecStart=/bin/etcd --data-dir /var/lib/etcd/default"
    ]

    private static func flags(_ name: String) -> String {
        "--name \(name) --data-dir /\(name) --advertise-client-urls http://\(name):1"
    }

    private static func unit(_ name: String, _ lines: String) -> Texts {
        ["\(units)/\(name).service": "[Service]\n\(lines)"]
    }

    private static func service(_ name: String) -> Texts { unit(name, "ExecStart=/bin/etcd \(flags(name))") }

    private static func pod(_ file: String, _ name: String) -> Texts {
        let command = flags(name).replacing(" ", with: "', '")
        return [
            "/etc/kubernetes/\(file)":
                "kind: Pod\nmetadata: {name: \(name)}\nspec:\n  containers:\n  - name: etcd\n    command: [etcd, '\(command)']\n"
                + "    volumeMounts: [{name: d, mountPath: /\(name)}]\n  volumes: [{name: d, hostPath: {path: /\(name)}}]"
        ]
    }

    private static func process(_ line: String, unit: String = "") -> Texts {
        [
            "/proc/7/cmdline": line.replacing(" ", with: "\0") + "\0", "/proc/7/environ": "",
            "/proc/7/status": "Uid:\t0\t0\n", "/proc/7/cgroup": "0::/system.slice/\(unit)\n",
        ]
    }

    /// `shown` has the properties of each unit; without it, no systemd runs.
    private func members(_ texts: [Texts], shown: Texts? = nil) throws -> NodeMembers {
        let root = try TemporaryDirectory("members", holdsMembers: false)
        defer { withExtendedLifetime(root) {} }
        for (path, text) in texts.joined() {
            try File.makeDirectory(File.parent(root.path + path))
            try File.append(Array(text.utf8), to: root.path + path)
        }
        var files = NodeFiles(root: root.path)
        if let shown {
            files.systemd = Systemd { (arguments) throws(NodeFailure) in
                guard !shown.isEmpty else { throw NodeFailure("systemd does not answer") }
                return shown.filter { arguments.contains($0.key) }.map {
                    "Id=\($0.key)\nLoadState=loaded\n\($0.value)\n"
                }
                .joined(separator: "\n")
            }
        }
        return NodeMembers(on: files)
    }

    static let lists: [([Texts], [String])] = [
        ([], []),
        ([service("etcd"), service("events")], ["etcd", "events"]),
        ([packaged, service("patroni")], ["patroni"]),
        ([packaged, ["/var/lib/etcd/default/member/snap/db": "damaged"], service("a")], ["a", "default"]),
        (
            [
                service("a"), unit("b", "ExecStart=/bin/etcd gateway start"),
                unit("c", "ExecStart=etcd grpc-proxy start"),
            ], ["a"]
        ),
        (
            [unit("db@", "ExecStart=/bin/etcd \(flags("%i"))"), ["\(units)/multi-user.target.wants/db@x.service": ""]],
            ["x"]
        ),
        ([service("a"), process("etcd \(flags("b"))")], ["a", "b"]),
        ([service("a"), process("etcd \(flags("a"))", unit: "a.service")], ["a"]),
        (
            [packaged, pod("manifests/etcd.yaml", "a"), pod("manifests/copy.yaml", "a"), pod("b.yaml", "b")],
            ["a", "b"]
        ),
        ([service("a"), unit("b", "ExecStart=/bin/etcd --config-file /gone")], ["a", "unread b.service"]),
        (
            [unit("db", "ExecStart=/start"), ["/start": "#!/bin/sh\nE=/opt/etcd\nexec $E --name a"]],
            ["unread db.service"]
        ),
        ([unit("db", "ExecStart=/start"), ["/start": "#!/bin/sh\nchown etcd /var/lib/etcd\n/bin/etcd --version"]], []),
        (
            [unit("db", "ExecStart=/bin/sh -c '. /e; exec etcd'"), process("etcd \(flags("a"))", unit: "db.service")],
            ["a"]
        ),
    ]

    @Test("Each member of a machine is listed once, and nothing else", arguments: lists)
    func list(texts: [Texts], expected: [String]) throws {
        let node = try members(texts)
        #expect(node.all.map(node.selector) + node.unread.map { "unread \($0.name)" } == expected)
    }

    @Test("A change needs a selection among several members")
    func selection() throws {
        let node = try members([Self.service("a"), Self.service("b")])
        for selector in [nil, "c"] {
            let failure = #expect(throws: NodeFailure.self) { try node.target(selector) }
            #expect(failure?.kind == .usage && failure?.choices == ["a", "b"])
        }
        for selector in ["b", "b.service", node.all[1].node.dataDirectory] {
            #expect(try node.target(selector).get()?.name == "b")
        }
    }

    @Test("A plain process does not turn recover into a repair of the node")
    func repairable() throws {
        let peer = "--initial-advertise-peer-urls http://peer:2"
        let node = try members([
            Self.unit("a", "ExecStart=/bin/etcd \(Self.flags("a")) \(peer)"),
            Self.process("etcd \(Self.flags("b")) \(peer)"),
        ])
        #expect(node.all.map(\.node.name) == ["a", "b"])
        #expect(node.repairable.map(\.name) == ["a"])
    }

    @Test("An erased data directory belongs to its member, however its path is written")
    func erased() throws {
        let node = try members([Self.service("a")])
        let data = try #require(node.all.first?.node.dataDirectory)
        for path in [data, "\(data)/", "\(File.parent(data))/.//a"] { #expect(node.member(at: path)?.name == "a") }
        for path in ["\(data)/a", "\(data)2", File.parent(data)] { #expect(node.member(at: path) == nil) }
    }

    @Test("The disabled unit of a package is no member, but an erased node can use it")
    func unused() throws {
        let shown = "ActiveState=inactive\nUnitFileState=disabled\nNeedDaemonReload=yes"
        let node = try members([Self.packaged], shown: ["etcd.service": shown])
        #expect(try node.choose(nil) == nil)
        #expect(try node.target(nil).get()?.unit == "etcd.service")
    }

    @Test(
        "systemd resolves specifiers, and the files say where an argument ends",
        arguments: ["EnvironmentFiles", "EnvironmentFile"])
    func effective(property: String) throws {
        let unit = Self.unit(
            "db",
            "Environment=ETCD_NAME=%b\nEnvironmentFile=/%a\nDynamicUser=yes\nExecStart=-/bin/etcd --cors 'a %v' $MORE")
        let shown = """
            ExecStart={ path=/bin/etcd ; argv[]=/bin/etcd --cors a 6.1 $MORE ; ignore_errors=yes ; pid=0 ; status=0/0 }
            Environment=ETCD_NAME=89c8 "MORE=--max-wals 3"
            \(property)=/x86-64 (ignore_errors=no)
            User=db
            DynamicUser=yes
            """
        let node = try #require(
            try members([unit, ["/x86-64": "ETCD_DATA_DIR=/d"]], shown: ["db.service": shown]).all.first?.node)
        #expect(["name", "cors", "max-wals", "data-dir"].map { node.flags[$0] } == ["89c8", "a 6.1", "3", "/d"])
        #expect(node.unknowns == [] && node.starter == .service(unit: "db.service", program: "/bin/etcd", user: nil))
    }

    static let unresolved: [(String, Texts?, String)] = [
        ("Environment=ETCD_NAME=%m\nExecStart=etcd", nil, "ETCD_NAME=%m"),
        ("ExecStart=etcd --name=%b", ["a.service": "NeedDaemonReload=yes"], "daemon-reload"),
        ("EnvironmentFile=/%a\nExecStart=etcd", nil, "EnvironmentFile=/%a"),
        ("ExecStart=/bin/sh -c 'exec etcd --name=$(hostname)'", nil, "--name=$(hostname)"),
        ("ExecStart=/bin/bash -c 'N=$HOSTNAME; exec etcd --name=$N'", nil, "--name=$HOSTNAME"),
        ("ExecStartPre=/write\nEnvironmentFile=-/run/e\nExecStart=etcd", nil, "/run/e"),
        ("LoadCredentialEncrypted=k:/k\nExecStart=etcd --key-file=%d/k", nil, "only while the service runs"),
        ("ExecStart=etcd", [:], "systemd does not answer"),
    ]

    @Test("A value that cannot be resolved stops a change", arguments: unresolved)
    func unknown(lines: String, shown: Texts?, cause: String) throws {
        let member = try #require(try members([Self.unit("a", lines)], shown: shown).all.first)
        #expect(!member.isResolved)
        let failure = #expect(throws: NodeFailure.self) { try member.node.requireKnown() }
        #expect(failure?.description.contains(cause) == true)
    }

    @Test("A credential is the file from which systemd copies it")
    func credentials() throws {
        let lines =
            "LoadCredential=k:/etc/k\nLoadCredential=tls:/etc/tls\nExecStart=etcd --key-file=%d/k --cert-file=${CREDENTIALS_DIRECTORY}/tls_c"
        let node = try #require(
            try members([Self.unit("a", lines), ["/etc/k": "k", "/etc/tls/c": "c"]]).all.first?.node)
        #expect(node.namedFiles["key-file"]?.hasSuffix("/etc/k") == true)
        #expect(node.namedFiles["cert-file"]?.hasSuffix("/etc/tls/c") == true)
        #expect(node.unknowns == [] && Set(node.credentialFiles) == Set(node.namedFiles.values))
    }
}

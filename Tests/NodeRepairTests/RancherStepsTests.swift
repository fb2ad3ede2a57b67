import Archive
import Etcd
import Model
import Testing

@testable import Diagnosis
@testable import NodeReading
@testable import NodeRepair

/// The printed steps for k3s and RKE2.
struct RancherStepsTests {
    private static let unit = "/etc/systemd/system/k3s.service"
    private static let config = "/etc/rancher/k3s/config.yaml"
    private static let own = EtcdMember(id: 0xa1, name: "edge-1-0f3a9c2e", peerURLs: ["https://10.0.0.11:2380"])
    private static let peer = EtcdMember(id: 0xb2, name: "edge-2-77aa01bc", peerURLs: ["https://10.0.0.12:2380"])
    private static let systemdRun = "systemd-run --wait --pipe -p Delegate=yes -p KillMode=process"

    /// The unit as the installer of k3s writes it.
    private static func service(_ flags: String...) -> String {
        "[Service]\nEnvironmentFile=-/etc/default/%N\nEnvironmentFile=-\(unit).env\nExecStart=/usr/local/bin/k3s \\\n"
            + "    server \\\n" + flags.map { "\t'\($0)' \\\n" }.joined() + "\n"
    }

    private static func node(_ name: String, member: String, program: String = "k3s") -> KubernetesNode {
        KubernetesNode([
            "metadata": [
                "name": .string(name), "annotations": ["etcd.\(program).cattle.io/node-name": .string(member)],
            ]
        ])
    }

    private static func joining(removing former: [EtcdMember] = [own]) -> NodeChoice {
        let seen = PeerSighting(member: peer, cluster: 1, members: [peer], servingURL: "https://127.0.0.1:2379")
        return .join(ServingGroup.all(among: [seen])[0], removing: former)
    }

    private static func steps(
        _ choice: NodeChoice, _ texts: [String: String], program: String = "k3s", nodes: [KubernetesNode]? = [],
        hasPassword: Bool = true
    ) throws -> [String] {
        let password = hasPassword ? [NodeLayout.nodePassword: "x"] : [:]
        let files = NodeFiles.saved(NodeFileSet(), at: "").overlaid(
            with: texts.merging(password) { $1 }.mapValues { Array($0.utf8) })
        let settings = try RancherSettings(of: program, files)
        let server = RancherServer(
            program: program, directory: settings.serverDirectory, settings: settings, files: files)
        return RancherSteps(
            server: server, own: own, restore: "restore", elsewhere: "recover", lacksFiles: false, nodes: nodes,
            now: .now
        ).steps(for: choice)
    }

    @Test("The Node is that which names the member", arguments: ["edge-1", "edge-1-5be2d410", "renamed.example.com"])
    func deletion(name: String) throws {
        let nodes = [Self.node("edge-2", member: Self.peer.name), Self.node(name, member: Self.own.name)]
        let steps = try Self.steps(Self.joining(), [Self.unit: Self.service()], nodes: nodes, hasPassword: false)
        #expect(steps[0] == "On this server, run `systemctl stop k3s`.")
        #expect(steps[1].hasPrefix("On a serving server, run `k3s kubectl delete node \(name)`, which also removes"))
        #expect(steps.filter { $0.contains("delete node") }.count == 1)
    }

    @Test(
        "No Node is deleted on a guess",
        arguments: [nil, [], [node("edge-1", member: "edge-1-99999999")]] as [[KubernetesNode]?])
    func withoutNode(nodes: [KubernetesNode]?) throws {
        let text = try Self.steps(Self.joining(), [Self.unit: Self.service()], nodes: nodes).joined()
        #expect(!text.contains("delete node") && text.contains("member remove a1`"), "\(text)")
    }

    @Test("After a reset elsewhere, the Node stays unless its password is lost", arguments: [true, false])
    func afterReset(hasPassword: Bool) throws {
        let text = try Self.steps(
            Self.joining(removing: []), [Self.unit: Self.service()], nodes: [Self.node("n", member: Self.own.name)],
            hasPassword: hasPassword
        ).joined()
        #expect(text.contains("delete node n`") == !hasPassword && !text.contains("member remove"), "\(text)")
    }

    private static let joins: [([String: String], [String])] = [
        (
            [unit: service("--cluster-init", "--https-listen-port", "7443")],
            ["Add the line \"server: https://10.0.0.12:7443\" to \(config).", "Add the line \"token: TOKEN\""]
        ),
        (
            [unit: service("-s", "https://10.0.0.9:6443", "-t", "x"), config: "server: https://10.0.0.12:6443"],
            ["In \(unit), replace https://10.0.0.9:6443 with https://10.0.0.12:6443"]
        ),
        (
            [unit: service(), "\(unit).env": "K3S_URL='https://10.0.0.9:6443'\r\nK3S_TOKEN='x'"],
            ["In \(unit).env, replace https://10.0.0.9:6443"]
        ),
        (
            [unit: service(), config: "token: x\nserver: https://a", "\(config).d/50.yaml": "server: https://b"],
            ["In \(config).d/50.yaml, replace https://b "]
        ),
        ([unit: service("--config=/c"), "/c": "token-file: /t\nserver: https://10.0.0.12:6443"], []),
    ]

    @Test("The server to join is set where the present one wins", arguments: joins)
    func join(texts: [String: String], expected: [String]) throws {
        let steps = try Self.steps(Self.joining(removing: []), texts).dropFirst(2).dropLast()
        #expect(steps.count == expected.count && zip(steps, expected).allSatisfy { $0.hasPrefix($1) }, "\(steps)")
    }

    private static let resets: [([String: String], String)] = [
        ([:], "`k3s server --server= --cluster-reset`. Add the flags"),
        (
            [unit: service("--node-ip", "10.0.0.11", "--server", "https://a:6443", "--token=hidden", "-d", "/my data")],
            "`/usr/local/bin/k3s server --node-ip 10.0.0.11 -d '/my data' --server= --cluster-reset`. The reset"
        ),
        (
            [unit: service("--agent-token", "hidden", "--token-file", "/t")],
            "server --agent-token=SECRET --token-file /t --server= --cluster-reset`. For each SECRET"
        ),
        (
            [
                unit: service(), "\(unit).env": "K3S_TOKEN=hidden",
                "\(unit).d/a.conf": "[Service]\nEnvironment=K3S_NODE_NAME=n HTTP_PROXY=http://u:hidden@p",
            ],
            "`\(systemdRun) -p EnvironmentFile=\(unit).env --setenv=HTTP_PROXY=SECRET --setenv=K3S_NODE_NAME=n "
                + "/usr/local/bin/k3s server --server= --cluster-reset`"
        ),
        (
            [
                "/etc/systemd/system/k3s-agent.service": "[Service]\nExecStart=/bin/k3s agent",
                "/etc/systemd/system/k3s-main.service": "[Service]\nExecStart=/bin/k3s server --with-node-id",
            ],
            "`/bin/k3s server --with-node-id --server= --cluster-reset`. The reset drops the last requests of the log "
                + "that are not marked as committed.\nRun `systemctl start k3s-main`."
        ),
        ([unit: service("--data-dir=/d"), "/d/server/db/etcd/tombstone": ""], "Run `mv /d/server/db/etcd/tombstone "),
        ([unit: service(), config: "data-dir: /d", "/d/server/db/reset-flag": ""], "Run `mv /d/server/db/reset-flag "),
    ]

    @Test("A reset has the flags and variables of the service, and shows no secret", arguments: resets)
    func reset(texts: [String: String], expected: String) throws {
        let text = try Self.steps(.found(fromDisk: true), texts).joined(separator: "\n")
        #expect(text.contains(expected) && !text.contains("hidden"), "\(text)")
    }

    @Test("RKE2 has its own places for the script, kubectl and the port")
    func rke2() throws {
        let texts = [
            "/usr/lib/systemd/system/rke2-server.service": "[Service]\nExecStart=/opt/rke2/bin/rke2 server",
            "/etc/rancher/rke2/config.yaml": "data-dir: /srv\ntoken: x",
        ]
        let nodes = [Self.node("n", member: Self.own.name, program: "rke2")]
        let steps = try Self.steps(Self.joining(), texts, program: "rke2", nodes: nodes)
        let expected = [
            "`env RKE2_DATA_DIR=/srv /opt/rke2/bin/rke2-killall.sh`",
            "`/srv/bin/kubectl --kubeconfig /etc/rancher/rke2/rke2.yaml delete node n`", "`mv /srv/server/db ",
            "server: https://10.0.0.12:9345", "`systemctl start rke2-server`",
        ]
        #expect(steps.count == expected.count && zip(steps, expected).allSatisfy { $0.contains($1) }, "\(steps)")
    }
}

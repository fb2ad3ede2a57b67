package import Diagnosis
package import Etcd
package import Model
package import NodeReading

/// The steps of a repair on a server of k3s or RKE2, which add and remove their members themselves.
///
/// The rules are those of `pkg/etcd`, `pkg/cluster` and `pkg/cli/server` of k3s, which RKE2 uses too.
package struct RancherSteps {
    private let server: RancherServer
    private let own: EtcdMember
    /// `lodestone restore member` for this node.
    private let restore: ShellCommand
    /// `lodestone recover` for another node.
    private let elsewhere: ShellCommand
    /// Whether the backup has files that the node lacks.
    private let lacksFiles: Bool
    /// The Nodes of the serving cluster; nil if they could not be read.
    private let nodes: [KubernetesNode]?
    private let now: Timestamp

    package init(
        server: RancherServer, own: EtcdMember, restore: ShellCommand, elsewhere: ShellCommand, lacksFiles: Bool,
        nodes: [KubernetesNode]?, now: Timestamp
    ) {
        self.server = server
        self.own = own
        self.restore = restore
        self.elsewhere = elsewhere
        self.lacksFiles = lacksFiles
        self.nodes = nodes
        self.now = now
    }

    private var database: String { "\(server.directory)/db" }
    private var start: String { run("systemctl start \(shell: server.service)") }

    package func steps(for choice: NodeChoice) -> [String] {
        let further: String = "Run \(elsewhere) on each other server."
        let files: [String] = lacksFiles ? [run("\(restore) --only-node-files")] : []
        let kept: String = FormerFile.name(of: database, at: now)
        switch choice {
        case .join(let group, let former):
            let aside: String = "Run \(ShellCommand(arguments: ["mv", database, kept])), if that directory exists."
            return [stop] + removals(of: former) + files + [aside] + joining(group) + [start]
        case .found(fromDisk: true):
            // A tombstone makes the server put its data away, and the flag of an earlier reset makes it refuse.
            let marks: [String] = server.marks.map { run("mv \(shell: $0) \(shell: FormerFile.name(of: $0, at: now))") }
            return [stop, run("cp -a \(shell: database) \(shell: kept)")] + files + marks
                + [RancherReset(server: server).step, start, further]
        case .found(fromDisk: false):
            return [
                stop, run("\(restore) --latest --initial-cluster \(shell: MemberChoice.list([own]))"), start, further,
            ]
        case .promote:
            return ["Keep \(server.service) running; the leader promotes the learner when it has caught up."]
        case .start, .nothing, .refuse:
            // The service of RKE2 can run while its etcd does not.
            return files + [run("systemctl restart \(shell: server.service)")]
        }
    }

    private func run(_ command: ShellCommand) -> String { "Run \(command)." }

    private var stop: String {
        guard server.settings?.service == nil else { return "On this server, \(server.stopping)." }
        let skip: String = server.program == "k3s" ? " (INSTALL_K3S_SKIP_START=true)" : ""
        return "No unit of systemd starts \(server.program) here. If it runs, stop it with its etcd. If it is missing, "
            + "install its former version with its former flags, but do not start it\(skip)."
    }

    /// The server deletes the member that an annotation of a deleted Node names, and the Node's password.
    private func removals(of former: [EtcdMember]) -> [String] {
        // The server takes over a member at its address that has never started.
        let members: [EtcdMember] = former.filter { !$0.name.isEmpty || !$0.hasAddress(of: own) }
        var steps: [String] = members.map(removal)
        let isDeleted: Bool = members.contains {
            Self.stem(of: $0.name) == Self.stem(of: own.name) && node(of: $0) != nil
        }
        if !server.hasNodePassword, !isDeleted, let name = node(of: own) {
            steps.append(
                "On a serving server, run \(kubectl("delete node \(name)")), because the node has lost its password.")
        }
        return steps
    }

    private func removal(of member: EtcdMember) -> String {
        if let name = node(of: member) {
            return
                "On a serving server, run \(kubectl("delete node \(name)")), which also removes the member \(member.label)."
        }
        let tls: String = "\(server.directory)/tls/etcd"
        let remove: ShellCommand =
            "etcdctl --endpoints https://127.0.0.1:2379 --cacert \(tls)/server-ca.crt --cert \(tls)/client.crt --key \(tls)/client.key member remove \(member.id.text)"
        return "On a serving server, run \(remove). No Node is known whose deletion removes the member \(member.label)."
    }

    /// The Node of a member; the member's name does not show it, because `with-node-id` adds an ID.
    private func node(of member: EtcdMember) -> String? {
        nodes?.first { $0.annotations["etcd.\(server.program).cattle.io/node-name"] == member.name }?.name
    }

    /// A member has the `node-name` or the host name, and eight random digits that change at each join and reset.
    private static func stem(of member: String) -> Substring {
        member[..<(member.lastIndex(of: "-") ?? member.endIndex)]
    }

    /// RKE2 puts neither kubectl on the `PATH` nor its kubeconfig in the usual place.
    private func kubectl(_ words: ShellCommand) -> ShellCommand {
        server.program == "k3s"
            ? "k3s kubectl \(shell: words)"
            : "\(NodeFiles.directory(of: server.directory))/bin/kubectl --kubeconfig /etc/rancher/rke2/rke2.yaml \(words)"
    }

    /// Without `server`, a server that has no data starts an empty cluster; `cluster-init` beside it has no effect.
    private func joining(_ group: ServingGroup) -> [String] {
        let settings: RancherSettings? = server.settings
        let main: String = settings?.files.first ?? "/etc/rancher/\(server.program)/config.yaml"
        let hosts: [String] = group.sightings.map(\.member).filter { !$0.hasAddress(of: own) }.flatMap(\.peerURLs)
            .compactMap(MemberStatus.host)
        let port: String =
            server.program == "k3s"
            ? (settings?["supervisor-port"] ?? settings?["https-listen-port"])?.text ?? "6443" : "9345"
        let url: String = "https://\(hosts.first.map { $0.contains(":") ? "[\($0)]" : $0 } ?? "HOST"):\(port)".inert
        var steps: [String] = []
        if let present = settings?["server"] {
            if !hosts.contains(MemberStatus.host(of: present.text) ?? "") {
                let reload: String =
                    present.file.contains("/systemd/system/") ? " Then run `systemctl daemon-reload`." : ""
                steps.append(
                    "In \(present.file.inert), replace \(present.text.inert) with \(url), unless it is a load balancer that works.\(reload)"
                )
            }
        } else {
            steps.append("Add the line \"server: \(url)\" to \(main.inert).")
        }
        // A join ignores the token that the server has stored.
        if settings?["token"] == nil, settings?["token-file"] == nil {
            steps.append(
                "Add the line \"token: TOKEN\" to \(main.inert), with the content of \(server.directory.inert)/token on a serving server."
            )
        }
        return steps
    }
}

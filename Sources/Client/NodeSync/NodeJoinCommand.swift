import Archive
import Crypto
import Etcd
import Model
import NodeReading
import System
import Transport

/// `lodestone node join`: links this node to the record of its cluster.
struct NodeJoinCommand: Command {
    var cluster: String = ""
    var member: String = ""
    var servers: [String] = []
    var fingerprint: String?
    var authorityFile: String?
    var serverName: String?
    var place: NodePlace = NodePlace()
    var wantsTimer: Bool = true
    var isDryRun: Bool = false

    static let name: String = "node join"
    static let summary: String =
        "Link this node to its Imported cluster; \"lodestone node invite\" prints the whole command"
    static let discussion: String = """
        The command reads an invitation from standard input, and exchanges it for the node's own token. It stores the
        link in /var/lib/lodestone-node, sets up the timer, and syncs once. It does not change etcd or its members.
        """
    static let operands: [Operand<NodeJoinCommand>] = [Operand("NAME", \.cluster, "Name of the EtcdCluster")]
    static let options: [CommandOption<NodeJoinCommand>] = [
        CommandOption("member", \.member, placeholder: "NAME", "Member in the invitation"),
        CommandOption("server", \.servers, placeholder: "URL", "URL of the controller"),
        CommandOption("authority", \.fingerprint, placeholder: "FINGERPRINT", "SHA-256 of the controller's authority"),
        CommandOption(
            "cacert", \.authorityFile, placeholder: "FILE", "Authority of the controller in PEM, instead of --authority"
        ),
        CommandOption("server-name", \.serverName, placeholder: "NAME", "Host name in the controller's certificate"),
        NodePlace.option.within(\.place),
        CommandOption("timer", \.wantsTimer, environment: SyncTimer.variable, SyncTimer.optionSummary),
        CommandOption(
            "dry-run", \.isDryRun, "Check the node and the way to the controller, but leave the invitation unused"),
    ]
    static let examples: [CommandExample] = [
        CommandExample(
            "echo SECRET | lodestone node join prod --member cp2 --server https://10.0.0.4:7420 --authority FINGERPRINT",
            "Link the node of the member cp2.")
    ]
    static let exitCodes: [ExitCode] = [.unreachable]

    func complaint() -> String? {
        member.isEmpty || servers.isEmpty
            ? "--member NAME and --server URL are needed; \"lodestone node invite\" prints them" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        var link: NodeLink = try describeNode(in: session)
        link.controller.token = String(decoding: try session.readInput(), as: UTF8.self).filter { !$0.isWhitespace }
        guard !link.controller.token.isEmpty else {
            throw CommandFailure("standard input contains no secret of an invitation")
        }
        session.result?.add(["cluster": .string(cluster), "member": .string(member)])
        do {
            try await exchangeInvitation(of: &link, in: session)
        } catch APIError.unreachable(let cause) {
            throw CommandFailure(
                "\(cause)\nother machines reach a controller only if it has an option such as --listen 0.0.0.0:7420",
                code: .unreachable)
        } catch APIError.refused(let status) where status.code == 401 {
            throw CommandFailure(
                "the invitation is used, expired or revoked; \"lodestone node invite\" prints a new one")
        }
        try session.console.print(
            "\(member) \(isDryRun ? "would be" : "is") linked to etcdcluster/\(cluster)\(isDryRun ? " (dry run)" : "")")
        guard !isDryRun else { return .success }
        try await SyncTimer(for: link, in: session).provide()
        for line in try await NodeSync(session: session).run(link) { try session.console.print(line) }
        return .success
    }

    private func describeNode(in session: Session) throws -> NodeLink {
        let files: NodeFiles = try place.files(in: session)
        // A node that joins again keeps the files that its import was given, and its peers.
        var link: NodeLink = NodeLink.all(in: files).first { $0.cluster == cluster } ?? NodeLink()
        (link.cluster, link.root, link.wantsTimer) = (cluster, files.root, wantsTimer)
        let all: NodeMembers = NodeMembers(on: files)
        if all.hasSeveral, let own = all.all.map(\.node).first(where: { $0.name == member }),
            let found = own.distribution
        {
            link.distribution = found
            if own.starter == .staticPod, own.manifestPlaces.active != NodeLayout.etcdManifest {
                link.manifest = own.file
            }
            link.note(
                clusterID: MemberDisk(own.dataDirectory ?? "", logDirectory: own.logDirectory).identity?.cluster.text
                    ?? "")
        } else if link.distribution.isEmpty {
            // A control plane with an external etcd has no member.
            let isClient: Bool = files.exists(files.path("\(NodeLayout.manifests)/kube-apiserver.yaml"))
            guard let found = isClient ? "kubeadm" : try NodeReader(files: files).read(member: member)?.distribution
            else {
                throw CommandFailure(
                    "no files of kubeadm, k3s, RKE2 or systemd describe an etcd here; run the command as root on the node of \(member.inert)"
                )
            }
            link.distribution = found
        }
        let node: NodeFileSet = try NodeSync.request(for: link).request.node
        guard node.isOf(member) else {
            throw CommandFailure(
                "this command is for \(member.inert), but this node is \(node.node.inert); nothing was changed")
        }
        return link
    }

    private func exchangeInvitation(of link: inout NodeLink, in session: Session) async throws {
        let engine: HTTPEngine = HTTPEngine()
        defer { engine.shutdown() }
        (link.controller.servers, link.controller.serverName) = (servers, serverName)
        link.controller.authority = try authorityFile.map { try Files.untrimmedText(session.path($0)) }
        if let fingerprint, authorityFile == nil { try await link.controller.pin(fingerprint, on: engine, in: session) }
        let client: APIClient = try link.controller.client(on: engine, in: session)
        _ = try await client.text("/livez")
        guard !isDryRun else { return }
        try Files<FileError>.makeDirectory(File.parent(link.path))
        link.controller.token = BearerSecret.make()
        let body: Value = [
            "cluster": .string(cluster), "node": .string(member),
            "digest": .string(BearerSecret.digest(of: link.controller.token)),
        ]
        link.namespace =
            try await client.json("POST", NodeRight.path + "/joining", body: body)["namespace"]?.string ?? ""
        guard ObjectMeta.isSubdomain(link.namespace) else {
            throw CommandFailure("the answer of the controller names no namespace")
        }
        try link.save()
    }
}

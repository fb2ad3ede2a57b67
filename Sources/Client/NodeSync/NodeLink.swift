import Archive
import Diagnosis
import Etcd
import Model
import NodeReading
import System

/// What a node stores to keep its part of one Imported cluster current.
///
/// The file is among the node files, and each change of those causes a backup. So it contains no time.
struct NodeLink: Structure {
    var formatVersion: Int = 1
    var cluster: String = ""
    var namespace: String = ""
    var controller: ControllerRoute = ControllerRoute()
    var distribution: String = ""
    var manifest: String?
    var certificates: [String: String] = [:]
    var keepsFiles: Bool = false
    var wantsTimer: Bool = true
    var peers: [NodeSyncAnswer.Peer] = []
    var lineage: [String] = []
    /// The directory that stands for `/`; it is not stored.
    var root: String = ""

    static let fields: [Field<NodeLink>] = [
        Field("formatVersion", \.formatVersion, "The format of this document.", required: true),
        Field("cluster", \.cluster, "The name of the EtcdCluster.", required: true),
        Field("namespace", \.namespace, "Its namespace.", required: true),
        Field("controller", \.controller, "How the node reaches the controller.", required: true),
        Field("distribution", \.distribution, "kubeadm, k3s, rke2 or systemd.", required: true),
        Field("manifest", \.manifest, "The file of --manifest."),
        Field("certificates", \.certificates, "The files that the import was given for ca.crt, tls.crt and tls.key."),
        Field("keepsFiles", \.keepsFiles, "Whether the backups keep node files."),
        Field("timer", \.wantsTimer, "Whether a timer of systemd runs the sync."),
        Field("members", \.peers, "The members, as last seen while the controller's record agreed."),
        Field("lineage", \.lineage, "The IDs of the clusters whose data the node had, oldest first."),
    ]

    /// The members without their IDs, as last seen while the controller's record agreed.
    var members: [EtcdMember] {
        peers.map { EtcdMember(name: $0.name, peerURLs: $0.peerURLs, clientURLs: $0.clientURLs) }
    }

    /// Whether a member of the node is of this cluster, by its peer URLs or by its data.
    func belongs(to node: NodeDescription) -> Bool {
        let disk: MemberDisk = MemberDisk(node.dataDirectory ?? "", logDirectory: node.logDirectory)
        return members.contains(where: node.member.hasAddress) || lineage.contains { $0 == disk.identity?.cluster.text }
    }

    /// The member of this cluster among several on the node, with its value of `--member`; nil if it is not clear.
    func member(among node: NodeMembers) -> (node: NodeDescription, selector: String)? {
        let own: [NodeMembers.Member] = node.all.filter { belongs(to: $0.node) }
        guard node.hasSeveral, own.count == 1, let only = own.first else { return nil }
        return (only.node, node.selector(of: only))
    }

    /// The etcd of this link, as the node describes it now.
    func etcd(in files: NodeFiles) throws(NodeFailure) -> NodeDescription {
        guard distribution == NodeLayout.systemd else {
            return try NodeReader(files: files).read(distribution, manifest: manifest)
        }
        let node: NodeMembers = NodeMembers(on: files)
        guard node.hasSeveral else { return try NodeReader(files: files).read(distribution) }
        guard let own = member(among: node) else {
            throw NodeFailure(
                "this machine has several etcd members, and not exactly one of them is of etcdcluster/\(cluster); "
                    + "run `lodestone check`, or link the node again with \"lodestone node invite\"")
        }
        return own.node
    }

    var path: String { "\(root)\(NodeLayout.ownDirectory)/\(namespace).\(cluster).json" }

    /// The links of a node that can be read.
    static func all(in files: NodeFiles) -> [NodeLink] {
        ((try? paths(in: files)) ?? []).compactMap { try? read($0, in: files) }
    }

    static func paths(in files: NodeFiles) throws(NodeFailure) -> [String] {
        let directory: String = files.path(NodeLayout.ownDirectory)
        return try files.names(in: directory).filter { $0.hasSuffix(".json") && !$0.hasPrefix(".") }.map {
            "\(directory)/\($0)"
        }
    }

    static func read(_ path: String, in files: NodeFiles) throws(NodeFailure) -> NodeLink {
        var decoding: Decoding = .ignoringUnknownFields
        let bytes: [UInt8] = try files.bytes(path) ?? []
        guard let document = try? Value(json: bytes), var link = decode(document, &decoding), decoding.problems.isEmpty,
            link.formatVersion == 1, ObjectMeta.isSubdomain(link.cluster), ObjectMeta.isSubdomain(link.namespace)
        else {
            throw NodeFailure(
                "\(path.inert) is damaged or of a newer version; upgrade lodestone, or join again with \"lodestone node invite\""
            )
        }
        link.root = files.root
        return link
    }

    func save() throws {
        let directory: String = File.parent(path)
        try Files<FileError>.makeDirectory(directory)
        // Hidden files are no node files.
        try Files<FileError>.write(
            encoded.jsonBytes, through: "\(directory)/.draft-\(UInt32.random(in: 0...UInt32.max))", to: path,
            mode: 0o600)
        try Files<FileError>.sync(directory)
    }

    /// Notes the cluster of the member's data, so that the controller can follow several recoveries at once.
    mutating func note(clusterID: String) {
        guard !clusterID.isEmpty, !lineage.contains(clusterID) else { return }
        lineage = (lineage + [clusterID]).suffix(16)
    }

    /// Installs the timer if it is missing, and syncs once.
    func resume(in session: Session) async throws {
        try await SyncTimer(for: self, in: session).provide(keepingProgram: true)
        for line in try await NodeSync(session: session).run(self) { try session.console.note(line) }
    }
}

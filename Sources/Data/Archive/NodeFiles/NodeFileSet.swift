import Etcd
package import Model

/// The files that one control-plane node of Kubernetes needs besides the data of etcd.
package struct NodeFileSet: Structure {
    package var formatVersion: Int = 1
    package var node: String = ""
    package var distribution: String = ""
    package var dataDirectory: String?
    package var encryptionPrefixes: [String] = []
    package var tokenKeys: [String] = []
    package var authorities: [String] = []
    package var files: [Entry] = []
    package var folders: [Entry] = []
    package var host: String?
    package var unit: String?
    package var clusterID: String?
    package var clientURLs: [String] = []
    package var etcdVersion: String?
    package var omitted: [String] = []

    package init() {}

    package static let fields: [Field<NodeFileSet>] = [
        Field("formatVersion", \.formatVersion, "The format of this document.", required: true),
        Field("node", \.node, "The name of the node's member, or its host name if it runs none.", required: true),
        Field(
            "distribution", \.distribution, "kubeadm, k3s, rke2, or systemd for an etcd without Kubernetes.",
            required: true),
        Field("dataDirectory", \.dataDirectory, "The data directory of the node's member."),
        Field("encryptionPrefixes", \.encryptionPrefixes, "How the values begin that the node's keys decrypt."),
        Field("tokenKeys", \.tokenKeys, "The keys below /bootstrap/ that the server can decrypt."),
        Field("authorities", \.authorities, "The SHA-256 of each certificate authority of Kubernetes."),
        Field("files", \.files, "The files.", required: true),
        Field("folders", \.folders, "The directories above the files; one with a content is a link to that path."),
        Field("host", \.host, "The host name of the node."),
        Field("unit", \.unit, "The service of systemd that runs the member."),
        Field("clusterID", \.clusterID, "The ID of the cluster in the member's write-ahead log."),
        Field("clientURLs", \.clientURLs, "The client URLs that the member advertises."),
        Field("etcdVersion", \.etcdVersion, "The version of the member."),
        Field("omitted", \.omitted, "What the node also needs, and the backup does not contain."),
    ]

    /// One file.
    package struct Entry: Structure {
        package var path: String = ""
        package var mode: Int = 0o600
        package var modified: Int = 0
        package var isShared: Bool = false
        package var content: String = ""
        package var owner: String?

        package init() {}

        package static let fields: [Field<Entry>] = [
            Field("path", \.path, "The absolute path on the node.", required: true),
            Field("mode", \.mode, "The permissions."),
            Field("modified", \.modified, "The time of the last change, in seconds since 1970."),
            Field("shared", \.isShared, "Whether all control-plane nodes have the same file."),
            Field("content", \.content, "The bytes, in base64."),
            Field("owner", \.owner, "The user and the group, as USER:GROUP; missing for root."),
        ]

        package var bytes: [UInt8] { Base64.decode(content) ?? [] }
    }

    /// Reads a document; nil if it is not valid or has another format.
    ///
    /// The problems are not reported, because they could quote a key.
    package init?(stored document: Value) {
        var decoding: Decoding = Decoding.ignoringUnknownFields
        guard let set = Self.decode(document, &decoding), decoding.problems.isEmpty, set.formatVersion == 1,
            (set.files + set.folders).allSatisfy({ Self.isPlain($0.path) && Base64.decode($0.content) != nil }),
            set.dataDirectory.map(Self.isPlain) ?? true, set.hasPlainTexts
        else { return nil }
        self = set
    }

    /// Whether the texts that messages and records repeat change no terminal, and the version is one short word.
    private var hasPlainTexts: Bool {
        let version: String = etcdVersion ?? ""
        let texts: [String] = [node, distribution, version, host ?? "", unit ?? "", clusterID ?? ""] + clientURLs
        return texts.allSatisfy { $0.inert == $0 } && version.count < 64 && EtcdMember.isName(version)
    }

    /// Reads a JSON list of documents; nil if one is not valid.
    package static func list(in bytes: [UInt8]) -> [NodeFileSet]? {
        guard let documents = (try? Value(json: bytes))?.array else { return nil }
        let sets: [NodeFileSet] = documents.compactMap { NodeFileSet(stored: $0) }
        return sets.count == documents.count ? sets : nil
    }

    /// The files of the machine with a host name: those of the member with that name, or else the only ones that name it.
    package static func own(among sets: [NodeFileSet], host: String) -> NodeFileSet? {
        // A node states its host name itself, but its token binds the name of its member.
        let claiming: [NodeFileSet] = sets.filter { $0.host == host }
        return sets.first { $0.node == host } ?? (claiming.count == 1 ? claiming.first : nil)
    }

    /// Whether a path is absolute and stays below each directory with which it begins.
    package static func isPlain(_ path: String) -> Bool {
        let names: [Substring.UTF8View] = path.utf8.split(
            separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        return names.count > 1 && names[0].isEmpty && !path.utf8.contains { $0 < 0x20 }
            && !names.dropFirst().contains { $0.count <= 2 && $0.allSatisfy { $0 == UInt8(ascii: ".") } }
    }
}

import Glibc
import Archive
import Model
import NodeReading
import NodeRepair

/// The part of `import` that gives the files of this node to the backups.
struct NodeFileImport {
    /// The value of `--keep-node-files`; nil leaves a record as it is.
    private let wish: Bool?
    private let layout: NodeLayout?
    private let secretName: String
    /// The files of this node; nil if the backups are not to contain them.
    private(set) var set: NodeFileSet?
    private let time: Timestamp

    /// Reads the files if the option or the existing policy asks for them.
    ///
    /// - Throws: `CommandFailure` if the backups would not be encrypted, or if a file cannot be read.
    init(_ command: ImportCommand, _ members: MemberOptions, existing: BackupPolicy?, in session: Session) throws {
        layout = members.layout(in: session)
        time = session.now().wholeSeconds
        // Only root can read all files of a service.
        let isImplied: Bool =
            command.protection.location != nil && (members.distribution.isGiven || layout != nil && geteuid() == 0)
        guard layout != nil || !command.keepsNodeFiles else {
            throw CommandFailure(
                "\"--keep-node-files\": no files of kubeadm, k3s, RKE2 or systemd describe this etcd", code: .usage)
        }
        wish = session.givenOptions.contains("keep-node-files") ? command.keepsNodeFiles : isImplied ? true : nil
        secretName = existing?.nodeFiles?.secretRef.name ?? "\(command.cluster)-node-files"
        guard wish ?? (existing?.nodeFiles != nil), let layout, let etcd = members.installed else {
            set = nil
            return
        }
        guard isImplied || command.protection.encryptionSecret != nil || existing?.encryption != nil else {
            throw CommandFailure(
                "\"--keep-node-files\" needs encrypted backups, because the files contain the keys of Kubernetes; "
                    + "add --to, or name a Secret with --encryption-secret")
        }
        let found: NodeFileSet = try NodeFileCollector.collect(layout, etcd: etcd)
        guard !found.files.isEmpty else {
            throw CommandFailure(
                "\"--keep-node-files\": this node has no files of \(layout.distribution); check --root")
        }
        set = found
    }

    /// The Secret with the entry of this node.
    func secret(of cluster: ObjectMeta) -> Secret? {
        guard let set else { return nil }
        var secret: Secret = Secret()
        secret.metadata = ObjectMeta(name: secretName, namespace: cluster.namespace)
        secret.metadata.labels[ImportPlan.secretLabel] = cluster.name
        secret.data[set.node] = Base64.encode(set.encoded.jsonBytes)
        return secret
    }

    /// The same, with the version that the member reports if its files name none.
    func running(_ version: String) -> NodeFileImport {
        var next: NodeFileImport = self
        if let set, set.etcdVersion == nil, !version.isEmpty, !set.memberName.isEmpty {
            next.set?.etcdVersion = version
        }
        return next
    }

    /// Notes in the record that the files of this node are current.
    func enter(in record: inout EtcdCluster) {
        guard let set else { return }
        var node: ClusterNode = record[node: set.node]
        (node.member, node.files, node.etcdVersion) = (set.memberName, set.contentDigest, set.etcdVersion ?? "")
        (node.syncTime, node.otherClusterID) = (time, "")
        record[node: set.node] = node
    }

    func fill(_ policy: inout BackupPolicy?) {
        guard let wish else { return }
        if wish { policy?.nodeFiles = NodeFilePolicy() } else { policy?.$nodeFiles = .declined }
        policy?.nodeFiles?.secretRef = LocalReference(name: secretName)
    }

    /// Says what the backups will contain, or offers the option.
    func announce(in session: Session) throws {
        guard let layout, wish != false else { return }
        guard let set else {
            return try session.console.note(
                "a restore on a new machine also needs this node's certificate authorities and keys; to keep them in "
                    + "the backups, add --to, or --keep-node-files and --encryption-secret")
        }
        try session.console.note(
            "backups will contain \(set.files.count.counted("file")) of the node \(set.node.inert)")
        if !set.omitted.isEmpty { try session.console.note("not kept: \(set.omitted.joined(separator: "; ").inert)") }
        let unusual: [String] = layout.unusual(among: set.files.map(\.path))
        guard !unusual.isEmpty else { return }
        try session.console.note(
            "some are outside the directories of \(layout.distribution), so \"restore member\" will need "
                + "\(NodeFileWish.allowing(unusual))")
    }
}

import Archive
import Crypto
import Model
import NodeReading
import NodeRepair

/// What a restore has done with the node files, or would do, as text.
struct NodeFileReport {
    let restore: NodeFileRestore
    let writer: NodeFileWriter
    /// The new paths of the replaced files.
    var former: [String] = []
    /// What the restored data needs.
    var needs: NodeFileNeeds = NodeFileNeeds()

    private var plan: NodeFilePlan { writer.plan }
    private var layout: NodeLayout { restore.layout }
    private var written: [String] { plan.writes.map { layout.place(of: $0.path) } }

    var summary: String {
        let counts: [(Int, String)] = [
            (plan.writes.count, "written"), (plan.unchanged, "unchanged"), (plan.left.count, "left as they are"),
            (former.count, "former ones kept as *\(FormerFile.mark)TIME"),
        ]
        return counts.filter { $0.0 > 0 }.map { "\($0.0) \($0.1)" }.joined(separator: ", ")
            + " (\(writer.isOwn ? "" : "the shared files ")of \(writer.set.node.inert))"
    }

    var document: Value {
        [
            "node": .string(writer.set.node), "written": written.encoded,
            "left": (plan.left + plan.withheld).map(layout.place).encoded, "former": former.encoded,
        ]
    }

    /// How an erased node of kubeadm starts; nil for any other node.
    var start: String? {
        guard layout.isKubeadm, restore.installed?.dataDirectory == nil else { return nil }
        guard writer.isOwn else {
            return "The backup has no certificates and manifests of this node. Create them with your configuration "
                + "of kubeadm:\n  kubeadm init --config FILE --ignore-preflight-errors=DirAvailable--var-lib-etcd"
        }
        guard plan.writes.contains(where: { NodeLayout.isManifest($0.path) }) else { return nil }
        return "Start the kubelet, which starts the control plane:\n  kubeadm init phase kubeconfig kubelet\n"
            + "  systemctl restart kubelet"
    }

    /// Prints each file that is written.
    func list(isDryRun: Bool, in session: Session) throws {
        for path in written { try session.console.print("\(path.inert) \(isDryRun ? "would be " : "")written") }
    }

    func warn(in session: Session) throws {
        if !plan.left.isEmpty {
            let more: String = plan.left.count > 5 ? " and \(plan.left.count - 5) more" : ""
            let names: String = plan.left.prefix(5).map(layout.place).joined(separator: ", ")
            try session.warnOnce(
                "these files differ from the backup and stay as they are: \(names.inert)\(more); to use those of the "
                    + "backup, run the command again with --only-node-files --node-files replace")
        }
        if !plan.withheld.isEmpty {
            try session.warnOnce(
                "not written: \(plan.withheld.joined(separator: ", ").inert); manifests start Pods, so a node gets them "
                    + "only if it has the data of etcd but no etcd.yaml")
        }
        if let problem { try session.warnOnce(problem) }
        let now: Duration = session.now() - Timestamp(secondsSinceEpoch: 0)
        for entry in plan.writes where entry.path.hasSuffix(".crt") && !entry.isShared && layout.isKubeadm {
            guard let end = try? Certificate(pem: String(decoding: entry.bytes, as: UTF8.self)).notAfter, end < now
            else { continue }
            return try session.warnOnce("\(entry.path.inert) has expired; run `kubeadm certs renew all`")
        }
    }

    /// Why the files that the node has now do not fit the restored data.
    private var problem: String? {
        var needs: NodeFileNeeds = needs
        // The steps for the start of k3s and RKE2 name a wrong token.
        needs.tokenKeys = []
        var present: NodeFileSet = writer.set
        if !plan.left.isEmpty, let etcd = restore.installed {
            // The warning about the differing files covers those that cannot be read.
            present = (try? NodeFileCollector.collect(layout, etcd: etcd)) ?? present
        }
        guard !present.authorities.isEmpty, let lack = needs.lack(of: present) else { return nil }
        let remedy: String =
            needs.lack(of: writer.set) == nil
            ? "the files of the backup fit" : "take the files from another node or from a later backup"
        return "Kubernetes cannot use the restored data, because this node lacks \(lack); \(remedy)"
    }
}

package import Model

/// Reports the nodes of an Imported cluster whose saved files are not current, or that have another cluster's data.
package struct NodeFindings {
    private static let longestSilence: Duration = .seconds(86_400)

    let cluster: EtcdCluster
    let now: Timestamp

    /// The findings; `newest` is the name of the newest good backup.
    func all(newest: String, among backups: [EtcdBackup]) -> [Finding] {
        [missingFiles(in: newest, among: backups)].compactMap(\.self) + ofNodes
    }

    private var ofNodes: [Finding] {
        guard cluster.spec.provider == .imported else { return [] }
        let nodes: [ClusterNode] = cluster.nodes
        let strays: [Finding] = nodes.compactMap(otherCluster)
        guard cluster.spec.backup?.nodeFiles != nil else { return strays }
        // Before the first answer, the members are only endpoints.
        let members: [MemberStatus] = cluster.status.members.filter { !$0.id.isEmpty && !$0.endpoint.isEmpty }
        return strays + [unlinked(members, nodes)].compactMap(\.self) + nodes.compactMap { outdated($0, members) }
    }

    package static func linking(_ members: [String], of cluster: ObjectMeta) -> Remedy {
        "Run \(cluster.command("node invite \(cluster.name) \(members)")), and paste each printed command on its node."
    }

    private static func syncing(on place: String, of cluster: ObjectMeta) -> Remedy {
        "Run `lodestone node sync` as root on \(place). For a node that is not linked, "
            + "\(cluster.command("node invite \(cluster.name)")) prints the command."
    }

    /// Reports that the newest backup lacks node files that its cluster asks for.
    private func missingFiles(in name: String, among backups: [EtcdBackup]) -> Finding? {
        guard let secret = cluster.spec.backup?.nodeFiles?.secretRef.name,
            let newest = backups.first(where: { $0.metadata.name == name })
        else { return nil }
        let metadata: ObjectMeta = cluster.metadata
        let backup: ShellCommand = metadata.command("backup \(metadata.name)")
        guard let condition = newest.status.conditions[.nodeFilesFit] else {
            return Finding(
                .nodeFilesMissing, .warning, "the newest backup \(name) was made without node files",
                remedy: "Run \(backup).")
        }
        guard condition.status != .true else { return nil }
        let isMissing: Bool = condition.reason == FindingCode.nodeFilesMissing.rawValue
        var remedy: Remedy = Self.syncing(on: "each control-plane node", of: metadata)
        if !isMissing {
            remedy += " Remove the entries of former nodes with \(metadata.command("edit secret \(secret)"))."
        }
        remedy += " If the finding stays, run \(backup)."
        return Finding(
            isMissing ? .nodeFilesMissing : .nodeFilesOutdated, .warning,
            "the newest backup \(name) cannot restore a lost control-plane node: \(condition.message)", remedy: remedy)
    }

    private func unlinked(_ members: [MemberStatus], _ nodes: [ClusterNode]) -> Finding? {
        // Kubernetes can use an external etcd, whose machines are not its nodes.
        guard nodes.isEmpty || nodes.contains(where: { !$0.member.isEmpty }) else { return nil }
        let names: [String] = members.map(\.name).filter { name in
            !nodes.contains { $0.runs(name) && !$0.files.isEmpty }
        }
        guard !names.isEmpty else { return nil }
        return Finding(
            .nodeNotSynced, .warning, members: names,
            "the backups get no current files of \(names.joined(separator: ", ")), so they may not restore an erased node",
            remedy: Self.linking(names, of: cluster.metadata))
    }

    private func outdated(_ node: ClusterNode, _ members: [MemberStatus]) -> Finding? {
        let member: MemberStatus? = members.first { node.runs($0.name) }
        guard !node.files.isEmpty, member != nil || node.member.isEmpty, let time = node.syncTime else { return nil }
        let name: String = member?.name ?? node.name.inert
        let message: String
        if let saved = EtcdVersion(node.etcdVersion), let running = EtcdVersion(member?.version ?? ""), saved != running
        {
            message = "the saved files of \(name) are for etcd \(saved), but it runs \(running)"
        } else if now - time > Self.longestSilence {
            message = "\(name) has not sent its files since \(time)"
        } else {
            return nil
        }
        return Finding(
            .nodeNotSynced, .warning, members: [name], "\(message); a restore may write outdated files",
            remedy: node.token.isEmpty
                ? Self.linking([name], of: cluster.metadata)
                : "Run `lodestone node sync` as root on \(name). Check its timer there: `systemctl status lodestone-node-sync.timer`."
        )
    }

    private func otherCluster(_ node: ClusterNode) -> Finding? {
        let (other, own, name): (String, String, String) = (
            node.otherClusterID.inert, cluster.wantedClusterID, node.name.inert
        )
        // A node that was switched off permanently stops syncing.
        guard !other.isEmpty, other != own, let time = node.syncTime, now - time < ClusterNode.syncPrecision * 2 else {
            return nil
        }
        let isFormer: Bool = cluster.formerClusterIDs.contains(other)
        var remedy: Remedy = "Run \(cluster.nodeRecovery) as root on \(name)."
        if !isFormer {
            let accept: ShellCommand =
                "annotate ec \(cluster.metadata.name) \(EtcdCluster.acceptedClusterID)=\(other) --overwrite"
            remedy = "If that cluster is the right one, run \(cluster.metadata.command(accept)). Otherwise: \(remedy)"
        }
        return Finding(
            .nodeOfOtherCluster, .warning, members: [name],
            "\(name) has the data of \(isFormer ? "the former " : "")cluster \(other), but this record is for \(own); "
                + "writes to that node are in no backup", remedy: remedy)
    }
}

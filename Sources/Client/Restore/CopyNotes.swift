import Model

/// What the user of a restored or migrated cluster must know before clients connect to it.
struct CopyNotes {
    let cluster: EtcdCluster

    /// The notes, one sentence each.
    var lines: [String] {
        let name: String = cluster.metadata.name
        let edit = cluster.metadata.command("edit ec \(name)")
        var lines = (cluster.status.source?.shortfalls(of: cluster) ?? []).map(\.description)
        if let bump = cluster.status.restore?.revisionBump {
            lines.append(
                "the revision of \(name) was raised by \(bump) and its history was compacted, so that clients read "
                    + "everything again; --revision-bump 0 keeps the revision")
        }
        if let secret = cluster.status.tls?.clientSecret, SourceSettings(of: cluster).spec.tls != nil {
            lines.append(
                "\(name) requires TLS with client certificates; Secret \"\(secret)\" has valid ones, and "
                    + "\(cluster.metadata.command("endpoints \(name) --env")) sets up etcdctl")
        }
        if cluster.status.restore?.authEnabled ?? false, cluster.status.phase == .unknown {
            lines.append(
                "the data requires a user, and the controller has no valid password; store one in a Secret, then run "
                    + "\(edit) and name it in spec.auth.secretRef")
        }
        return lines
    }
}

extension Optional<String> {
    /// The names in the value of the option `--without`.
    var fieldNames: [String] { (self ?? "").split(separator: ",").map(String.init) }
}

import Model

/// What the user of a restored or migrated cluster must know before clients connect to it.
struct CopyNotes {
    let cluster: EtcdCluster

    /// The notes, one sentence each.
    var lines: [String] {
        let (name, spec) = (cluster.metadata.name, cluster.spec)
        let edit = cluster.metadata.command("edit ec \(name)")
        var lines = (cluster.status.source?.shortfalls(of: cluster) ?? []).map(\.description)
        if let bump = cluster.status.restore?.revisionBump {
            lines.append(
                "the revision of \(name) was raised by \(bump) and its history was compacted, so that clients read "
                    + "everything again; --revision-bump 0 keeps the revision")
        }
        if let secret = cluster.status.tls?.clientSecret, SourceSettings(of: cluster).spec.tls != nil {
            lines.append("\(name) requires TLS with client certificates; Secret \"\(secret)\" has valid ones")
        } else if spec.restore?.snapshot != nil {
            lines.append(
                "\(name) serves its data without TLS, because a snapshot file has no settings; to require client "
                    + "certificates, run \(edit) and set spec.tls.automatic to true")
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

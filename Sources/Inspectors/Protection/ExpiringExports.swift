import Model

extension FindingCode {
    /// A client certificate that `lodestone endpoints --certificates` has written to files expires soon or has expired.
    static let exportedCertificateExpires: FindingCode = "ExportedCertificateExpires"
}

/// Reports the files of clients that etcd will reject, although the controller has renewed its own certificates.
enum ExpiringExports {
    /// One finding, whose remedy is for the files that expire first.
    static func finding(of cluster: EtcdCluster, at now: Timestamp) -> Finding? {
        let due: [(key: String, value: CertificateExport)] = CertificateExport.all(of: cluster)
            .filter { $0.value.isDue(at: now) }.sorted { ($0.value.expires, $0.key) < ($1.value.expires, $1.key) }
        guard let (key, export) = due.first,
            cluster.spec.tls != nil || cluster.status.members.contains(where: { $0.endpoint.hasPrefix("https://") })
        else { return nil }
        let metadata: ObjectMeta = cluster.metadata
        let write: ShellCommand = metadata.command("endpoints \(metadata.name) --certificates \(export.directory)")
        let forget: ShellCommand = metadata.command("annotate ec \(metadata.name) \(key)-")
        let renewal: String =
            cluster.spec.tls?.secretRef.map { "Check that Secret \($0.name) has a newer certificate. " } ?? ""
        let others: String = due.count > 1 ? "; \(due.count) directories need new files" : ""
        return Finding(
            .exportedCertificateExpires, .warning,
            "the client certificate in \(export.directory.inert) on \(export.machine.inert) "
                + "\(export.expires > now ? "expires" : "expired") at \(export.expires); etcd rejects its clients "
                + "from then on\(others)",
            remedy: "\(renewal)On \(export.machine), run \(write), and let the clients read the new files. "
                + "If no client uses these files, run \(forget).")
    }
}

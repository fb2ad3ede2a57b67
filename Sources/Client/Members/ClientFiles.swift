import Model

/// Chooses the certificates and the key with which a client connects to a cluster or to its gateway.
struct ClientFiles {
    typealias File = (name: String, text: String)

    let cluster: EtcdCluster
    let gateway: EtcdGateway?

    /// The Secret in which the gateway can keep the authority of a former cluster; nil if it has none.
    var keptSecret: String? {
        guard let gateway, gateway.spec.tls?.secretRef == nil, gateway.status.route?.formerClusters.isEmpty == false
        else { return nil }
        return gateway.certificateSecret
    }

    /// At least one file, from the cluster's Secret for clients and from ``keptSecret``.
    func files(from own: Secret?, kept: Secret?) throws(CommandFailure) -> [File] {
        if let kept, kept.data["client.crt"] != nil, !ClientAccess(cluster).isEncrypted {
            return try Self.read(["authority.crt", "client.crt", "client.key"], of: kept)
        }
        guard let own else { throw CommandFailure(absence) }
        let authority: String = kept.flatMap(authority(in:)) ?? ""
        return try Self.read(ClientAccess.variables.map(\.file), of: own).map { name, text in
            guard name == "ca.crt", !authority.isEmpty, !text.contains(authority) else { return (name, text) }
            return (name, text + (text.hasSuffix("\n") ? "" : "\n") + authority)
        }
    }

    /// The authority that verifies the gateway.
    private func authority(in kept: Secret) -> String? {
        // Without the authority's key, the gateway shows the certificate that members and clients share.
        let shared: String? = gateway?.spec.tls?.clientCASecretRef == nil ? kept.text("clients.crt") : nil
        return (kept.text("authority.crt") ?? shared).flatMap { $0.contains("-----BEGIN ") ? $0 : nil }
    }

    private var absence: String {
        let access: ClientAccess = ClientAccess(cluster, through: gateway)
        guard access.tlsSecret.isEmpty else {
            return "there is no Secret \"\(access.tlsSecret)\" in namespace \(cluster.metadata.namespace)"
        }
        let subject: String = "etcdcluster/\(cluster.metadata.name)"
        guard let gateway, access.isEncrypted else {
            return "\(subject) has no TLS; run the command without --certificates"
        }
        return "\(subject) has no certificates for the TLS of gateway \(access.gateway); "
            + (gateway.clusterName == cluster.metadata.name
                ? "get them from the authority that has issued the gateway's certificate"
                : "run the command for \(gateway.clusterName), which the gateway serves")
    }

    /// Reads the entries with the authority, the certificate and the key.
    private static func read(_ keys: [String], of secret: Secret) throws(CommandFailure) -> [File] {
        let place: String = "Secret \"\(secret.metadata.name)\""
        if let problem = secret.encodingProblem(of: keys) { throw CommandFailure("\(place) \(problem)") }
        var files: [File] = []
        for (key, variable) in zip(keys, ClientAccess.variables) {
            // A cluster that asks clients for no certificate needs only the first file.
            guard let text = secret.text(key) else { continue }
            guard text.contains("-----BEGIN ") else {
                throw CommandFailure(
                    "\(key) in \(place) is hidden from you; ask an administrator for the right \"reveal\"")
            }
            files.append((variable.file, text))
        }
        guard !files.isEmpty else { throw CommandFailure("\(place) has no certificates") }
        return files
    }
}

import Members
import Model
import Plans
import Store

/// Finds the gateway that the client Secrets of a cluster name.
struct ClientEndpoints {
    let store: RecordStore

    /// The URLs of the gateway; empty if there is none, or if the Secrets' authorities do not verify its certificate.
    ///
    /// A gateway that was switched stays, also with another authority or without any instance: a client that fails is
    /// better than one with old data.
    func ofGateway(for cluster: EtcdCluster, trusted: String) async throws -> [String] {
        let gateways: [EtcdGateway]
        do throws(StoreError) {
            gateways = try await store.list(EtcdGateway.self, in: cluster.metadata.namespace)
        } catch {
            guard case .invalid = error else { throw error }
            // A record that cannot be read must neither stop the renewal of certificates nor move the clients.
            return try await present(of: cluster)
        }
        if EtcdGateway.switched(from: cluster, among: gateways)?.isOpen == false {
            return try await present(of: cluster)
        }
        guard let gateway = EtcdGateway.forClients(of: cluster, among: gateways) else { return [] }
        let endpoints = gateway.status.endpoints
        guard endpoints.contains(where: { $0.hasPrefix("https://") }) else { return endpoints }
        let secret = try await store.find(Secret.self, named: gateway.certificateSecret, in: cluster.metadata.namespace)
        let authorities = PEM.certificates(trusted)
        let isVerified = PEM.certificates(secret?.text("tls.crt") ?? "").contains { certificate in
            authorities.contains { KnownCertificates.isSigned(certificate, by: $0) }
        }
        guard !isVerified else { return endpoints }
        guard gateway.clusterName != cluster.metadata.name else { return [] }
        return try await present(of: cluster).isEmpty ? [] : endpoints
    }

    /// The URLs of the gateway that the cluster's Secret has now.
    private func present(of cluster: EtcdCluster) async throws -> [String] {
        let secret = try await store.find(Secret.self, named: cluster.clientSecret, in: cluster.metadata.namespace)
        guard secret?.data["memberEndpoints"] != nil else { return [] }
        return secret?.text("endpoints")?.split(separator: ",").map(String.init) ?? []
    }
}

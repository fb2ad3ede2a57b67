import Members
import Model
import Plans
import Store

/// Finds the gateway that the client Secrets of a cluster name.
struct ClientEndpoints {
    let store: RecordStore

    /// The URLs of the gateway; empty if there is none, or if the Secrets' authorities do not verify its certificate.
    func ofGateway(for cluster: EtcdCluster, trusted: String) async throws -> [String] {
        let gateways: [EtcdGateway]
        do throws(StoreError) {
            gateways = try await store.list(EtcdGateway.self, in: cluster.metadata.namespace)
        } catch {
            guard case .invalid = error else { throw error }
            return []  // A record that cannot be read must not stop the renewal of certificates.
        }
        guard let gateway = EtcdGateway.forClients(of: cluster, among: gateways) else { return [] }
        let endpoints = gateway.status.endpoints
        guard endpoints.contains(where: { $0.hasPrefix("https://") }) else { return endpoints }
        let secret = try await store.find(Secret.self, named: gateway.certificateSecret, in: cluster.metadata.namespace)
        let authorities = PEM.certificates(trusted)
        let isVerified = PEM.certificates(secret?.text("tls.crt") ?? "").contains { certificate in
            authorities.contains { KnownCertificates.isSigned(certificate, by: $0) }
        }
        return isVerified ? endpoints : []
    }
}

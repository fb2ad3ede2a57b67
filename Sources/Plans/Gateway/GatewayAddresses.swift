package import Model

/// The addresses at which clients reach a gateway.
extension EtcdGateway {
    /// The finalizer that keeps the record until all instances have ended.
    package static let finalizer: String = "lodestone.dev/gateway"

    /// The instances that are not being removed.
    package var stayingInstances: [GatewayInstanceStatus] { status.instances.filter(\.leaving.isEmpty) }

    /// The hosts for which the certificate that clients see must be valid.
    package var certificateHosts: [String] {
        let advertised = spec.advertisedURLs.compactMap(MemberStatus.host(of:))
        let own = status.instances.flatMap { [$0.address] + PodNames.serviceHosts(ofPodAt: $0.address) }
        return Set(own + advertised + (spec.tls?.hosts ?? [])).sorted()
    }

    /// The URLs for clients: an instance is listed once it has answered, and until another one has taken its place.
    package var clientURLs: [String] {
        let started = status.instances.filter { $0.startTime != nil }
        guard !started.isEmpty, metadata.deletionTimestamp == nil else { return [] }
        guard spec.advertisedURLs.isEmpty else { return spec.advertisedURLs }
        let staying = started.filter(\.leaving.isEmpty)
        return (staying.count < spec.replicas ? started : staying).map(\.endpoint)
    }

    /// The URLs that the instances give to clients in place of the members'.
    package func endpoints(hasTLS: Bool) -> [String] {
        guard spec.advertisedURLs.isEmpty else { return spec.advertisedURLs }
        let listed = status.instances.filter { status.endpoints.contains($0.endpoint) }
        return (listed.isEmpty ? stayingInstances : listed).map { $0.url(hasTLS: hasTLS) }
    }

    /// Whether clients of this cluster connect with TLS, unless the gateway has certificates of its own.
    ///
    /// While the members change to or from TLS, the gateway changes last. TLS that a cluster has only because its members
    /// moved to other hosts does not reach clients that the gateway served without.
    package func followsTLS(of cluster: EtcdCluster) -> Bool {
        let urls = cluster.gatewayMembers.map(\.endpoint)
        let encrypted = urls.count { $0.hasPrefix("https://") }
        let former = status.instances.first { $0.startTime != nil }
        guard let hadTLS = former?.endpoint.hasPrefix("https://") else { return encrypted > 0 }
        if hadTLS { return encrypted > 0 }
        return encrypted == urls.count && (cluster.spec.provider == .imported || cluster.spec.tls != nil)
    }
}

extension EtcdCluster {
    /// Whether a gateway reaches at least one member with TLS.
    package var offersTLS: Bool { gatewayMembers.contains { $0.endpoint.hasPrefix("https://") } }
}

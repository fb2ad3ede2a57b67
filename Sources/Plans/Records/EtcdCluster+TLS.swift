package import Model

/// The rule for TLS without `spec.tls`: members that other hosts can reach always use it.
extension EtcdCluster {
    /// How connections to the members are encrypted: by `spec.tls`, or automatically if other hosts reach them.
    package var appliedTLS: ClusterTLS? {
        guard spec.provider == .local, spec.tls == nil,
            status.tls?.required ?? false || hostedMembers.contains(where: \.isReachable)
        else { return spec.tls }
        var tls = ClusterTLS()
        tls.automatic = true
        return tls
    }

    /// Gives the cluster TLS before its first member runs on another host.
    package mutating func requireTLS() {
        guard spec.tls == nil else { return }
        var status = status.tls ?? ClusterTLSStatus()
        status.required = true
        self.status.tls = status
        spec.tls = appliedTLS
    }
}

extension MemberStatus {
    /// Whether other hosts than the controller's can connect to the member.
    fileprivate var isReachable: Bool {
        !HostName.isController(hostName) || !HostName.isLoopback(Self.host(of: peerURL) ?? "")
    }
}

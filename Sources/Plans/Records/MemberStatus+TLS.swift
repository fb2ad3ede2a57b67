package import Model

extension EtcdCluster {
    /// The members that still accept the old way of connecting, once all members have moved to the new one.
    package var membersWithOldClients: [MemberStatus] {
        let members = plannedMembers
        guard members.allSatisfy({ $0.isMoved(toTLS: spec.tls != nil) }) else { return [] }
        return members.filter { $0.settings?.tls == .optional }
    }
}

extension MemberStatus {
    /// Whether it accepts connections with TLS.
    package var usesTLS: Bool { settings.map { $0.tls != .off } ?? false }

    /// Names these authorities in all of its settings that have TLS but name none yet.
    mutating func fillTrust(_ trust: String) {
        if let present = settings, present.tls != .off, present.trust.isEmpty { settings?.trust = trust }
        if let former = formerSettings, former.tls != .off, former.trust.isEmpty { formerSettings?.trust = trust }
    }

    /// Whether clients and members connect to it with TLS, or without.
    package func isMoved(toTLS isEncrypted: Bool) -> Bool {
        [endpoint, peerURL].allSatisfy { $0.hasPrefix("https://") == isEncrypted }
    }

    /// Exchanges its peer URLs after the cluster has accepted the other one, and its client URL with them.
    package mutating func move() {
        guard !otherPeerURL.isEmpty else { return }
        (peerURL, otherPeerURL) = (otherPeerURL, peerURL)
        if endpoint.hasPrefix("https://") != peerURL.hasPrefix("https://") { endpoint = Self.otherScheme(of: endpoint) }
    }

    /// The same address with TLS instead of without, or the reverse.
    package static func otherScheme(of url: String) -> String {
        url.hasPrefix("https://") ? "http://" + url.dropFirst(8) : "https://" + url.dropFirst(7)
    }
}

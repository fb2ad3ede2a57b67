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

extension MemberSettings {
    /// Whether etcd confuses connections with and without TLS at one port if it starts too fast.
    ///
    /// Before 3.4.25 and 3.5.8, the server for the first kind may take over those of the second. This cannot happen if
    /// the start takes long enough, for which many copies of the trusted authorities suffice.
    package var needsSlowStart: Bool {
        guard tls == .optional, let version = EtcdVersion(version) else { return false }
        let fixed = (version.major, version.minor) == (3, 4) ? EtcdVersion("3.4.25") : EtcdVersion("3.5.8")
        return fixed.map { version < $0 } ?? false
    }
}

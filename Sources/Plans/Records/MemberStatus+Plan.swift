package import Model

extension MemberStatus {
    /// The number at the end of the name, by which members are ordered: `orders-10` comes after `orders-9`.
    package var ordinal: Int { name.split(separator: "-").last.flatMap { Int($0) } ?? .max }

    /// Whether the process may run: a member that the cluster does not know yet must not be started.
    package var mayRun: Bool { !isJoining || !id.isEmpty }

    /// The member as it was planned, without anything that was observed.
    package func joining(for cause: ClusterAction.Cause) -> MemberStatus {
        var fresh = MemberStatus()
        (fresh.name, fresh.host) = (name, host)
        (fresh.endpoint, fresh.peerURL, fresh.otherPeerURL) = (endpoint, peerURL, otherPeerURL)
        fresh.settings = settings
        fresh.joiningFor = cause
        return fresh
    }
}

extension MemberSettings {
    package init(of spec: EtcdClusterSpec) {
        self.init()
        version = spec.version ?? ""
        quota = spec.storage.quota
        args = spec.args
        // A field that only states a default must not restart a member.
        resources = spec.resources == ClusterResources() ? nil : spec.resources
        tuning = spec.tuning == ClusterTuning() ? nil : spec.tuning
        (walPath, medium) = (spec.storage.walPath, spec.storage.isInMemory ? .memory : nil)
    }

    /// Takes what a spec decides, apart from the version, from other settings.
    package mutating func takeOptions(of other: MemberSettings) {
        (quota, args, resources, tuning) = (other.quota, other.args, other.resources, other.tuning)
        (walPath, medium) = (other.walPath, other.medium)
    }

    /// Whether other settings have the same options, apart from the version.
    package func hasOptions(of other: MemberSettings) -> Bool {
        var changed = self
        changed.takeOptions(of: other)
        return changed == self
    }

    /// Whether other settings keep the data at the same place.
    func hasStorage(of other: MemberSettings) -> Bool { walPath == other.walPath && medium == other.medium }

    /// What a change from other settings to these is made for.
    package func cause(of former: MemberSettings?) -> ClusterAction.Cause {
        guard let former else { return .settings }
        if former.version != version { return .version }
        return former.tls != tls || former.trust != trust ? .certificates : .settings
    }
}

extension MemberStatus {
    /// What the last change of the settings was made for.
    package var cause: ClusterAction.Cause { (settings ?? MemberSettings()).cause(of: formerSettings) }
}

extension [MemberStatus] {
    /// The ports of the members, with those of their private client URLs.
    package func ports(with fence: [String: String]? = nil) -> [Int] {
        flatMap { [$0.endpoint, $0.peerURL, $0.otherPeerURL, fence?[$0.name] ?? ""] }.compactMap { url in
            url.split(separator: ":").last.flatMap { Int($0) }
        }
    }
}

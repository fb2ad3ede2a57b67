package import Model

/// The etcd versions that are installed on the hosts of a cluster's members.
package struct HostVersions: Equatable, Sendable {
    /// The versions by the name of the host.
    package var byHost: [String: [String]]

    package init(byHost: [String: [String]] = [:]) { self.byHost = byHost }

    /// Finds the way to a version over the versions that every host has.
    ///
    /// - Throws: `ChangeRefusal` if there is no way; if a version is missing, with the host that lacks it.
    package func path(from members: [EtcdVersion], to target: EtcdVersion) throws(ChangeRefusal) -> UpgradePath {
        let hosts = byHost.sorted { $0.key < $1.key }.map { ($0.key, $0.value.compactMap { EtcdVersion($0) }) }
        for (name, versions) in hosts {
            do {
                _ = try UpgradePath(from: members, to: target, installed: versions)
            } catch {
                guard error.reason == "VersionMissing" else { throw error }
                throw ChangeRefusal(reason: error.reason, description: "machine \"\(name)\": \(error.description)")
            }
        }
        let common = (hosts.first?.1 ?? []).filter { version in hosts.allSatisfy { $0.1.contains(version) } }
        return try UpgradePath(from: members, to: target, installed: common)
    }
}

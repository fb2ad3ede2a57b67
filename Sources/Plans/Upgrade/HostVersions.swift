package import Model

/// The etcd versions that the hosts of a cluster's members have or can fetch.
package struct HostVersions: Equatable, Sendable {
    /// The versions by the name of the host.
    package var byHost: [String: [String]]
    /// The versions of the hosts that run only learners; a version that is missing there holds up no voting member.
    package var ofLearners: [String: [String]] = [:]
    /// The architecture of each host that has answered.
    package var architectures: [String: String] = [:]

    /// The pool of each host that is a Pod.
    package var pools: [String: String] = [:]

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
                let remedy = architectures[name].map { "; \(Self.remedy(forArchitecture: $0))" } ?? ""
                let image = pools[name].map {
                    ", or name its image in spec.etcdImages of pool \($0) and wait until the Pods have it"
                }
                throw ChangeRefusal(
                    reason: error.reason, description: "machine \"\(name)\": \(error)\(remedy)\(image ?? "")")
            }
        }
        let common = (hosts.first?.1 ?? []).filter { version in hosts.allSatisfy { $0.1.contains(version) } }
        return try UpgradePath(from: members, to: target, installed: common)
    }

    /// How a host gets a version that it lacks.
    package static func remedy(forArchitecture architecture: String) -> String {
        "an administrator can add the archive for \(architecture) with `lodestone etcd add`"
    }
}

extension [EtcdReleaseSpec] {
    /// The versions that a host with this architecture can fetch.
    package func versions(for architecture: String) -> [String] {
        filter { $0.architecture == architecture }.map(\.version)
    }
}

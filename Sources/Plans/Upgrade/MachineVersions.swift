package import Model

/// The etcd versions that are installed on the machines of a cluster's members.
package struct MachineVersions: Equatable, Sendable {
    /// The versions by the name of the machine.
    package var byMachine: [String: [String]]

    package init(byMachine: [String: [String]] = [:]) { self.byMachine = byMachine }

    /// Finds the way to a version over the versions that every machine has.
    ///
    /// - Throws: `ChangeRefusal` if there is no way; if a version is missing, with the machine that lacks it.
    package func path(from members: [EtcdVersion], to target: EtcdVersion) throws(ChangeRefusal) -> UpgradePath {
        let machines = byMachine.sorted { $0.key < $1.key }.map { ($0.key, $0.value.compactMap { EtcdVersion($0) }) }
        for (name, versions) in machines {
            do {
                _ = try UpgradePath(from: members, to: target, installed: versions)
            } catch {
                guard error.reason == "VersionMissing" else { throw error }
                throw ChangeRefusal(reason: error.reason, description: "machine \"\(name)\": \(error.description)")
            }
        }
        let common = (machines.first?.1 ?? []).filter { version in machines.allSatisfy { $0.1.contains(version) } }
        return try UpgradePath(from: members, to: target, installed: common)
    }
}

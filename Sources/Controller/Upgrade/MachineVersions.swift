import Model

/// The etcd versions that are installed on the machines of a cluster's members.
struct MachineVersions: Equatable {
    /// The versions by the name of the machine.
    var byMachine: [String: [String]] = [:]

    /// Finds the way to a version over the versions that every machine has.
    ///
    /// - Throws: `ChangeRefusal` if there is no way; if a version is missing, with the machine that lacks it.
    func path(from members: [EtcdVersion], to target: EtcdVersion) throws(ChangeRefusal) -> UpgradePath {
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

package import Model

/// What a person has to do for a cluster after the controller was restored.
package struct ClusterReturn: Equatable, Sendable {
    package enum State: String, Sendable {
        /// The controller manages the cluster again, if its members still exist.
        case takenOver = "TakenOver"
        /// The quorum was on the machine of the former controller.
        case lost = "Lost"
        /// See ``UnfinishedWork``.
        case held = "Held"
    }

    package let state: State
    package let message: String
    /// The commands that restore the cluster if it is lost.
    package let commands: [ShellCommand]

    /// Judges a restored record.
    ///
    /// - Parameters:
    ///   - cluster: The record.
    ///   - present: The names of its members that have data on this machine.
    ///   - hasBackup: Whether a good backup of it has a record.
    package init(of cluster: EtcdCluster, present: Set<String>, hasBackup: Bool) {
        let (metadata, name): (ObjectMeta, String) = (cluster.metadata, cluster.metadata.name)
        let members: [MemberStatus] = cluster.plannedMembers
        func isLeft(_ member: MemberStatus) -> Bool {
            !HostName.isController(member.hostName) || present.contains(member.name)
        }
        let recover: ShellCommand = metadata.command("recover \(name)")
        if let reason = metadata.annotations[ObjectMeta.heldKey] {
            (state, message, commands) = (.held, reason, [])
        } else if cluster.spec.provider == .imported, !cluster.nodes.isEmpty {
            (state, commands) = (.takenOver, [cluster.nodeRecovery])
            message =
                "it is Imported; on each node whose member is lost, run this, if erased with --from and --key-file"
        } else if cluster.spec.provider == .imported {
            (state, message, commands) = (.takenOver, "it is Imported; if its members are lost, run", [recover])
        } else if members.count(where: isLeft) * 2 > members.count {
            let hosts: String = members.filter(isLeft).byHost.map(\.name).joined(separator: ", ")
            (state, message, commands) = (.takenOver, "its members are on \(hosts)", [])
        } else if cluster.hostedMembers.contains(where: isLeft) {
            (state, commands) = (.lost, [recover])
            message = "too few members are left for a quorum; unless it was made smaller after the backup, run"
        } else if hasBackup || cluster.spec.backup != nil {
            // Beside a copy with another name, the next apply would start this name again as a second cluster.
            (state, message, commands) = (.lost, "all members were on the lost machine; run", [recover])
        } else {
            (state, message, commands) = (.lost, "all members were on the lost machine, and no backup is known", [])
        }
    }
}

package import Model

/// The members of a Local cluster that exist on the hosts, but not in its record: a pure function of their files.
///
/// After records were restored from a backup, they lack the members that joined since. A host that returns has the
/// opposite: members that were replaced while it was away.
package struct UnrecordedMembers {
    private let cluster: EtcdCluster
    private let found: [FoundHome]

    /// Compares a record with the homes of its name on all hosts.
    package init(of cluster: EtcdCluster, among found: [FoundHome]) {
        self.cluster = cluster
        self.found = found.filter(\.isUsed)
    }

    package var all: [FoundHome] { found.filter { !isRecorded($0) } }

    /// Those that the record has to take over.
    ///
    /// - Parameter listed: The member IDs that a serving quorum lists; nil if none serves.
    /// - Returns: The members that belong to the cluster now.
    package func missing(listed: Set<MemberID>?) -> [FoundHome] {
        let own = found.filter { member in
            member.owner?.clusterUID == cluster.metadata.uid && member.incarnation == cluster.status.incarnation
                && member.identity?.cluster.text == cluster.status.clusterID
        }
        let recorded = cluster.status.members.compactMap(\.raftAppliedIndex).max() ?? 0
        let newest = Self.newestList(own).flatMap { list in
            Int64(clamping: list.index) >= recorded || Self.mayServe(own) ? Set(list.members.map(\.id)) : nil
        }
        guard let present = listed ?? newest else { return [] }
        // A record from before the change to TLS does not have the authority of the members.
        let usesTLS = cluster.plannedMembers.contains(where: \.usesTLS)
        // A learner that the record lacks is replaced.
        return own.filter { !ClusterLearners.isName($0.name, of: cluster.metadata.name) }.filter { member in
            !isRecorded(member) && member.identity.map { present.contains($0.member) } ?? false
                && member.peerURL?.hasPrefix("https://") == usesTLS
        }
    }

    /// The members of the record after it has taken over the missing ones.
    ///
    /// - Parameters:
    ///   - adopted: The members by the newest member list in the files.
    ///   - listed: The member IDs that a serving quorum lists; nil if none serves.
    /// - Returns: The members, by name.
    package func members(taking adopted: [MemberStatus], listed: Set<MemberID>?) -> [MemberStatus] {
        let (missing, planned) = (missing(listed: listed), cluster.plannedMembers)
        let new = adopted.compactMap { member -> MemberStatus? in
            let home = missing.first { $0.name == member.name && $0.host == member.hostName }
            // Without a quorum, the members that lost their data count too.
            guard home != nil || listed == nil && !planned.contains(where: { $0.name == member.name }) else {
                return nil
            }
            var member = member
            member.id = home?.identity?.member.text ?? ""
            member.settings = planned.first?.settings
            let shownVersion: String = member.version
            if !shownVersion.isEmpty { member.settings?.version = shownVersion }
            let isLearner = home?.stored?.members.contains { $0.id == home?.identity?.member && $0.isLearner } ?? false
            member.joiningFor = isLearner ? .size : nil
            return member
        }
        // While a quorum serves, the members that have left are retired as usual.
        let kept = cluster.status.members.filter { member in
            !new.contains { $0.name == member.name }
                && (listed != nil || adopted.contains { $0.name == member.name }
                    || found.contains { $0.name == member.name && isRecorded($0) })
        }
        return (kept + new).sorted { $0.name < $1.name }
    }

    /// Rejects a recovery while members that the record does not know may serve.
    ///
    /// - Throws: `ChangeRefusal` with the members and their hosts.
    package func requireNoneServes() throws(ChangeRefusal) {
        let running = all.filter { member in
            member.isRunning && Self.mayServe(found.filter { $0.incarnation == member.incarnation })
        }
        guard let first = running.first else { return }
        let (metadata, places) = (cluster.metadata, running.map { "\($0.name) on machine \($0.host)" })
        let adoption = metadata.command("adopt \(metadata.name) --incarnation \(first.incarnation)")
        // Deleting the record also takes the data of its own members away.
        let way =
            found.contains(where: isRecorded)
            ? "" : ", or delete this record, apply its manifest again and run \(adoption)"
        throw ChangeRefusal(
            reason: "MembersUnrecorded",
            description: "the record is older than the cluster: \(places.joined(separator: ", ")) may serve its "
                + "clients, so nothing is stopped. Restore newer records\(way)")
    }

    private func isRecorded(_ member: FoundHome) -> Bool {
        member.incarnation == cluster.status.incarnation
            && cluster.hostedMembers.contains { $0.name == member.name && $0.hostName == member.host }
    }

    private static func newestList(_ members: [FoundHome]) -> FoundHome.MemberList? {
        members.compactMap(\.stored).filter { !$0.members.isEmpty }.max { $0.index < $1.index }
    }

    /// Whether the processes of one incarnation make a quorum; true if their files do not show it.
    private static func mayServe(_ members: [FoundHome]) -> Bool {
        let running = members.filter { $0.isRunning }
        guard let voters = newestList(members)?.members.filter({ !$0.isLearner }).map(\.id) else {
            return !running.isEmpty
        }
        return running.count { $0.identity.map { voters.contains($0.member) } ?? true } * 2 > voters.count
    }
}

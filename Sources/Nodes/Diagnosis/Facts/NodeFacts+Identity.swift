import Etcd
package import Model

extension NodeFacts {
    /// Gives the member of this node the ID of its data, unless the data is that of a member on another machine.
    ///
    /// Another machine has the same ID for one of two reasons. This disk is a copy of its member, or is left from before a
    /// move. Or both have founded clusters of their own with the same settings: then this disk lists its member at this
    /// node's address, and the two clusters have no further member in common.
    ///
    /// - Parameters:
    ///   - id: The ID in the write-ahead log.
    ///   - others: The members on other machines that answer.
    package mutating func identifyOwn(as id: MemberID, beside others: [PeerSighting]) {
        let member: EtcdMember = own
        let stored: [EtcdMember] = disk.members.locating(id, at: member.peerURLs)
        let isOwnData: Bool = stored.contains { $0.id == id && $0.hasAddress(of: member) }
        let fellows: Set<MemberID> = Set(stored.map(\.id)).subtracting([id])
        let separate: [PeerSighting] = others.filter { isOwnData && fellows.isDisjoint(with: $0.members.map(\.id)) }
        original = others.first { $0.member.id == id && !separate.contains($0) }?.member
        guard original == nil else { return }
        own.id = id
        own.sharesID = separate.contains { seen in
            seen.member.id == id
                || seen.members.contains { $0.id == id && !$0.hasAddress(of: member) && $0.name != member.name }
        }
    }

    /// Marks each entry whose ID occurs on several machines, and gives the entry on this disk the place of this node.
    package mutating func markSharedIDs() {
        let answering: [EtcdMember] = sightings.filter { $0.cluster != nil }.map(\.member)
        let twins: [EtcdMember] = answering.filter { one in
            answering.contains { $0.id == one.id && !$0.isOnMachine(of: one) }
        }
        let shared: Set<MemberID> = Set(twins.map(\.id) + (own.sharesID ? [own.id] : [])).subtracting([.noMember])
        func marked(_ member: EtcdMember) -> EtcdMember {
            var entry: EtcdMember = member
            entry.sharesID = shared.contains(member.id)
            return entry
        }
        disk.members = disk.members.locating(own.id, at: own.peerURLs).map(marked)
        sightings = sightings.map { sighting in
            var seen: PeerSighting = sighting
            seen.member = marked(sighting.member)
            seen.members = sighting.members.map(marked)
            return seen
        }
    }
}

import Etcd

/// Whether a node may start a new cluster, by the answers of the peers after it has stopped its own etcd.
///
/// Each founder stops its etcd first and looks then, so of two that had seen each other, at least one sees the other go
/// silent. The one with the later peer URL gives way, and starts its etcd again; the other one waits for that.
package enum FoundingTurn: Sendable, Equatable {
    case go
    /// These members have gone silent, and will answer again if they give way.
    case wait([String])
    /// These members have gone silent, and go first.
    case giveWay([String])
    /// This member serves now, or has newer data than the plan knew.
    case changed(PeerSighting)

    package init(planned: NodeFacts, now: NodeFacts) {
        let newest: Int64? = [planned.disk.reach, planned.stored?.revision].compactMap(\.self).max()
        let changed: PeerSighting? = now.peers.first { peer in
            let before: PeerSighting? = planned.peers.first {
                $0.member.matches(peer.member) && $0.cluster == peer.cluster
            }
            guard !peer.serves else { return before?.serves != true }
            // A member that has returned with an unknown revision may have newer data.
            return before == nil && RevisionOrder(of: peer.revision, to: newest).mayBeAhead
        }
        let silent: [EtcdMember] = planned.peers.map(\.member).filter { member in
            !now.peers.contains { $0.member.matches(member) }
        }
        let goesFirst: Bool = silent.allSatisfy { planned.own.peerURLs.min() ?? "" < $0.peerURLs.min() ?? "" }
        if let changed {
            self = .changed(changed)
        } else if silent.isEmpty {
            self = .go
        } else {
            self = goesFirst ? .wait(silent.map(\.label)) : .giveWay(silent.map(\.label))
        }
    }
}

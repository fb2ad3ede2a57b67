package import Etcd
package import Model

/// Why `lodestone recover` changes nothing.
package enum NodeRefusal: Sendable, Equatable {
    /// A member is alive, but this node cannot ask it.
    case untrusted(member: String, problem: String)
    /// A person has to say whose writes count.
    case twoHistories(HistoryLine, HistoryLine)
    /// A cluster serves that seems to have other or older data.
    case otherCluster(ServingGroup)
    case wrongMembers([String])
    case disputed
    case alarm(String)
    /// The only serving member runs on deleted files.
    case onlyInMemory
    /// The others have no majority without this member.
    case needed
    case nameInUse(EtcdMember)
    /// The cluster has as many learners as etcd allows.
    case otherLearners([String])
    /// The data that the member would get does not fit beside its former data.
    case noRoom(needed: ByteCount, free: ByteCount)
    /// Enough members answer for a majority, but have none.
    case noLeader
    case newerPeer(PeerSighting)
    case silent([String])
    /// A majority serves, but these members do not answer.
    case silentBeside([String])
    case noPeerURL
    case silentSuccessor(NodeFacts.Successor)
    case unreadStorage(String)
    case otherStorage
    case noData
    /// The change log still gets new changes, although no majority answers this node.
    case logGrows(revision: Int64)
    case majorityAtController
    /// The members or the storage have changed while the user answered.
    case changedSincePlan
}

import Etcd
import Model

/// The data of a member or of a stored state.
struct NodeData {
    struct Write: Hashable {
        let number: Int
        let revision: Int64
        /// Whether its key is written again, so that a compaction removes it.
        let isTransient: Bool
    }

    var cluster: ClusterID
    var members: [EtcdMember]
    /// The numbers of all entries of raft; a member follows a leader whose log begins with its own.
    var log: [Int] = []
    var writes: [Write] = []
    var revision: Int64 = 1
    var compacted: Int64 = 0
    /// The revision of the last real compaction; a raise marks the history as compacted, but removes nothing.
    var removed: Int64 = 0
    var skipped: [Range<Int64>] = []

    var voters: [EtcdMember] { members.filter { !$0.isLearner } }

    mutating func write(_ life: Life) {
        revision += 1
        writes.append(Write(number: life.serialNumber(), revision: revision, isTransient: life.chance(40)))
        log.append(life.serialNumber())
    }

    mutating func change(_ life: Life, _ body: (inout [EtcdMember]) -> Void) {
        body(&members)
        log.append(life.serialNumber())
    }

    /// The data of a new cluster with one member.
    func restored(as member: EtcdMember, _ life: Life) -> NodeData {
        let raised = revision + 1_000_000_000
        let new = RestoredCluster(members: [member], source: cluster, revision: raised, data: Array("\(log)".utf8))
        var own = member
        own.id = new.members[0].id
        return NodeData(
            cluster: new.id, members: [own], log: [life.serialNumber()], writes: writes, revision: raised,
            compacted: raised, removed: removed, skipped: skipped + [revision..<raised])
    }

    func writes(notIn other: NodeData) -> [Write] { writes.filter { !other.writes.contains($0) } }

    /// What `HistoryComparison` sees, which knows only the records that compactions have left.
    func compared(with other: NodeData) -> UnsharedWrites {
        var result = UnsharedWrites(lastRevision: writes.last?.revision ?? 0)
        var isForked = false
        let records = Dictionary(uniqueKeysWithValues: other.records.map { ($0.revision, $0) })
        for write in writes {
            let isMissing =
                records[write.revision] != nil || write.revision > other.compacted
                || other.skipped.contains { $0.contains(write.revision - 1) }
            if records[write.revision] == write {
                (result.unverified, result.sharedRevision) = (0, write.revision)
            } else if isForked || isMissing {
                isForked = true
                result.count += 1
            } else {
                result.unverified += 1
            }
        }
        return result
    }

    private var records: [Write] { writes.filter { !$0.isTransient || $0.revision > removed } }
}

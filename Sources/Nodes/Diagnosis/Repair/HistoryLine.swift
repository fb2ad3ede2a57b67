package import Etcd
import Inspectors
package import Model

/// Data that a repair can keep or give up.
package enum HistoryLine: Sendable, Hashable {
    /// The data of this node's member, with its write-ahead log.
    case disk
    /// The newest state in the storage.
    case storage
    /// A serving cluster; its members distinguish it from another one with the same ID.
    case cluster(ClusterID, members: Set<String>)

    package init(_ group: ServingGroup) {
        let members: [String] = group.members.map { $0.sharesID ? "\($0.id) \($0.peerAddresses)" : $0.id.text }
        self = .cluster(group.cluster, members: Set(members))
    }
}

/// The question which writes one line has, and another one never had.
package struct LinePair: Sendable, Hashable {
    package let line: HistoryLine
    package let other: HistoryLine

    package init(_ line: HistoryLine, notIn other: HistoryLine) {
        self.line = line
        self.other = other
    }
}

/// The answer to that question.
package enum MeasuredWrites: Sendable, Equatable {
    case compared(UnsharedWrites)
    /// Why one of the lines cannot be read.
    case failed(String)

    package var writes: UnsharedWrites? { if case .compared(let writes) = self { writes } else { nil } }
    /// Whether the line is proven to have writes of its own.
    package var hasOwn: Bool { writes?.count ?? 0 > 0 }
    /// Whether it is proven to have none.
    package var isNone: Bool { writes?.isNone ?? false }

    var ownWrites: OwnWrites { hasOwn ? .proven : isNone ? .disproven : .unknown }

    /// The answer with that of the change log, which has what a compaction has removed.
    package func completed(by logged: MeasuredWrites) -> MeasuredWrites {
        guard var own = writes, let other = logged.writes, other.unverified < own.unverified else { return self }
        guard own.count == 0 else {
            // The log of a former cluster also has the writes that its successor lacks.
            if other.count == 0 { own.unverified = other.unverified }
            return .compared(own)
        }
        return logged
    }
}

public import Model

extension HealthObservation {
    /// Whether the last comparison of the members' data may no longer hold.
    ///
    /// Data mostly begins to differ when a member restarts. A restart between two observations shows only as a lost
    /// connection.
    ///
    /// - Parameter earlier: The observation before this one.
    /// - Returns: true if a member has left, joined or restarted, if an alarm CORRUPT or a difference of key counts is
    ///   new, or if a member lags or has another revision in both observations.
    public func castsDoubt(after earlier: HealthObservation) -> Bool {
        let isSame = members.elementsEqual(earlier.members) { now, before in
            now.id == before.id && now.isServing == before.isServing && now.lostConnections == before.lostConnections
        }
        return !isSame || isHalted && !earlier.isHalted || doCountsDiffer && !earlier.doCountsDiffer
            || members.indices.contains { lags($0) && earlier.lags($0) || differs($0, as: earlier) }
    }

    private var doCountsDiffer: Bool {
        let counts: [KeyCount] = members.compactMap(\.keyCount)
        return counts.contains { $0.differs(among: counts) == true }
    }

    private var isHalted: Bool {
        members.contains { $0.status.answer?.answer.alarms.contains { $0.kind == .corrupt && !$0.isFreeze } ?? false }
    }

    private func sample(_ index: Int) -> StatusSample? { members[index].status.answer?.answer }

    private func lags(_ index: Int) -> Bool {
        guard let own = sample(index) else { return false }
        return members.indices.contains {
            Int64(clamping: sample($0)?.raftIndex ?? 0) - Int64(clamping: own.raftAppliedIndex) > lagLimit
        }
    }

    /// Whether a member is ahead of another one by at least as many revisions as before; guarded writes widen the gap.
    ///
    /// One observation does not show that, because etcd does not read the fields of a Status at one instant.
    private func differs(_ index: Int, as earlier: HealthObservation) -> Bool {
        members.indices.contains { other in
            earlier.lead(of: index, over: other).map { $0 > 0 && lead(of: index, over: other) ?? 0 >= $0 } ?? false
        }
    }

    /// The revisions that further applied entries do not explain; an entry adds at most one.
    private func lead(of index: Int, over other: Int) -> Int64? {
        guard let own = sample(index), let other = sample(other) else { return nil }
        let entries: UInt64 = own.raftAppliedIndex - min(own.raftAppliedIndex, other.raftAppliedIndex)
        return own.revision &- other.revision &- Int64(clamping: entries)
    }
}

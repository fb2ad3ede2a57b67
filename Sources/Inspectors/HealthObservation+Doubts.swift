public import Model

extension HealthObservation {
    /// Whether the last comparison of the members' data may no longer hold.
    ///
    /// Data mostly begins to differ when a member restarts. A restart between two observations shows only as a lost
    /// connection.
    ///
    /// - Parameter earlier: The observation before this one.
    /// - Returns: true if a member has left, joined or restarted, or if both observations found the members uneven.
    public func castsDoubt(after earlier: HealthObservation) -> Bool {
        let isSame = members.elementsEqual(earlier.members) { now, before in
            now.id == before.id && now.isServing == before.isServing && now.lostConnections == before.lostConnections
        }
        return !isSame || isUneven && earlier.isUneven
    }

    /// Whether a member lags, or has another revision than one that applied the same raft entries.
    ///
    /// One observation proves neither, because etcd does not read the fields of a Status at one instant.
    private var isUneven: Bool {
        let samples = members.lazy.compactMap { $0.status.answer?.answer }
        let lag = InspectionThresholds().lag
        return samples.contains { own in
            samples.contains { other in
                Int64(clamping: other.raftIndex) - Int64(clamping: own.raftAppliedIndex) > lag
                    || own.raftAppliedIndex == other.raftAppliedIndex && own.revision != other.revision
            }
        }
    }
}

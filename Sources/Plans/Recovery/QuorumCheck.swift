package import Model

/// Decides whether a quorum of a cluster serves or can serve again, from repeated observations of its members.
///
/// The last exit of a member does not always show that its data is damaged, and each start hides it for a moment. The
/// data itself therefore decides about a member that does not stay up.
package struct QuorumCheck: Sendable {
    /// One observation of the members; only `serving` is needed if it is not empty.
    package struct Observation: Sendable {
        /// The voting members that serve.
        package let serving: [String]
        /// The members that answer at all.
        let answering: Set<String>
        package var remains: [MemberRemains] = []
        /// The homes with the name of the cluster; not needed after its members were given up.
        package var found: [FoundHome] = []
        package var silentHosts: [String] = []

        package init(_ health: HealthObservation) {
            serving = health.members.filter { !$0.isLearner && $0.isServing }.map(\.name)
            answering = Set(health.members.filter { $0.status.answer != nil }.map(\.name))
        }
    }

    package enum Verdict: Equatable, Sendable {
        /// No quorum can return; with what is left of the members.
        case lost([MemberRemains])
        /// Another observation follows after the data of these members, if any, was examined.
        case open(examining: [MemberRemains])
    }

    /// How long a process that does not answer is watched, because it may end again.
    package static let patience: Duration = .seconds(4)
    /// How often the examination of a member's data may fail; each start of the member can interrupt it.
    static let attempts: Int = 5

    private let cluster: EtcdCluster
    private var damaged: Set<String>
    private var examined: Set<String> = []
    /// Why examinations failed, by member.
    private var failures: [String: [String]] = [:]

    package init(of cluster: EtcdCluster) {
        self.cluster = cluster
        damaged = Set(cluster.status.recovery?.damagedMembers ?? [])
    }

    /// Judges an observation that ended this long after the last examination, or after the check began.
    ///
    /// - Throws: `ChangeRefusal` if a quorum serves, may serve or can serve again.
    package func judge(_ seen: Observation, after time: Duration) throws(ChangeRefusal) -> Verdict {
        guard seen.serving.isEmpty else {
            throw ChangeRefusal(
                reason: "QuorumServes",
                description: "a quorum serves (\(seen.serving.joined(separator: ", "))), so nothing is lost; members "
                    + "without data are replaced while it does")
        }
        var remains = seen.remains
        for index in remains.indices where damaged.subtracting(seen.answering).contains(remains[index].name) {
            remains[index].trouble = .dataDamaged
        }
        for index in remains.indices {
            guard let reason = failures[remains[index].name]?.last else { continue }
            remains[index].message = "its data could not be examined: \(reason)."
        }
        if !cluster.isRecoveryBegun {
            try UnrecordedMembers(of: cluster, among: seen.found).requireNoneServes()
            try MemberRemains.requireNoSuccessor(of: remains, on: seen.silentHosts)
        }
        do throws(ChangeRefusal) {
            try MemberRemains.requireLostQuorum(remains, of: cluster.metadata)
            return .lost(remains)
        } catch {
            let open = remains.filter {
                !$0.isLearner && $0.canReturn && $0.isInPlace && !seen.answering.contains($0.name)
                    && !examined.contains($0.name)
            }
            let down = open.filter { !$0.isRunning }
            if down.isEmpty, open.isEmpty || time >= Self.patience { throw error }
            return .open(examining: down)
        }
    }

    /// Notes what the data of a member has shown.
    package mutating func note(_ finding: RecoveryEvidence.Finding, of name: String) {
        examined.insert(name)
        failures[name] = nil
        switch finding {
        case .survivor(let survivor) where survivor.data.isLogDamaged: damaged.insert(name)
        case .loss: damaged.insert(name)
        case .survivor: break
        }
    }

    /// Notes why the data of a member could not be examined, which says nothing about the data.
    package mutating func noteFailure(_ reason: String, of name: String) {
        failures[name, default: []].append(reason)
        if failures[name]?.count == Self.attempts { examined.insert(name) }
    }
}

import Model

/// Why a cluster of a rollout waits, is left out or has failed.
struct WaveReason: Equatable {
    static let skippedByUser: WaveReason = WaveReason("Skipped", "spec.skip names it")
    static let deleted: WaveReason = WaveReason("Deleted", "it was deleted")
    static let noWave: WaveReason = WaveReason("NoWave", "no wave covers it")
    static let edited: WaveReason = WaveReason(
        "EditedByUser", "a user changed the same fields after the rollout began, and that edit stays")

    let word: String
    let message: String

    init(_ word: String, _ message: String) { (self.word, self.message) = (word, message) }

    /// Why a write is not possible; nil if it is, or may be in a moment.
    init?(_ answer: AuthoredWrite.Answer) {
        switch answer {
        case .accepted, .outdated: return nil
        case .hidden: self.init("Forbidden", "the author may no longer read it")
        case .forbidden(let message): self.init("Forbidden", message)
        case .unauthorized(let message): self.init("AuthorUnknown", message)
        case .refused(let message): self.init("Refused", message)
        case .unavailable(let message): self.init("RecordsUnavailable", message)
        }
    }

    /// Why a cluster would not apply a change for an unknown time; nil if it serves or is meant to.
    init?(restOf cluster: EtcdCluster) {
        if cluster.isRetired {
            self.init("Retired", "the controller does not change a retired cluster")
        } else if cluster.spec.hibernated {
            self.init("Hibernated", "a hibernated cluster cannot be observed")
        } else {
            return nil
        }
    }

    /// Why a standby cannot apply a change before it serves clients; nil if it can, or if the cluster is no standby.
    init?(standby cluster: EtcdCluster, lacking change: FleetChange) {
        guard cluster.status.isFollowing, let field = ["tls", "auth"].first(where: { change.specPatch[$0] != nil })
        else { return nil }
        self.init("Standby", "a standby gets spec.\(field) of its source when it serves clients")
    }

    /// Why the members of a cluster have stopped to follow its present spec; nil if they have not.
    init?(failureOf cluster: EtcdCluster) {
        let generation = cluster.metadata.generation
        if let own = cluster.status.rollout, own.generation == generation, !own.stopReason.isEmpty {
            self.init(own.stopReason, own.message)
        } else if let condition = cluster.status.conditions[.progressing], condition.observedGeneration == generation,
            condition.status == .false, condition.reason != "UpToDate", !cluster.spec.paused
        {
            self.init(condition.reason, condition.message)
        } else {
            return nil
        }
    }

    /// What the members of a cluster do or wait for, such as the budget of disruption; nil if they match the spec.
    init?(workOf cluster: EtcdCluster) {
        let condition = cluster.status.conditions[.progressing]
        if cluster.spec.paused {
            // Its observedGeneration rises although nothing is applied.
            self.init("Paused", "spec.paused of the cluster is true")
        } else if cluster.status.observedGeneration == cluster.metadata.generation {
            return nil
        } else if let condition, condition.observedGeneration == cluster.metadata.generation,
            condition.reason != "UpToDate"
        {
            self.init(condition.reason, condition.message)
        } else {
            self.init("Applying", "its members do not match its spec yet")
        }
    }
}

extension WaveCluster {
    /// Sets or removes the reason.
    mutating func note(_ new: WaveReason?) { (reason, message) = (new?.word ?? "", new?.message ?? "") }

    /// Gives the entry a state in which the rollout no longer works on the cluster, and drops all figures.
    mutating func end(as state: WaveClusterState, _ reason: WaveReason?) {
        var ended = WaveCluster()
        (ended.name, ended.uid, ended.state) = (name, uid, state)
        ended.note(reason)
        self = ended
    }
}

extension EtcdRolloutStatus {
    /// Changes each entry.
    mutating func update(_ change: (inout WaveCluster) -> Void) {
        for wave in waves.indices {
            for index in waves[wave].clusters.indices { change(&waves[wave].clusters[index]) }
        }
    }
}

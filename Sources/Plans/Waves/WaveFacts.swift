package import Model

/// What a pass over an `EtcdRollout` knows.
package struct WaveFacts: Sendable {
    /// The clusters in the rollout's namespaces, by `NAMESPACE/NAME`.
    package var subjects: [String: WaveSubject] = [:]
    /// The answers to dry runs of writes, by cluster; the step asks for those that it needs.
    package var trials: [String: AuthoredWrite.Answer] = [:]
    /// The clusters that an older rollout is working on, with its name.
    package var taken: [String: String] = [:]
    /// When the reading ended; all rounds of a pass use this time, so that slow dry runs cause no further ones.
    package var time: Timestamp?

    /// Creates facts without clusters.
    package init() {}

    /// Notes the clusters of the present waves of older rollouts.
    ///
    /// Only the younger of two rollouts waits, so they cannot wait for each other. A standing rollout never waits,
    /// because the change that another one has written needs its turn.
    package mutating func yield(_ own: EtcdRollout, to others: [EtcdRollout]) {
        guard !own.spec.isStanding else { return }
        for other in others
        where !other.status.phase.isFinal && other.metadata.deletionTimestamp == nil && other.isOlder(than: own) {
            // A user of one namespace must not learn the names of records in another one.
            let name = other.metadata.namespace == own.metadata.namespace ? other.metadata.name : ""
            let wave = other.status.waves.first { $0.name == other.status.wave }
            for entry in wave?.clusters ?? [] where [.changing, .changed, .reverting].contains(entry.state) {
                taken[entry.name] = name
            }
        }
    }

    /// The cluster of an entry; nil if it was deleted, also if another one has its name now.
    func subject(of entry: WaveCluster) -> WaveSubject? {
        guard let subject = subjects[entry.name], subject.cluster.metadata.uid.hasPrefix(entry.uid),
            subject.cluster.metadata.deletionTimestamp == nil
        else { return nil }
        return subject
    }
}

/// A cluster with the evidence about it.
package struct WaveSubject: Sendable {
    /// The last run of one inspection.
    package struct Run: Sendable {
        /// The name of the EtcdInspection; empty if it has no record yet.
        let name: String
        let type: InspectionType
        /// When it ran; nil if it never did, or too long ago.
        let time: Timestamp?
        let verdict: Verdict
        /// Whether another run is requested already.
        let isRequested: Bool

        package init(name: String, type: InspectionType, time: Timestamp?, verdict: Verdict, isRequested: Bool) {
            (self.name, self.type, self.time) = (name, type, time)
            (self.verdict, self.isRequested) = (verdict, isRequested)
        }
    }

    package var cluster: EtcdCluster
    /// Whether its members were not observed recently.
    package var isStale: Bool = false
    package var findings: [Finding] = []
    /// Its inspections that are not suspended.
    package var runs: [Run] = []
    /// The times of its last reads.
    package var reads: RecentReads = RecentReads()
    /// What its clients did lately.
    package var clients: ClientHistory = ClientHistory()
    /// Its scheduled backups.
    package var backups: [EtcdBackup] = []

    /// Creates a cluster without evidence.
    package init(_ cluster: EtcdCluster) { self.cluster = cluster }
}

/// What the executor does for an `EtcdRollout`.
package enum WaveEffect: Sendable, Equatable {
    /// Makes these writes as dry runs; answers with their trials.
    case tryOut([AuthoredWrite])
    /// Keeps the reads among the facts for later passes.
    case rememberReads
    /// Changes the spec of a cluster as the author; it changes nothing if the spec has changed since.
    case write(AuthoredWrite)
    /// Requests a run of an inspection.
    case inspect(String, namespace: String)
    /// Creates the record of a backup, unless it exists.
    case backUp(EtcdBackup)
}

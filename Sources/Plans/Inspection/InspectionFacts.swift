package import Inspectors
package import Model

/// The jobs that have ended for an inspection, in the order of their kinds.
typealias EndedReadings = [(kind: DataReading.Kind, result: Result<DataReading, any Error>)]

/// What has happened to the members of a cluster, as far as it sets the pace of inspections.
package struct MemberNews: Sendable {
    /// Since when the last comparison is in doubt, as after a restart of a member; nil if it is not.
    package let doubt: Timestamp?
    /// Whether something changed since the last health observation started.
    let isStale: Bool
    /// When a member was last found to serve that did not serve before.
    package let lastReturn: Timestamp?
    /// When the members were last found to run other versions of etcd than before.
    let versionChange: Timestamp?
    /// What the newest probe has seen; nil before the first one.
    package var subject: InspectionSubject?

    package init(
        doubt: Timestamp?, isStale: Bool = false, lastReturn: Timestamp? = nil, versionChange: Timestamp? = nil
    ) {
        (self.doubt, self.isStale, self.lastReturn, self.versionChange) = (doubt, isStale, lastReturn, versionChange)
    }
}

/// What an inspection has found out about its cluster.
package indirect enum InspectionFacts: Sendable {
    case health(HealthObservation)
    /// A comparison, and why the differing keys could not be read last time.
    case comparison(ConsistencyObservation, DataReading.Failure?)
    /// The evidence of a checkup without its readings, what it remembers, and why readings last failed.
    case checkup(CheckupEvidence, CheckupMemory, [DataReading.Kind: DataReading.Failure])
    /// The cluster has no record.
    case noCluster
    /// Why the record and the Secrets of the cluster do not lead to its members.
    case inaccessible(String)
    case noMembers
    /// The health observation in which no member answers; requests to each of them would only take time.
    case silent(HealthObservation)
    /// The observation is running; its end wakes the inspection.
    case running
    /// The observation belongs to a deleted cluster, or the record of a new one is not complete yet.
    case discarded
}

package struct InspectionRun: Sendable {
    let facts: InspectionFacts
    /// The record of the cluster, which remedies name; without it they are less specific.
    let cluster: EtcdCluster?
    let began: Timestamp
    let news: MemberNews
    /// What the last probe before the run has seen.
    package var subject: InspectionSubject?

    package init(_ facts: InspectionFacts, of cluster: EtcdCluster?, began: Timestamp, news: MemberNews) {
        (self.facts, self.cluster, self.began, self.news) = (facts, cluster, began, news)
        subject = news.subject
    }
}

package enum InspectionEffect: Sendable {
    /// Removes the result of a reading from its board, so that the reading can start again.
    case collect(DataReading.Kind)
    /// Takes the newest observation that the inspection has not judged; answers with the news, and the run if any.
    case takeObservation
    /// Observes the cluster, or joins a running observation; answers with the run.
    case observe
    /// Notes the end of a reading, with its failure if it has one.
    case noteReading(DataReading.Kind, EvidenceFailure?)
    /// Starts the reading that a user has asked for.
    case read(DataReading.Kind)
    /// Starts a reading that is due, unless those of other clusters wait; the backups mark the ages of revisions.
    case readIfFree(DataReading.Kind, [EtcdBackup]?)
    /// Compares members key by key.
    case compareKeys([MemberVerdict.Pair], EtcdCluster)
    /// Discards what the backups show: the last one may be from a wrong member, and must not judge the next one.
    case forgetBackupEvidence
    /// Wakes the cluster's consistency inspections, so that all show a new verdict at once, whatever their intervals.
    case wakeComparisons
    /// Keeps what a checkup remembers for its next round.
    case remember(CheckupMemory)
    /// Keeps profiles of the members in which the findings name a leak.
    case profileLeaks
}

package import Model

/// What is left of a cluster without quorum.
package struct RecoveryEvidence: Equatable, Sendable {
    /// A member whose data can be used.
    package struct Survivor: Equatable, Sendable {
        package var name: String
        package var data: SurvivingData
        /// When its database was last written.
        package var time: Timestamp?
        /// When the data was moved to quarantine; nil if it is in the member's home.
        package var quarantineTime: Timestamp?

        package init(name: String, data: SurvivingData, time: Timestamp? = nil, quarantineTime: Timestamp? = nil) {
            (self.name, self.data, self.time, self.quarantineTime) = (name, data, time, quarantineTime)
        }
    }

    /// A member without usable data.
    package struct Loss: Equatable, Sendable {
        package var name: String
        package var reason: String

        package init(name: String, reason: String) { (self.name, self.reason) = (name, reason) }
    }

    /// The newest good backup, with the change log after it.
    package struct StoredBackup: Equatable, Sendable {
        package var name: String
        package var revision: Int64
        package var keys: Int64?
        package var hashKV: Int64?
        /// The last revision in the change log; nil if none continues the backup.
        package var logged: Int64?
        package var time: Timestamp?
        /// When the change log was last known to be complete.
        package var loggedTime: Timestamp?
        /// Whether it is from before the last recovery, so that its revisions cannot be compared.
        package var isFormer: Bool = false

        package init(name: String, revision: Int64, keys: Int64?, hashKV: Int64?, logged: Int64?) {
            (self.name, self.revision, self.keys, self.hashKV, self.logged) = (name, revision, keys, hashKV, logged)
        }

        /// The newest revision that can be restored.
        var reach: Int64 { max(revision, logged ?? revision) }
    }

    package var survivors: [Survivor] = []
    package var losses: [Loss] = []
    package var backup: StoredBackup?
    /// The homes on the machines that the record does not know.
    package var unrecorded: [Loss] = []
    /// The machines that could not be asked.
    package var silentMachines: [String] = []
    /// The number of voting members.
    package var voters: Int = 3
    /// The newest revision that the controller has seen in the cluster.
    package var seenRevision: Int64?
    /// When the cluster last had that revision.
    package var seenTime: Timestamp?
    /// How many keys of the best survivor were changed after a revision.
    package var changedKeys: [Int64: Int64] = [:]

    package init() {}

    /// The survivors, the one with the newest log first: the order in which raft would elect them.
    package var ranked: [Survivor] {
        survivors.sorted { ($1.data.term, $1.data.index, $0.name) < ($0.data.term, $0.data.index, $1.name) }
    }

    /// Takes the newest revision from the record of the cluster.
    package mutating func see(_ cluster: EtcdCluster) {
        // A recovery that failed has given up the cluster ID, but its history is still the last one.
        let history = cluster.status.clusterID.isEmpty ? cluster.status.history : cluster.history
        (seenRevision, seenTime) = (history?.highestRevision, history?.seenTime)
        guard let revision = cluster.status.revision, revision > seenRevision ?? 0 else { return }
        (seenRevision, seenTime) = (revision, cluster.status.observedTime)
    }

    /// The survivor with the most changes: the one that raft would elect, or a database that is ahead of it.
    package var fullest: Survivor? {
        let elected = ranked.first { !$0.data.isLogDamaged }
        return ranked.filter { $0 == elected || $0.data.isLogDamaged }.max { $0.data.revision < $1.data.revision }
    }

    /// The newest revision that is known to have existed.
    package var newestRevision: Int64 { sightings.map(\.revision).max() ?? 0 }

    /// The revisions that the cluster had, and when.
    private var sightings: [(revision: Int64, time: Timestamp?)] {
        var all = [(seenRevision ?? 0, seenTime), (fullest?.data.revision ?? 0, fullest?.time)]
        if let backup, !backup.isFormer {
            all.append((backup.reach, backup.reach > backup.revision ? backup.loggedTime : backup.time))
        }
        return all
    }

    /// Whether the survivors have every write that was acknowledged.
    ///
    /// Each such write is in the logs of a majority, so one of these logs is left if the lost ones are no majority.
    private var isComplete: Bool {
        let logs = survivors.count { !$0.data.isLogDamaged && $0.quarantineTime == nil }
        return voters - logs <= voters / 2 && fullest?.data.revision == newestRevision && unrecorded.isEmpty
            && silentMachines.isEmpty
    }

    /// The revisions at which `changedKeys` is needed.
    package var comparedRevisions: Set<Int64> {
        guard let best = fullest else { return [] }
        let all = survivors.map(\.data.revision) + (backup.map { [$0.reach] } ?? [])
        return Set(all.filter { $0 < best.data.revision })
    }

    /// The choices, the one with the least loss first, and then the members whose data cannot be used.
    package var choices: [RecoveryChoice] {
        let members = ranked.map(choice)
        let usable = members + (backup.map { [choice($0)] } ?? [])
        // The sort is stable, so equal choices stay in the order of raft, and members come before the backup.
        func distance(_ choice: RecoveryChoice) -> Int64 {
            choice.isBackup && backup?.isFormer ?? false ? .max : choice.lostRevisions ?? 0
        }
        let sorted = usable.enumerated().sorted {
            (distance($0.element), $0.offset) < (distance($1.element), $1.offset)
        }.map(\.element)
        return sorted
            + (losses + unrecorded).sorted { $0.name < $1.name }.map { loss in
                var choice = RecoveryChoice()
                (choice.name, choice.message) = (loss.name, loss.reason)
                return choice
            }
    }

    private func choice(_ survivor: Survivor) -> RecoveryChoice {
        let data = survivor.data
        var choice = RecoveryChoice()
        choice.name = survivor.name
        choice.revision = data.revision
        (choice.raftTerm, choice.raftIndex) = (Int64(clamping: data.term), Int64(clamping: data.index))
        (choice.keys, choice.hashKV, choice.time) = (data.keys, data.hashKV, survivor.time)
        stateLoss(of: &choice, at: data.revision)
        let other = ranked.first {
            $0.data.revision == data.revision && $0.data.compactRevision == data.compactRevision
                && $0.data.hashKV != data.hashKV
        }
        let doubt = other.map { "its data differs from that of \($0.name) at the same revision" }
        let place = survivor.quarantineTime.map { "in quarantine since \($0.wholeSeconds)" }
        let damage = data.isLogDamaged ? "only its database is used, because its write-ahead log is damaged" : nil
        choice.message = [place, damage, doubt].compactMap(\.self).joined(separator: "; ")
        return choice
    }

    private func choice(_ backup: StoredBackup) -> RecoveryChoice {
        var choice = RecoveryChoice()
        (choice.name, choice.isBackup, choice.revision, choice.time) = (backup.name, true, backup.reach, backup.time)
        if backup.isFormer {
            (choice.loss, choice.seenRevision) = (.unknown, newestRevision)
            choice.message = "it is from before the last recovery of the cluster; later changes are not in it"
            (choice.keys, choice.hashKV) = (backup.keys, backup.hashKV)
            return choice
        }
        stateLoss(of: &choice, at: backup.reach)
        if backup.reach > backup.revision {
            choice.message =
                "the backup has revision \(backup.revision), and its change log continues to \(backup.reach)"
        } else {
            (choice.keys, choice.hashKV) = (backup.keys, backup.hashKV)
        }
        return choice
    }

    /// States the loss of data that ends at a revision; a figure is nil if no data shows it.
    private func stateLoss(of choice: inout RecoveryChoice, at revision: Int64) {
        let newest = newestRevision
        choice.seenRevision = newest
        choice.seenTime = sightings.filter { $0.revision == newest }.compactMap(\.time).max()?.wholeSeconds
        guard revision < newest else {
            choice.loss = isComplete ? .exact : .unknown
            if isComplete { (choice.lostRevisions, choice.lostKeys) = (0, 0) }
            return
        }
        choice.loss = isComplete ? .exact : .atLeast
        choice.lostRevisions = newest - revision
        choice.lostKeys = fullest?.data.revision == newest ? changedKeys[revision] : nil
    }
}

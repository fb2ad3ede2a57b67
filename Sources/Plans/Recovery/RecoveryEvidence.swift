import Inspectors
package import Model

/// What is left of a cluster without quorum.
///
/// `DataChoice` orders the choices. The loss of one is exact only if the logs that are left overlap every majority.
package struct RecoveryEvidence: Equatable, Sendable {
    /// A member whose data can be used.
    package struct Survivor: Equatable, Sendable {
        package var name: String
        package var data: SurvivingData
        /// When its database was last written.
        var time: Timestamp?
        /// When the data was moved to quarantine; nil if it is in the member's home.
        var quarantineTime: Timestamp?
    }

    /// A member without usable data.
    package struct Loss: Equatable, Sendable {
        var name: String
        var reason: String
    }

    /// What the examination of a member's data has shown.
    package enum Finding: Sendable {
        case survivor(Survivor)
        case loss(Loss)

        /// The data of a member could be read.
        package static func data(_ data: SurvivingData, of remains: MemberRemains) -> Finding {
            .survivor(
                Survivor(
                    name: remains.name, data: data, time: remains.lastWrite, quarantineTime: remains.quarantineTime))
        }

        /// A member has no data that can be used; without a reason, none was found.
        package static func loss(of remains: MemberRemains, _ reason: String? = nil) -> Finding {
            let silence = remains.silentHost.map { "its machine \($0) does not answer" }
            return .loss(Loss(name: remains.name, reason: reason ?? silence ?? "its data is missing"))
        }
    }

    /// The newest good backup, with the change log after it.
    struct StoredBackup: Equatable, Sendable {
        var name: String
        var revision: Int64
        var keys: Int64?
        var hashKV: Int64?
        /// The last revision in the change log; nil if none continues the backup.
        var logged: Int64?
        var time: Timestamp?
        /// When the change log was last known to be complete.
        var loggedTime: Timestamp?
        /// Whether it is from before the last recovery, so that its revisions cannot be compared.
        var isFormer: Bool = false
        /// Its incarnation if it has no record; otherwise nil.
        var incarnation: String?

        /// The newest revision that can be restored.
        var reach: Int64 { max(revision, logged ?? revision) }
    }

    var survivors: [Survivor] = []
    var losses: [Loss] = []
    var backup: StoredBackup?
    /// The homes on the hosts that the record does not know.
    var unrecorded: [Loss] = []
    /// The hosts that could not be asked.
    var silentHosts: [String] = []
    /// Why the storage of the backups could not be read; nil if it could, or was not asked.
    package var storageProblem: String?
    /// The names of the members that a majority had outvoted; their revisions belong to another history.
    var outvoted: [String] = []
    var voters: Int = 3
    /// The members of `spec.learners`; no write waits for their logs.
    var learners: [MemberStatus] = []
    /// The newest revision that the controller has seen in the cluster.
    var seenRevision: Int64?
    /// When the cluster last had that revision.
    var seenTime: Timestamp?
    /// How many keys of the best survivor were changed after a revision.
    package var changedKeys: [Int64: Int64] = [:]
    /// The answers to `questions`; one is missing if a compaction hides it, or if a copy could not be read.
    package var isShared: [SharedWritesQuestion: Bool] = [:]
    /// Whether the members are known to have left the history of the backups.
    var wentBack: Bool = false

    /// The survivors that are not outvoted, the one with the newest log first: the order in which raft would elect them.
    var ranked: [Survivor] {
        survivors.filter { !outvoted.contains($0.name) }.sorted {
            ($1.data.term, $1.data.index, $0.name) < ($0.data.term, $0.data.index, $1.name)
        }
    }

    private var copies: RecoveryCopies {
        let all: [RecoveryCopies.Copy] = ranked.map { .member($0) } + (backup.map { [.backup($0)] } ?? [])
        return RecoveryCopies(all: all, isShared: isShared, wentBack: wentBack)
    }

    /// The comparisons that show whether the copies are of one history.
    package var questions: [SharedWritesQuestion] { copies.questions }

    /// The survivor with the least loss.
    package var fullest: Survivor? {
        for case .member(let survivor) in copies.ordered { return survivor }
        return nil
    }

    /// The highest revision that clients may have seen; nil if none is known.
    var newestRevision: Int64? { sightings.map(\.revision).max() }

    /// The revisions that the cluster had, and when.
    private var sightings: [(revision: Int64, time: Timestamp?)] {
        var all: [(revision: Int64, time: Timestamp?)] = ranked.map { ($0.data.revision, $0.time) }
        if let seenRevision { all.append((seenRevision, seenTime)) }
        if let backup, !backup.isFormer {
            all.append((backup.reach, backup.reach > backup.revision ? backup.loggedTime : backup.time))
        }
        return all
    }

    /// Whether the survivors have every write that was acknowledged.
    ///
    /// Each such write is in the logs of a majority, so one of these logs is left if the lost ones are no majority.
    private var isComplete: Bool {
        let logs = ranked.count { !$0.data.isLogDamaged && $0.quarantineTime == nil && learner($0.name) == nil }
        guard let fullest, copies.losers(keeping: .member(fullest)).isEmpty else { return false }
        return voters - logs <= voters / 2 && fullest.data.revision == newestRevision && unrecorded.isEmpty
            && silentHosts.isEmpty
    }

    private func learner(_ name: String) -> MemberStatus? { learners.first { $0.name == name } }

    /// The revisions at which `changedKeys` is needed.
    package var comparedRevisions: Set<Int64> {
        guard let best = fullest else { return [] }
        let all = survivors.map(\.data.revision) + (backup.map { [$0.reach] } ?? [])
        return Set(all.filter { $0 < best.data.revision })
    }

    /// The choices, the one with the least loss first, and then the members and the storage that cannot be used.
    var choices: [RecoveryChoice] {
        let sorted: [RecoveryChoice] = copies.ordered.map { choice($0, among: copies) }
        let wrong: [RecoveryChoice] = survivors.filter { outvoted.contains($0.name) }.map { survivor in
            var choice: RecoveryChoice = choice(survivor)
            choice.lacksWritesOf = copies.all.map(\.name)
            choice.noteOtherHistory("its data differed from that of the majority")
            return choice
        }
        let lost: [RecoveryChoice] = (losses + unrecorded).sorted { $0.name < $1.name }.map { loss in
            var choice = RecoveryChoice()
            (choice.name, choice.message) = (loss.name, loss.reason)
            return choice
        }
        return sorted + wrong + lost + unreadStorage
    }

    private var unreadStorage: [RecoveryChoice] {
        guard let storageProblem else { return [] }
        var choice: RecoveryChoice = RecoveryChoice()
        choice.name = "storage"
        choice.isBackup = true
        choice.message = "the backup storage could not be read, and may have newer data: \(storageProblem)"
        return [choice]
    }

    private func choice(_ copy: RecoveryCopies.Copy, among copies: RecoveryCopies) -> RecoveryChoice {
        var result: RecoveryChoice =
            switch copy {
            case .member(let survivor): choice(survivor)
            case .backup(let backup): choice(backup)
            }
        result.lacksWritesOf = copies.losers(keeping: copy).map(\.name)
        let rivals: [String] = copies.rivals(of: copy).map(\.name)
        if !rivals.isEmpty { result.noteOtherHistory("its history differs from that of \(rivals.listed)") }
        return result
    }

    private func choice(_ survivor: Survivor) -> RecoveryChoice {
        let data = survivor.data
        var choice = RecoveryChoice()
        choice.name = survivor.name
        choice.revision = data.revision
        (choice.raftTerm, choice.raftIndex) = (Int64(clamping: data.term), Int64(clamping: data.index))
        (choice.keys, choice.hashKV, choice.time) = (data.keys, data.hashKV, survivor.time)
        stateLoss(of: &choice, at: data.revision)
        let place = survivor.quarantineTime.map { "in quarantine since \($0.wholeSeconds)" }
        let damage = data.isLogDamaged ? "its write-ahead log is damaged, so its last writes may be missing" : nil
        var notes = [place, damage]
        if let learner = learner(survivor.name) {
            let copy = learner.lag?.syncedTime.map { " that had every write up to \($0)" } ?? ""
            choice.isLearner = true
            notes.insert("a learner\(copy)", at: 0)
        }
        choice.message = notes.compactMap(\.self).joined(separator: "; ")
        return choice
    }

    private func choice(_ backup: StoredBackup) -> RecoveryChoice {
        var choice = RecoveryChoice()
        (choice.name, choice.isBackup, choice.revision, choice.time) = (backup.name, true, backup.reach, backup.time)
        choice.incarnation = backup.incarnation
        if backup.isFormer {
            (choice.loss, choice.seenRevision) = (.unknown, newestRevision)
            choice.message = "it is from before the last recovery of the cluster; later changes are not in it"
            if backup.reach == backup.revision { (choice.keys, choice.hashKV) = (backup.keys, backup.hashKV) }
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
        let newest: Int64 = newestRevision ?? revision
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

extension RecoveryChoice {
    /// Withdraws the figures of the loss, because revisions count it only within one history.
    fileprivate mutating func noteOtherHistory(_ clause: String) {
        loss = .unknown
        lostRevisions = nil
        lostKeys = nil
        message = message.isEmpty ? clause : "\(clause); \(message)"
    }
}

extension RecoveryEvidence {
    /// Collects the findings about all voting members and learners.
    ///
    /// `found` has the homes with the name of the cluster; it is not needed after its members were given up.
    package init(of cluster: EtcdCluster, _ findings: [Finding], found: [FoundHome], silentHosts: [String]) {
        outvoted = cluster.status.outvotedMembers.map(\.name)
        for finding in findings {
            switch finding {
            case .survivor(let survivor): survivors.append(survivor)
            case .loss(let loss): losses.append(loss)
            }
        }
        (learners, self.silentHosts) = (cluster.status.learners, silentHosts)
        voters = (survivors.map(\.name) + losses.map(\.name)).count { !cluster.status.hasLearner(named: $0) }
        unrecorded = UnrecordedMembers(of: cluster, among: cluster.isRecoveryBegun ? [] : found).all.map { member in
            Loss(
                name: "\(member.host)/\(member.name)",
                reason: "the record does not know this member; its data was not compared: \(member.path)")
        }
        // A recovery that failed has given up the cluster ID, but its history is still the last one.
        let history = cluster.status.clusterID.isEmpty ? cluster.status.history : cluster.history
        (seenRevision, seenTime) = (history?.highestRevision, history?.seenTime)
        wentBack = history?.wentBack ?? false
        guard let revision = cluster.status.revision, seenRevision.map({ revision > $0 }) ?? true else { return }
        (seenRevision, seenTime) = (revision, cluster.status.observedTime)
    }

    /// Adds the newest good backup of the cluster, of its current incarnation if there is one.
    ///
    /// `served` has the incarnations under which the cluster has served, the last one first. Backups of a deleted cluster
    /// that had the same name are not considered.
    package mutating func add(_ backups: [EtcdBackup], of cluster: EtcdCluster, served: [String], at now: Timestamp) {
        var served = served
        // A backup that the first storage has lost is restored from its copy.
        let copied: [String] = cluster.backupCopies.map(\.lastBackup)
        var backups = backups
        for index in backups.indices where copied.contains(backups[index].storedName) {
            backups[index].status.phase = .succeeded
        }
        // If no home of the members that were given up has reached quarantine, only their backups name the incarnation.
        let own = backups.filter { cluster.isRecoveryBegun && $0.status.clusterID == cluster.status.history?.clusterID }
            .map(\.status.incarnation).filter { !$0.isEmpty && !$0.hasSuffix(EtcdCluster.unacceptedSuffix) }
        if let last = own.min(), !served.contains(where: last.hasPrefix) { served.insert(last, at: 0) }
        // The history that was accepted last may have no backup yet.
        let isCurrent = served.first == cluster.status.incarnation && cluster.history != nil
        let incarnations =
            (isCurrent ? [cluster.acceptedIncarnation] : [])
            + served.flatMap { ClusterIdentity.histories(of: $0, among: backups) }
        let good = incarnations.lazy.compactMap { incarnation in
            let all = BackupSchedulePlan(backups, incarnation: incarnation, at: now).good
            // An archived or unreadable backup, and one from before a downgrade, have a good record.
            return all.first { backup in
                let map = cluster.restoreMap(of: backup.status.storage, incarnation: incarnation)
                guard let fault = map?.fault(of: backup.storedName) else { return true }
                // The recovery waits for a missing version, which loses no data.
                return fault.missingVersion != nil || fault.cause != .newerVersion && copied.contains(backup.storedName)
            } ?? all.first
        }.first
        guard let good, let revision = good.status.revision else { return }
        backup = StoredBackup(
            name: good.metadata.name, revision: revision, keys: good.status.keys, hashKV: good.status.hashKV,
            logged: cluster.loggedRevision(behind: good), time: good.status.completionTime,
            loggedTime: cluster.status.backup?.log?.time, isFormer: good.status.incarnation != incarnations.first)
    }

    /// The name of the backup among the choices.
    package var backupName: String? { backup?.name }

    /// Notes up to which revision the storage has the change log of that backup.
    ///
    /// The status of the cluster can be older, and knows only the log of the present incarnation.
    package mutating func noteLog(reaching revision: Int64) {
        guard let own = backup?.revision else { return }
        backup?.logged = revision > own ? revision : nil
    }

    /// The incarnation whose latest state in the storage is to be read; nil if a member and a backup are known.
    ///
    /// A restored controller has no records of the backups that were made after its own, and under a missing mount all
    /// backups count as lost. `served` has the incarnations under which the cluster has served, the last one first.
    package func searchedIncarnation(of cluster: EtcdCluster, among backups: [EtcdBackup], served: [String]) -> String?
    {
        guard ranked.isEmpty || backup == nil, cluster.spec.backup != nil else { return nil }
        guard cluster.isRecoveryBegun else { return cluster.acceptedIncarnation }
        // The incarnation of a recovery that has failed has no backups.
        if let restored = cluster.status.restore?.cluster?.incarnation { return restored }
        if let recorded = backups.first(where: { $0.metadata.name == backupName }) {
            return recorded.status.incarnation
        }
        // From an incarnation without backups, the search continues to the last one since the record was created.
        return served.first ?? cluster.status.incarnation
    }

    /// Takes a backup without a record, unless the one with a record reaches further.
    ///
    /// Beside a member's data, only one of the `searched` incarnation counts: other revisions cannot be compared.
    package mutating func add(
        unrecorded name: String, of incarnation: String, searched: String, _ figures: DataFigures,
        reaching reach: Int64, finished: Timestamp
    ) {
        guard ranked.isEmpty || incarnation == searched else { return }
        if let backup, !backup.isFormer, backup.reach > reach { return }
        backup = StoredBackup(
            name: name, revision: figures.revision, keys: figures.keys, hashKV: figures.hashKV, logged: reach,
            time: finished, incarnation: incarnation)
    }

    /// The result of the survey of these members.
    package func result(for remains: [MemberRemains]) -> RestoreResult {
        RestoreResult(choices: choices, damagedMembers: remains.filter { $0.isInPlace && !$0.canReturn }.map(\.name))
    }
}

import Inspectors
package import Model

/// Creates a cluster in memory again after most of its members have lost their data.
///
/// It requests what a user of `lodestone recover` would: a survey, and then the choice with the least loss. The recovery
/// checks itself that no quorum can return, and raises the revision. Fewer lost members are replaced by `RepairPlan`.
struct MemoryReturn {
    enum Move: Equatable {
        case wait
        case survey
        case approve(RecoveryChoice)
        /// Nothing is left, and the spec does not accept an empty cluster.
        case askForConsent
        /// Nothing was found, but the storage may have a backup; the text says why it cannot be read.
        case awaitStorage(String)
        /// The data that is left has two histories, between which only a person chooses (`DataChoice`).
        case askForChoice([String])
    }

    /// How long a request of a person, or one that has failed, is left alone.
    private static let pause: Duration = .seconds(30)
    /// How long the result of a survey is used.
    private static let surveyLife: Duration = .seconds(120)

    private let cluster: EtcdCluster
    /// The voting members whose data cannot be used.
    private let lost: [String]
    /// Whether a host with a member may still return, with newer data than all others have.
    private let expectsHost: Bool
    private let now: Timestamp

    /// Nil unless the loss of memory has cost a cluster its quorum, and it may be repaired without a request.
    init?(of cluster: EtcdCluster, _ processes: [String: ProcessView], _ placement: Placement, at now: Timestamp) {
        guard cluster.status.members.contains(where: { $0.settings?.medium == .memory }),
            cluster.spec.repair == .automatic, !cluster.spec.hibernated, !cluster.status.clusterID.isEmpty,
            !cluster.status.isFollowing
        else { return nil }
        let voters = cluster.plannedMembers.filter { !$0.isJoining }
        let lost = voters.filter { processes[$0.name]?.trouble?.isLossOfData ?? false || placement.host(of: $0) == nil }
        guard (voters.count - lost.count) * 2 <= voters.count,
            lost.contains(where: { $0.settings?.medium == .memory && processes[$0.name]?.trouble == .dataLost })
        else { return nil }
        let patience = (cluster.spec.placement ?? ClusterPlacement()).replaceAfter
        expectsHost = (voters + cluster.status.learners).contains {
            placement.host(of: $0)?.silentSince.map { now - $0 < patience } ?? false
        }
        (self.cluster, self.lost, self.now) = (cluster, lost.map(\.name), now)
    }

    /// The members whose data is in quarantine or damaged; only a person can know whether it is right.
    private var doubtful: [String] { lost + cluster.plannedMembers.filter(\.isJoining).map(\.name) }

    var move: Move {
        guard !expectsHost, cluster.metadata.annotations[EtcdCluster.operationKey] == nil else { return .wait }
        guard let last = cluster.status.operation, [.survey, .recover].contains(last.type),
            let end = last.completionTime
        else { return .survey }
        guard last.type == .survey, last.state == .succeeded, last.automatic == true,
            let recovery = cluster.status.recovery, recovery.phase == .waiting
        else {
            let isOver = last.type == .recover && last.state == .succeeded
            return isOver || now - end >= Self.pause ? .survey : .wait
        }
        if best(among: recovery.choices) == nil, let storage = recovery.choices.first(where: \.isUnreadStorage) {
            return now - end >= Self.pause ? .survey : .awaitStorage(storage.message)
        }
        guard let choice = choice(among: recovery.choices) else { return .askForConsent }
        let rivals: [String] = choice.lacksWritesOf.filter { !doubtful.contains($0) }
        guard rivals.isEmpty else { return .askForChoice([choice.name] + rivals) }
        return now - end > Self.surveyLife ? .survey : .approve(choice)
    }

    func carryOut(_ step: inout Step<EtcdCluster, some Sendable>, besides migrations: [EtcdMigration]) {
        // The new cluster would not be frozen, and the destination may have newer data or serve already.
        if let migration = migrations.first(where: { $0.spec.sourceRef.name == cluster.metadata.name }) {
            let recover = cluster.metadata.command("recover \(cluster.metadata.name)")
            let message =
                "the members lost their data in memory, and the cluster is the source of EtcdMigration "
                + "\(migration.metadata.name), so it stays down. Use the destination, delete the migration, or run \(recover)"
            guard !cluster.status.lastErrors.contains(where: { $0.description == message }) else { return }
            return step.error("MigrationSourceLost", message, at: now)
        }
        var request = ClusterOperation()
        switch move {
        case .wait: return
        case .askForConsent:
            let metadata = cluster.metadata
            let message =
                "the members lost their data in memory, and no backup exists. To start without data, set "
                + "spec.storage.acceptDataLoss: true: \(metadata.command("edit ec \(metadata.name)"))"
            guard cluster.status.recovery?.message != message else { return }
            step.record.status.recovery?.message = message
            return step.error("NothingToRestore", message, at: now)
        case .awaitStorage(let problem):
            let message: String = "the members lost their data in memory, and the cluster stays down: \(problem)"
            guard cluster.status.recovery?.message != message else { return }
            step.record.status.recovery?.message = message
            return step.error("StorageUnread", message, at: now)
        case .askForChoice(let names):
            let recover: ShellCommand = cluster.metadata.command("recover \(cluster.metadata.name) --dry-run")
            let message: String =
                "the members lost their data in memory, and \(names.listed) have different histories. To choose, run \(recover)"
            guard cluster.status.recovery?.message != message else { return }
            step.record.status.recovery?.message = message
            return step.error("HistoriesDiffer", message, at: now)
        case .survey: request.type = .survey
        case .approve(let choice):
            (request.type, request.members) = (.recover, [choice.name])
            step.record.status.recovery?.choices.removeAll { $0.name == choice.name }
            step.record.status.recovery?.choices.insert(choice, at: 0)
            step.error("MemoryDataLost", statement(of: choice), at: now)
        }
        request.id = "memory-\(request.type.rawValue.lowercased())-\(now.secondsSinceEpoch)"
        step.record.metadata.annotations[EtcdCluster.operationKey] = request.request
        let begun = RecoveryStep.takeRequest(step.record, now: now)
        step.record = begun.record
        if begun.record.status.operation?.id == request.id { step.record.status.operation?.automatic = true }
        step.events += begun.events
        step.next = .again(after: .zero, because: "the recovery is stored before it begins")
    }

    private func best(among choices: [RecoveryChoice]) -> RecoveryChoice? {
        choices.first { $0.revision != nil && ($0.isBackup || !doubtful.contains($0.name)) }
    }

    /// The data with the least loss; nil if there is none, and the cluster must not start empty.
    private func choice(among choices: [RecoveryChoice]) -> RecoveryChoice? {
        let best: RecoveryChoice? = self.best(among: choices)
        guard best != nil || cluster.spec.storage.acceptDataLoss == true else { return nil }
        // The machines may have restarted again before the controller saw the revision of the last recovery.
        let seen = [cluster.status.revision, cluster.history?.highestRevision, cluster.status.restore?.revision]
        let newest = (seen + choices.map(\.seenRevision)).compactMap(\.self).max() ?? 1
        var choice = best ?? RecoveryChoice()
        if best == nil {
            (choice.name, choice.revision, choice.keys) = (RecoveryChoice.emptyName, 1, 0)
            (choice.loss, choice.seenTime) = (.unknown, cluster.history?.seenTime)
            choice.message = "no data: all keys and leases are lost"
        }
        choice.seenRevision = newest
        return choice
    }

    private func statement(of choice: RecoveryChoice) -> String {
        let start = "the data of \(lost.joined(separator: ", ")) was lost from memory; the cluster starts again"
        let end = "The revision is raised, so that clients read again"
        let open = cluster.spec.auth == nil ? "" : ". Clients need no password until the users are applied again"
        guard !choice.isEmpty else {
            return "\(start) without data. All keys and leases are lost; the last revision seen was "
                + "\(choice.seenRevision ?? 1). \(end)\(open)"
        }
        // Of two voting members, as during a repair, each has every write.
        guard choice.revisionBump(wish: nil) != nil else {
            return "\(start) from the data of \(choice.name). No acknowledged write is lost"
        }
        let known = choice.lostRevisions.flatMap { $0 > 0 ? ", at least \($0.counted("revision"))" : nil } ?? ""
        let log = choice.isBackup && cluster.spec.backup?.log != nil ? " and its change log" : ""
        return
            "\(start) from \(choice.isBackup ? "backup" : "the data of") \(choice.name)\(log). Any writes after revision "
            + "\(choice.revision ?? 0) are lost\(known). \(end)"
    }
}

extension RecoveryChoice {
    /// The name of the choice to start without data; the name of a member always ends with a number.
    fileprivate static let emptyName: String = "empty"

    /// Whether the cluster starts without data.
    package var isEmpty: Bool { !isBackup && name == Self.emptyName }
}

extension ClusterRecoveryStatus {
    /// Whether the approved choice is the start without data.
    package var startsEmpty: Bool { choices.contains { $0.name == approved && $0.isEmpty } }
}

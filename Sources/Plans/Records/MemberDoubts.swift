package import Model

/// Takes the verdict on the members into the cluster's status, where all work reads it.
///
/// Without a majority, work follows the first group, so that nothing joins the data of two groups.
enum MemberDoubts {
    /// How long a member stays listed after it has left or agrees again, so that all work and all storages can act on it.
    private static let afterEnd: Duration = .seconds(3600)

    /// Updates the list; returns the members that are new in it.
    static func update(_ cluster: inout EtcdCluster, by inspections: [EtcdInspection], _ health: HealthObservation)
        -> [DoubtedMember]
    {
        let evidence: [MemberEvidence] = inspections.first { $0.spec.type == .consistency }?.status.evidence ?? []
        let known: [DoubtedMember] = cluster.status.doubtedMembers
        let isSplit: Bool = evidence.contains { $0.group ?? 0 > 1 }
        // A member that is away can belong to any group.
        let differing: [MemberEvidence] = evidence.filter {
            !$0.id.isEmpty
                && (evidence.outvoted.contains($0)
                    || isSplit && $0.group != 1 && ($0.group != nil || $0.agreement != nil))
        }
        guard !known.isEmpty || !differing.isEmpty else { return [] }
        let samples: [StatusSample] = health.members.compactMap { $0.status.answer?.answer }
        let present: [DoubtedMember] = differing.map { member in
            var doubted: DoubtedMember = DoubtedMember()
            (doubted.name, doubted.id, doubted.isOutvoted) = (
                member.member, member.id, evidence.outvoted.contains(member)
            )
            doubted.followed = doubted.isOutvoted ? [] : evidence.filter { $0.group == 1 }.map(\.id)
            (doubted.agreedRevision, doubted.agreedTime) = (member.agreement?.revision, member.agreement?.time)
            doubted.foundRevision =
                known.first { $0.id == member.id && $0.endTime == nil }?.foundRevision
                ?? samples.map(\.revision).reduce(cluster.status.backup?.log?.revision ?? 0, max)
            return doubted
        }
        var all: [DoubtedMember] = present
        let now: Timestamp = health.takenAt.wholeSeconds
        for member in known.flatMap({ ending($0, by: evidence, at: now) })
        where !all.contains(where: { $0.id == member.id }) {
            let end: Timestamp = member.endTime ?? now
            let isChecked: Bool = (cluster.status.backup?.maps ?? []).allSatisfy { $0.checkedTime ?? end > end }
            if !isChecked || now - end <= afterEnd { all.append(member) }
        }
        cluster.status.doubtedMembers = all.sorted { $0.id < $1.id }
        return all.filter { new in !known.contains { $0.id == new.id && ($0.endTime == nil || new.endTime != nil) } }
    }

    /// What becomes of a listed member if it no longer differs, and of the members that work has followed instead.
    private static func ending(_ listed: DoubtedMember, by evidence: [MemberEvidence], at now: Timestamp)
        -> [DoubtedMember]
    {
        var member: DoubtedMember = listed
        member.endTime = listed.endTime ?? now
        guard !listed.followed.isEmpty, evidence.contains(where: { $0.id == listed.id && $0.verdict == .consistent })
        else { return [member] }
        let followed: [MemberEvidence] = evidence.filter { listed.followed.contains($0.id) }
        if followed.contains(where: { $0.verdict == .consistent }) { member.followed = [] }
        guard followed.allSatisfy({ $0.verdict == .diverged }) else { return [member] }
        // A majority has outvoted the followed group, or a user has removed it.
        member.followed = []
        let wrong: [DoubtedMember] = listed.followed.map { id in
            var other: DoubtedMember = member
            (other.id, other.name, other.isOutvoted, other.endTime) = (id, "member \(id)", true, now)
            other.foundRevision = max(member.foundRevision, evidence.compactMap(\.agreement?.revision).max() ?? 0)
            return other
        }
        member.isCleared = true
        return [member] + wrong
    }

    /// Forgets a highest revision that only the backup of a wrong member has shown; it would look like a loss later.
    static func correctHistory(_ cluster: inout EtcdCluster, by backup: EtcdBackup) {
        guard let history = cluster.history, !history.wentBack, history.highestRevision == backup.status.revision,
            let member = cluster.status.doubtedMembers.first(where: { $0.name == backup.status.member })
        else { return }
        cluster.status.history?.highestRevision = min(history.highestRevision, member.agreedRevision ?? 0)
    }
}

extension EtcdClusterStatus {
    /// Whether the change log can be believed that it had all changes at a time.
    ///
    /// A doubted member can have seemed idle while the others wrote, but not after the doubt has ended.
    package func trustsLog(at time: Timestamp?) -> Bool {
        doubtedMembers.allSatisfy { member in
            guard let time, let end = member.endTime else { return false }
            return time > end
        }
    }
}

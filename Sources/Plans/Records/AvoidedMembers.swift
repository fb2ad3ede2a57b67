package import Model

/// Takes the members that a verdict avoids into `status.doubtedMembers`, where all work and the gateways read them.
enum AvoidedMembers {
    /// How long a member stays listed after it has left or agrees again, so that all work and all storages can act on it.
    private static let afterEnd: Duration = .seconds(3600)

    /// Updates the list; returns the members that are new in it.
    static func update(_ cluster: inout EtcdCluster, by verdict: MemberVerdict, _ health: HealthObservation)
        -> [DoubtedMember]
    {
        let known: [DoubtedMember] = cluster.status.doubtedMembers
        guard !known.isEmpty || !verdict.avoided.isEmpty else { return [] }
        let samples: [StatusSample] = health.members.compactMap { $0.status.answer?.answer }
        var all: [DoubtedMember] = []
        for member in verdict.avoided where !member.id.isEmpty && !all.contains(where: { $0.id == member.id }) {
            var entry: DoubtedMember = DoubtedMember()
            (entry.name, entry.id) = (member.member, member.id)
            entry.isOutvoted = verdict.outvoted.contains { $0.id == member.id }
            entry.followed = entry.isOutvoted ? [] : verdict.disputed.filter { $0.group == 1 }.map(\.id)
            (entry.agreedRevision, entry.agreedTime) = (member.agreement?.revision, member.agreement?.time)
            entry.foundRevision =
                known.first { $0.id == member.id && $0.endTime == nil }?.foundRevision
                ?? samples.map(\.revision).reduce(cluster.status.backup?.log?.revision ?? 0, max)
            all.append(entry)
        }
        let now: Timestamp = health.takenAt.wholeSeconds
        for member in known.flatMap({ ending($0, by: verdict, at: now) })
        where !all.contains(where: { $0.id == member.id }) {
            let end: Timestamp = member.endTime ?? now
            let isChecked: Bool = (cluster.status.backup?.maps ?? []).allSatisfy { $0.checkedTime ?? end > end }
            if !isChecked || now - end <= afterEnd { all.append(member) }
        }
        cluster.status.doubtedMembers = all.sorted { $0.id < $1.id }
        return all.filter { new in !known.contains { $0.id == new.id && ($0.endTime == nil || new.endTime != nil) } }
    }

    /// What becomes of a listed member if it no longer differs, and of the members that work has followed instead.
    private static func ending(_ listed: DoubtedMember, by verdict: MemberVerdict, at now: Timestamp)
        -> [DoubtedMember]
    {
        var member: DoubtedMember = listed
        member.endTime = listed.endTime ?? now
        guard !listed.followed.isEmpty, verdict.agreeing.contains(where: { $0.id == listed.id })
        else { return [member] }
        func isFollowed(_ other: MemberEvidence) -> Bool { listed.followed.contains(other.id) }
        if verdict.agreeing.contains(where: isFollowed) { member.followed = [] }
        guard !(verdict.agreeing + verdict.unknown).contains(where: isFollowed) else { return [member] }
        // A majority has outvoted the followed group, or a user has removed it.
        member.followed = []
        let wrong: [DoubtedMember] = listed.followed.map { id in
            var other: DoubtedMember = member
            (other.id, other.name, other.isOutvoted, other.endTime) = (id, "member \(id)", true, now)
            other.foundRevision = max(
                member.foundRevision, verdict.agreeing.compactMap(\.agreement?.revision).max() ?? 0)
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
    /// An avoided member can have seemed idle while the others wrote, but only until it left or agreed again.
    package func trustsLog(at time: Timestamp?) -> Bool {
        doubtedMembers.allSatisfy { member in
            guard let time, let end = member.endTime else { return false }
            return time > end
        }
    }
}

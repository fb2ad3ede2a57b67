import Model

/// Takes the verdict on the members into the cluster's status, where all work reads it.
///
/// Without a majority, work follows the first group, so that nothing joins the data of two groups.
enum MemberDoubts {
    /// How long a member stays listed after it has left, so that all work and all storages can act on it.
    private static let afterLeaving: Duration = .seconds(3600)

    /// Updates the list; returns the members that are new in it.
    static func update(_ cluster: inout EtcdCluster, by inspections: [EtcdInspection], _ health: HealthObservation)
        -> [DoubtedMember]
    {
        let evidence: [MemberEvidence] = inspections.first { $0.spec.type == .consistency }?.status.evidence ?? []
        let known: [DoubtedMember] = cluster.status.doubtedMembers
        let differing: [MemberEvidence] = (evidence.outvoted + evidence.filter { $0.group ?? 0 > 1 }).filter {
            !$0.id.isEmpty
        }
        guard !known.isEmpty || !differing.isEmpty else { return [] }
        let samples: [StatusSample] = health.members.compactMap { $0.status.answer?.answer }
        let present: [DoubtedMember] = differing.map { member in
            var doubted: DoubtedMember = DoubtedMember()
            (doubted.name, doubted.id, doubted.isOutvoted) = (member.member, member.id, member.group == nil)
            (doubted.agreedRevision, doubted.agreedTime) = (member.agreement?.revision, member.agreement?.time)
            doubted.foundRevision =
                known.first { $0.id == member.id }?.foundRevision
                ?? samples.map(\.revision).reduce(cluster.status.backup?.log?.revision ?? 0, max)
            return doubted
        }
        let gone: [DoubtedMember] = known.filter { old in !evidence.contains { $0.id == old.id } }.compactMap { old in
            var member: DoubtedMember = old
            let left: Timestamp = min(old.leftTime ?? health.takenAt.wholeSeconds, health.takenAt.wholeSeconds)
            member.leftTime = left
            let isChecked: Bool = (cluster.status.backup?.maps ?? []).allSatisfy { $0.checkedTime ?? left > left }
            return isChecked && health.takenAt - left > afterLeaving ? nil : member
        }
        cluster.status.doubtedMembers = (present + gone).sorted { $0.id < $1.id }
        return present.filter { new in !known.contains { $0.id == new.id } }
    }

    /// Forgets a highest revision that only the backup of a wrong member has shown; it would look like a loss later.
    static func correctHistory(_ cluster: inout EtcdCluster, by backup: EtcdBackup) {
        guard let history = cluster.history, !history.wentBack, history.highestRevision == backup.status.revision,
            let member = cluster.status.doubtedMembers.first(where: { $0.name == backup.status.member })
        else { return }
        cluster.status.history?.highestRevision = min(history.highestRevision, member.agreedRevision ?? 0)
    }
}

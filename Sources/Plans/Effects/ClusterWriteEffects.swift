import Model

/// What a write of an `EtcdCluster` does: every field of the spec has one row.
struct ClusterWriteEffects {
    /// Adds the effects of the changes of some fields.
    typealias Rule = @Sendable (ClusterWriteEffects, inout EffectList) -> Void

    /// The rule for each field of the spec, in the order of the sentences; nil if a change does nothing to what runs.
    static let table: [(fields: [String], rule: Rule?)] = [
        (["paused", "hibernated"], { $0.rest(&$1) }),
        (["version"], { $0.version(&$1) }),
        (["size", "learners"], { $0.membership(&$1) }),
        (["placement"], { $0.placement(&$1) }),
        (["storage", "resources", "tuning", "args"], { $0.settings(&$1) }),
        (["tls"], { ProtectionWriteEffects.tls($0.new, $0.old, &$1) }),
        (["auth"], { ProtectionWriteEffects.users($0.new.spec.auth, $0.old.spec.auth, &$1) }),
        (["backup"], { ProtectionWriteEffects.backups($0.new.spec.backup, $0.old.spec.backup, &$1) }),
        (["deletionPolicy", "deletionProtection"], { $0.deletion(&$1) }),
        (["endpoints", "endpointMap", "metricsURLs"], { $0.addresses(&$1) }),
        (["inspections", "holdLimit", "repair", "rehearseUpgrades", "maintenance", "autopilot"], { $0.upkeep(&$1) }),
        (["acceptedFindings"], { $0.acceptances(&$1) }),
        // The first cannot change, the next two count only for a new cluster, and the last only permits a version.
        (["provider", "restore", "bootstrap", "downgradeFrom"], nil),
    ]

    /// The future record, with the stored status.
    private let new: EtcdCluster
    private let old: EtcdCluster
    private let facts: EffectFacts

    static func describe(_ new: EtcdCluster?, _ old: EtcdCluster?, _ facts: EffectFacts, _ list: inout EffectList) {
        switch (new, old) {
        case (let new?, let old?):
            guard new.spec != old.spec else { return }
            let change: ClusterWriteEffects = ClusterWriteEffects(new: new, old: old, facts: facts)
            for row in table { row.rule?(change, &list) }
            change.restarts(&list)
            change.undoneRollouts(&list)
        case (let new?, nil): creation(of: new, facts, &list)
        case (nil, let old?): removal(of: old, &list)
        case (nil, nil): break
        }
    }

    private static func creation(of cluster: EtcdCluster, _ facts: EffectFacts, _ list: inout EffectList) {
        let spec: EtcdClusterSpec = cluster.spec
        guard spec.provider == .local else {
            let work: String = spec.backup == nil ? "inspect" : "inspect and back up"
            return list.add(.starts, "to \(work) the cluster at \(EffectList.list(spec.endpoints))")
        }
        list.add(.creates, "\((spec.size ?? 3).counted("member")) with etcd \(spec.version ?? "")")
        if let migration = spec.restore?.migrationRef {
            list.add(.gets, "its data from EtcdMigration \(migration.name)", "spec.restore")
        } else if let restore = spec.restore {
            let backup: String? = restore.backupRef?.name ?? restore.backup
            list.add(.restores, backup.map { "the backup \($0.inert)" } ?? "a stored state", "spec.restore")
        } else if let migration = CopySource.migration(to: cluster, among: facts.migrations) {
            let otherwise: String = spec.bootstrap == .restoreOrEmpty ? ", or from the backups of its name, if any" : ""
            list.add(.gets, "its data from EtcdMigration \(migration.metadata.name)\(otherwise)")
        } else if spec.bootstrap == .restoreOrEmpty {
            list.add(.restores, "the latest state from the backups of its name, if there are any", "spec.bootstrap")
        }
    }

    private static func removal(of cluster: EtcdCluster, _ list: inout EffectList) {
        guard cluster.spec.provider == .local else {
            let work: String = cluster.spec.backup == nil ? "inspections" : "inspections and backups"
            return list.add(.stops, "the \(work) of the cluster; its members keep running", dangerous: true)
        }
        let fate: String = cluster.spec.deletionPolicy == .delete ? " and its data" : "; its data goes into quarantine"
        list.add(.deletes, "the cluster\(fate)", dangerous: true)
    }

    // MARK: Members

    /// Whether the controller continues with changes that have waited.
    private var resumes: Bool { (old.spec.paused || old.spec.hibernated) && !new.spec.paused && !new.spec.hibernated }

    /// When members follow the spec, if not at once; it begins with a space.
    private func time(isPaced: Bool = false) -> String {
        if old.isRetired { return " only if the retired cluster runs again" }
        if new.spec.paused { return " once the cluster is no longer paused" }
        if new.spec.hibernated { return " once the cluster wakes" }
        guard isPaced, let pacer = facts.rollouts.pacer(of: new) else { return "" }
        return " in the waves of \(name(of: pacer))"
    }

    /// The author of the write may have no right to read a rollout of another namespace.
    private func name(of rollout: EtcdRollout) -> String {
        rollout.metadata.namespace == new.metadata.namespace
            ? "EtcdRollout \(rollout.metadata.name)" : "an EtcdRollout of another namespace"
    }

    private func rest(_ list: inout EffectList) {
        if new.spec.paused, !old.spec.paused {
            list.add(.pauses, "all repairs, backups and changes", "spec.paused", dangerous: true)
        } else if old.spec.paused, !new.spec.paused {
            list.add(.resumes, "repairs, backups and changes", "spec.paused")
        }
        if new.spec.hibernated, !old.spec.hibernated {
            list.add(.stops, "all members, after a verified backup", "spec.hibernated", dangerous: true)
        } else if old.spec.hibernated, !new.spec.hibernated {
            list.add(.starts, "all members again", "spec.hibernated")
        }
    }

    private func version(_ list: inout EffectList) {
        guard new.spec.version != old.spec.version || resumes, let wanted = EtcdVersion(new.spec.version ?? ""),
            let highest = old.highestVersion
        else { return }
        let field: String = "spec.version"
        // Otherwise the sentence about the restarts has the time.
        let when: String = old.isRetired ? time() : ""
        let lowest: EtcdVersion = old.memberVersions.min() ?? highest
        if old.status.clusterID.isEmpty {
            list.compare(old.spec.version, new.spec.version, "the etcd of the new cluster to \(wanted)", field)
        } else if wanted < highest {
            list.add(.downgrades, "etcd from \(highest) to \(wanted)\(when)", field, dangerous: true)
        } else if lowest < wanted {
            list.add(.upgrades, "etcd from \(lowest) to \(wanted)\(when)", field)
        } else if new.spec.version != old.spec.version {
            list.add(.cancels, "the change to etcd \(old.spec.version ?? "")", field)
        }
    }

    private func membership(_ list: inout EffectList) {
        let rows: [(noun: String, field: String, old: Int, new: Int)] = [
            ("member", "spec.size", old.spec.size ?? 0, new.spec.size ?? 0),
            ("learner", "spec.learners", old.spec.learners?.count ?? 0, new.spec.learners?.count ?? 0),
        ]
        for row in rows where row.old != row.new {
            let count: String = abs(row.new - row.old).counted(row.noun)
            list.add(row.new > row.old ? .adds : .removes, count + time(), row.field, dangerous: row.new < row.old)
        }
        guard var learners = old.spec.learners, let wanted = new.spec.learners else { return }
        let (before, after): (Placement, Placement) = placements
        let moving: Int = old.status.learners.count {
            after.forLearners.mustLeave($0) && !before.forLearners.mustLeave($0)
        }
        if moving > 0 { list.add(.moves, "\(moving.counted("learner")) to other machines\(time())", "spec.learners") }
        learners.count = wanted.count
        if moving == 0 { list.compare(learners, wanted, "the settings of the learners", "spec.learners") }
    }

    private var placements: (old: Placement, new: Placement) {
        let machines: [HostView] = facts.machines()
        return (Placement(for: old, on: machines), Placement(for: new, on: machines))
    }

    private func placement(_ list: inout EffectList) {
        guard new.spec.placement != old.spec.placement else { return }
        let (before, after): (Placement, Placement) = placements
        let members: [MemberStatus] = old.plannedMembers
        let moving: Int = members.count { after.mustLeave($0) && !before.mustLeave($0) }
        guard moving > 0 || after.nextMove(of: members) != nil && before.nextMove(of: members) == nil else {
            return list.add(.changes, "where new members run", "spec.placement")
        }
        let who: String = moving > 0 ? moving.counted("member") : "members"
        list.add(.moves, "\(who) to other machines and addresses\(time())", "spec.placement", dangerous: true)
    }

    private func settings(_ list: inout EffectList) {
        let before: MemberSettings = MemberSettings(of: old.appliedSpec)
        let after: MemberSettings = MemberSettings(of: new.appliedSpec)
        let quotas: [ByteCount] = [before, after].map { $0.quota ?? .gibibytes(2) }
        list.compare(quotas[0], quotas[1], "the quota from \(quotas[0]) to \(quotas[1])", "spec.storage.quota")
        if before.medium != after.medium {
            let place: String = after.medium == nil ? "to the disk" : "into memory"
            list.add(.moves, "the data \(place)", "spec.storage.medium", dangerous: after.medium != nil)
        }
        if before.walPath != after.walPath {
            let place: String = after.walPath?.inert ?? "the data directory"
            list.add(.moves, "the write-ahead log to \(place)", "spec.storage.walPath")
        }
        list.protection(
            was: old.spec.storage.acceptDataLoss != true, is: new.spec.storage.acceptDataLoss != true,
            "the protection against a start without data", "spec.storage.acceptDataLoss")
        list.compare(before.resources, after.resources, "the CPU or the memory of the members", "spec.resources")
        list.compare(before.tuning, after.tuning, "the tuning of etcd", "spec.tuning")
        let flags: [String] = Set(before.args.keys).union(after.args.keys).filter { before.args[$0] != after.args[$0] }
            .sorted()
        list.add(.changes, "the flag", named: flags, "", "spec.args")
    }

    /// The members that do not have the settings of the new spec, as ``RolloutPlan`` selects them.
    private func restarts(_ list: inout EffectList) {
        let target: MemberSettings = MemberSettings(of: new.appliedSpec)
        let changesTLS: Bool = new.spec.provider == .local && new.appliedTLS != old.appliedTLS
        guard changesTLS || resumes || target != MemberSettings(of: old.appliedSpec) else { return }
        func restarting(_ members: [MemberStatus], atMost limit: Int) -> Int {
            let count: Int = members.compactMap(\.settings).count {
                changesTLS || $0.version != target.version || !$0.hasOptions(of: target)
            }
            return min(count, limit)
        }
        let voters: Int = restarting(old.plannedMembers, atMost: new.spec.size ?? 0)
        let learners: Int = restarting(old.status.learners, atMost: new.spec.learners?.count ?? 0)
        guard voters + learners > 0, !old.isRetired else { return }
        let isAlone: Bool = voters == 1 && old.plannedMembers.count == 1
        let who: [String] =
            (voters == 0 ? [] : [isAlone ? "the only member" : voters.counted("member")])
            + (learners == 0 ? [] : [learners.counted("learner")])
        let outage: String = isAlone ? ": the cluster does not serve for some seconds" : ""
        list.add(.restarts, who.joined(separator: " and ") + time(isPaced: !changesTLS) + outage, dangerous: isAlone)
    }

    /// The rollouts whose change the new spec loses; a finished one counts only if the former values return.
    private func undoneRollouts(_ list: inout EffectList) {
        let cluster: String = old.displayName
        for rollout in facts.rollouts where !rollout.spec.isStanding && !rollout.spec.revert {
            let change: SpecChange = SpecChange(patch: rollout.spec.change.specPatch)
            guard let entry = rollout.status.clusters.first(where: { $0.name == cluster }),
                entry.state == .changing || entry.state == .changed, change.isPart(of: old.spec),
                !change.isPart(of: new.spec)
            else { continue }
            let former: Value? = entry.former.flatMap { rollout.status.formerValues.dropFirst($0).first }
            let returns: Bool = former.map { SpecChange(patch: $0).isPart(of: new.spec) } ?? false
            guard returns || !rollout.status.phase.isFinal else { continue }
            list.add(returns ? .reverts : .replaces, "the change that \(name(of: rollout)) has made", dangerous: true)
        }
    }

    // MARK: The controller's work

    private func deletion(_ list: inout EffectList) {
        list.protection(
            was: old.isProtectedFromDeletion, is: new.isProtectedFromDeletion, "the protection from deletion",
            "spec.deletionProtection")
        // Admission warns of the policy Delete with every write.
        if new.spec.deletionPolicy != old.spec.deletionPolicy {
            let verb: RecordEffect.Verb = new.spec.deletionPolicy == .retain ? .turnsOn : .turnsOff
            list.add(verb, "the quarantine of the data after a deletion", "spec.deletionPolicy")
        }
    }

    private func acceptances(_ list: inout EffectList) {
        let before: [FindingAcceptance] = old.spec.acceptedFindings
        let after: [FindingAcceptance] = new.spec.acceptedFindings
        let field: String = "spec.acceptedFindings"
        for added in after where !before.contains(added) {
            list.add(.turnsOff, "the alerts for \(added.code.rawValue.inert) until \(added.until.inert)", field)
        }
        for removed in before where !after.contains(where: { $0.code == removed.code }) {
            list.add(.turnsOn, "the alerts for \(removed.code.rawValue.inert)", field)
        }
    }

    private func addresses(_ list: inout EffectList) {
        list.compare(old.spec.endpoints, new.spec.endpoints, "where the controller finds the members", "spec.endpoints")
        list.compare(
            old.spec.endpointMap, new.spec.endpointMap, "how the controller reaches the members", "spec.endpointMap")
        list.compare(
            old.spec.metricsURLs, new.spec.metricsURLs, "where the controller reads metrics", "spec.metricsURLs")
    }

    private func upkeep(_ list: inout EffectList) {
        let (before, after): (EtcdClusterSpec, EtcdClusterSpec) = (old.spec, new.spec)
        let count: Int = list.all.count
        let inspections: [(name: String, old: Bool, new: Bool)] = [
            ("health", before.inspections.health.enabled, after.inspections.health.enabled),
            ("consistency", before.inspections.consistency.enabled, after.inspections.consistency.enabled),
            ("checkup", before.inspections.checkup.enabled, after.inspections.checkup.enabled),
        ]
        for row in inspections {
            list.protection(was: row.old, is: row.new, "the \(row.name) inspection", "spec.inspections.\(row.name)")
        }
        if list.all.count == count {
            list.compare(before.inspections, after.inspections, "the inspections", "spec.inspections")
        }
        list.compare(before.holdLimit, after.holdLimit, "how long Lodestone may hold up a member", "spec.holdLimit")
        list.protection(was: before.repair == .automatic, is: after.repair == .automatic, "repairs", "spec.repair")
        list.protection(
            was: before.rehearseUpgrades == true, is: after.rehearseUpgrades == true, "the rehearsal of upgrades",
            "spec.rehearseUpgrades")
        if after.maintenance?.compaction != before.maintenance?.compaction, after.maintenance?.compaction != nil {
            list.add(.changes, "which old revisions compaction removes", "spec.maintenance", dangerous: true)
        } else {
            list.compare(before.maintenance, after.maintenance, "the maintenance", "spec.maintenance")
        }
        list.compare(before.autopilot, after.autopilot, "what the autopilot may do", "spec.autopilot")
    }
}

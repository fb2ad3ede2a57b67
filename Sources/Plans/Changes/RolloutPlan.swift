import Model

/// How members get other settings, one after the other.
struct RolloutPlan {
    typealias Decision = ClusterPlan.Decision

    let situation: ClusterSituation

    private var repair: Decision? { RepairPlan(situation: situation).next }
    private var upgrade: UpgradePlan { UpgradePlan(situation: situation) }

    /// How long a member with new settings may take to serve before it gets its former settings back.
    static let settingsLimit = Duration.seconds(90)
    /// How often a member that may have converted its data ends with the new version before the former one is tried.
    static let uncertainStarts: Int = 3

    /// Restarts a member that does not run with its stored settings, and undoes settings with which it does not serve.
    var restart: Decision? {
        let outdated: [String] = situation.planned.filter { isOutdated($0) || needsAnotherStart($0) }.map(\.name)
        if let name = situation.leaderLast(outdated).first,
            let member = situation.planned.first(where: { $0.name == name })
        {
            let serves = situation.voters.first { $0.name == name }?.isServing ?? false
            guard situation.allServe || !serves else {
                return repair
                    ?? .wait(
                        reason: "MembersMissing", "\(name) is restarted when all members serve\(situation.missing)")
            }
            // Neither of two members can be stopped without the quorum, so the cluster gets its size first.
            let isPair = situation.allServe && situation.voters.count == 2 && situation.planned.count == 2
            if isPair, let resize = MembershipPlan(situation: situation).resize { return resize }
            guard isOutdated(member) else {
                let reason: String = "\(name) starts again, because it rejects connections without TLS"
                return .act(ClusterAction(.restart, name, id: member.id, for: .certificates, because: reason))
            }
            return .act(
                ClusterAction(
                    .restart, name, id: member.id, for: member.cause,
                    because: "\(name) gets new settings"))
        }
        guard let changed = situation.planned.first(where: { $0.formerSettings != nil }) else { return nil }
        let process = situation.processes[changed.name]
        if let objection = changed.objectionToLowerLimit(since: situation.status.rollout?.memberTime) {
            return upgrade.undo(changed, reason: "MemoryLimitTooLow", objection)
        }
        if situation.isOneWay(changed) {
            return upgrade.undo(
                changed, reason: "OneWayOnly",
                "\(changed.name) accepts only connections with TLS after \(EncryptionPlan.oneWayStarts) starts; etcd "
                    + "\(changed.settings?.version ?? "") has this error, which 3.4.25 and 3.5.8 correct")
        }
        // A member that may have converted its data gets further starts with the new version, which surely reads it.
        let isUncertain: Bool = upgrade.wayBack(of: changed) == .uncertain
        let keepsStorage: Bool = changed.settings?.hasStorage(of: changed.formerSettings ?? MemberSettings()) ?? true
        switch process?.trouble {
        // Only a move of the data or another version can make files disappear, and would do so at the next member too.
        case .dataLost where keepsStorage && changed.cause != .version: if let repair { return repair }
        case .settingsRefused: return upgrade.undo(changed, reason: "SettingsRefused", process?.message ?? "")
        // A single end can have another cause than the settings; a new version must not have any.
        case .crashing(let times)
        where isUncertain ? times >= Self.uncertainStarts : times > 1 || changed.cause == .version:
            return upgrade.undo(changed, reason: "MemberEnded", process?.message ?? "")
        default: break
        }
        if changed.cause == .version, !isUncertain, let process, process.newRestarts > 0 {
            return upgrade.undo(
                changed, reason: "MemberEnded",
                "\(changed.name) ended unexpectedly with etcd \(changed.settings?.version ?? "")")
        }
        // On a silent host, a member may still serve with its former settings, or be away for another reason.
        if process?.isUnknown ?? false {
            return repair
                ?? .wait(
                    reason: "MembersMissing", "\(changed.name) has new settings, and its machine does not answer")
        }
        let seen = situation.voters.first { $0.name == changed.name }
        if seen?.isServing ?? false {
            return changed.cause == .version ? upgrade.watch(changed) : .accept(changed.name)
        }
        // The restart may have had to wait until the other members served.
        let began =
            [situation.status.rollout?.memberTime, process?.pid == nil ? nil : process?.startTime]
            .compactMap(\.self).max() ?? situation.now
        // While a member reads its data, it accepts connections and does not answer.
        let isReading = process?.pid != nil && seen?.connection.answer != nil
        // Its host holds the start while it moves the data.
        let isMoving: Bool = process?.trouble == .environment && !keepsStorage
        let limit = isReading || isMoving ? MemberLimits.start : Self.settingsLimit
        guard situation.now - began > limit else {
            return .wait(reason: "Configuring", "\(changed.name) is starting with its new settings")
        }
        let loss: String = RepairPlan(situation: situation).loss(of: changed).map { ": \($0)" } ?? ""
        return upgrade.undo(
            changed, reason: "MemberDoesNotServe",
            "\(changed.name) did not serve within \(limit.goText) with its new settings\(loss)")
    }

    private func isOutdated(_ member: MemberStatus) -> Bool { situation.processes[member.name]?.isOutdated ?? false }

    /// Any start can leave a member with one way, also one after a crash.
    ///
    /// If all starts do so after its settings were accepted, the change continues, because its end cures the member.
    private func needsAnotherStart(_ member: MemberStatus) -> Bool {
        situation.isOneWay(member) && member.oneWayStarts ?? 0 < EncryptionPlan.oneWayStarts
    }

    /// What is done about new settings while no quorum serves; nil if they cannot be the reason.
    ///
    /// Without its former settings, a member that the quorum needs would never serve again.
    var undoing: Decision? {
        let decision = restart
        guard situation.status.members.count > 1 else {
            // A member that reports a freeze runs, and only its reads are slow.
            return situation.health?.freezes.isEmpty ?? true ? decision : nil
        }
        guard case .revert(let name, let reason, _)? = decision else { return nil }
        // Without a quorum no member serves, whatever its settings are, and a single end can be part of the outage.
        if case .crashing(let times)? = situation.processes[name]?.trouble, times > 1 { return decision }
        return ["SettingsRefused", "MemoryLimitTooLow"].contains(reason) ? decision : nil
    }

    /// Gives the next member the settings of the spec.
    var next: Decision? {
        var target = MemberSettings(of: situation.spec)
        (target.tls, target.trust) = situation.encryption
        let pending = situation.planned.filter { $0.settings != target }
        guard !pending.isEmpty else {
            // The last member is compared with all others; after the end of the change, nothing would do that.
            return situation.planned.first { $0.formerSettings != nil }.map {
                .wait(reason: "MembersMissing", "\($0.name) is checked when all members serve\(situation.missing)")
            }
        }
        if let rollout = situation.status.rollout, rollout.generation == situation.generation,
            rollout.completionTime == nil, !rollout.stopReason.isEmpty
        {
            return renewal(after: rollout) ?? .stop(reason: rollout.stopReason, rollout.message)
        }
        guard situation.awaitedWave == nil else { return beforeWave }
        do throws(ChangeRefusal) {
            target.version = try upgrade.nextVersion()
        } catch {
            return .stop(reason: error.reason, error.description)
        }
        let names = pending.filter { $0.settings != target }.map(\.name)
        guard let name = situation.leaderLast(names).first, let member = pending.first(where: { $0.name == name })
        else { return nil }
        guard situation.allServe, !situation.planned.contains(where: { $0.formerSettings != nil }) else {
            return .wait(
                reason: "MembersMissing", "\(name) gets its new settings when all members serve\(situation.missing)")
        }
        return upgrade.preparation(for: target.version) ?? upgrade.raftSnapshot(of: member, before: target.version)
            ?? .configure(name, target, for: target.cause(of: member.settings))
    }

    /// Gives the next member only what cannot wait for its wave: certificates, and room or memory that it lacks.
    private var beforeWave: Decision? {
        let spec: MemberSettings = MemberSettings(of: situation.spec)
        let running: [MemberSettings] = situation.planned.compactMap(\.settings)
        func needed(_ own: MemberSettings) -> MemberSettings {
            var settings: MemberSettings = own
            (settings.tls, settings.trust) = situation.encryption
            // A member that was prepared for an interrupted upgrade must not write a snapshot after every entry for days.
            settings.forcesRaftSnapshot = nil
            if situation.lacksRoom(own) { settings.quota = spec.quota }
            if running.contains(where: situation.lacksMemory) {
                settings.resources?.memory = spec.resources?.memory
                if settings.resources == ClusterResources() { settings.resources = nil }
            }
            return settings
        }
        let pending: [MemberStatus] = situation.planned.filter { $0.settings.map(needed) != $0.settings }
        guard let name = situation.leaderLast(pending.map(\.name)).first,
            let own = pending.first(where: { $0.name == name })?.settings
        else { return nil }
        guard situation.allServe, !situation.planned.contains(where: { $0.formerSettings != nil }) else {
            return .wait(
                reason: "MembersMissing", "\(name) gets its new settings when all members serve\(situation.missing)")
        }
        return .configure(name, needed(own), for: needed(own).cause(of: own))
    }

    /// Gives the next member new certificates while the change of its other settings is stopped, because the old ones end.
    private func renewal(after rollout: ClusterRolloutStatus) -> Decision? {
        let (tls, trust) = situation.encryption
        let pending = situation.planned.filter { ($0.settings?.tls, $0.settings?.trust) != (tls, trust) }
        guard situation.allServe, rollout.failedTrust != trust,
            let name = situation.leaderLast(pending.map(\.name)).first,
            var settings = pending.first(where: { $0.name == name })?.settings
        else { return nil }
        (settings.tls, settings.trust) = (tls, trust)
        return .configure(name, settings, for: .certificates)
    }

    /// Stops limits or files in memory for which a host has no room; admission refuses them too, as far as it sees.
    var unfitLimits: Decision? {
        let (room, spec) = (HostRoom(on: situation.placement?.hosts ?? []), situation.spec)
        let objection =
            room.objection(toGiving: spec.resources, to: situation.planned).map { "spec.resources: \($0)" }
            ?? room.objection(toStoring: spec.storage, of: situation.planned).map { "spec.storage: \($0)" }
        return objection.map { .stop(reason: "NoRoom", $0) }
    }

    /// Stops a change of the quota after which the cluster would reject all writes.
    ///
    /// Admission refuses such a change too, but the database may have grown since it was last recorded.
    var unfitQuota: Decision? {
        let quota = situation.spec.storage.quota ?? .gibibytes(2)
        guard situation.planned.contains(where: { ($0.settings?.quota ?? .gibibytes(2)) > quota }) else { return nil }
        let sizes = (situation.health?.members ?? []).compactMap { $0.status.answer?.answer.dbSize }
        guard let largest = sizes.max(), largest >= quota.bytes else { return nil }
        return .stop(
            reason: "QuotaTooSmall",
            "spec.storage.quota is \(quota), but the database has \(ByteCount(largest).rounded); raise it")
    }
}

import Model

/// Shows what the hosts report about limits and storage, and changes the settings that cannot wait for a quorum.
enum ResourceStep {
    static func follow(
        _ processes: [String: ProcessView], _ placement: Placement, _ migrations: [EtcdMigration],
        _ step: inout Step<EtcdCluster, some Sendable>,
        at now: Timestamp
    ) {
        let lists: [WritableKeyPath<EtcdClusterStatus, [MemberStatus]>] = [\.members, \.learners]
        for list in lists {
            for (index, member) in step.record.status[keyPath: list].enumerated() {
                guard let process = processes[member.name] else { continue }
                note(process, at: list.appending(path: \[MemberStatus].[index]), &step)
            }
        }
        // A learner that is down changes no condition of its cluster.
        let learners = step.record.status.learners.filter { processes[$0.name]?.pid != nil }
        let (spec, members) = (step.record.spec, step.record.plannedMembers)
        let room = HostRoom(on: placement.hosts)
        let verdicts = ResourceVerdicts(
            spec: spec, members: members + learners, processes: processes,
            shortage: room.objection(toGiving: spec.resources, to: members),
            pods: placement.hosts.filter { $0.pod != nil }.map(\.name))
        show(verdicts.limits, as: .resourcesEnforced, &step, at: now)
        show(verdicts.storage, as: .storageApplied, &step, at: now)
        guard !spec.paused else { return }
        let memory = ClusterResources(cpu: nil, memory: spec.resources?.memory)
        let raised =
            room.objection(toGiving: memory, to: members) == nil
            ? step.record.raiseMemoryLimits(where: step.record.needsMemoryAtOnce) : []
        if !raised.isEmpty {
            let limit = memory.memory.map { "the memory limit \($0)" } ?? "no memory limit"
            step.normal("MemoryLimitRaised", "\(limit) applies at once to \(raised.joined(separator: ", "))")
        }
        if replaceUnusableStorage(processes, &step.record) || !raised.isEmpty {
            step.next = .again(after: .zero, because: "the new settings are stored before the members get them")
        } else {
            MemoryReturn(of: step.record, processes, placement, at: now)?.carryOut(&step, besides: migrations)
        }
    }

    /// Stores the limits of a member, and counts the kills that the status does not have yet.
    private static func note(
        _ process: ProcessView, at path: WritableKeyPath<EtcdClusterStatus, MemberStatus>,
        _ step: inout Step<EtcdCluster, some Sendable>
    ) {
        let member = step.record.status[keyPath: path]
        let isLimited = member.settings?.resources != nil && process.pid != nil
        step.record.status[keyPath: path].resources = isLimited ? process.resources : nil
        guard !process.isUnknown, let kills = process.memoryKills, kills != member.memoryKills else { return }
        step.record.status[keyPath: path].memoryKills = kills
        // A home that was created again counts from 1.
        let known = member.memoryKills?.count ?? 0
        let added = kills.count > known ? kills.count - known : kills.count
        let before = step.record.status.memoryKills
        let isLast = before?.time.map { $0 <= kills.time ?? $0 } ?? true
        var all = isLast ? kills : before ?? kills
        all.count = (before?.count ?? 0) + added
        step.record.status.memoryKills = all
        let metadata = step.record.metadata
        let cause = kills.limit.map {
            "at its memory limit of \($0); raise spec.resources.memory: \(metadata.command("edit ec \(metadata.name)"))"
        }
        step.warning(
            "MemberOutOfMemory",
            "the kernel killed \(member.name) \(cause ?? "because machine \(member.hostName) ran out of memory")")
    }

    private static func show(
        _ verdict: Condition?, as type: ConditionType, _ step: inout Step<EtcdCluster, some Sendable>, at now: Timestamp
    ) {
        let former = step.record.status.conditions[type]
        guard let verdict else {
            if former != nil { step.record.status.conditions.removeAll { $0.type == type } }
            return
        }
        if verdict.status == .false, verdict.reason != ResourceVerdicts.pending, verdict.reason != former?.reason {
            step.warning("ResourcesNotEnforced", verdict.message)
        }
        step.record.status.conditions.set(verdict, at: now, generation: step.record.metadata.generation)
    }

    /// Gives the storage of the spec to members that cannot start, and have no former settings to return to.
    ///
    /// A rollout cannot correct them, because it needs all members.
    private static func replaceUnusableStorage(_ processes: [String: ProcessView], _ cluster: inout EtcdCluster) -> Bool
    {
        guard
            cluster.status.rollout.map({ $0.generation != cluster.metadata.generation || $0.stopReason.isEmpty })
                ?? true
        else { return false }
        var isChanged = false
        for member in cluster.status.members
        where member.formerSettings == nil && processes[member.name]?.trouble == .settingsRefused {
            let wanted = MemberSettings(of: cluster.spec)
            guard var settings = member.settings, !settings.hasStorage(of: wanted) else { continue }
            (settings.walPath, settings.medium, isChanged) = (wanted.walPath, wanted.medium, true)
            cluster.update(member: member.name) { $0.settings = settings }
        }
        return isChanged
    }
}

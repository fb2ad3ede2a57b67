import Model

/// Higher memory limits for members that cannot wait until all others serve.
///
/// A host raises the limit of a running process without a restart, so no quorum is needed. The members then restart
/// one after the other, as for all settings.
extension EtcdCluster {
    /// Whether a member does not serve, or has a limit at which the kernel has killed a member of the cluster.
    func needsMemoryAtOnce(_ member: MemberStatus) -> Bool {
        guard let own = member.settings?.resources?.memory else { return false }
        return member.phase != .running || status.memoryKills?.limit.map { own <= $0 } ?? false
    }

    /// Gives members the memory limit of the spec if it is higher than theirs, and returns their names.
    @discardableResult
    mutating func raiseMemoryLimits(where isUrgent: (MemberStatus) -> Bool) -> [String] {
        let wanted = spec.resources?.memory
        var names: [String] = []
        for index in status.members.indices where isUrgent(status.members[index]) {
            guard status.members[index].settings?.raiseMemory(to: wanted) == true else { continue }
            // The way back from other settings must not bring the low limit back.
            _ = status.members[index].formerSettings?.raiseMemory(to: wanted)
            names.append(status.members[index].name)
        }
        return names
    }
}

extension MemberSettings {
    /// Whether the memory limit is below another one, of which nil is none.
    fileprivate func hasLessMemory(than other: ByteCount?) -> Bool {
        resources?.memory.map { own in other.map { own < $0 } ?? true } ?? false
    }

    fileprivate mutating func raiseMemory(to limit: ByteCount?) -> Bool {
        guard hasLessMemory(than: limit) else { return false }
        resources?.memory = limit
        if resources?.isEmpty == true { resources = nil }
        return true
    }
}

extension MemberStatus {
    /// Why the member must get its former memory limit back; nil unless the kernel has killed it at its new, lower one.
    func objectionToLowerLimit(since start: Timestamp?) -> String? {
        guard let kills = memoryKills, let limit = kills.limit, let time = kills.time, time >= start ?? time,
            let settings, let formerSettings, settings.resources?.memory == limit,
            settings.hasLessMemory(than: formerSettings.resources?.memory)
        else { return nil }
        return "the kernel killed \(name) at its new memory limit of \(limit)"
    }
}

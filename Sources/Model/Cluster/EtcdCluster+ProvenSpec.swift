extension EtcdCluster {
    /// The settings with which each member has served; those that a member is still trying do not count.
    package var provenSettings: [MemberSettings] {
        status.members.filter { !$0.isJoining }.compactMap { $0.formerSettings ?? $0.settings }
    }

    /// The applied spec without the settings that have failed or were never tried, so that a copy can start with it.
    ///
    /// A flag counts once a member has served with it, and after a stopped change only if all members have. Tuning and
    /// limits are validated, so they count unless their change was stopped.
    package var provenSpec: EtcdClusterSpec {
        var spec: EtcdClusterSpec = appliedSpec
        let proven: [MemberSettings] = provenSettings
        let isStopped: Bool = status.rollout.map { $0.completionTime == nil && !$0.stopReason.isEmpty } ?? false
        for (name, value) in spec.args {
            let others: [MemberSettings] = proven.filter { $0.args[name] != value }
            if let other = others.first, isStopped || others.count == proven.count {
                spec.args[name] = other.args[name]
            }
        }
        guard isStopped else { return spec }
        if let other = proven.first(where: { $0.tuning != spec.tuning }) { spec.tuning = other.tuning }
        if let other = proven.first(where: { $0.resources != spec.resources }) { spec.resources = other.resources }
        return spec
    }
}

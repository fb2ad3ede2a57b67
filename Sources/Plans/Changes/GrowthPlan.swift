import Model

/// Gives the members an urgent quota or memory of the autopilot, and nothing else.
///
/// It comes before other changes of the spec, which can take long or wait for a person. A member keeps its version and
/// its flags, so this also works while an upgrade is stopped.
struct GrowthPlan {
    let situation: ClusterSituation

    /// The new settings of the next member; nil if none lacks anything, or none can restart now.
    var next: ClusterPlan.Decision? {
        guard let own = situation.status.autopilot, own.isUrgent, situation.allServe,
            // Neither of two members can be stopped without the quorum.
            situation.planned.count != 2, !situation.planned.contains(where: { $0.formerSettings != nil })
        else { return nil }
        let pending = situation.planned.filter { $0.settings.map(own.settings.grown) != $0.settings }
        guard let name = situation.leaderLast(pending.map(\.name)).first,
            let settings = pending.first(where: { $0.name == name })?.settings
        else { return nil }
        return .configure(name, own.settings.grown(settings), for: .settings)
    }
}

extension AutopilotSettings {
    /// The settings of a member with this quota and memory, where they are higher.
    func grown(_ settings: MemberSettings) -> MemberSettings {
        var settings = settings
        if let quota, quota > settings.quota ?? .gibibytes(2) { settings.quota = quota }
        if let memory, memory > settings.resources?.memory ?? memory { settings.resources?.memory = memory }
        return settings
    }
}

package import Model

/// Shows the agents that are too old for the controller, in the status of their hosts and in the report.
///
/// Such a host stays Ready, because its members and gateways are still supervised.
package enum OutdatedAgents {
    /// How many machines a finding names.
    private static let mostNames: Int = 5

    /// Sets or removes the condition AgentSupported, by the version that the agent has just reported.
    static func mark(_ host: inout EtcdHost, at now: Timestamp) {
        guard let outdated = OutdatedProgram("the agent", version: host.status.version) else {
            host.status.conditions.removeAll { $0.type == .agentSupported }
            return
        }
        let condition: Condition = Condition(
            .agentSupported, .false, reason: EtcdHostStatus.outdatedReason, message: outdated.description)
        host.status.conditions.set(condition, at: now, generation: host.metadata.generation)
    }

    /// One finding for all marked hosts; nil if there is none.
    package static func finding(among hosts: [EtcdHost]) -> Finding? {
        let marked: [EtcdHost] = hosts.filter { $0.status.conditions[.agentSupported]?.status == .false }
            .sorted { $0.metadata.name < $1.metadata.name }
        let names: String = marked.prefix(mostNames).map(\.metadata.name).joined(separator: ", ")
        let others: String = marked.count > mostNames ? " and \(marked.count - mostNames) more" : ""
        guard let first = marked.first,
            let outdated = OutdatedProgram("the agent on \(names)\(others)", version: first.status.version)
        else { return nil }
        var finding: Finding = Finding(
            .agentTooOld, .warning, outdated.description,
            remedy: "Install the new version on each machine, and restart its service lodestone-host. For Pods, give "
                + "their EtcdHostPool the new image. Until then, members and gateways run, but restores there wait.")
        finding.since = first.status.conditions[.agentSupported]?.lastTransitionTime
        return finding
    }
}

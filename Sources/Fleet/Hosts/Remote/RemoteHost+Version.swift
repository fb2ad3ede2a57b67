public import Model
import Synchronization

/// Judges the version of the agent, which is part of its facts.
extension RemoteHost {
    /// The oldest agent whose members and gateways the controller supervises until that agent is upgraded.
    private static let oldestUpgradable: EtcdVersion = EtcdVersion(1, 3, 0)

    /// What the machine reports about itself.
    ///
    /// - Throws: `OutdatedProgram` if the agent is too old for every call.
    public func facts() async throws -> EtcdHostStatus {
        let facts: EtcdHostStatus = try await perform(HostCalls.facts)
        agentVersion.withLock { $0 = facts.version }
        guard let outdated = outdatedAgent else { return facts }
        guard let version = outdated.version, version >= Self.oldestUpgradable else { throw outdated }
        return facts
    }

    /// Refuses work that an outdated agent would get wrong.
    ///
    /// - Throws: `OutdatedProgram`; `HostError` if the agent has never answered and does not answer now.
    func requireSupportedAgent() async throws {
        if agentVersion.withLock({ $0 == nil }) { _ = try await facts() }
        if let outdatedAgent { throw outdatedAgent }
    }

    private var outdatedAgent: OutdatedProgram? {
        OutdatedProgram("the agent of machine \"\(name)\"", version: agentVersion.withLock { $0 })
    }
}

import Members
import Model
import Nodes
import Observers
import Plans

/// Finds out whether a quorum of a cluster serves or can serve again; it stops no process.
struct QuorumCheck: Sendable {
    /// How long a process that does not answer is watched, because it may end again.
    private static let patience: Duration = .seconds(4)

    let services: ControllerServices
    let cluster: EtcdCluster

    /// Rejects a recovery while a quorum serves or can serve again.
    ///
    /// The last exit of a member does not always show that its data is damaged, and each start hides it for a moment.
    /// The data itself therefore decides about a member that does not stay up.
    ///
    /// - Parameter isDamaged: Examines the data of a member without a process.
    /// - Returns: What is left of the members.
    /// - Throws: `ChangeRefusal`.
    func requireLostQuorum(
        examining isDamaged: (MemberRemains) async throws -> Bool
    ) async throws -> [MemberRemains] {
        var damaged = Set(cluster.status.recovery?.damagedMembers ?? [])
        var examined: Set<String> = []
        let end = ContinuousClock.now + Self.patience
        while true {
            let (remains, answering) = try await observe(damaged: damaged)
            do throws(ChangeRefusal) {
                try MemberRemains.requireLostQuorum(remains, of: cluster.metadata)
                return remains
            } catch {
                let open = remains.filter {
                    $0.canReturn && $0.isInPlace && !answering.contains($0.name) && !examined.contains($0.name)
                }
                let down = open.filter { !$0.isRunning }
                if down.isEmpty, open.isEmpty || ContinuousClock.now >= end { throw error }
                for member in down {
                    examined.insert(member.name)
                    if try await isDamaged(member) { damaged.insert(member.name) }
                }
                if down.isEmpty { try await Task.sleep(for: .milliseconds(300)) }
            }
        }
    }

    /// What is left of the members, and which of them answer.
    ///
    /// - Throws: `ChangeRefusal` if a quorum serves or may serve.
    private func observe(damaged: Set<String>) async throws -> (remains: [MemberRemains], answering: Set<String>) {
        let target = try await services.access.target(for: cluster)
        services.members.refresh(cluster.displayName)
        let health = await services.health.observe(target, named: cluster.displayName, timeout: .seconds(3))
        let serving = health.members.filter { !$0.isLearner && $0.isServing }.map(\.name)
        guard serving.isEmpty else {
            throw ChangeRefusal(
                reason: "QuorumServes",
                description: "a quorum serves (\(serving.joined(separator: ", "))), so nothing is lost; members "
                    + "without data are replaced while it does")
        }
        let answering = Set(health.members.filter { $0.status.answer != nil }.map(\.name))
        var remains = try await services.local.remains.remains(of: cluster)
        for index in remains.indices where damaged.subtracting(answering).contains(remains[index].name) {
            remains[index].trouble = .dataDamaged
        }
        if !(cluster.status.recovery?.isBegun ?? false) {
            try UnrecordedMembers(of: cluster, among: try await services.local.hosts.foundMembers(of: cluster))
                .requireNoneServes()
            try MemberRemains.requireNoSuccessor(of: remains, on: services.local.hosts.silentHosts)
        }
        return (remains, answering)
    }
}

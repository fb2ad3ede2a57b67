import Model
import Nodes
import Observers
import Plans

/// What changes of a cluster do to the processes and files of its members.
extension LocalProvider {
    /// Plans the machine, the name and the addresses of another member: the lowest number that is free.
    ///
    /// It gets a client port that the cluster had on its machine, unless one of `others` or a process has it now.
    ///
    /// - Throws: `AccessProblem` if no machine fits or no ports are free.
    func planMember(of cluster: EtcdCluster, for cause: ClusterAction.Cause, among others: [EtcdCluster]) async throws
        -> MemberStatus
    {
        let host = try nextMachine(for: cluster)
        var taken = Set(cluster.status.members.map(\.name))
        var member = MemberStatus()
        repeat {
            let number = (0...).first { !taken.contains("\(cluster.metadata.name)-\($0)") } ?? 0
            member.name = "\(cluster.metadata.name)-\(number)"
            taken.insert(member.name)
            // A member that was replaced while the machine was away may still have its home there.
        } while try await !host.isUntouched(identity(of: member, in: cluster))
        let vacant = ClientPorts(of: cluster).vacant(on: host.name, among: others + [cluster])
        let used = vacant.isEmpty ? [] : try await host.portsInUse(among: vacant)
        var allocated = Array(vacant.filter { !used.contains($0) }.prefix(1))
        try await host.reservePorts(allocated)
        allocated += try await allocate(2 - allocated.count, on: host)
        member = try await planMember(member.ordinal, of: cluster, on: host, ports: allocated[...])
        member.joiningFor = cause
        return member
    }

    /// Stops a member and quarantines its data.
    ///
    /// - Parameters:
    ///   - member: The member.
    ///   - cluster: Its cluster.
    ///   - cause: What it is done for; after a repair, the successor has the same name and the same home.
    ///   - reason: The reason, for the entry in quarantine.
    /// - Returns: What was done, as a clause.
    /// - Throws: `ChangeRefusal` if the machine does not answer and the successor needs the home; errors of the
    ///   machine.
    func retire(
        _ member: MemberStatus, of cluster: EtcdCluster, for cause: ClusterAction.Cause, reason: String
    ) async throws -> String {
        let identity = identity(of: member, in: cluster)
        let place = try await reach(member.machine) { host in
            try await host.stop(identity, grace: Self.stopGrace)
            return try await host.quarantine(identity, reason: reason, copy: nil, record: nil)?.path
        }
        guard let place else {
            guard cause != .repair else {
                throw ChangeRefusal(
                    reason: "HostSilent",
                    description: "machine \(member.machine) does not answer, and the data of \(member.name) must be "
                        + "quarantined there before a new member starts")
            }
            return "\(member.name) is stopped and its data is quarantined when machine \(member.machine) answers again"
        }
        return "stopped \(member.name)" + (place.map { "; its data is in quarantine: \($0)" } ?? "")
    }

    /// Retires the ports of a member that has left its cluster.
    func retirePorts(of member: MemberStatus) async throws {
        try await reach(member.machine) { try await $0.retirePorts(Self.ports(of: [member])) }
    }

    /// Stops a member and starts it with its stored settings.
    ///
    /// - Parameters:
    ///   - member: The member.
    ///   - cluster: Its cluster.
    ///   - capturingStack: Whether the process first writes the stacks of all its goroutines to its log.
    /// - Throws: `AccessProblem` if the version is not installed; `NodeError` if the process cannot be stopped.
    func restart(_ member: MemberStatus, of cluster: EtcdCluster, capturingStack: Bool = false) async throws {
        let (host, spec) = (try host(of: member), spec(of: member, in: cluster))
        if capturingStack { try await host.writeStacks(of: spec.identity) }
        try await host.stop(spec.identity, grace: Self.stopGrace)
        try await start(spec, on: host)
    }

    /// Whether a running process has other settings than the stored ones.
    static func isOutdated(_ report: MemberReport, _ member: MemberStatus) -> Bool {
        guard let process = report.process, let settings = member.settings else { return false }
        // The binary may have been moved or replaced since the start.
        let version = process.version ?? member.version
        if !version.isEmpty, EtcdVersion(version) != EtcdVersion(settings.version) { return true }
        return !process.hasFlagsOfSpec
    }
}

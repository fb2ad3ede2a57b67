public import Hosts

/// The parts that run the members of Local clusters; whatever needs one of them names only that one.
///
/// They decide which members a cluster has, with which settings, and on which host. A `MemberHost` does everything else,
/// and only values and bytes pass to it, so it can be at the other end of a connection. It protects the members' data:
/// two processes never use one directory, a directory never serves another cluster, and a directory that has held data
/// is never started empty.
public struct LocalProvider: Sendable {
    package let own: LocalHost
    package let hosts: HostBoard
    package let processes: MemberProcesses
    package let staging: SnapshotStaging
    package let remains: RemainsFinder
    package let executor: MemberExecutor
    package let planner: MemberPlanner

    /// Creates a provider whose members run on the controller's host, and on those that `connector` reaches.
    ///
    /// With `isShared`, other controllers share the records, and members leave this host as soon as they can.
    public init(
        _ own: LocalHost, connector: (any HostConnector)? = nil, isShared: Bool = false,
        releases: (any ReleaseSource)? = nil
    ) {
        self.own = own
        hosts = HostBoard(own, connector: connector, isShared: isShared, releases: releases)
        processes = MemberProcesses(hosts: hosts)
        staging = SnapshotStaging(hosts: hosts, processes: processes)
        remains = RemainsFinder(hosts: hosts, processes: processes, staging: staging)
        let planned = PendingPlans()
        executor = MemberExecutor(hosts: hosts, processes: processes, staging: staging, planned: planned)
        planner = MemberPlanner(hosts: hosts, executor: executor, planned: planned)
    }

    /// The name of a controller's host in records that several controllers share.
    public static func hostName(ofController name: String) -> String { "\(LocalHost.localName).\(name)" }
}

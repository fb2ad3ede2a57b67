public import Model
public import Nodes
import Observers
import Plans

/// Runs the members of Local clusters: which members a cluster has, with which settings, and on which machine.
///
/// A `MemberHost` does everything else. It protects the members' data: two processes never use one directory, a
/// directory never serves another cluster, and a directory that has held data is never started empty.
public actor LocalProvider {
    /// A younger process that does not serve yet counts as starting, not as unhealthy.
    private static let startGrace = Duration.seconds(30)
    /// How many failures in a row delay the next start by a few seconds at most.
    private static let quickFailures = 3
    /// How long a member may take to stop before it is killed; etcd flushes its data and hands over leadership in this
    /// time.
    static let stopGrace = Duration.seconds(15)

    /// All machines that run members.
    nonisolated let hosts: HostBoard
    /// The controller's own machine.
    nonisolated let home: any MemberHost
    private var restarts: [MemberIdentity: (count: Int64, last: MemberExit)] = [:]
    /// The certificates of members, by the record's uid and the member's name.
    var certificates: [String: [String: MemberCertificates]] = [:]
    /// Plans that may not be stored yet, by the record's uid: if a pass fails to store its result, the next one reuses
    /// them.
    var planned: [String: (incarnation: String, members: [MemberStatus])] = [:]

    /// Creates a provider whose members run on the controller's machine, and on those that `connector` reaches.
    ///
    /// With `isShared`, other controllers share the records, and members leave this machine as soon as they can.
    public init(_ home: LocalHost, connector: (any HostConnector)? = nil, isShared: Bool = false) {
        self.home = home
        hosts = HostBoard(home, connector: connector, isShared: isShared)
    }

    /// Reserves the ports that a cluster's record names, so that no other cluster gets them.
    public func reserve(_ cluster: EtcdCluster) async throws {
        for (name, members) in byMachine(cluster.plannedMembers) {
            let ports = Self.ports(of: members, cluster.status.restore?.fence)
            try await reach(name) { try await $0.reservePorts(ports) }
        }
    }

    /// Plans a token, names and ports for a new cluster.
    ///
    /// - Throws: `AccessProblem` if the version is not installed, no machine fits or no ports are free.
    func plan(_ cluster: EtcdCluster) async throws -> (incarnation: String, members: [MemberStatus]) {
        if machines.count == 1 { _ = try await version(for: cluster) }
        if let plan = planned[cluster.metadata.uid] { return plan }
        try await requireNoLeftovers(of: cluster)
        let members = try await planMembers(of: cluster)
        let plan = (Self.newIncarnation(of: cluster.metadata), members)
        planned[cluster.metadata.uid] = plan
        return plan
    }

    /// A new name for the data directories and backups of a cluster, which etcd gets as the cluster token.
    static func newIncarnation(of cluster: ObjectMeta) -> String {
        "\(cluster.namespace)-\(cluster.name)-\(String(UInt64.random(in: 0 ... .max), radix: 36))"
    }

    /// Releases the ports of a plan that was never stored because its record was deleted.
    func forgetPlan(ofClusterWith uid: String) async throws {
        guard let plan = planned.removeValue(forKey: uid) else { return }
        for (name, members) in byMachine(plan.members) {
            try await reach(name) { try await $0.releasePorts(Self.ports(of: members)) }
        }
    }

    /// Starts every member whose process is not running.
    ///
    /// A member that cannot be started does not stop the others from starting.
    ///
    /// - Parameters:
    ///   - cluster: The cluster.
    ///   - peers: The members with which one that joins is started; empty for the planned ones.
    /// - Throws: The first error, such as `AccessProblem` if the version is not installed on a machine.
    func run(_ cluster: EtcdCluster, joining peers: [MemberSpec.Peer] = []) async throws {
        try await reserve(cluster)
        planned[cluster.metadata.uid] = nil
        var problem: (any Error)?
        for member in cluster.plannedMembers where member.mayRun && !cluster.isRetiring(member) {
            let spec = spec(of: member, in: cluster, joining: peers)
            do {
                try await reach(member.machine) { try await start(spec, on: $0) }
            } catch  where !(error is CancellationError) {
                problem = problem ?? error
            }
        }
        if let problem { throw problem }
    }

    /// Starts a member if its process does not run.
    ///
    /// - Throws: `AccessProblem` if the version is not installed.
    func start(_ spec: MemberSpec, on host: any MemberHost) async throws {
        do {
            try await host.ensureRunning(spec)
        } catch let error as NodeError {
            throw Self.versionProblem(error)
        }
    }

    /// Observes the members of a paused cluster without starting any.
    func leaveAlone(_ cluster: EtcdCluster) async throws {
        try await reserve(cluster)
        for member in cluster.plannedMembers {
            let spec = spec(of: member, in: cluster)
            try await reach(member.machine) { try await $0.leaveAlone(spec) }
        }
    }

    /// The state of every member's process, by name.
    func processes(of cluster: EtcdCluster) async throws -> [String: ProcessView] {
        var views: [String: ProcessView] = [:]
        for (name, members) in byMachine(cluster.plannedMembers) {
            let specs = members.map { spec(of: $0, in: cluster) }
            guard let reports = try await reach(name, { try await $0.observe(specs) }) else {
                for member in members {
                    views[member.name] = ProcessView(
                        newRestarts: 0, message: "its machine \(name) does not answer", isUnknown: true)
                }
                continue
            }
            for (member, report) in zip(members, reports) {
                let exits = restarts.removeValue(forKey: identity(of: member, in: cluster))
                var view = view(of: report.state, restarts: exits?.count ?? 0)
                view.lastExit = exits?.last.description ?? ""
                view.isOutdated = Self.isOutdated(report, member)
                if cluster.spec.paused, view.pid == nil {
                    let what = view.message.isEmpty ? "its process is not running" : view.message
                    view.message = "not restarted because spec.paused is true: \(what)"
                }
                views[member.name] = view
            }
        }
        return views
    }

    /// Stops the processes of all members.
    ///
    /// A process that takes longer than `grace` is killed: a leader tries for seconds to hand over to members that also
    /// stop.
    func stop(_ cluster: EtcdCluster, grace: Duration = LocalProvider.stopGrace) async throws {
        try await withThrowingTaskGroup { group in
            for (host, members) in try placed(cluster) {
                for identity in members.map({ identity(of: $0, in: cluster) }) {
                    group.addTask { try await host.stop(identity, grace: grace) }
                }
            }
            try await group.waitForAll()
        }
    }

    /// Quarantines or deletes the data of a deleted cluster, by its deletion policy, and releases its ports.
    func disposeOfData(of cluster: EtcdCluster) async throws {
        for (host, member) in try placed(cluster).flatMap({ place in place.members.map { (place.host, $0) } }) {
            let identity = identity(of: member, in: cluster)
            switch cluster.spec.deletionPolicy {
            case .retain:
                try await host.quarantine(
                    identity, reason: "EtcdCluster \(cluster.displayName) was deleted", copy: nil,
                    record: cluster.isDrill ? nil : cluster.document.json)
            case .delete: try await host.destroy(identity)
            }
            restarts[identity] = nil
        }
        planned[cluster.metadata.uid] = nil
        for (host, members) in try placed(cluster) {
            let ports = Self.ports(of: members, cluster.status.restore?.fence)
            // The cluster of a trial restore never had clients.
            if cluster.isDrill {
                try await host.releasePorts(ports)
            } else {
                try await host.retirePorts(ports)
            }
        }
    }

    /// Deletes data that was quarantined longer than `age` ago; returns the deleted entries, for the log.
    ///
    /// The ports of the deleted members can then be used again, but not within a day.
    ///
    /// - Throws: The first error of a machine, if nothing was deleted on the others.
    public func purgeQuarantine(olderThan age: Duration) async throws -> [String] {
        var purged: [String] = []
        var problem: (any Error)?
        for host in machines {
            do {
                let entries = try await reach(host.name) { try await $0.purgeQuarantine(olderThan: age) } ?? []
                purged += entries.map { "\($0.path) (\($0.reason))" }
            } catch  where !(error is CancellationError) {
                problem = problem ?? error
            }
        }
        // The next call has nothing to delete on the other machines, and reports the error.
        if let problem, purged.isEmpty { throw problem }
        return purged
    }

    /// Counts an exit of a member's process.
    func noteExit(_ change: MemberChange) {
        switch change.state {
        case .exited(let exit), .backingOff(_, _, let exit):
            restarts[change.identity] = ((restarts[change.identity]?.count ?? 0) + 1, exit)
        default: break
        }
    }

    // MARK: Members

    /// The installed version that the spec of a cluster names, on the machine of its first member.
    ///
    /// - Throws: `AccessProblem` if it is not installed.
    func version(for cluster: EtcdCluster) async throws -> String {
        let first = cluster.plannedMembers.first
        let machine = try first.map { try host(of: $0) } ?? home
        return try await version(cluster.spec.version ?? "", on: machine)
    }

    /// The installed version on a machine that matches the wanted one.
    ///
    /// - Throws: `AccessProblem` if it is not installed.
    func version(_ wanted: String, on machine: any MemberHost) async throws -> String {
        do {
            return try await machine.installedVersion(for: wanted)
        } catch let error as NodeError {
            throw Self.versionProblem(error)
        }
    }

    private static func versionProblem(_ error: NodeError) -> any Error {
        guard case .binaryMissing = error else { return error }
        return AccessProblem(reason: "VersionMissing", description: "spec.version: \(error)")
    }

    nonisolated func identity(of member: MemberStatus, in cluster: EtcdCluster) -> MemberIdentity {
        MemberIdentity(
            cluster: cluster.displayName, clusterUID: cluster.metadata.uid, incarnation: cluster.status.incarnation,
            member: member.name)
    }

    /// How a member is started, with its stored settings.
    ///
    /// Only the first start of a member that joins needs `peers`.
    func spec(
        of member: MemberStatus, in cluster: EtcdCluster, joining peers: [MemberSpec.Peer] = []
    ) -> MemberSpec {
        let settings = member.settings ?? MemberSettings(of: cluster.spec)
        let planned = cluster.plannedMembers.filter(\.mayRun).map { MemberSpec.Peer(name: $0.name, url: $0.peerURL) }
        var spec = MemberSpec(
            identity: identity(of: member, in: cluster), version: settings.version, clientURL: member.endpoint,
            peerURL: member.peerURL,
            initialCluster: member.isJoining && !peers.isEmpty ? peers : planned,
            initialState: member.isJoining ? .existing : .new,
            quotaBytes: settings.quota.map { Int($0.bytes) }, extraArguments: settings.flags,
            // After the cluster has formed, an empty directory means lost data. A restored cluster never starts with
            // one.
            mustHoldData: !member.isJoining && (!cluster.status.clusterID.isEmpty || cluster.spec.restore != nil))
        encrypt(&spec, of: member, in: cluster)
        return spec
    }

    func view(of state: MemberState, restarts: Int64) -> ProcessView {
        var view = ProcessView(newRestarts: restarts, message: "", trouble: MemberTrouble(state))
        switch state {
        case .running(let pid, let since):
            view.pid = Int64(pid)
            view.startTime = since.wholeSeconds
            view.phase = Timestamp.now - since < Self.startGrace ? .starting : nil
        case .stopping(let pid):
            view.pid = Int64(pid)
            view.phase = .stopped
            view.message = "it is stopping"
        case .stopped: view.phase = .stopped
        case .exited(let exit):
            view.phase = .failed
            view.message = exit.description
        case .backingOff(let until, let failures, let last):
            let wait = max(.zero, until - .now).components.seconds
            view.phase = .backingOff
            view.isRestarting = failures <= Self.quickFailures
            view.message = "\(last) Failures in a row: \(failures); next start in \(wait)s"
        case .blocked(let error):
            view.phase = .failed
            view.message = error.description
        }
        return view
    }
}

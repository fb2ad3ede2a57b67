package import Model
package import Hosts
package import Plans
import Synchronization

/// Knows with which settings the processes of members are started, and in which state they are.
package final class MemberProcesses: Sendable {
    /// A younger process that does not serve yet counts as starting, not as unhealthy.
    private static let startGrace: Duration = .seconds(30)
    /// How many failures in a row delay the next start by a few seconds at most.
    private static let quickFailures: Int = 3

    private let hosts: HostBoard
    /// The exits that no pass has seen yet.
    private let restarts: Mutex<[MemberIdentity: (count: Int64, last: MemberExit)]> = Mutex([:])
    /// The certificates of members, by the record's uid and the member's name.
    private let certificates: Mutex<[String: [String: MemberCertificates]]> = Mutex([:])

    init(hosts: HostBoard) { self.hosts = hosts }

    // MARK: Settings

    /// Stores the certificates of a cluster's members, by name.
    ///
    /// Running members get them with the next `MemberEffect.run`.
    package func use(_ certificates: [String: MemberCertificates], for cluster: EtcdCluster) {
        self.certificates.withLock { $0[cluster.metadata.uid] = certificates.isEmpty ? nil : certificates }
    }

    /// How a member is started: by `launch`, or else with its stored settings.
    func spec(of member: MemberStatus, in cluster: EtcdCluster, by launch: MemberLaunch? = nil) -> MemberSpec {
        let launch = launch ?? MemberLaunch(of: member, in: cluster)
        var spec = MemberSpec(
            identity: cluster.identity(of: member), version: launch.settings.version, clientURL: launch.clientURL,
            peerURL: member.peerURL, initialCluster: launch.peers.map { MemberSpec.Peer(name: $0.name, url: $0.url) },
            initialState: member.isJoining ? .existing : .new,
            quotaBytes: launch.settings.quota.map { Int($0.bytes) }, extraArguments: launch.flags,
            mustHoldData: launch.mustHoldData)
        spec.processors = launch.processors
        (spec.resources, spec.walPath, spec.medium) = (
            launch.settings.resources, launch.settings.walPath, launch.medium
        )
        guard member.usesTLS else { return spec }
        spec.certificates = certificates.withLock { $0[cluster.metadata.uid]?[member.name] }
        guard member.settings?.tls == .optional else { return spec }
        spec.otherClientURL = MemberStatus.otherScheme(of: member.endpoint)
        spec.otherPeerURL = member.otherPeerURL.isEmpty ? nil : member.otherPeerURL
        return spec
    }

    // MARK: States

    /// The state of every member's process, by name.
    package func views(of cluster: EtcdCluster) async throws -> [String: ProcessView] {
        var views: [String: ProcessView] = [:]
        for (name, members) in cluster.hostedMembers.byHost {
            let specs = members.map { spec(of: $0, in: cluster) }
            let earlier: Set<String> = restarts.withLock { exits in
                Set(members.filter { exits[cluster.identity(of: $0)] != nil }.map(\.name))
            }
            let reports: [HostedMemberReport]?
            do {
                reports = try await hosts.reach(name) { try await $0.observe(specs) }
            } catch is NodeError where members.allSatisfy({ cluster.status.hasLearner(named: $0.name) }) {
                reports = nil  // The voting members must still be observed.
            }
            guard let reports else {
                for member in members {
                    let problem = hosts.pod(of: name)?.problem ?? ""
                    views[member.name] = ProcessView(
                        newRestarts: 0, message: problem.isEmpty ? "its machine \(name) does not answer" : problem,
                        isUnknown: true)
                }
                continue
            }
            for (member, report) in zip(members, reports) {
                // A report can be older than an exit that arrived meanwhile; the pass after that exit counts it.
                let mayBeOlder: Bool = if case .running = report.state { !earlier.contains(member.name) } else { false }
                let exits =
                    mayBeOlder ? nil : restarts.withLock { $0.removeValue(forKey: cluster.identity(of: member)) }
                var view = view(of: report.state, restarts: exits?.count ?? 0)
                view.lastExit = exits?.last.description ?? ""
                view.hasCrashed =
                    exits.map {
                        [.killed, .terminated, .outOfMemory, .memoryLimit, .panicked].contains($0.last.reason)
                    }
                    ?? false
                view.isOutdated = Self.isOutdated(report, member)
                view.resources = report.process?.resources
                view.hasStorage = report.process?.hasStorageOfSpec == true
                view.memoryKills = report.memoryKills
                // Kubernetes limits the whole container, and kills the agent too.
                if let pod = hosts.pod(of: name) {
                    view.resources = MemberResourceStatus(enforcing: pod.limits ?? ClusterResources())
                    view.memoryKills = pod.memoryKills
                    view.memoryKills?.member = member.name
                }
                // A learner has no former settings to return to, and its data is still good.
                if case .blocked(.storageUnusable) = report.state, cluster.status.hasLearner(named: member.name) {
                    view.trouble = .environment
                }
                if cluster.spec.paused, view.pid == nil {
                    let what = view.message.isEmpty ? "its process is not running" : view.message
                    view.message = "not restarted because spec.paused is true: \(what)"
                }
                views[member.name] = view
            }
        }
        await noteRejections(in: &views, of: cluster)
        return views
    }

    /// Reads the logs of the members whose hosts have just answered, if a member may be rejected as a peer.
    private func noteRejections(in views: inout [String: ProcessView], of cluster: EtcdCluster) async {
        let peers: RejectedPeers = RejectedPeers(of: cluster, now: .now)
        guard peers.isPossible else { return }
        for member in cluster.hostedMembers.reversed() where views[member.name]?.pid != nil {
            // Without a log, the member keeps the message of its probe.
            let log: MemberLogPart? = try? await hosts.reach(member.hostName) {
                try await $0.log(of: cluster.identity(of: member), from: nil, limit: RejectedPeers.window)
            }
            for (name, message) in peers.messages(in: log?.bytes ?? [], of: member.name) {
                views[name]?.rejection = message
            }
        }
    }

    /// Counts an exit of a member's process.
    package func noteExit(_ change: MemberChange) {
        switch change.state {
        case .exited(let exit), .backingOff(_, _, let exit):
            restarts.withLock { $0[change.identity] = (($0[change.identity]?.count ?? 0) + 1, exit) }
        default: break
        }
    }

    /// Forgets the exits of a member that no longer exists.
    func forget(_ member: MemberIdentity) { restarts.withLock { $0[member] = nil } }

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
            view.hasNewerData = exit.reason == .invalidDowngrade
        case .backingOff(let until, let failures, let last):
            let wait = max(.zero, until - .now).components.seconds
            view.phase = .backingOff
            view.isRestarting = failures <= Self.quickFailures
            view.hasNewerData = last.reason == .invalidDowngrade
            view.message = "\(last) Failures in a row: \(failures); next start in \(wait)s"
        case .blocked(let error):
            view.phase = .failed
            view.message = error.description
        }
        return view
    }

    /// Whether a running process has other settings than the stored ones.
    private static func isOutdated(_ report: HostedMemberReport, _ member: MemberStatus) -> Bool {
        guard let process = report.process, let settings = member.settings else { return false }
        // The binary may have been moved or replaced since the start.
        let version = process.version ?? member.version
        if !version.isEmpty, EtcdVersion(version) != EtcdVersion(settings.version) { return true }
        return !process.hasFlagsOfSpec
    }
}

extension MemberTrouble {
    /// The trouble of a member in this state; nil if it has none.
    init?(_ state: MemberState) {
        switch state {
        case .running, .stopping, .stopped: return nil
        case .blocked(.dataLost): self = .dataLost
        case .blocked(.storageUnusable): self = .settingsRefused
        case .blocked: self = .environment
        case .exited(let exit): self.init(exit.reason, failures: 1)
        case .backingOff(_, let failures, let exit): self.init(exit.reason, failures: failures)
        }
    }

    private init(_ reason: ExitReason, failures: Int) {
        self =
            switch reason.origin {
            case .data: .dataDamaged
            case .cluster where reason == .alreadyBootstrapped: .dataLost
            case .cluster where reason == .removedFromCluster: .removed
            case .version: .settingsRefused
            case .settings where reason.isPermanent: .settingsRefused
            case .unknown: .crashing(failures)
            default: .environment
            }
    }
}

package import Model

/// A host, as far as it decides where members run.
package struct HostView: Equatable, Sendable {
    package var name: String
    package var isOwn: Bool
    /// The zone; empty if none is set.
    package var zone = ""
    package var labels: [String: String] = [:]
    /// The address at which its members listen.
    package var address: String
    /// Whether it gets no new members.
    package var isCordoned = false
    /// Whether its members move to other hosts.
    package var isDrained = false
    /// Whether it runs members only during restores, because another controller cannot reach them.
    package var isTemporary = false
    /// Since when it does not answer; nil if it does.
    package var silentSince: Timestamp?
    /// Whether it has been silent only for a moment, such as a host that starts together with the controller.
    package var isExpected = false
    /// The etcd versions that it has or can fetch.
    package var versions: [String] = []
    /// Its architecture; nil if it has never answered.
    package var architecture: String?
    package var members = 0
    /// Whether only its answer shows that it has no members beside those of the records.
    package var mayHideMembers: Bool = false
    /// The free disk space in bytes; nil if it is unknown.
    package var freeDisk: Int64?
    /// The smaller free part of disk and memory, in tenths; hosts in the same tenth are equally good.
    package var freeTenths = 0
    /// Its processor cores and its memory, as far as it reports them.
    package var capacity: ClusterResources = ClusterResources()
    /// What other clusters, and the learners of this one, have reserved.
    package var reserved: ClusterResources = ClusterResources()
    /// The size of its file system in memory in bytes; nil if it is unknown.
    package var sharedMemory: Int64?
    /// The part of that file system that other clusters, and the learners of this one, have reserved.
    package var reservedSharedMemory: Int64 = 0

    /// The pool and the record for which it is a Pod; nil for a machine.
    package var pod: HostPod?
    package var podStatus: HostPodStatus?

    package init(name: String, isOwn: Bool = false, address: String = "") {
        (self.name, self.isOwn, self.address) = (name, isOwn, address)
    }

    /// How long a silent host is expected to answer again.
    package static let patience = Duration.seconds(60)

    /// The name of its pool; empty for a machine.
    package var pool: String { pod?.pool ?? "" }

    /// Whether its Pod ends, and waits until its member has stopped.
    package var isEnding: Bool { silentSince == nil && podStatus?.ending == true }

    /// Why it does not answer, as far as Kubernetes knows.
    var silence: String {
        guard let problem = podStatus?.problem, !problem.isEmpty else { return "does not answer" }
        return "does not answer (\(problem))"
    }

    /// Whether only members on the same host can connect to its members.
    package var isLoopback: Bool { HostName.isLoopback(address) }
}

extension HostView {
    /// Reads a record.
    ///
    /// - Parameters:
    ///   - record: The record of the host.
    ///   - isOwn: Whether it is the controller's own host.
    ///   - isSilent: Whether the host gave no answer since the controller started.
    ///   - now: The current time.
    package init(_ record: EtcdHost, isOwn: Bool, isSilent: Bool, at now: Timestamp) {
        let status = record.status
        self.init(name: record.metadata.name, isOwn: isOwn)
        (zone, labels, address) = (record.spec.zone, record.metadata.labels, status.address)
        (isCordoned, isDrained) = (record.spec.unschedulable, record.spec.drained)
        if isSilent || status.observedTime == nil && !isOwn {
            // Before the first failure is stored, the host is silent since now.
            let ready = status.conditions[.ready]
            let since = ready?.status == .unknown ? ready?.lastTransitionTime ?? now : now
            (silentSince, isExpected) = (since, now - since < Self.patience)
        }
        architecture = status.architecture.isEmpty ? nil : status.architecture
        (versions, members, freeDisk) = (status.usableVersions, Int(status.members), status.disk?.available.bytes)
        capacity = ClusterResources(cpu: status.cpu, memory: status.memory?.total)
        // The memory is the only bound of a file system without a limit.
        sharedMemory = [status.sharedMemory, status.memory].compactMap { $0?.total.bytes }.min()
        freeTenths =
            [status.disk, status.memory].compactMap { $0 }.filter { $0.total.bytes > 0 }
            .map { Int($0.available.bytes * 10 / $0.total.bytes) }.min() ?? 0
        mayHideMembers = !isOwn && Self.mayHideMembers(record)
        guard let owner = record.spec.pod else { return }
        // Kubernetes reserves processors and memory, and the agent sees those of the whole node.
        (pod, podStatus, capacity) = (owner, status.pod, ClusterResources())
        address = MemberStatus.host(of: record.spec.url) ?? address
        isDrained = isDrained || record.metadata.deletionTimestamp != nil
    }

    private static func mayHideMembers(_ record: EtcdHost) -> Bool {
        let (status, isPod) = (record.status, record.spec.pod != nil)
        // A Pod with a new claim is the only host that is known to be empty before its first answer.
        guard status.observedTime != nil else {
            return !isPod || record.metadata.annotations[HostSupply.foundKey] != nil
        }
        // The first heartbeat without an answer compares the host with the records.
        return status.answers || status.membersUnknown || isPod && status.members > 0
    }
}

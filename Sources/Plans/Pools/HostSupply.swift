import Model

/// Decides how many hosts one cluster or gateway has in a pool; only records take part.
///
/// A host is created before a member needs it, and leaves after its member has. The plans of the cluster do everything
/// in between, as on machines.
struct HostSupply {
    /// The finalizer that keeps the record of a host until its Pod is deleted and its claim is in quarantine.
    static let finalizer: String = "lodestone.dev/pod"
    /// The annotation with the time at which a host was found to be idle.
    private static let idleKey: String = "lodestone.dev/idle-since"
    /// The annotation with the time at which a host was created for a claim or a Pod that had no record.
    static let foundKey: String = "lodestone.dev/found"
    /// A pass that has just chosen a host has stored its choice by then.
    private static let notice: Duration = .seconds(10)
    /// The time that a person has for `lodestone adopt` or `undelete`, if no member runs.
    private static let visit: Duration = .seconds(3600)

    let user: PoolUser
    /// The hosts of the user whose records are not being deleted.
    let hosts: [EtcdHost]
    let objects: [PoolObject.Key: PoolObject]
    /// The names of hosts for which Kubernetes has an object with another owner.
    let foreignNames: Set<String>
    let now: Timestamp

    /// The record of a new host; `isFound` if its claim or Pod exists already.
    static func host(_ name: String, of owner: HostPod, in pool: EtcdHostPool, foundAt time: Timestamp? = nil)
        -> EtcdHost
    {
        var host = EtcdHost()
        host.metadata = ObjectMeta(name: name, namespace: "")
        host.metadata.finalizers = [finalizer]
        host.metadata.labels = [PodNames.poolLabel: pool.metadata.name]
        host.metadata.annotations[foundKey] = time?.wholeSeconds.description
        host.spec.url =
            "https://\(PodNames.address(of: "\(name).\(PodNames.domain(of: pool))", in: pool)):\(PodNames.agentPort)"
        host.spec.pod = owner
        return host
    }

    /// How many hosts are missing.
    var shortage: Int { user.isPaused ? 0 : max(0, user.demand - hosts.count(where: isUsable)) }

    /// Takes hosts away that nothing needs: first from the choice of the plans, and then permanently.
    var releases: [PoolEffect] {
        guard !user.isPaused else { return [] }
        let idle = hosts.filter { !user.occupied.contains($0.metadata.name) }
        let needed = max(0, user.demand - hosts.count { isUsable($0) && user.occupied.contains($0.metadata.name) })
        let spares = idle.filter(isUsable).sorted { rank($0) < rank($1) }.prefix(needed).map(\.metadata.name)
        return idle.filter { !spares.contains($0.metadata.name) && !mayHoldMember($0) }.compactMap { host in
            guard host.spec.drained, let since = time(Self.idleKey, of: host) else {
                var marked = host
                marked.spec.drained = true
                marked.metadata.annotations[Self.idleKey] = now.wholeSeconds.description
                return .updateHost(marked)
            }
            return now - since >= Self.notice ? .deleteHost(host) : nil
        }
    }

    /// Whether a host leaves or is replaced at a time that no change of a record announces.
    var isWaiting: Bool { hosts.contains { $0.spec.drained || !$0.status.answers } }

    /// Whether a host has been silent for as long as the record allows.
    ///
    /// A Pod that has never run is usually not lost: its successor would wait for the same node or image. But a
    /// successor is not tied to the volume of a Pod that had a node once and finds none now.
    func isLost(_ host: EtcdHost) -> Bool {
        guard isSilent(host, for: user.patience) else { return false }
        let (pod, claim) = (objects[.init(.pod, host.metadata.name)], objects[.init(.claim, host.metadata.name)])
        // A record that was created again does not know that its Pod has run.
        return host.status.observedTime != nil || time(Self.foundKey, of: host) != nil || pod?.isDeleting == true
            || pod?.pod?.node == "" && claim?.isPlaced == true
    }

    /// Whether a host has not answered for at least this time.
    func isSilent(_ host: EtcdHost, for time: Duration) -> Bool {
        !host.status.answers && host.status.conditions[.ready]?.lastTransitionTime.map { now - $0 >= time } ?? false
    }

    private func isUsable(_ host: EtcdHost) -> Bool {
        guard !host.spec.drained, !isLost(host) else { return false }
        let name = host.metadata.name
        return user.occupied.contains(name) || !host.spec.unschedulable && !foreignNames.contains(name)
    }

    /// Whether a host may have a member that no record knows; such a one is adopted or removed only on request.
    private func mayHoldMember(_ host: EtcdHost) -> Bool {
        // The member of a silent host was replaced, if its cluster is complete without it.
        let isComplete = user.exists && user.isSettled
        if let found = time(Self.foundKey, of: host), user.owner.purpose == .member, !host.spec.drained,
            host.status.observedTime == nil && !isComplete || now - found < Self.visit
        {
            return true
        }
        guard !host.status.answers else { return host.status.members > 0 }
        // After a restore of older records, the host may have got a member since its last answer.
        let isAwaited = user.exists && !isLost(host) && !foreignNames.contains(host.metadata.name)
        return !isComplete && (host.status.members > 0 || isAwaited)
    }

    /// Orders spare hosts from the best.
    private func rank(_ host: EtcdHost) -> (Int, Int, String) {
        (
            host.status.answers ? 0 : host.status.observedTime == nil ? 1 : 2, host.metadata.name.count,
            host.metadata.name
        )
    }

    private func time(_ key: String, of host: EtcdHost) -> Timestamp? {
        host.metadata.annotations[key].flatMap { Timestamp($0) }
    }
}

import Model

/// Decides the Secret, the claim and the Pod of each host of one cluster or gateway.
///
/// What is missing is created. Nothing is deleted because something else is missing, so a list that an API server cut
/// short costs only requests that fail.
struct PodPlan {
    /// How long the agent of a Pod that runs may take to answer.
    private static let patience: Duration = .seconds(60)
    /// How often the copy of a version is tried; the container of each attempt stays in the Pod.
    private static let copyAttempts: Int = 3

    let pool: EtcdHostPool
    let supply: HostSupply
    let documents: PoolDocuments
    /// After which time a host gets a new certificate.
    let identityAge: Duration

    private var user: PoolUser { supply.user }

    private func object(_ kind: PoolObject.Kind, _ name: String) -> PoolObject? { supply.objects[.init(kind, name)] }

    // MARK: Hosts that stay

    /// The writes that a host needs; a Pod follows in the pass that sees its Secret and its claim.
    func upkeep(of host: EtcdHost) -> [PoolEffect] {
        let name = host.metadata.name
        let (identity, claim) = (object(.secret, PodNames.identity(of: name)), object(.claim, name))
        var effects = certify(host, identity) + relabel([identity, claim, object(.pod, name)].compactMap(\.self))
        let needsClaim = user.owner.purpose == .member
        if needsClaim { effects += provide(claim, of: name) }
        // The only member moves to another claim while its Pod still keeps the deleted one.
        if claim?.isDeleting == true, user.serving == [name], !user.isPaused, !host.spec.drained {
            var drained = host
            drained.spec.drained = true
            effects.append(.updateHost(drained))
        }
        guard let pod = object(.pod, name), let state = pod.pod else {
            guard let identity, !identity.isDeleting, !needsClaim || claim?.isDeleting == false else { return effects }
            let document = nextPod(of: host, identity)
            if user.occupied.contains(name) { return effects + [.recreate(document)] }
            return mayShareService ? effects : effects + [.create(.pod, document)]
        }
        guard !pod.isDeleting else { return effects }
        if state.hasEnded { return effects + [.delete(pod)] }
        guard state.isRunning, host.status.answers else { return effects }
        let copiers = missingVersions(of: host).map { (version: $0, name: currentCopier(of: $0, in: state)) }
            .filter { !state.preparations.contains($0.name) && state.additions[$0.name] == nil }
            .map { documents.copier(of: $0.version, named: $0.name) }
        return copiers.isEmpty ? effects : effects + [.extend(pod, containers: copiers)]
    }

    private func nextPod(of host: EtcdHost, _ identity: PoolObject) -> Value {
        let needed = missingVersions(of: host).filter(user.versions.contains)
        return documents.pod(of: host.metadata.name, identity: identity, copying: needed)
    }

    /// Whether a new cluster lacks its Service, which a pool with another name may have for an earlier one.
    private var mayShareService: Bool {
        user.owner.purpose == .member && user.servers > 0 && user.occupied.isEmpty
            && object(.service, documents.names.base) == nil
    }

    /// Restores the labels of a host's objects; a Pod without them leaves its Service and its budget.
    private func relabel(_ objects: [PoolObject]) -> [PoolEffect] {
        let marked = PoolObject(documents.marks, of: .secret)
        return objects.filter { !$0.isDeleting && ($0.owner ?? user.owner) == user.owner && !$0.hasLabels(of: marked) }
            .map { .patch($0, documents.marks) }
    }

    /// Why a host that runs lacks its limits or versions of etcd.
    func problems(of host: EtcdHost) -> [String] {
        guard let pod = object(.pod, host.metadata.name), let state = pod.pod else { return [] }
        let isOverruled = pod.revision == documents.revision && !user.limits.isMet(byPodWith: state.limits)
        let limits = [state.limits.cpu.map { "\($0) CPU" }, state.limits.memory.map { "\($0) of memory" }]
            .compactMap(\.self).joined(separator: " and ")
        let overruled =
            "Kubernetes has given \(pod.key) \(limits.isEmpty ? "no limits" : limits) instead of spec.resources; "
            + "exclude the Pod from the webhook or autoscaler that changes limits"
        return (isOverruled ? [overruled] : []) + copyFailures(of: host, state)
    }

    private func copyFailures(of host: EtcdHost, _ state: PodState) -> [String] {
        missingVersions(of: host).compactMap { version in
            guard let failure = state.additions[currentCopier(of: version, in: state)], !failure.isEmpty else {
                return nil
            }
            return "Pod \(host.metadata.name) does not get etcd \(version): \(failure)"
        }
    }

    /// The container of the first attempt to copy a version that has not failed, or else of the last attempt.
    private func currentCopier(of version: String, in state: PodState) -> String {
        func name(_ attempt: Int) -> String {
            documents.copierName(of: version, after: state.restarts, attempt: attempt)
        }
        return (1..<Self.copyAttempts).map(name).first { !state.failedAdditions.contains($0) }
            ?? name(Self.copyAttempts)
    }

    private func certify(_ host: EtcdHost, _ identity: PoolObject?) -> [PoolEffect] {
        let (uid, now) = (host.metadata.uid, supply.now)
        let parts = identity?.revision.split(separator: " ") ?? []
        if parts.first == uid[...], let issued = parts.last.flatMap({ Timestamp(String($0)) }),
            now - issued < identityAge, identity?.isAltered == false
        {
            return []
        }
        let document = documents.identity(of: host.metadata.name, revision: "\(uid) \(now.wholeSeconds)")
        guard let identity else { return [.create(.secret, document, adding: .identity(host))] }
        return [.patch(identity, document, adding: .identity(host))]
    }

    private func provide(_ claim: PoolObject?, of host: String) -> [PoolEffect] {
        guard let claim else {
            return user.claimSize.map { [.create(.claim, documents.claim(of: host, size: $0))] } ?? []
        }
        // The records are from before the member left.
        if claim.quarantineTime != nil {
            return [.patch(claim, ["metadata": ["labels": [PodNames.quarantineLabel: nil]]])]
        }
        guard !claim.isDeleting, !user.isPaused, let wanted = user.claimSize, let size = claim.boundSize, size < wanted
        else { return [] }
        return [.patch(claim, ["spec": ["resources": PoolDocuments.request(wanted)]])]
    }

    private func missingVersions(of host: EtcdHost) -> [String] {
        guard user.owner.purpose == .member else { return [] }
        return pool.spec.etcdImages.keys.filter { !host.status.etcdVersions.contains($0) }.sorted()
    }

    // MARK: Hosts that leave

    /// The writes that end a host whose record was deleted; its claim stays as the quarantine.
    static func removal(of host: EtcdHost, among objects: [PoolObject.Key: PoolObject], at now: Timestamp)
        -> [PoolEffect]
    {
        let name = host.metadata.name
        if let claim = objects[.init(.claim, name)], claim.quarantineTime == nil, !claim.isDeleting {
            let label: Value = [PodNames.quarantineLabel: .string("\(now.secondsSinceEpoch)")]
            return [.patch(claim, ["metadata": ["labels": label]])]
        }
        let left = [objects[.init(.pod, name)], objects[.init(.secret, PodNames.identity(of: name))]]
            .compactMap(\.self).filter { !$0.isDeleting }
        guard left.isEmpty else { return left.map(PoolEffect.delete) }
        guard host.metadata.finalizers.contains(HostSupply.finalizer) else { return [] }
        var released = host
        released.metadata.finalizers.removeAll { $0 == HostSupply.finalizer }
        return [.updateHost(released)]
    }

    // MARK: Pods that are replaced

    /// The Pods that differ from a new one, or whose claim a person has deleted; the leader's is the last.
    var outdated: [PoolObject] {
        guard user.exists else { return [] }
        let current = pool.spec.etcdImages.keys.map { documents.copierName(of: $0) }
        let pods = supply.hosts.compactMap { object(.pod, $0.metadata.name) }.filter { pod in
            guard let state = pod.pod, !pod.isDeleting, !state.hasEnded else { return false }
            let waitsForFormerImage =
                !state.isRunning && state.preparations.contains { PoolDocuments.isCopier($0) && !current.contains($0) }
            return pod.revision != documents.revision || waitsForFormerImage
                || object(.claim, pod.key.name)?.isDeleting == true
        }
        return pods.filter { $0.key.name != user.leader } + pods.filter { $0.key.name == user.leader }
    }

    /// The dry run of the Pod that would replace one; nil while the host has no Secret, without which it gets no Pod.
    func successor(of pod: PoolObject) -> PodDryRun? {
        guard let host = supply.hosts.first(where: { $0.metadata.name == pod.key.name }),
            let identity = object(.secret, PodNames.identity(of: pod.key.name))
        else { return nil }
        return PodDryRun(document: nextPod(of: host, identity), predecessor: pod.pod)
    }

    /// Whether a Pod is the only one that serves its record, and would be replaced by one with other settings.
    func needsTrial(_ pod: PoolObject) -> Bool {
        user.servers == 1 && user.serving == [pod.key.name] && pod.revision != documents.revision
            && pod.provedRevision != documents.revision
    }

    /// Whether a Pod is away or does not serve, so that no other one is taken.
    var isDisturbed: Bool {
        supply.hosts.contains { host in
            let name = host.metadata.name
            guard user.occupied.contains(name) else { return false }
            guard let pod = object(.pod, name), !pod.isDeleting, let state = pod.pod else { return true }
            return !state.isRunning || user.serving.contains(name) && !state.isReady
        }
    }

    /// Whether the replacement of an outdated Pod takes nothing away.
    ///
    /// Such a Pod does not run, dies at its former limit, or neither serves nor answers.
    func isBroken(_ pod: PoolObject) -> Bool {
        guard let state = pod.pod, !holdsNeededData(pod) else { return false }
        let isTooSmall = state.limits.memory.map { $0 < user.limits.memory ?? ByteCount(.max) } ?? false
        let isMute = supply.hosts.contains {
            $0.metadata.name == pod.key.name && supply.isSilent($0, for: Self.patience)
        }
        return !state.isRunning || !state.isReady && (isMute || state.memoryKillTime != nil && isTooSmall)
    }

    /// Whether data that the cluster cannot replace may end with a Pod: Kubernetes keeps a deleted claim only for it.
    private func holdsNeededData(_ pod: PoolObject) -> Bool {
        user.owner.purpose == .member && user.occupied.contains(pod.key.name) && !user.canRepair
            && object(.claim, pod.key.name)?.isDeleting != false && pod.pod?.node != ""
    }

    /// The outdated Pod that can be taken now.
    var renewal: PoolObject? {
        // A spare Pod may get a member at any moment; it is replaced when it has one.
        guard user.isSettled, !isDisturbed else { return nil }
        return outdated.first { user.occupied.contains($0.key.name) && !holdsNeededData($0) }
    }
}

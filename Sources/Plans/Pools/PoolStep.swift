package import Model

/// Decides one pass over a pool: a pure function of the records and of what Kubernetes has.
///
/// The executor performs all effects, also after one has failed, and ``status(refusals:)`` shows the failures.
package struct PoolStep: Sendable {
    /// How many clusters lose a Pod to a new image or template at once; a bad one stops there.
    private static let renewals: Int = 3
    /// How many problems the condition names.
    private static let named: Int = 3

    package private(set) var effects: [PoolEffect] = []
    private var problems: [String] = []
    /// What users should know although the pool works.
    private var notes: [String] = []
    private var figures: EtcdHostPoolStatus = EtcdHostPoolStatus()
    private var isWaiting: Bool = false

    private let stored: EtcdHostPool
    /// The record with the images that are kept.
    private let pool: EtcdHostPool
    private let facts: PoolFacts
    private let now: Timestamp
    private let objects: [PoolObject.Key: PoolObject]
    private let hosts: [EtcdHost]
    /// The names that no new host can get.
    private var taken: Set<String>
    /// The records for which another pool with this name has Pods or data.
    private var contested: Set<HostPod> = []
    /// The records that get hosts for their Pods and claims in this pass, which `hosts` does not have yet.
    private var recovered: Set<HostPod> = []

    package init(_ pool: EtcdHostPool, _ facts: PoolFacts, now: Timestamp) {
        let images = KeptImages(of: pool, facts)
        var applied = pool
        applied.spec.etcdImages = images.all
        (stored, self.pool, self.facts, self.now) = (pool, applied, facts, now)
        objects = facts.objects.filter { $0.value.poolUID == pool.metadata.uid }
        hosts = facts.hosts.filter { $0.spec.pod?.pool == pool.metadata.name }
        taken = Set(facts.hosts.map(\.metadata.name))
        checkTemplate()
        noteStrangers()
        recover()
        taken.formUnion(facts.objects.keys.filter { $0.kind == .pod || $0.kind == .claim }.map(\.name))
        taken.formUnion(facts.foreignNames)
        let plans = plans()
        var shared: Set<PoolObject.Key> = []
        let staying = hosts.filter { $0.metadata.deletionTimestamp == nil }
        if !staying.isEmpty { keep(.service, PoolDocuments.domain(of: pool), of: nil, in: &shared) }
        for plan in plans { serve(plan, &shared) }
        for host in hosts where host.metadata.deletionTimestamp != nil {
            effects += PodPlan.removal(of: host, among: objects, at: now)
        }
        renew(plans, &shared)
        sweep(besides: shared)
        notes += images.notes
        figures.etcdImages = images.all
        figures.pods = Int64(staying.count)
        figures.runningPods = Int64(staying.count { objects[.init(.pod, $0.metadata.name)]?.pod?.isRunning == true })
        figures.quarantinedClaims = Int64(objects.values.count { $0.quarantineTime != nil })
    }

    /// Lets Kubernetes judge the template until it has accepted it; a Pod that returns would lose a wrong field silently.
    private mutating func checkTemplate() {
        let isAccepted =
            pool.status.observedGeneration == pool.metadata.generation
            && pool.status.conditions[.ready]?.status == .true
        guard pool.spec.podTemplate != nil, !isAccepted else { return }
        effects.append(.check(PodDryRun(document: PoolDocuments.sample(of: pool), predecessor: nil)))
    }

    /// A plan for each record that needs hosts or has some, in the order of their names.
    private func plans() -> [PodPlan] {
        let name = pool.metadata.name
        let byOwner = Dictionary(grouping: hosts.filter { $0.metadata.deletionTimestamp == nil }, by: \.spec.pod)
        var users = Dictionary(uniqueKeysWithValues: byOwner.keys.compactMap(\.self).map { ($0, PoolUser($0)) })
        for user in facts.clusters.map({ PoolUser($0, of: name) }) + facts.gateways.map({ PoolUser($0, of: name) })
        where user.demand > 0 || users[user.owner] != nil {
            users[user.owner] = user
        }
        return users.values.map { user in
            let own = (byOwner[user.owner] ?? []).sorted { $0.metadata.name < $1.metadata.name }
            let supply = HostSupply(
                user: user, hosts: own, objects: objects, foreignNames: facts.foreignNames, now: now)
            return PodPlan(
                pool: pool, supply: supply,
                documents: PoolDocuments(for: user, in: pool), identityAge: facts.identityAge)
        }.sorted {
            ($0.documents.names.base, $0.supply.user.owner.namespace) < (
                $1.documents.names.base, $1.supply.user.owner.namespace
            )
        }
    }

    // MARK: Clusters and gateways

    private mutating func serve(_ plan: PodPlan, _ shared: inout Set<PoolObject.Key>) {
        let (supply, user, documents) = (plan.supply, plan.supply.user, plan.documents)
        let record = "\(user.owner.namespace)/\(user.owner.name)"
        if supply.shortage > 0, !pool.grants(user.owner.namespace) {
            notes.append("\(record) gets no Pod, because spec.namespaces lacks its namespace")
        } else if supply.shortage > 0, contested.contains(user.owner) {
            // An empty cluster would share the Service of the former one.
            problems.append("\(record) gets no Pod, because another pool with this name has Pods or claims for it")
        } else if supply.shortage > 0, !recovered.contains(user.owner) {
            let free = (0...).lazy.map(documents.names.host).filter { [taken] in !taken.contains($0) }
            for name in Array(free.prefix(supply.shortage)) {
                taken.insert(name)
                effects.append(.createHost(HostSupply.host(name, of: user.owner, in: pool)))
            }
        }
        effects += supply.releases + supply.hosts.flatMap(plan.upkeep(of:))
        problems += supply.hosts.flatMap(plan.problems(of:))
        isWaiting = isWaiting || supply.isWaiting
        guard user.servers > 0, !supply.hosts.isEmpty else { return }
        keep(.service, documents.service, of: user.owner, in: &shared)
        keep(.budget, documents.budget, of: user.owner, in: &shared)
        guard user.owner.purpose == .member, let version = facts.clientSecrets[record] else { return }
        let original = PoolEffect.Content.copy(namespace: user.owner.namespace, name: "\(user.owner.name)-client")
        keep(.secret, documents.clientSecret(ofVersion: version), adding: original, of: user.owner, in: &shared)
    }

    /// Creates an object, or changes it if it was made from something else or has drifted.
    private mutating func keep(
        _ kind: PoolObject.Kind, _ document: Value, adding content: PoolEffect.Content? = nil, of owner: HostPod?,
        in kept: inout Set<PoolObject.Key>
    ) {
        let wanted = PoolObject(document, of: kind)
        guard let found = objects[wanted.key] else {
            if kept.insert(wanted.key).inserted { effects.append(.create(kind, document, adding: content)) }
            return
        }
        // An object without an owner has lost a label, unless it is the Service of the pool.
        let isDomain = wanted.key == .init(.service, PodNames.domain(of: pool))
        guard found.owner == owner || found.owner == nil && !isDomain else {
            return problems.append("two records need the name of \(wanted.key); create one of them with another name")
        }
        kept.insert(wanted.key)
        guard let patch = ObjectDrift(found: found, document: document).patch else { return }
        effects.append(.patch(found, patch, adding: content))
    }

    /// Replaces outdated Pods through the Eviction API, so that their budget and their cluster decide the moment.
    private mutating func renew(_ plans: [PodPlan], _ kept: inout Set<PoolObject.Key>) {
        var room = min(Self.renewals, facts.disruptions ?? .max) - plans.count(where: \.isDisturbed)
        let disturbed = plans.filter(\.isDisturbed).prefix(Self.named).map(\.documents.names.base)
        // Without this, a user would not know which clusters hold up all others.
        let obstacle =
            room > 0 || disturbed.isEmpty ? "" : ", until those of \(disturbed.joined(separator: ", ")) serve"
        var count = 0
        for plan in plans {
            let outdated = plan.outdated
            count += outdated.count
            guard !outdated.isEmpty, !plan.supply.user.isPaused else { continue }
            // A standby is not settled until its cut-over, which may be never.
            isWaiting = isWaiting || !plan.supply.user.serving.isEmpty || plan.supply.user.isSettled
            for pod in outdated where plan.isBroken(pod) {
                if let dryRun = plan.successor(of: pod) { effects.append(.evict(pod, after: dryRun)) }
            }
            guard let next = plan.renewal, let dryRun = plan.successor(of: next) else { continue }
            let trial = TrialPod(predecessor: next, successor: dryRun.document)
            if let found = objects[trial.key] {
                guard plan.needsTrial(next), found.revision == plan.documents.revision, let state = found.pod,
                    !state.hasEnded
                else { continue }
                kept.insert(trial.key)
                if state.isRunning {
                    effects.append(.patch(next, trial.proof))
                } else if state.isStuck {
                    problems.append(
                        "\(next.key) is not replaced, because a trial of its settings fails: \(state.problem)")
                }
                if !state.isStuck { room -= 1 }
            } else if facts.irreplaceable.contains(next.key.name) {
                // A record whose Pods are refused must not hold up the others.
                effects.append(.check(dryRun))
            } else if room > 0 {
                room -= 1
                effects.append(
                    plan.needsTrial(next)
                        ? .startTrial(for: next, trial.document, after: dryRun, proof: trial.proof)
                        : .evict(next, after: dryRun))
            }
        }
        figures.outdatedPods = Int64(count)
        if count > 0 { notes.append("\(count == 1 ? "1 Pod waits" : "\(count) Pods wait") to be replaced\(obstacle)") }
    }

    // MARK: Objects without a record

    /// Gives a record to each claim and Pod that has none, as after a restore of older records.
    ///
    /// A person takes a claim out of the quarantine in the same way, by removing its label.
    private mutating func recover() {
        for object in sorted(objects.values) where [.claim, .pod].contains(object.key.kind) {
            let name = object.key.name
            guard let owner = object.owner, !object.isDeleting, objects[.init(.claim, name)]?.quarantineTime == nil,
                taken.insert(name).inserted
            else { continue }
            recovered.insert(owner)
            effects.append(.createHost(HostSupply.host(name, of: owner, in: pool, foundAt: now)))
        }
    }

    /// Deletes the claims whose quarantine has ended, and what records without hosts have left.
    ///
    /// Only a host that leaves, or its claim in quarantine, shows that a record has left; an empty list does not.
    private mutating func sweep(besides kept: Set<PoolObject.Key>) {
        let names = Set(hosts.map(\.metadata.name))
        let unrecorded = objects.values.filter { [.pod, .claim].contains($0.key.kind) && !names.contains($0.key.name) }
        // A list has left these objects out while their host was removed.
        let removed = unrecorded.filter { $0.quarantineTime != nil }
        let remains = Set(
            removed.map(\.key.name).flatMap { [PoolObject.Key(.pod, $0), .init(.secret, PodNames.identity(of: $0))] })
        let holders = unrecorded.filter { !$0.isDeleting && $0.quarantineTime == nil }
        let owners = Set(hosts.filter { $0.metadata.deletionTimestamp == nil }.compactMap(\.spec.pod))
            .union(holders.compactMap(\.owner))
        let former = Set(hosts.compactMap(\.spec.pod) + removed.compactMap(\.owner)).subtracting(owners)
        let limit: Duration = QuarantineRule.limit(facts.quarantineAge, sparing: facts.clusters)
        let leftovers = objects.values.filter { object in
            guard !object.isDeleting, !kept.contains(object.key) else { return false }
            switch object.key.kind {
            case .pod: return remains.contains(object.key) || object.key.name.hasSuffix(TrialPod.ending)
            case .claim:
                guard let since = object.quarantineTime, since < now else { return false }
                return now - since >= limit && !names.contains(object.key.name)
            case .secret where object.key.name.hasSuffix(PodNames.identity(of: "")):
                // Kubernetes deletes the Pod of such a Secret; it leaves only with its host.
                return remains.contains(object.key)
            case .secret, .service, .budget:
                return object.owner.map(former.contains) ?? (owners.isEmpty && !former.isEmpty)
            }
        }
        effects += sorted(leftovers).map(PoolEffect.delete)
    }

    /// Names the objects that a pool with the same name has created for other records.
    private mutating func noteStrangers() {
        let others = sorted(facts.objects.values.filter { $0.poolUID != pool.metadata.uid && !$0.isDeleting })
        guard let first = others.first else { return }
        contested = Set(
            others.filter { [.pod, .claim].contains($0.key.kind) && $0.quarantineTime == nil }.compactMap(\.owner))
        let command =
            "kubectl -n \(shell: pool.spec.namespace) label pod,pvc,service,secret,pdb -l \(shell: PodNames.poolLabel)="
            + "\(shell: pool.metadata.name) \(shell: PodNames.uidLabel)=\(shell: pool.metadata.uid) --overwrite"
        notes.append(
            "\(first.key)\(others.count > 1 ? " and \(others.count - 1) more belong" : " belongs") to another pool with "
                + "this name; if its records are lost, take them over with `\(command)`")
    }

    private func sorted(_ objects: some Sequence<PoolObject>) -> [PoolObject] {
        objects.sorted { ($0.key.name, $0.key.kind.rawValue) < ($1.key.name, $1.key.kind.rawValue) }
    }

    /// Whether Kubernetes has this object for the pool's record.
    package func owns(_ key: PoolObject.Key) -> Bool { objects[key] != nil }

    // MARK: The status

    /// The status after the effects; `refusals` are the errors of those that failed.
    package func status(refusals: [String]) -> Step<EtcdHostPool, Never> {
        let all = refusals + problems
        var condition = Condition(
            .ready, .true, reason: "Connected",
            message: (["Kubernetes answers"] + notes.prefix(Self.named)).joined(separator: "; "))
        if !all.isEmpty {
            let more = all.count > Self.named ? ["\(all.count - Self.named) more"] : []
            condition = Condition(
                .ready, .false, reason: "Refused",
                message: (all.prefix(Self.named) + more + notes.prefix(Self.named)).joined(separator: "; "))
        }
        var step = Self.show(condition, figures, in: stored, at: now)
        let pause: Int = !refusals.isEmpty ? 10 : isWaiting ? 2 : 30
        step.next = .again(after: .seconds(pause), because: "the Pods are compared with the records again")
        return step
    }

    /// The status of a pool whose objects are unknown; nothing is changed meanwhile, and the members keep serving.
    package static func status(of pool: EtcdHostPool, without problem: AccessProblem, now: Timestamp) -> Step<
        EtcdHostPool, Never
    > {
        let condition = Condition(.ready, .unknown, reason: problem.reason, message: problem.description)
        var status = EtcdHostPoolStatus()
        status.etcdImages = pool.status.etcdImages.merging(pool.spec.etcdImages) { $1 }
        var step = show(condition, status, in: pool, at: now)
        step.next = .again(after: .seconds(10), because: "Kubernetes is asked again")
        return step
    }

    private static func show(
        _ condition: Condition, _ figures: EtcdHostPoolStatus, in pool: EtcdHostPool, at now: Timestamp
    ) -> Step<EtcdHostPool, Never> {
        var step = Step<EtcdHostPool, Never>(pool)
        step.record.status = figures
        step.record.status.conditions = pool.status.conditions
        step.record.status.conditions.set(condition, at: now, generation: pool.metadata.generation)
        step.record.status.observedGeneration = pool.metadata.generation
        let isNews = pool.status.conditions[.ready]?.reason != condition.reason
        if isNews, condition.status != .true, condition.reason != EtcdHostPool.connectingReason {
            step.warning(condition.reason, condition.message)
        }
        return step
    }
}

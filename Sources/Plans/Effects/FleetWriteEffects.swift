import Model

/// What writes of rollouts, machines and the controller's other work do.
enum FleetWriteEffects {
    static func rollout(_ new: EtcdRollout?, _ old: EtcdRollout?, _: EffectFacts, _ list: inout EffectList) {
        guard let spec = new?.spec else {
            if let old { removal(of: old, &list) }
            return
        }
        guard let old else { return creation(of: spec, &list) }
        let counts: WaveCounts = old.status.counts
        if spec.revert, !old.spec.revert {
            let changed: Int = counts.changed + counts.changing + counts.failed
            list.add(.reverts, "the change in \(changed.counted("cluster"))", "spec.revert", dangerous: true)
        }
        if spec.aborted, !old.spec.aborted {
            list.add(.cancels, "the rollout; changed clusters stay so", "spec.aborted")
        }
        if spec.paused != old.spec.paused { list.add(spec.paused ? .pauses : .resumes, "the rollout", "spec.paused") }
        list.add(
            .approves, "the wave", named: spec.approved.filter { !old.spec.approved.contains($0) }, "", "spec.approved")
        if let stop = old.status.stop, spec.acceptedStop == stop.number, old.spec.acceptedStop != stop.number {
            list.add(.resumes, "the rollout despite its stop (\(stop.reason))", "spec.acceptedStop", dangerous: true)
        }
    }

    private static func creation(of spec: EtcdRolloutSpec, _ list: inout EffectList) {
        let waves: String = spec.waves.count.counted("wave")
        guard !spec.isStanding else {
            return list.add(.starts, "to apply changes of the selected clusters' members in \(waves)")
        }
        if let version = spec.change.version {
            let isLowering: Bool = spec.change.downgrade == true
            list.add(
                isLowering ? .downgrades : .upgrades, "the selected clusters to etcd \(version) in \(waves)",
                "spec.change.version", dangerous: isLowering)
        }
        if let fields = spec.change.patch?.members?.keys, !fields.isEmpty {
            let names: String = EffectList.list(fields.map { "spec.\($0)" })
            list.add(.changes, "\(names) of the selected clusters in \(waves)", "spec.change.patch")
        }
    }

    private static func removal(of rollout: EtcdRollout, _ list: inout EffectList) {
        let waiting: Int = rollout.status.counts.pending
        if rollout.spec.isStanding, waiting > 0 {
            list.add(.starts, "the change of \(waiting.counted("waiting cluster")) at once", dangerous: true)
        } else if rollout.spec.isStanding {
            list.add(.turnsOff, "the waves for later changes of the selected clusters", dangerous: true)
        } else if rollout.status.phase.isFinal {
            list.add(.deletes, "the record of the rollout; the clusters stay as they are")
        } else {
            list.add(.cancels, "the rollout; changed clusters stay so")
        }
    }

    static func host(_ new: EtcdHost?, _ old: EtcdHost?, _ facts: EffectFacts, _ list: inout EffectList) {
        guard let new else { return list.add(.removes, "the machine from the fleet") }
        guard let old else { return list.add(.adds, "the machine to the fleet") }
        let before: [HostView] = facts.machines(with: old)
        let after: [HostView] = facts.machines(with: new)
        var moving: Int = 0
        for cluster in facts.clusters {
            let members: [MemberStatus] = cluster.plannedMembers.filter { $0.hostName == new.metadata.name }
            guard !members.isEmpty else { continue }
            let former: Placement = Placement(for: cluster, on: before)
            let future: Placement = Placement(for: cluster, on: after)
            moving += members.count { future.mustLeave($0) && !former.mustLeave($0) }
        }
        if moving > 0 {
            let field: String = new.spec.drained == old.spec.drained ? "metadata.labels" : "spec.drained"
            list.add(.moves, "\(moving.counted("member")) to other machines and addresses", field, dangerous: true)
        }
        if new.spec.unschedulable != old.spec.unschedulable {
            list.add(new.spec.unschedulable ? .stops : .resumes, "placing new members there", "spec.unschedulable")
        }
        list.compare(old.spec.zone, new.spec.zone, "the zone; members can move to spread again", "spec.zone")
        list.compare(
            old.spec.url, new.spec.url, "where the controller reaches the machine", "spec.url", dangerous: true)
    }

    static func pool(_ new: EtcdHostPool?, _ old: EtcdHostPool?, _ facts: EffectFacts, _ list: inout EffectList) {
        guard let new else { return list.add(.removes, "the pool from the fleet") }
        guard let old else {
            return list.add(.adds, "a pool of Pods in the namespace \(new.spec.namespace) of Kubernetes")
        }
        let pods: Int = facts.hosts.count { $0.spec.pod?.pool == new.metadata.name }
        guard pods > 0, new.spec.image != old.spec.image || new.spec.podTemplate != old.spec.podTemplate else { return }
        let field: String = new.spec.image == old.spec.image ? "spec.podTemplate" : "spec.image"
        list.add(.replaces, "\(pods.counted("Pod")); their members restart one after the other", field)
    }

    static func budget(
        _ new: EtcdDisruptionBudget?, _ old: EtcdDisruptionBudget?, _: EffectFacts, _ list: inout EffectList
    ) {
        let object: String = "the limits on members that are disrupted at once"
        list.protection(was: old != nil, is: new != nil, object, "")
    }

    static func release(_ new: EtcdRelease?, _ old: EtcdRelease?, _: EffectFacts, _ list: inout EffectList) {
        guard new == nil || old == nil, let spec = (new ?? old)?.spec else { return }
        list.add(new == nil ? .removes : .adds, "etcd \(spec.version) for \(spec.architecture)")
    }

    static func backup(_ new: EtcdBackup?, _ old: EtcdBackup?, _: EffectFacts, _ list: inout EffectList) {
        if let new, old == nil { list.add(.creates, "a backup of \(new.spec.clusterRef.name)") }
        guard let old, new == nil else { return }
        let losesData: Bool = old.spec.deletionPolicy == .delete
        list.add(
            .deletes, losesData ? "the backup and its stored data" : "the record of the backup; its stored data stays",
            dangerous: losesData)
    }

    static func inspection(_ new: EtcdInspection?, _ old: EtcdInspection?, _: EffectFacts, _ list: inout EffectList) {
        guard let spec = (new ?? old)?.spec else { return }
        list.protection(
            was: old?.spec.suspend == false, is: new?.spec.suspend == false,
            "the \(spec.type.rawValue) inspection of \(spec.clusterRef.name)", "spec.suspend")
    }

    static func notifier(_ new: EtcdNotifier?, _ old: EtcdNotifier?, _: EffectFacts, _ list: inout EffectList) {
        list.protection(
            was: old?.spec.suspend == false, is: new?.spec.suspend == false, "its messages about problems",
            "spec.suspend")
    }
}

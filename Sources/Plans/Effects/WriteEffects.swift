package import Model

/// What the creation, change or deletion of a record does, in plain words: a pure function of the records.
package enum WriteEffects {
    /// The effects of a write, the most important first.
    ///
    /// - Parameters:
    ///   - new: The document as it would be stored; nil for a deletion.
    ///   - old: The stored document, with its status; nil for a creation.
    ///   - kind: The kind.
    ///   - facts: The other records that ``needs(_:replacing:of:)`` names.
    /// - Returns: The effects; none if the write does nothing to what runs.
    package static func of(_ new: Value?, replacing old: Value?, of kind: Kind, _ facts: EffectFacts) -> [RecordEffect]
    {
        // Most records of a folder stay as they are, and need not be decoded.
        if let new, let old, new["spec"] == old["spec"], new["data"] == old["data"],
            new[path: "metadata", "labels"] == old[path: "metadata", "labels"]
        {
            return []
        }
        var list: EffectList = EffectList()
        func describe<Record: Resource>(_ rule: (Record?, Record?, EffectFacts, inout EffectList) -> Void) {
            var future: Value? = new
            if kind.hasStatus, let old { future?["status"] = old["status"] }
            let after: Record? = read(future)
            let before: Record? = read(old)
            guard (after == nil) == (new == .none), (before == nil) == (old == .none) else {
                let verb: RecordEffect.Verb = new == .none ? .deletes : .replaces
                return list.add(verb, "a record that cannot be read, with unknown effects", dangerous: true)
            }
            rule(after, before, facts, &list)
            // Each field of a cluster has a rule, and some have no effect.
            guard let after, let before, kind != EtcdCluster.kind else { return }
            list.addRest(from: before.document["spec"], to: after.document["spec"], at: "spec")
        }
        switch kind {
        case EtcdCluster.kind: describe(ClusterWriteEffects.describe)
        case EtcdMigration.kind: describe(MoveWriteEffects.migration)
        case EtcdGateway.kind: describe(MoveWriteEffects.gateway)
        case EtcdTrafficPolicy.kind: describe(MoveWriteEffects.trafficPolicy)
        case EtcdRollout.kind: describe(FleetWriteEffects.rollout)
        case EtcdHost.kind: describe(FleetWriteEffects.host)
        case EtcdHostPool.kind: describe(FleetWriteEffects.pool)
        case EtcdDisruptionBudget.kind: describe(FleetWriteEffects.budget)
        case EtcdRelease.kind: describe(FleetWriteEffects.release)
        case EtcdBackup.kind: describe(FleetWriteEffects.backup)
        case EtcdInspection.kind: describe(FleetWriteEffects.inspection)
        case EtcdNotifier.kind: describe(FleetWriteEffects.notifier)
        case Namespace.kind: describe(AccessWriteEffects.namespace)
        case Secret.kind: describe(AccessWriteEffects.secret)
        case Role.kind: describe(AccessWriteEffects.role)
        case RoleBinding.kind: describe(AccessWriteEffects.binding)
        case AccessToken.kind: describe(AccessWriteEffects.token)
        default: break
        }
        return list.all
    }

    /// A stored record has its effects also if it breaks a newer rule.
    private static func read<Record: Resource>(_ document: Value?) -> Record? {
        var decoding: Decoding = .ignoringUnknownFields
        return document.flatMap { try? Record(unvalidated: $0, &decoding) }
    }

    /// The other records that the effects of a write depend on; most writes need none.
    package static func needs(_ new: Value?, replacing old: Value?, of kind: Kind) -> [EffectFacts.Need] {
        guard let old else { return kind == EtcdCluster.kind ? [.migrationsOfNamespace] : [] }
        func changes(_ part: String, _ field: String) -> Bool { new?[part]?[field] != old[part]?[field] }
        let changesSpec: Bool = new != .none && new?["spec"] != old["spec"]
        switch kind {
        case EtcdCluster.kind where changesSpec:
            return changes("spec", "placement") || changes("spec", "learners") ? [.rollouts, .hosts] : [.rollouts]
        case EtcdGateway.kind where changesSpec: return [.clustersOfGateway, .hosts]
        case EtcdHost.kind where changesSpec || changes("metadata", "labels"): return [.allClusters, .hosts]
        case EtcdHostPool.kind where changesSpec: return [.hosts]
        case Secret.kind where new?["data"] != old["data"]: return [.usersOfSecret]
        default: return []
        }
    }
}

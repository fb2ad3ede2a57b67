import Members
public import Model
import Plans
import Store

/// The rules for changes of the etcd version and of the flags of a running Local cluster.
extension RecordAdmission {
    /// The problems that forbid a change, found before any member is restarted.
    func upgradeProblems(_ new: EtcdCluster, replacing old: EtcdCluster) async -> [FieldProblem] {
        guard let etcd, let change = UpgradeOutline(new, replacing: old, installed: await etcd.versionsOnce(for: old))
        else {
            return []
        }
        if let refusal = change.refusal {
            return [FieldProblem("spec.version", .forbidden, refusal.description)]
        }
        var changed = old
        changed.spec = new.spec
        // The controller tests the versions in between, and reports a binary that cannot be started.
        guard let version = change.path.steps.last ?? old.memberVersions.max(),
            let objection = try? await etcd.objectionOnce(toFlagsOf: changed, by: version.description)
        else { return [] }
        let field = objection.flag.isEmpty ? FieldPath("spec.args") : FieldPath("spec.args").appending(objection.flag)
        return [FieldProblem(field, .invalid, objection.description)]
    }

    /// What a write does; `new` is nil for a deletion, and `old` for a creation.
    public func effects(_ new: Value?, replacing old: Value?, of kind: Kind) async -> [RecordEffect] {
        await EffectReader(store: store).effects(new, replacing: old, of: kind)
    }

    /// What a write does to each cluster that the record concerns without naming it, by the cluster's name.
    public func effectsOnClusters(_ new: Value?, replacing old: Value?, of kind: Kind) async -> [String: [RecordEffect]]
    {
        await EffectReader(store: store).effectsOnClusters(new, replacing: old, of: kind)
    }

    /// The risks of a change for what runs, as warnings; for a dry run, also the order of its steps.
    public func consequences(
        _ new: Value, replacing old: Value, of kind: Kind, isTrial: Bool
    ) async -> [APIWarning] {
        if isTrial, kind == EtcdHost.kind, let new = try? EtcdHost(document: new),
            let old = try? EtcdHost(document: old)
        {
            return await moves(new, replacing: old)
        }
        if kind == EtcdMigration.kind, let new = try? EtcdMigration(document: new),
            let old = try? EtcdMigration(document: old)
        {
            return MigrationWarnings(new, replacing: old).all.map(APIWarning.plain)
        }
        guard kind == EtcdCluster.kind, let new = try? EtcdCluster(document: new),
            let old = try? EtcdCluster(document: old)
        else { return [] }
        guard let etcd, let change = UpgradeOutline(new, replacing: old, installed: await etcd.versionsOnce(for: old))
        else {
            return []
        }
        return (isTrial ? change.plan(watch: etcd.watch) : []) + change.warnings.map(APIWarning.plain)
    }
}

/// The clusters of a set mostly have the same hosts and flags, and each answer costs a search or a start of etcd.
extension InstalledEtcd {
    func versionsOnce(for cluster: EtcdCluster) async -> HostVersions {
        await ProposedSet.once("versions \(Self.hosts(of: cluster))") { await versions(for: cluster) }
    }

    func objectionOnce(toFlagsOf cluster: EtcdCluster, by version: String) async throws -> FlagObjection? {
        var settings: MemberSettings = MemberSettings(of: cluster.spec)
        settings.version = version
        let flags: [String] = settings.flags.map { "\($0.key)=\($0.value)" }.sorted()
        return try await ProposedSet.once("flags \(version) \(flags) \(Self.hosts(of: cluster))") {
            () async throws -> FlagObjection? in try await objection(toFlagsOf: cluster, by: version)
        }
    }

    private static func hosts(of cluster: EtcdCluster) -> [[String]] {
        [cluster.plannedMembers, cluster.hostedMembers].map { Set($0.map(\.hostName)).sorted() }
    }
}

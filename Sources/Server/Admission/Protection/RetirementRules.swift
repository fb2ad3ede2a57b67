import Model
import Plans
import Store

/// The rules for the annotation that releases a retired cluster.
struct RetirementRules {
    let store: RecordStore

    func problems(_ new: EtcdCluster, replacing old: EtcdCluster?) async throws(StoreError) -> [FieldProblem] {
        let key: String = ClusterRetirement.release
        guard let value = new.metadata.annotations[key], value != old?.metadata.annotations[key] else { return [] }
        let field: FieldPath = FieldPath("metadata.annotations").appending(key)
        guard let old, let retirement = old.status.retirement else {
            return [FieldProblem(field, .forbidden, "the cluster is not retired; remove the annotation")]
        }
        let migrations: [EtcdMigration] = try await store.list(EtcdMigration.self, in: old.metadata.namespace)
        if let migration = old.retiringMigration(among: migrations) {
            let isLeftSource: Bool =
                migration.status.phase == .completed && !migration.spec.wayBack && migration.spec.reverses == nil
                && migration.spec.sourceRef.name == old.metadata.name
            let deletion: ShellCommand = old.metadata.command("delete em \(retirement.migration)")
            let step: String =
                isLeftSource
                ? "set its spec.cutover.source to Released, or run \(deletion) first" : "run \(deletion) first"
            return [FieldProblem(field, .forbidden, "EtcdMigration \(retirement.migration) still exists; \(step)")]
        }
        guard value != retirement.successor else { return [] }
        let message: String =
            "both clusters accept writes after a release; to confirm that, use the name of the successor as the value: "
            + "\(key)=\(retirement.successor)"
        return [FieldProblem(field, .invalid, message)]
    }
}

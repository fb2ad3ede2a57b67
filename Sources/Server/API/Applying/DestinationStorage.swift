import Model
import Store

/// Keeps in a folder what a new controller needs to find the backups of a migration's destination.
///
/// A destination whose manifest names no storage inherits it through the migration from the source. Without one of these
/// manifests, a new controller would start it empty.
struct DestinationStorage {
    /// The pruned record through which each destination has inherited.
    private var leaving: [RecordID: RecordID] = [:]

    init(_ drafts: [ManifestDraft], pruning pruned: [Record]) {
        let going: Set<RecordID> = Set(pruned.map(\.id))
        for record in pruned + drafts.compactMap(\.stored) where record.id.kind == EtcdMigration.kind {
            func cluster(_ field: String) -> RecordID {
                let name: String = record.document[path: "spec", field, "name"]?.string ?? ""
                return RecordID(EtcdCluster.kind, namespace: record.id.namespace, name: name)
            }
            guard let gone = [record.id, cluster("sourceRef")].first(where: { going.contains($0) }) else { continue }
            leaving[cluster("destinationRef")] = gone
        }
    }

    /// The problems of a manifest that must name its storage from now on.
    func problems(of draft: ManifestDraft) -> [FieldProblem] {
        let manifest: Value = draft.source.document
        // A manifest with a restore never starts empty.
        guard let gone = leaving[draft.id], manifest[path: "spec", "restore"]?.isVacant ?? true,
            let document = draft.document ?? draft.current, let cluster = try? EtcdCluster(document: document),
            let field = cluster.outsideStorageField
        else { return [] }
        guard manifest[path: "spec", "backup", field]?.isVacant ?? true else { return [] }
        let show: ShellCommand = cluster.metadata.command("get ec \(cluster.metadata.name) -o yaml")
        return [
            FieldProblem(
                FieldPath("spec.backup").appending(field), .required,
                "must be given before \(gone.kind.name) \"\(gone.name)\" is pruned, or a new controller finds no "
                    + "backups and starts the cluster empty; copy spec.backup from the output of \(show)")
        ]
    }
}

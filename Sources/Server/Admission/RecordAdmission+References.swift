import Model
import Store

/// Checks that the records to which a new record refers exist.
///
/// Only new records are checked: an existing record can still be changed after the other one was deleted.
extension RecordAdmission {
    func missingReferences(of new: Value, _ kind: Kind) async throws(StoreError) -> [FieldProblem] {
        let namespace = new[path: "metadata", "namespace"]?.string ?? ""
        var problems: [FieldProblem] = []
        for (field, kind) in Self.references(in: new, kind) {
            let name = field.split(separator: ".").reduce(new as Value?) { $0?[String($1)] }?["name"]?.string ?? ""
            let id = RecordID(kind, namespace: namespace, name: name)
            guard !name.isEmpty else { continue }
            do throws(StoreError) {
                _ = try await store.get(id)
            } catch {
                guard case .notFound = error else { throw error }
                // In a set, the record may be one that has left the folder.
                let step: String = ProposedSet.current == nil ? "create it first" : "add its manifest, or keep it"
                problems.append(
                    FieldProblem(
                        FieldPath(stringLiteral: field).appending("name"), .missing,
                        "\(kind.name) \"\(name)\" does not exist in namespace \"\(namespace)\"; \(step)"))
            }
        }
        return problems
    }

    private static func references(in new: Value, _ kind: Kind) -> [(field: String, kind: Kind)] {
        switch kind {
        case EtcdInspection.kind, EtcdBackup.kind, EtcdGateway.kind: return [("spec.clusterRef", EtcdCluster.kind)]
        // Adopted members have their data already.
        case EtcdCluster.kind where new[path: "metadata", "annotations", EtcdCluster.adoptionKey] == nil:
            return [("spec.restore.backupRef", EtcdBackup.kind), ("spec.restore.migrationRef", EtcdMigration.kind)]
        case EtcdMigration.kind:
            let method = new[path: "spec", "method"]?.string.flatMap(MigrationMethod.init(rawValue:)) ?? .exact
            let source = [("spec.sourceRef", EtcdCluster.kind)]
            let isCreated = method.restoresDestination || method == .copy && new[path: "spec", "destination"] != nil
            return isCreated || isFromFolder(new) ? source : source + [("spec.destinationRef", EtcdCluster.kind)]
        default: return []
        }
    }

    /// Whether kubectl applies the record, which writes the other files of a folder before or after it.
    private static func isFromFolder(_ new: Value) -> Bool {
        var decoding: Decoding = .ignoringUnknownFields
        return ProposedSet.current == nil && ObjectMeta.decode(new["metadata"] ?? [:], &decoding)?.isApplied == true
    }
}

import Manifests
import Model

/// Deletes records that an earlier apply created and that the manifests no longer contain.
///
/// A record is deleted if all of this is true:
/// - The manifests contain records of its kind and of its namespace.
/// - It has all the labels, and the manager that applies now has set them.
/// - No other record owns it.
///
/// Namespaces are never deleted, because that would delete all records in them.
struct Pruning {
    /// The labels that all records of the application have.
    let labels: [(key: String, value: String)]
    /// The name under which records are applied.
    let manager: String

    /// Reads a selector.
    ///
    /// - Returns: nil unless the selector is a list of labels with values. Manifests can be checked only against a
    ///   list.
    init?(selector: String, manager: String) {
        var labels: [(String, String)] = []
        for part in selector.split(separator: ",", omittingEmptySubsequences: false) {
            let sides = part.replacing("==", with: "=").split(separator: "=", omittingEmptySubsequences: false)
            guard sides.count == 2, sides.allSatisfy({ !$0.isEmpty && !$0.contains { "! ()".contains($0) } }) else {
                return nil
            }
            labels.append((String(sides[0]), String(sides[1])))
        }
        self.labels = labels
        self.manager = manager
    }

    /// Returns a problem for each manifest whose record the next apply would delete, or which has no fixed name.
    func problems(_ manifests: [Manifest]) -> [ManifestProblem] {
        manifests.flatMap { manifest -> [ManifestProblem] in
            guard manifest.kind.kind != Namespace.kind else { return [] }
            guard !manifest.name.isEmpty else {
                return [
                    manifest.problem(
                        at: "metadata.generateName", "cannot be used with --prune: each apply creates a new record")
                ]
            }
            let own = manifest.document[path: "metadata", "labels"]
            return labels.filter { own?[$0.key]?.string != $0.value }.map { label in
                manifest.problem(
                    at: "metadata.labels",
                    "must contain \(label.key): \(label.value), because --prune selects records by it")
            }
        }
    }

    /// Returns the records to delete, in the reverse order of apply.
    func leftovers(of manifests: [Manifest], _ client: APIClient) async throws -> [Value] {
        let named = Set(
            manifests.map { RecordQuery($0.kind.kind, namespace: $0.namespace, name: $0.name) })
        let namespaces = Set(manifests.filter(\.kind.kind.isNamespaced).map(\.namespace)).sorted()
        var leftovers: [Value] = []
        for registered in RegisteredKind.all.reversed()
        where registered.kind != Namespace.kind && manifests.contains(where: { $0.kind.kind == registered.kind }) {
            let kind = registered.kind
            for namespace in kind.isNamespaced ? namespaces : [""] {
                var query = RecordQuery(kind, namespace: namespace)
                query.labelSelector = labels.map { "\($0.key)=\($0.value)" }.joined(separator: ",")
                leftovers += try await client.list(query).items.filter { record in
                    let name = record[path: "metadata", "name"]?.string ?? ""
                    return !named.contains(RecordQuery(kind, namespace: namespace, name: name)) && isOurs(record)
                }
            }
        }
        return leftovers
    }

    /// Whether the manager that applies now has set the labels of a record, and no other record owns it.
    private func isOurs(_ record: Value) -> Bool {
        let metadata = record["metadata"]
        guard metadata?["deletionTimestamp"] == nil, metadata?["ownerReferences"]?.isVacant ?? true else {
            return false
        }
        let entries = (metadata?["managedFields"]?.array ?? []).filter { $0["manager"]?.string == manager }
        return labels.allSatisfy { label in
            entries.contains {
                $0[path: "fieldsV1", "f:metadata", "f:labels"]?["f:\(label.key)"] != nil
            }
        }
    }

    /// Deletes the records and prints their names.
    ///
    /// - Throws: `CommandFailure` with a line for each refused deletion, such as that of a protected cluster. All other
    ///   records are deleted.
    func perform(_ manifests: [Manifest], _ client: APIClient, isDryRun: Bool, _ console: Console) async throws {
        var refusals: [String] = []
        for record in try await leftovers(of: manifests, client) {
            do {
                try await remove(record, client, isDryRun: isDryRun)
                try console.print("\(record.reference) pruned\(isDryRun ? " (dry run)" : "")")
            } catch let error as APIError where error.isNotFound {
                continue
            } catch APIError.refused(let status) where status.code != 401 {
                refusals.append("\(record.reference) was not pruned: \(status.message)")
            }
        }
        guard refusals.isEmpty else { throw CommandFailure(refusals.joined(separator: "\n")) }
    }

    private func remove(_ record: Value, _ client: APIClient, isDryRun: Bool) async throws {
        let metadata = record["metadata"]
        guard let kind = RegisteredKind.all.first(where: { $0.kind.name == record["kind"]?.string })?.kind else {
            return
        }
        let query = RecordQuery(
            kind, namespace: metadata?["namespace"]?.string, name: metadata?["name"]?.string ?? "")
        _ = try await client.delete(query, dryRun: isDryRun, uid: metadata?["uid"]?.string)
    }
}

import Manifests
import Model

/// Applies one manifest with server-side apply: the server merges the fields and stores which manager owns them.
struct ServerSideApplication {
    let manifest: Manifest
    let client: APIClient
    /// The name of the field manager that will own the fields.
    let manager: String
    /// Whether to take over fields that other managers own.
    let isForced: Bool
    let kept: KeptFields

    /// Creates the record, or sets the fields that the manifest names.
    ///
    /// - Throws: `ManifestError` with the lines of fields that other managers own; `APIError` for other rejections.
    func perform(dryRun: Bool) async throws -> (outcome: ManifestApplication.Outcome, record: Value) {
        guard !manifest.name.isEmpty else {
            throw ManifestError([
                manifest.problem(
                    at: FieldPath(),
                    "metadata.name is missing; server-side apply does not support metadata.generateName")
            ])
        }
        let query = RecordQuery(manifest.kind.kind, namespace: manifest.namespace, name: manifest.name)
        let current: Value? = dryRun ? try await client.find(query) : try await adopted(query)
        let record: Value
        do {
            record = try await client.apply(manifest.document, query, as: manager, force: isForced, dryRun: dryRun)
        } catch APIError.refused(let status) where status.conflictingOwners == [manager] {
            // The owner is the same manager, with another operation. kubectl does not treat this as a conflict either.
            record = try await client.apply(manifest.document, query, as: manager, force: true, dryRun: dryRun)
        } catch APIError.refused(let status) where !status.conflictingOwners.isEmpty {
            throw ManifestError(
                manifest.problems(status).map { problem in
                    ManifestProblem(
                        file: problem.file, line: problem.line, record: problem.record, path: problem.path,
                        message: "\(problem.message); use --force-conflicts to take over the field")
                })
        }
        guard let current else { return (.created, record) }
        kept.add(manifest.kind.resolved(manifest.document, replacing: record).kept, of: manifest)
        return (ManifestApplication.Outcome(from: current, to: record, dryRun: dryRun), record)
    }

    /// The present record, after the adoption of its fields; nil if it does not exist.
    private func adopted(_ query: RecordQuery, attempts: Int = 20) async throws -> Value? {
        let current: Value? = try await client.find(query)
        guard let operations = current.flatMap({ Self.adoption(of: $0, by: manager) }) else { return current }
        do {
            return try await client.patch(operations: operations, query)
        } catch let error as APIError where (error.isFailedTest || error.isConflict) && attempts > 1 {
            return try await adopted(query, attempts: attempts - 1)
        }
    }

    /// Patch operations that turn fields written by a plain `lodestone apply` into fields of server-side apply.
    ///
    /// Without this step the server keeps such fields after they are removed from the manifest.
    ///
    /// - Returns: nil if there are no such fields, or if the manager uses server-side apply already.
    static func adoption(of record: Value, by manager: String) -> [Value]? {
        guard let former = record[path: "metadata", "managedFields"], var entries = former.array else { return nil }
        func isOwned(_ entry: Value, by operation: String) -> Bool {
            entry["manager"] == .string(manager) && entry["operation"] == .string(operation)
                && (entry["subresource"]?.string ?? "").isEmpty
        }
        guard !entries.contains(where: { isOwned($0, by: "Apply") }),
            let index = entries.firstIndex(where: { isOwned($0, by: "Update") })
        else { return nil }
        entries[index]["operation"] = "Apply"
        // The resource version is no condition, because each new status changes it.
        return [
            ["op": "test", "path": "/metadata/managedFields", "value": former],
            ["op": "replace", "path": "/metadata/managedFields", "value": .array(entries)],
        ]
    }
}

import Model

/// Finds out whether a bucket keeps what Lodestone deletes, and no lifecycle rule removes it.
package enum VersionPile {
    /// How many objects are examined; the oldest backups and segments have the first names.
    private static let sample: Int = 1000
    /// So many deleted objects are no accident.
    private static let fewest: Int = 100
    /// If the rules cannot be read, a deletion of this age shows that none applies.
    private static let longestRule: Duration = .seconds(35 * 86_400)

    /// Whether the deleted objects of a cluster pile up; false if the user may not list them.
    ///
    /// - Throws: `ArchiveError` if the storage does not answer.
    package static func grows(of cluster: ClusterIncarnation, in storage: any BackupStorage) async throws -> Bool {
        guard let bucket = storage as? S3Storage else { return false }
        let beginning: String = bucket.place.beginning(below: try cluster.key())
        return try await bucket.translatingFailures(of: bucket.location) {
            var (seen, deletions): (Int, [Timestamp]) = (0, [])
            do {
                try await S3Listing(client: bucket.client).scanHistories(below: beginning, .all) { _, history in
                    if history.current == nil, let time = history.lastDeletion { deletions.append(time) }
                    seen += 1
                    return seen < sample && deletions.count < fewest
                }
                guard deletions.count >= fewest else { return false }
                return !isRemoved(
                    beginning, by: try await bucket.client.document(S3Request("GET", query: ["lifecycle": ""])))
            } catch let failure as S3Failure where !failure.isTransient {
                return deletions.count >= fewest
                    && (failure.isNotFound || failure.isUnsupported
                        || deletions.contains { Timestamp.now - $0 > longestRule })
            }
        }
    }

    /// Whether a lifecycle configuration removes the former versions of all names that start with a text.
    static func isRemoved(_ beginning: String, by configuration: XMLNode) -> Bool {
        configuration.all("Rule").contains { rule in
            let filter: XMLNode = rule.child("Filter").map { $0.child("And") ?? $0 } ?? rule
            // A deleted object has one former version, which a rule for the older of several keeps.
            return rule["Status"] == "Enabled" && filter.child("Tag") == nil
                && beginning.hasPrefix(filter["Prefix"] ?? "")
                && rule.child("NoncurrentVersionExpiration").map { $0["NewerNoncurrentVersions"] ?? "0" } == "0"
        }
    }
}

import Model

/// What doubted members have sent to a storage, as its map shows it.
///
/// Their revisions belong to another history and can be higher than those of the cluster, so they never extend the map.
struct WithdrawnParts {
    /// The backups, and the parts of the log that no other member has filled again.
    private(set) var faults: [RestoreGap] = []
    private let runs: [StorageContents.Segment]

    init(_ listed: [RestoreGap], beside contents: StorageContents) {
        runs = StorageContents.Segment.runs(
            of: listed.filter(\.backup.isEmpty).map {
                StorageContents.Segment(after: $0.afterRevision, through: $0.throughRevision)
            })
        guard !listed.isEmpty else { return }
        let revisions: [Int64] = contents.backups.map(\.revision)
        let end: Int64 = (revisions + contents.segments.map(\.through)).max() ?? .max
        faults = listed.filter { !$0.backup.isEmpty }.map {
            RestoreGap(.withdrawn, $0.message, ofBackup: $0.backup, revision: min($0.throughRevision, end))
        }
        guard let oldest = revisions.min() else { return }
        let map: RestoreMap = RestoreMap(contents)
        faults += runs.flatMap { map.holes(after: max(oldest, $0.after), through: min(end, $0.through)) }.map {
            RestoreGap(
                .withdrawn, "these changes came from a member that held different data, and are withdrawn",
                after: $0.after, through: $0.through)
        }
    }

    func contains(_ backup: String) -> Bool { faults.contains { $0.backup == backup } }

    /// Whether the storage lacks some revisions because they are withdrawn, and not because it has lost them.
    func explains(_ hole: RestoreGap) -> Bool { runs.contains { hole.overlaps(after: $0.after, through: $0.through) } }
}

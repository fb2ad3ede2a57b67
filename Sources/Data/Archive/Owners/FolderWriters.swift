import Model

/// Distinguishes the backups of a folder's owner from those of another cluster with the same ID.
package struct FolderWriters: Sendable {
    /// Why a backup in `foreign` is not used.
    package static let reason: String = "another cluster with the same ID has stored it"

    /// The names of the backups of other clusters; a restore uses one only by its name.
    package private(set) var foreign: Set<String> = []
    /// What a user of any state of this folder must know; nil if there is nothing.
    package private(set) var warning: String?

    /// Judges the backups of one incarnation.
    ///
    /// The owner is the first of `owners` that has a backup here, or else the writer of the oldest backup.
    init(_ backups: [BackupManifest], isShared: Bool, owners: [String]) {
        let lines: [[WriterStamp]] = Self.lines(of: backups)
        let preferred: [[WriterStamp]] = owners.flatMap { owner in
            lines.filter { line in line.contains { $0.writer == owner || $0.predecessors.contains(owner) } }
        }
        let own: [WriterStamp] = preferred.first ?? lines.first ?? []
        foreign = Set(backups.filter { $0.stamp.map { !own.contains($0) } ?? false }.map(\.name))
        if isShared {
            warning =
                "two clusters with the same ID have written to this folder, so the state may have data of the other "
                + "one; a backup without later changes has the data of one cluster"
        } else if let name = Self.unexplained(among: backups.filter { !foreign.contains($0.name) }) {
            warning =
                "an earlier release has stored the backup \(name), and nothing shows that all backups of this folder "
                + "are of the same cluster"
        }
    }

    /// A backup without a stamp that no later backup with a stamp has confirmed; nil if none has a stamp.
    private static func unexplained(among backups: [BackupManifest]) -> String? {
        guard backups.contains(where: { $0.stamp != nil }) else { return nil }
        let confirmed: Timestamp? = backups.filter { $0.stamp?.follows(nil) ?? false }.map(\.finished).max()
        return backups.filter { backup in backup.stamp == nil && confirmed.map { backup.finished > $0 } ?? true }
            .map(\.name).max()
    }

    /// Judges one incarnation of a listing; the claim is read only if it has backups of several clusters.
    ///
    /// `record` is the uid of the EtcdCluster whose state is wanted; nil without a controller.
    package init(
        of cluster: ClusterIncarnation, in listing: BackupListing, _ storage: any BackupStorage, record: String?
    ) async {
        let backups: [BackupManifest] = listing.manifests.filter { $0.id.cluster == cluster }
        var owners: [String] = record.map { [WriterStamp(record: $0).writer] } ?? []
        // Without the claim, the oldest backup decides.
        if Self.lines(of: backups).count > 1, let writer = try? await BackupClaim.read(of: cluster, in: storage)?.record
        {
            owners.append(writer)
        }
        self.init(backups, isShared: SharingMark.exists(for: cluster, among: listing.objects), owners: owners)
    }

    /// The stamps that are related to each other, beginning with those of the oldest backup.
    private static func lines(of backups: [BackupManifest]) -> [[WriterStamp]] {
        var lines: [[WriterStamp]] = []
        for stamp in backups.sorted(by: { $0.finished < $1.finished }).compactMap(\.stamp)
        where !lines.contains(where: { $0.contains(stamp) }) {
            let related: [Int] = lines.indices.filter { lines[$0].contains(where: stamp.isRelated) }
            let joined: [WriterStamp] = related.flatMap { lines[$0] } + [stamp]
            for index in related.reversed() { lines.remove(at: index) }
            lines.insert(joined, at: related.first ?? lines.count)
        }
        return lines
    }
}

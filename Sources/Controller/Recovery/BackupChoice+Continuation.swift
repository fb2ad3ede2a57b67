import Archive
import Model

extension BackupChoice {
    /// The incarnation that has the latest state of the one in a record, which may be that one itself.
    ///
    /// The record of a restored controller does not know a recovery or a rebuild after the controller's backup. A cluster
    /// that ran before the record was created, or beside its incarnation, is another one with the same name.
    static func continuation(of incarnation: String, created: Timestamp, among backups: [BackupManifest]) -> String {
        let end: Timestamp = backups.filter { $0.cluster.incarnation == incarnation }.map(\.started).max() ?? created
        let earlier: Set<String> = Set(backups.filter { $0.started <= end }.map(\.cluster.incarnation))
        let own: [BackupManifest] = backups.filter {
            $0.cluster.incarnation == incarnation || !earlier.contains($0.cluster.incarnation)
        }
        return lastIncarnation(among: own) ?? incarnation
    }
}

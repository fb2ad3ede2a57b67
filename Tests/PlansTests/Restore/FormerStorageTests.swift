import Model
import Plans
import Testing

/// The storage in which a restore looks for a time.
struct FormerStorageTests {
    @Test(
        "After a return to the first storage with a backup on request, only the time in between is in the other one",
        arguments: [(7, nil), (15, nil), (25, "/b"), (35, nil)] as [(Int64, String?)], [true, false])
    func returned(row: (Int64, String?), isFirstScheduled: Bool) {
        let (seconds, expected) = row
        let made: [(Int64, String, Bool)] = [(10, "/a", isFirstScheduled), (20, "/b", true), (30, "/a", false)]
        let backups = made.map { seconds, path, isScheduled in
            var backup = EtcdBackup()
            backup.metadata.labels[EtcdBackup.scheduledLabel] = isScheduled ? "true" : nil
            backup.status.phase = .succeeded
            backup.status.storage = BackupStorageSpec().resolved(in: path)
            backup.status.completionTime = Timestamp(secondsSinceEpoch: seconds)
            return backup
        }
        let point = PastPoint(time: Timestamp(secondsSinceEpoch: seconds))
        let base = PastStorage.formerBase(of: point, among: backups, logIn: backups[0].status.storage)
        #expect(base?.status.storage?.path == expected)
    }
}

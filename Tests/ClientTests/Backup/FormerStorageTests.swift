import Model
import Plans
import Testing

@testable import Client

/// The storage in which a restore looks for a time.
struct FormerStorageTests {
    @Test(
        "After a return to the first storage with a backup on request, only the time in between is in the other one",
        arguments: [(15, nil), (25, "/b"), (35, nil)] as [(Int64, String?)])
    func returned(seconds: Int64, expected: String?) {
        let made: [(Int64, String, Bool)] = [(10, "/a", true), (20, "/b", true), (30, "/a", false)]
        let backups = made.map { seconds, path, isScheduled in
            var backup = EtcdBackup()
            backup.metadata.labels[EtcdBackup.scheduledLabel] = isScheduled ? "true" : nil
            backup.status.phase = .succeeded
            backup.status.storage = BackupStorageSpec().resolved(in: path)
            backup.status.completionTime = Timestamp(secondsSinceEpoch: seconds)
            return backup
        }
        let point = PastPoint(time: Timestamp(secondsSinceEpoch: seconds))
        let base = RestoreCommand.formerBase(of: point, among: backups, logIn: backups[0].status.storage)
        #expect(base?.status.storage?.path == expected)
    }
}

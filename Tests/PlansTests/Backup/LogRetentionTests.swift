import Model
import Testing

@testable import Plans

struct LogRetentionTests {
    @Test(
        "A log with a retention of 10 hours begins at the last usable backup before them",
        arguments: [
            // The ages in hours of the revisions from 1, the revision that is unusable, the former start, and the start.
            ([9, 5, 1], 0, nil, nil), ([12, 5, 1], 0, nil, nil), ([900, 12, 11, 5], 0, nil, 3),
            // One old backup does not keep all that follows it, but the newest one does.
            ([900, 5, 1], 0, nil, 2), ([900, 800], 0, nil, 2), ([900], 0, nil, nil),
            ([900, 12, 11, 5], 3, 2, 2), ([900, 5, 1], 2, nil, nil),
            // The start never goes back, unless the revisions have.
            ([15, 9, 1], 0, 2, 2), ([9, 1], 0, 70, nil),
            // The clock was set back for revision 3.
            ([12, 5, 30, 1], 0, nil, nil),
        ] as [([Int], Int64, Int64?, Int64?)])
    func start(ages: [Int], unusable: Int64, former: Int64?, expected: Int64?) {
        let now = BackupPlanTests.now
        let backups = zip(Int64(1)..., ages).map {
            LogRetention.Backup(revision: $0, finished: now - .seconds($1 * 3600), isUsable: $0 != unusable)
        }
        #expect(LogRetention.start(among: backups, keeping: .seconds(36_000), former: former, at: now) == expected)
    }

    @Test("Rare backups do not shorten the retention")
    func rareBackups() {
        let now = BackupPlanTests.now
        let backups = zip(Int64(1)..., [337, 169, 1]).map {
            LogRetention.Backup(revision: $0, finished: now - .seconds($1 * 3600), isUsable: true, isRecent: true)
        }
        #expect(LogRetention.start(among: backups, keeping: .seconds(36_000), former: nil, at: now) == 2)
    }
}

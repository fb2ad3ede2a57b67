import Archive
import Crypto
import Model
import Testing

@testable import Controller

struct ContinuationTests {
    /// Each backup is its incarnation, its second and its revision; the record was created in the second 100.
    private static let rows: [(backups: [(String, Int64, Int64)], expected: String)] = [
        ([], "own"),
        ([("own", 110, 5), ("own", 120, 9)], "own"),
        ([("own", 110, 5), ("rebuilt", 130, 1000)], "rebuilt"),
        ([("own", 110, 5), ("rebuilt", 130, 1000), ("recovered", 150, 2000)], "recovered"),
        ([("rebuilt", 130, 1000)], "rebuilt"),
        ([("before", 50, 9000), ("first", 110, 5), ("second", 130, 1000)], "second"),
        ([("before", 50, 9000)], "own"),
        ([("before", 50, 9000), ("own", 110, 5), ("rebuilt", 130, 1000)], "rebuilt"),
        ([("beside", 105, 900), ("own", 110, 5), ("beside", 130, 1000)], "own"),
        ([("own", 110, 50), ("empty", 130, 1)], "own"),
    ]

    @Test("A recovery follows the incarnations that came after the recorded one, and no other", arguments: rows.indices)
    func continuation(row: Int) {
        let backups = Self.rows[row].backups.map { incarnation, second, revision in
            var backup = BackupManifest()
            backup.cluster.incarnation = incarnation
            backup.cluster.id = Hex.encode(Array((incarnation + "........").utf8.prefix(8)))
            backup.content.revision = revision
            backup.started = Timestamp(secondsSinceEpoch: second)
            backup.finished = backup.started
            return backup
        }
        let created = Timestamp(secondsSinceEpoch: 100)
        #expect(BackupChoice.continuation(of: "own", created: created, among: backups) == Self.rows[row].expected)
    }
}

import Model
import Testing

@testable import Archive
@testable import Past

/// Which backup gives a state.
struct PastCatalogTests {
    /// A compacted backup that was made at a second.
    private static func backup(
        _ name: String, _ revision: Int64, at second: Int64, doubt: String = "", formerLog: Int64? = nil
    ) -> BackupManifest {
        var backup = BackupManifest()
        (backup.name, backup.doubt, backup.finished) = (name, doubt, Timestamp(secondsSinceEpoch: second))
        (backup.content.revision, backup.content.compactRevision) = (revision, revision - 2)
        if let formerLog {
            backup.replaced = BackupManifest.Replaced()
            backup.replaced?.log = formerLog
            backup.replaced?.backups = 10
        }
        return backup
    }

    @Test(
        "A later backup gives a revision that it has not compacted, and one in doubt is the last choice",
        arguments: [(17, nil), (18, "doubted"), (19, "sound"), (21, nil)] as [(Int64, String?)])
    func holder(revision: Int64, expected: String?) {
        let catalog = PastCatalog(
            backups: [Self.backup("doubted", 20, at: 1, doubt: "accused"), Self.backup("sound", 21, at: 2)])
        #expect(catalog.holder(of: revision)?.name == expected)
    }

    @Test("After a replacement of the data, no backup is continued with the changes of the other history")
    func replaced() throws {
        let backups = [
            Self.backup("former", 10, at: 1), Self.backup("replaced", 5, at: 2, formerLog: 20),
            Self.backup("later", 25, at: 3),
        ]
        var index = SegmentIndex()
        for name in [LogSegmentName(after: 4, through: 20), LogSegmentName(after: 20, through: 30)] {
            index.add(name, StoredObject(key: try ObjectKey(["log", "\(name)"]), byteCount: 1, modified: .now))
        }
        let catalog = PastCatalog(backups: backups, index: index)
        #expect(backups.map(catalog.revisions(from:)).map { $0.after + 1...$0.through } == [8...20, 5...5, 23...30])
        #expect([4, 9, 21, 23].map { catalog.holder(of: $0)?.name } == [nil, "former", nil, "later"])
        #expect(catalog.coverage == "revisions 5, 8 to 20, 23 to 30")
        #expect(backups.map { catalog.isReplaced(after: $0, through: backups[2]) } == [true, false, false])
        #expect(!catalog.isReplaced(after: backups[0], through: backups[0]))
    }
}

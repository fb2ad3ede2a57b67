import Model
import TestSupport
import Testing

@testable import Archive

/// The plan of a restore, on storages that exist only as listings.
struct StateCatalogTests {
    /// A backup whose name has its time, and ends with `name`.
    private static func backup(
        _ name: String, _ revision: Int64, at second: Int64, of incarnation: String = "a",
        _ edit: (inout BackupManifest) -> Void = { _ in }
    ) -> BackupManifest {
        var backup = BackupManifest()
        backup.finished = Timestamp(secondsSinceEpoch: second)
        backup.started = backup.finished
        backup.name = "\("\(backup.finished)".filter(\.isNumber).prefix(14))-\(name)"
        backup.cluster.namespace = "default"
        backup.cluster.name = "orders"
        backup.cluster.incarnation = incarnation
        backup.cluster.id = incarnation
        backup.content.revision = revision
        edit(&backup)
        return backup
    }

    private static func catalog(_ backups: [BackupManifest], log: [(Int64, Int64)] = []) throws -> StateCatalog {
        let keys = try BackupKeyring(entries: ["held": [UInt8](repeating: 7, count: 32)], source: "test")
        var catalog = StateCatalog(subject: "there", trust: StorageTrust(keys: keys))
        var listing = BackupListing()
        listing.backups = backups
        listing.objects = try backups.map {
            StoredObject(key: try $0.id.key(of: BackupID.manifestName), byteCount: 1, modified: $0.finished)
        }
        listing.logs[backups[0].id.cluster, default: LogListing()].segments = SegmentIndex(
            log.map { LogSegmentName(after: $0, through: $1) })
        catalog.listing = listing
        return catalog
    }

    /// The plan; the log is idle after each backup.
    private static func plan(_ known: StateCatalog, _ wish: StateWish = StateWish()) throws -> StateChoice {
        var catalog = known
        if case .place(_, let stretch, _) = try catalog.plan(wish) { catalog.placement = .revision(stretch.start) }
        guard case .found(let choice) = try catalog.plan(wish) else { throw TestSupportError("the plan wants a read") }
        return choice
    }

    private static func name(_ catalog: StateCatalog, revision: Int64? = nil, second: Int64? = nil) -> String? {
        let point = PastPoint(time: second.map { Timestamp(secondsSinceEpoch: $0) }, revision: revision)
        return (try? plan(catalog, StateWish(point))).map { String($0.backup.name.dropFirst(15)) }
    }

    @Test(
        "A point is restored from the newest good backup before it",
        arguments: [
            (30, nil, "b3"), (29, nil, "b2"), (20, nil, "b2"), (19, nil, "b1"), (10, nil, "b1"), (9, nil, nil),
            (nil, 300, "b3"), (nil, 299, "b2"), (nil, 100, "b1"), (nil, 99, nil), (45, nil, "b3"), (nil, 500, "b3"),
            (51, nil, nil), (nil, nil, "b3"),
        ] as [(Int64?, Int64?, String?)])
    func base(revision: Int64?, second: Int64?, expected: String?) throws {
        let backups = ([4, 3, 2, 1] as [Int64]).map { number in
            Self.backup("b\(number)", number * 10, at: number * 100) { $0.doubt = number == 4 ? "accused" : "" }
        }
        #expect(Self.name(try Self.catalog(backups, log: [(10, 50)]), revision: revision, second: second) == expected)
    }

    @Test(
        "Revisions order the backups of a clock that was set back",
        arguments: [(nil, "b3"), (250, "b1"), (90, nil), (950, "b3")] as [(Int64?, String?)])
    func setback(second: Int64?, expected: String?) throws {
        let backups = [Self.backup("b2", 20, at: 900), Self.backup("b1", 10, at: 100), Self.backup("b3", 30, at: 50)]
        #expect(Self.name(try Self.catalog(backups), second: second) == expected)
    }

    /// Four backups; before the third one the data was replaced by an older state.
    private static func replaced() throws -> StateCatalog {
        let backups = ([(1, 50), (2, 100), (3, 52), (4, 80)] as [(Int64, Int64)]).map { number, revision in
            backup("b\(number)", revision, at: number * 100) {
                $0.replaced = number > 2 ? BackupManifest.Replaced() : nil
                $0.replaced?.backups = 100
                $0.replaced?.log = 120
            }
        }
        return try catalog(backups, log: [(50, 120)])
    }

    @Test(
        "After the data was replaced, the last backup is the newest, and the log continues only those before it",
        arguments: [
            (nil, nil, "b4"), (52, nil, "b3"), (60, nil, "b1"), (95, nil, "b1"), (100, nil, "b2"), (110, nil, "b2"),
            (nil, 250, "b2"), (nil, 350, "b3"), (nil, 900, "b4"),
        ] as [(Int64?, Int64?, String)])
    func replacedData(revision: Int64?, second: Int64?, expected: String) throws {
        #expect(Self.name(try Self.replaced(), revision: revision, second: second) == expected)
    }

    @Test("A named backup of a former history does not give the latest state, which names the former changes")
    func formerHistory() throws {
        let catalog = try Self.replaced()
        var wish = StateWish(PastPoint(backup: catalog.listing.backups[0].name))
        wish.continuesBackup = true
        let choice = try Self.plan(catalog, wish)
        #expect(choice.backup.name.hasSuffix("b4"))
        #expect(
            choice.omissions == [Omission(subject: .changes(.init(after: 80, through: 120)), reason: .replacedHistory)])
    }

    @Test("The latest state of a storage says that another one has held more", arguments: [30, 31])
    func laterElsewhere(held: Int64) throws {
        var catalog = try Self.catalog([Self.backup("b", 10, at: 100)], log: [(10, 30)])
        catalog.recorded = { _ in
            var recorded = RecordedHistory()
            recorded.overallRevision = held
            return recorded
        }
        let expected = held == 30 ? [] : ["this storage ends at revision 30, but another one has held revision 31"]
        #expect(try Self.plan(catalog).warnings == expected)
    }

    @Test(
        "A backup without its key, in doubt or suspect is the last choice, and is named if it is passed by",
        arguments: [20, 40] as [Int64], [Omission.Reason.missingKey, .inDoubt, .unusableData])
    func lastChoice(revision: Int64, reason: Omission.Reason) throws {
        let newer = Self.backup("b1", revision, at: 200) {
            $0.doubt = reason == .inDoubt ? "accused" : ""
            $0.stored.encryption = reason == .missingKey ? BackupManifest.Encryption() : nil
            $0.stored.encryption?.keyID = "lost"
        }
        var catalog = try Self.catalog([Self.backup("b0", 10, at: 100), newer], log: [(10, 30)])
        catalog.recorded = { _ in
            var recorded = RecordedHistory()
            recorded.suspects = reason == .unusableData ? [newer.name] : []
            return recorded
        }
        let choice = try Self.plan(catalog)
        #expect((choice.backup == newer) == (revision == 40) && choice.revision == max(30, revision))
        #expect(choice.omissions.map(\.reason) == (revision == 40 ? [] : [reason]))
    }

    @Test("Among several incarnations a person or a record chooses, and a newer one is named")
    func incarnations() throws {
        var catalog = try Self.catalog([Self.backup("old", 10, at: 100), Self.backup("new", 5, at: 200, of: "b")])
        #expect(#expect(throws: ArchiveError.self) { try Self.plan(catalog) }?.needsIncarnation == true)
        #expect(try Self.plan(catalog, StateWish(PastPoint(incarnation: "b"))).warnings.isEmpty)
        #expect(
            try Self.plan(catalog, StateWish(PastPoint(incarnation: "a"))).omissions
                == [Omission(subject: .incarnation("b"), reason: .newerIncarnation)])
        #expect(try Self.plan(catalog, StateWish(PastPoint(time: Timestamp(secondsSinceEpoch: 150)))).warnings.isEmpty)
        catalog.abandoned = [0xb]
        #expect(try Self.plan(catalog).omissions == [Omission(subject: .incarnation("b"), reason: .abandoned)])
        var implied = StateWish(PastPoint(incarnation: "b"))
        implied.isImplied = true
        #expect(#expect(throws: ArchiveError.self) { try Self.plan(catalog, implied) }?.needsIncarnation == true)
    }

    @Test("The latest state is refused after a gap, and the last state before it names the rest in one sentence")
    func gap() throws {
        let log: [(Int64, Int64)] = [(10, 12), (14, 15), (15, 16), (16, 20), (22, 23)]
        let catalog = try Self.catalog([Self.backup("b", 10, at: 100)], log: log)
        #expect(#expect(throws: ArchiveError.self) { try Self.plan(catalog) }?.code == .incomplete)
        #expect(try Self.plan(catalog, StateWish(PastPoint(revision: 11))).warnings.isEmpty)
        #expect(
            try Self.plan(catalog, StateWish(PastPoint(revision: 12))).warnings == [
                "the changes of revisions 15 to 20, revision 23 are not used: the change log has a gap before these changes"
            ])
    }

    @Test("A listing for one incarnation skips the pages of the other logs")
    func otherLogs() {
        var scope = ListingScope.all
        scope.incarnation = "a"
        let segment = LogSegmentName(after: 1, through: 2)
        #expect(scope.skip(after: "default/orders/a/log/\(segment)") == nil)
        #expect(scope.skip(after: "default/orders/b/log/\(segment)") == "default/orders/b/log/A")
    }
}

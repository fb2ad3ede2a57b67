import Crypto
import Etcd
import Glibc
import Model
import TestSupport
import Testing

@testable import Archive

struct HistoryChoiceTests {
    /// The cluster `x`; `y` and `z` were restored from it, and `w` from `y`.
    ///
    /// `n` has started empty.
    private static let ids: [Character: ClusterID] = {
        func restored(_ source: ClusterID, _ revision: Int64) -> ClusterID {
            RestoredCluster(members: [], source: source, revision: revision, data: []).id
        }
        return ["x": 0xa, "y": restored(0xa, 1), "z": restored(0xa, 2), "w": restored(restored(0xa, 1), 3), "n": 0xb]
    }()

    private static func id(_ name: Character) -> ClusterID { ids[name] ?? 0 }
    private static func time(_ second: Int) -> Timestamp { Timestamp(secondsSinceEpoch: Int64(second)) }

    /// One backup for each letter, in their order.
    private static func backups(_ order: String) -> [BackupManifest] {
        order.enumerated().map { index, name in
            var backup = BackupManifest()
            (backup.cluster.id, backup.cluster.incarnation) = (id(name).text, id(name).text)
            (backup.started, backup.finished) = (time(index), time(index))
            backup.content.revision = (["x": 100, "y": 1000, "z": 2000, "w": 3000][name] ?? 0) + Int64(index)
            return backup
        }
    }

    private static func acceptance(_ chosen: Character, after before: String, at second: Int = 10) -> ClusterAcceptance
    {
        var acceptance = ClusterAcceptance()
        (acceptance.clusterID, acceptance.before) = (id(chosen).text, before.map { id($0).text })
        acceptance.time = time(second)
        return acceptance
    }

    private static func choices(_ storage: any BackupStorage, _ keys: BackupKeyring? = nil) -> HistoryChoices {
        HistoryChoices(of: "prod", namespace: "default", in: storage, keys: keys)
    }

    @Test(
        "Descent decides only if the source has ended, and an abandoned cluster neither wins nor hides its source",
        arguments: [
            ("xy", "", "y"), ("xyw", "", "w"), ("xyx", "", nil), ("xyxy", "", nil), ("xy", "y", "x"), ("xyx", "y", "x"),
            ("xyxz", "y", "z"), ("xyx", "x", "y"), ("xn", "", nil), ("xn", "x", "n"), ("y", "y", nil),
        ] as [(String, String, Character?)])
    func last(order: String, abandoned: String, expected: Character?) {
        let found = BackupChoice.lastIncarnation(among: Self.backups(order), abandoned: Set(abandoned.map(Self.id)))
        #expect(found == expected.map { Self.id($0).text })
    }

    @Test(
        "No point lies in an abandoned cluster, also if an old record follows it",
        arguments: [
            ("xy", "y", nil, "y", "x"), ("xy", "y", 5, nil, "x"), ("xy", "", 5, nil, "y"), ("xyxy", "", 5, nil, nil),
            ("xyxy", "", 0, nil, "x"), ("xyxy", "", 5, "x", "x"), ("y", "y", nil, "y", nil),
        ] as [(String, String, Int?, Character?, Character?)])
    func point(order: String, abandoned: String, second: Int?, present: Character?, expected: Character?) {
        let found = BackupChoice.incarnation(
            at: PastPoint(time: second.map(Self.time)), present: present.map { Self.id($0).text },
            among: Self.backups(order), abandoned: Set(abandoned.map(Self.id)))
        #expect(found == expected.map { Self.id($0).text })
    }

    @Test(
        "An acceptance abandons what the record has followed since the accepted cluster or its source",
        arguments: [
            ("y", "x", ""), ("x", "xy", "y"), ("x", "xyw", "yw"), ("z", "xy", "y"), ("y", "yx", "x"), ("z", "yx", ""),
            ("n", "xy", "xy"),
        ] as [(Character, String, String)])
    func acceptances(chosen: Character, before: String, expected: String) {
        let found = HistoryChoice.abandoned(by: Self.acceptance(chosen, after: before))
        #expect(Array(found) == expected.map { Self.id($0).text })
    }

    @Test("Accepting an abandoned cluster takes the choice back, unless the choice is the later one")
    func takeBack() {
        let choice = HistoryChoice().choosing("a", over: [Self.id("y").text])
        let accepted = [Self.acceptance("y", after: "x")]
        #expect(choice.following(accepted, lastBackup: nil).abandoned == ["a"])
        #expect(choice.following(accepted, lastBackup: Self.time(11)) == choice)
    }

    @Test("Choices at the same time that contradict each other abandon neither cluster")
    func concurrent() {
        let both = [HistoryChoice().choosing("a", over: ["b", "c"]), HistoryChoice().choosing("b", over: ["a"])]
        #expect(HistoryChoice.joining(both)?.abandoned == ["c"])
    }

    @Test("Numbers order the choices, and neither a repetition nor an old record adds one")
    func order() async throws {
        try await withTemporaryDirectory { directory in
            let storage = try DirectoryStorage(path: directory)
            let (choices, x, y) = (Self.choices(storage), Self.id("x"), Self.id("y"))
            let accepted = [Self.acceptance("x", after: "xy")]
            try await choices.keep(accepted, lastBackup: nil, time: Self.time(50))
            #expect(try await choices.abandoned() == [y])
            for _ in 0..<2 { try await choices.store(chosen: y, abandoned: [x], time: Self.time(1)) }
            try await choices.keep(accepted, lastBackup: nil, time: Self.time(60))
            #expect(try await choices.abandoned() == [x])
            #expect(try await storage.list(below: try ObjectKey([])).count == 2)
        }
    }

    @Test(
        "The user of the controller can read a choice that root has stored", .enabled(if: geteuid() == 0, "needs root"))
    func owner() async throws {
        try await withTemporaryDirectory { directory in
            try FileTree.makeDirectories("\(directory)/default/prod")
            try #require(chown("\(directory)/default/prod", 12345, 23456) == 0)
            let storage = try DirectoryStorage(path: directory)
            try await Self.choices(storage).store(chosen: Self.id("y"), abandoned: [Self.id("x")], time: Self.time(1))
            let stored = try #require(try await storage.list(below: try ObjectKey([])).first)
            var status = stat()
            try #require(stat(storage.address(of: stored.key), &status) == 0)
            #expect([status.st_uid, status.st_gid, status.st_mode & 0o777] == [12345, 23456, 0o600])
        }
    }

    @Test("A choice follows the keys, and one that cannot be trusted makes a person choose")
    func sealing() async throws {
        try await withTemporaryDirectory { directory in
            let storage = try DirectoryStorage(path: directory)
            let (x, y) = (Self.id("x"), Self.id("y"))
            for id in [x, y] {
                try await storage.store(
                    [1], as: try ObjectKey(["default", "prod", id.text, "b", BackupID.manifestName]))
            }
            let (old, new) = (
                Self.choices(storage, try BackupKeyring(named: ["old"])),
                Self.choices(storage, try BackupKeyring(named: ["new"]))
            )
            try await old.store(chosen: x, abandoned: [y], time: Self.time(1))
            await #expect(throws: ArchiveError.self) { try await new.abandoned() }
            #expect(try await new.abandonedIfKnown().isEmpty)
            try await Self.choices(storage, try BackupKeyring(named: ["old", "new"])).renew()
            #expect(try await new.abandoned() == [y])
            try await Self.choices(storage).store(chosen: y, abandoned: [x], time: Self.time(2))
            await #expect(throws: ArchiveError.self) { try await new.abandoned() }
        }
    }
}

import Store
import Archive
import Etcd
import Model
import TestSupport
import Testing

@testable import Controller
@testable import Plans

struct RestoreSourceTests {
    @Test(
        "Damaged data is never retried, an unavailable storage is",
        arguments: [
            (ArchiveError.Code.contradiction, RestoreFailure.Course.over), (.damaged, .over), (.notFound, .over),
            (.invalidManifest, .over), (.storageUnavailable, .again), (.storageFull, .again),
        ])
    func course(code: ArchiveError.Code, course: RestoreFailure.Course) {
        #expect(RestoreFailure(ArchiveError(code, "backup x", "something")).course == course)
    }

    @Test(
        "The restore of a backup that cannot be used keeps its released reason",
        arguments: [
            (BackupPhase.failed, "", "BackupUnusable"), (.lost, "Damaged", "BackupDamaged"),
            (.lost, "Lost", "BackupMissing"), (.running, "", "BackupNotDone"),
        ])
    func releasedReason(phase: BackupPhase, stored: String, reason: String) async throws {
        try await ControllerParts.run { parts in
            var (backup, cluster) = (EtcdBackup(), EtcdCluster())
            (backup.metadata, cluster.metadata) = (ObjectMeta(name: "b"), ObjectMeta(name: "new", namespace: "default"))
            backup.spec.clusterRef = LocalReference(name: "orders")
            backup = try await parts.store.create(backup)
            backup.status.phase = phase
            if phase == .lost { backup.status.conditions = [Condition(.stored, .false, reason: stored, message: "")] }
            _ = try await parts.store.updateStatus(backup)
            cluster.spec.restore = ClusterRestore()
            cluster.spec.restore?.backupRef = LocalReference(name: "b")
            let all = parts.services
            let sources = RestoreSources(
                store: parts.store, access: all.access, reach: all.reach, archives: all.archives, events: all.events)
            let failure = await #expect(throws: RestoreFailure.self) { try await sources.find(for: cluster) }
            #expect(failure?.reason == reason)
        }
    }

    @Test("A restore does not replace the data of a deleted cluster that the members have")
    func undeletion() async throws {
        try await ControllerParts.run { parts in
            var cluster = EtcdCluster()
            cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
            cluster.spec.restore = ClusterRestore()
            cluster.spec.restore?.latest = true
            cluster.status.clusterID = "7"
            let outcome = try await parts.take(RestoreStage.self, &cluster)
            #expect(outcome == nil)
            #expect(cluster.status.restore?.phase == .succeeded)
        }
    }

    @Test(
        "An undeleted cluster still knows whether its restored data requires users",
        arguments: [(RestorePhase.succeeded, true), (.proving, true), (.proving, false)])
    func undeletedUsers(phase: RestorePhase, isKnown: Bool) {
        var (former, cluster) = (EtcdCluster(), EtcdCluster())
        var restore = ClusterRestoreStatus()
        (restore.phase, restore.authEnabled) = (phase, isKnown)
        former.status.restore = restore
        var facts = CreationFacts()
        (facts.done, facts.former) = ([.requireReach], former)
        cluster = CreationStep.takeOver(cluster, facts, now: .now).record
        #expect((cluster.status.restore?.authEnabled ?? false) == isKnown)
    }

    @Test("A cluster that was deleted during a change of its settings returns without its former authority")
    func undeletedTrust() {
        var settings = MemberSettings()
        settings.tls = .required
        settings.trust = "own-deleted"
        var former = EtcdCluster()
        former.status.members = [MemberStatus(0, of: former, on: "local", at: "127.0.0.1", ports: [10, 20])]
        former.status.members[0].settings = settings
        former.status.members[0].formerSettings = settings
        var facts = CreationFacts()
        (facts.done, facts.former) = ([.requireReach], former)
        let cluster = CreationStep.takeOver(EtcdCluster(), facts, now: .now).record
        #expect(CertificateStep.subjects(of: cluster).map(\.trust) == [nil])
        var certificates = CertificateFacts()
        certificates.trust = "own-new"
        let given = CertificateStep.distribute(cluster, certificates, rootPassword: nil, otherPeerURLs: ([:], nil))
        #expect(CertificateStep.subjects(of: given.record).map(\.trust) == ["own-new"])
    }

    private static func manifest(_ name: String, _ incarnation: String = "i1") -> BackupManifest {
        var manifest = BackupManifest()
        manifest.name = name
        manifest.cluster.name = "orders"
        manifest.cluster.incarnation = incarnation
        return manifest
    }

    @Test("The newest or the named backup is chosen; with several incarnations one must be named")
    func source() throws {
        var listing = BackupListing()
        listing.backups = [Self.manifest("b2"), Self.manifest("b1")]
        var wish = ClusterRestore()
        wish.latest = true
        #expect(try RestoreSource.choose(from: listing, wish, "there").name == "b2")
        wish = ClusterRestore()
        wish.backup = "b1"
        #expect(try RestoreSource.choose(from: listing, wish, "there").name == "b1")
        wish.backup = "b3"
        #expect(throws: RestoreFailure.self) { try RestoreSource.choose(from: listing, wish, "there") }
        wish = ClusterRestore()
        wish.latest = true
        listing.backups.append(Self.manifest("b0", "i0"))
        let failure = #expect(throws: RestoreFailure.self) {
            try RestoreSource.choose(from: listing, wish, "there")
        }
        #expect(failure?.reason == "IncarnationUnclear")
        #expect(failure?.description.contains("i0, i1") == true)
        for (index, id) in ["b", "b", "a"].enumerated() { listing.backups[index].cluster.id = id }
        #expect(try RestoreSource.choose(from: listing, wish, "there", abandoned: [0xb]).name == "b0")
        #expect(throws: RestoreFailure.self) {
            try RestoreSource.choose(from: listing, wish, "there", abandoned: [0xa, 0xb])
        }
    }

    @Test(
        "Revisions order the backups of a clock that was set back",
        arguments: [
            // The clock ran ahead when b2 was made, and behind when b3 was made.
            (nil, "b3"), (250, "b1"), (90, nil), (950, "b3"),
        ] as [(Int64?, String?)])
    func setback(second: Int64?, expected: String?) throws {
        var listing = BackupListing()
        listing.backups = ([("b2", 20, 900), ("b1", 10, 100), ("b3", 30, 50)] as [(String, Int64, Int64)]).map {
            var manifest = Self.manifest($0)
            manifest.content.revision = $1
            manifest.finished = Timestamp(secondsSinceEpoch: $2)
            return manifest
        }
        var wish = ClusterRestore()
        wish.latest = second == nil
        wish.time = second.map { Timestamp(secondsSinceEpoch: $0) }
        #expect((try? RestoreSource.choose(from: listing, wish, "there"))?.name == expected)
    }

    /// Four backups; before the third one the data was replaced by an older state.
    private static let replaced = ([(1, 50), (2, 100), (3, 52), (4, 80)] as [(Int64, Int64)]).map { number, revision in
        var manifest = Self.manifest("b\(number)")
        manifest.cluster.namespace = "default"
        manifest.content.revision = revision
        manifest.finished = Timestamp(secondsSinceEpoch: number * 100)
        if number > 2 {
            var former = BackupManifest.Replaced()
            former.backups = 100
            former.log = 120
            manifest.replaced = former
        }
        return manifest
    }

    @Test(
        "After the data was replaced, the last backup is the newest, and the log continues only those before it",
        arguments: [
            (nil, nil, "b4"), (52, nil, "b3"), (60, nil, "b1"), (95, nil, "b1"), (100, nil, "b2"), (110, nil, "b2"),
            (nil, 250, "b2"), (nil, 350, "b3"), (nil, 900, "b4"),
        ] as [(Int64?, Int64?, String)])
    func replacedData(revision: Int64?, second: Int64?, expected: String) throws {
        var listing = BackupListing()
        listing.backups = Self.replaced.reversed()
        var wish = ClusterRestore()
        wish.latest = revision == nil && second == nil
        wish.revision = revision
        wish.time = second.map { Timestamp(secondsSinceEpoch: $0) }
        #expect(try RestoreSource.choose(from: listing, wish, "there").name == expected)
    }

    @Test("Changes that were stored before a backup are not added to it", arguments: [(0, true), (2, false)])
    func formerLog(index: Int, isContinued: Bool) async throws {
        let directory = try TemporaryDirectory("log")
        let (manifest, storage) = (Self.replaced[index], try DirectoryStorage(path: directory.path))
        let log = ChangeLog(of: manifest.id.cluster, in: storage)
        try await log.store(LogSegmentName(after: 50, through: 120), [1])
        var listing = try await BackupArchive(storage: storage).backups(of: manifest.id.cluster)
        listing.backups = [manifest]
        let search = StateSearch(in: listing, log, subject: "there")
        #expect(try await search.find(.revision(manifest.content.revision)).backup == manifest)
        #expect((try? await search.find(.revision(60)))?.revision == (isContinued ? 60 : nil))
    }

    @Test(
        "A backup whose users have no password is rejected before members start",
        arguments: [([false], true), ([false, false], true), ([false, true], false), ([], false)])
    func users(passwords: [Bool], isRejected: Bool) {
        let users = passwords.enumerated().map { index, hasPassword in
            var user = StoredUser()
            (user.name, user.hasPassword) = ("user\(index)", hasPassword)
            return user
        }
        let failure = RestoreFetch.loginProblem(users, of: "first")
        #expect((failure != nil) == isRejected)
        #expect(failure.map { $0.reason == "UsersNeedCertificates" && $0.description.contains("(user0") } ?? true)
    }

    @Test(
        "A point in time is restored from the newest good backup before it",
        arguments: [
            (30, nil, "b3"), (29, nil, "b2"), (20, nil, "b2"), (19, nil, "b1"), (10, nil, "b1"), (9, nil, nil),
            (nil, 300, "b3"), (nil, 299, "b2"), (nil, 100, "b1"), (nil, 99, nil), (45, nil, "b3"), (nil, 500, "b3"),
        ] as [(Int64?, Int64?, String?)])
    func base(revision: Int64?, second: Int64?, expected: String?) throws {
        var listing = BackupListing()
        listing.backups = ([4, 3, 2, 1] as [Int64]).map { number in
            var manifest = Self.manifest("b\(number)")
            manifest.content.revision = number * 10
            manifest.finished = Timestamp(secondsSinceEpoch: number * 100)
            manifest.doubt = number == 4 ? "its member was accused" : ""
            return manifest
        }
        var wish = ClusterRestore()
        wish.revision = revision
        wish.time = second.map { Timestamp(secondsSinceEpoch: $0) }
        guard let expected else {
            let failure = #expect(throws: RestoreFailure.self) {
                try RestoreSource.choose(from: listing, wish, "there")
            }
            #expect(failure?.reason == "NotRecoverable" && failure?.course == .over)
            return
        }
        #expect(try RestoreSource.choose(from: listing, wish, "there").name == expected)
    }
}

import Store
import Archive
import ControllerRuntime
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
            let sources = parts.services.restoreSources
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
        "The refusal of a plan keeps its released reason",
        arguments: [
            (ArchiveError.Code.incomplete, "NotRecoverable"), (.unsupportedForm, "VersionTooOld"),
            (.notFound, "BackupMissing"), (.contradiction, "BackupDamaged"), (.keyMissing, "KeyMissing"),
        ])
    func refusal(code: ArchiveError.Code, reason: String) {
        let error = ArchiveError(code, "there", "something")
        let failure = RestoreFailure(ofPlan: error, canGetKey: false)
        #expect(failure.reason == reason && failure.course == .over)
        #expect((RestoreFailure(ofPlan: error, canGetKey: true).course == .again) == (code == .keyMissing))
    }

    @Test("A job reads the storage, and each of its failures is reported once")
    func firstLook() async throws {
        try await ControllerParts.run(loops: ControllerLoops.Options()) { parts in
            let directory = try TemporaryDirectory("look")
            var cluster = EtcdCluster()
            cluster.metadata = ObjectMeta(name: "new", namespace: "default")
            cluster.metadata.uid = "u"
            var wish = ClusterRestore()
            wish.latest = true
            wish.storage = BackupStorageSpec()
            wish.storage?.path = directory.path
            wish.cluster = BackedUpCluster()
            wish.cluster?.name = "orders"
            cluster.spec.restore = wish
            let sources = parts.services.restoreSources
            for _ in 0..<2 {
                #expect(try await sources.firstLook(for: cluster) == nil)
                try await eventually("the look has ended") { [cluster] in
                    await sources.looks.peek("look", for: cluster).hasEnded
                }
                let failure = await #expect(throws: RestoreFailure.self) { try await sources.firstLook(for: cluster) }
                #expect(failure?.reason == "BackupMissing")
            }
        }
    }
}

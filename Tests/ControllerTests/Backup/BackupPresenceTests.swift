import Archive
import Model
import Testing

@testable import Controller
@testable import Plans

struct BackupPresenceTests {
    static let start = Timestamp(secondsSinceEpoch: 1_795_237_200)
    private static let now = start + .seconds(86400)

    static func backup(uid: String = "a") -> EtcdBackup {
        var backup = EtcdBackup()
        backup.metadata.uid = uid
        backup.status.phase = .succeeded
        backup.status.completionTime = start
        backup.status.sha256 = "abc"
        return backup
    }

    @Test("A backup is stored, gone or unknown by the answer of the archive")
    func judge() {
        func verdict(_ result: Result<BackupPresence.Found, any Error>) -> String {
            switch BackupPresence.judge(result, of: Self.backup()) {
            case .there: "there"
            case .gone: "gone"
            case .unknown: "unknown"
            }
        }
        #expect(verdict(.success(BackupPresence.Found(sha256: "abc"))) == "there")
        #expect(verdict(.success(BackupPresence.Found(sha256: "abd"))) == "gone")
        let codes: [(ArchiveError.Code, String)] = [
            (.notFound, "gone"), (.contradiction, "gone"), (.invalidManifest, "gone"),
            (.storageUnavailable, "unknown"), (.storageFull, "unknown"),
        ]
        for (code, expected) in codes {
            #expect(verdict(.failure(BackupArchives.classify(ArchiveError(code, "b", "c")))) == expected, "\(code)")
        }
        #expect(verdict(.failure(CancellationError())) == "unknown")
    }

    @Test(
        "A backup that was lost, or could not be read with its key, is good again only after a whole verification",
        arguments: [
            (ArchiveError.Code.contradiction, "Damaged", true), (.invalidManifest, "Damaged", true),
            (.notFound, "Lost", true), (.keyMissing, "KeyMissing", true), (.wrongKey, "KeyMissing", true),
            (.storageUnavailable, "StorageUnavailable", false),
        ])
    func proof(code: ArchiveError.Code, reason: String, needsProof: Bool) {
        var backup = Self.backup()
        let result = Result<BackupPresence.Found, any Error>.failure(
            BackupArchives.classify(ArchiveError(code, "b", "c")))
        let finding = BackupPresence.judge(result, of: backup)
        if case .gone = finding { backup.status.phase = .lost }
        #expect(BackupPresence.cause(of: result, finding) == reason)
        #expect(!BackupPresence.needsProof(Self.backup()))
        backup.status.conditions = [Condition(.stored, .unknown, reason: reason, message: "")]
        #expect(BackupPresence.needsProof(backup) == needsProof)
    }

    @Test(
        "A later failure of another kind does not end the need for a whole verification",
        arguments: [BackupFailure.Kind.damaged, .wrongKey], [BackupFailure.Kind.notFound, .other])
    func lastingNeed(first: BackupFailure.Kind, second: BackupFailure.Kind) {
        var backup = Self.backup()
        for kind in [first, second] {
            let facts = BackupPresence.Facts(check: .failed(BackupFailure(kind, "it fails")))
            backup = BackupStep.step(backup, .finished(facts), now: Self.now).record
            #expect(BackupPresence.needsProof(backup))
        }
    }

    @Test("A backup is checked an hour after the last successful check, spread over time")
    func due() {
        var backup = Self.backup()
        let first = BackupPresence.due(backup)
        #expect(first >= Self.start + .seconds(3600) && first < Self.start + .seconds(4200))
        backup.status.checkedTime = Self.start + .seconds(100)
        #expect(BackupPresence.due(backup) == first + .seconds(100))
        let times = Set((0..<1000).map { BackupPresence.due(Self.backup(uid: "uid-\($0)")) })
        #expect(times.count > 300)
    }

    @Test("A lost backup is ignored, and one that was not checked for hours is unknown")
    func condition() {
        func condition(_ backup: EtcdBackup, afterHours hours: Int64) -> Condition {
            var policy = BackupPolicy()
            policy.interval = .seconds(86400)
            let plan = BackupSchedulePlan([backup], incarnation: "", at: Self.now)
            return plan.condition(by: policy, at: Self.start + .seconds(hours * 3600))
        }
        var backup = Self.backup()
        backup.status.checkedTime = Self.start
        #expect(condition(backup, afterHours: 5).status == .true)
        backup.status.conditions = [Condition(.stored, .unknown, reason: "StorageUnavailable", message: "it hangs")]
        #expect(condition(backup, afterHours: 2).status == .true)
        #expect(condition(backup, afterHours: 4).status == .unknown)
        backup.status.phase = .lost
        #expect(condition(backup, afterHours: 1).status == .false)
        #expect(condition(backup, afterHours: 1).reason == "BackupLost")
        #expect(
            BackupSchedulePlan([backup], incarnation: "", at: Self.now).due(by: BackupPolicy(), at: Self.start)
                == Self.start)
    }
}

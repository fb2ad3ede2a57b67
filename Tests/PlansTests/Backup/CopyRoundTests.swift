import Model
import Testing

@testable import Plans

struct CopyRoundTests {
    /// A copy that keeps two backups; backups are numbers, and a higher one is newer.
    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription: String
        var held: [Int64] = []
        var offered: [Int64] = []
        var exempt: Set<String> = []
        var unknown: Set<String> = []
        var faults: [CopyRound.Action: BackupFailure.Kind] = [:]
        let good: String
        var damaged: [String] = []
        var fails = false
    }

    static let cases: [Case] = [
        Case(testDescription: "only what retention keeps is copied", offered: [3, 2, 1], good: "32"),
        Case(testDescription: "an empty first storage removes nothing", held: [1, 2], good: "21"),
        Case(testDescription: "a new backup replaces the oldest", held: [1, 2], offered: [3], good: "32"),
        Case(testDescription: "a backup on demand stays", held: [1, 2, 3], offered: [4], exempt: ["1"], good: "431"),
        Case(testDescription: "an unusable backup does not count", held: [1, 2, 3, 4], unknown: ["3"], good: "432"),
        Case(testDescription: "an unusable backup goes in its turn", held: [1, 2, 3], unknown: ["1"], good: "32"),
        Case(testDescription: "an unusable newest one keeps all", held: [1, 2, 3, 4], unknown: ["4"], good: "4321"),
        Case(
            testDescription: "a failed transfer removes nothing", held: [1, 2], offered: [3],
            faults: [.transfer("3"): .other], good: "21", fails: true),
        Case(
            testDescription: "a damaged original gives its place to an older one", offered: [3, 2, 1],
            faults: [.transfer("3"): .damaged], good: "21", fails: true),
        Case(
            testDescription: "a damaged copy does not count", held: [1, 2, 3], faults: [.verify("3"): .damaged],
            good: "21", damaged: ["3"]),
        Case(
            testDescription: "a damaged copy is replaced", held: [1, 2, 3], offered: [3],
            faults: [.verify("3"): .damaged], good: "32"),
        Case(
            testDescription: "nothing goes without a verification", held: [1, 2, 3], faults: [.verify("3"): .other],
            good: "321", fails: true),
        Case(
            testDescription: "nothing goes from what may be the first storage", held: [1, 2, 3],
            faults: [.compare([]): .other], good: "321", fails: true),
        Case(
            testDescription: "a lock keeps only its backup", held: [1, 2, 3, 4], faults: [.remove("1"): .locked],
            good: "431"),
        Case(
            testDescription: "a refused deletion is no failure", held: [1, 2, 3], offered: [4],
            faults: [.remove("1"): .other], good: "4321"),
    ]

    private static func backup(_ number: Int64) -> StoredBackup {
        var backup = StoredBackup()
        (backup.name, backup.heldRevision) = ("\(number)", number)
        backup.finishTime = BackupPlanTests.start + .seconds(number)
        return backup
    }

    @Test(
        "Lost data is no warning if only a lock keeps its backup",
        arguments: [(true, "1", ""), (false, "1", "1"), (true, "2", "2"), (true, "13", "13"), (true, "9", "9")])
    func lockedDamage(isLocked: Bool, lost: String, reported: String) {
        var target = BackupStorageSpec()
        target.s3 = S3StorageSpec()
        target.s3?.lock = isLocked ? S3Lock() : nil
        let route = CopyRoute(name: "far", source: BackupStorageSpec(), target: target, incarnation: "a")
        var order = CopyOrder(route: route, time: BackupPlanTests.now)
        order.retention.keepLast = 2
        var round = CopyRound(order)
        let faults = Dictionary(uniqueKeysWithValues: lost.map { ("\($0)", "missing") })
        round.take(.success(.listed([1, 2, 3].map(Self.backup), damaged: faults)), of: .list)
        #expect(round.relevantDamage.keys.sorted().joined() == reported)
    }

    @Test(arguments: cases)
    func round(_ given: Case) {
        let route = CopyRoute(name: "far", source: BackupStorageSpec(), target: BackupStorageSpec(), incarnation: "a")
        var order = CopyOrder(route: route, time: BackupPlanTests.now)
        (order.offered, order.exempt, order.retention.keepLast) = (given.offered.map(Self.backup), given.exempt, 2)
        order.unknown = given.unknown
        var round = CopyRound(order)
        for _ in 0..<30 {
            guard let action = round.next else { break }
            let answer: CopyRound.Answer =
                switch action {
                case .list: .listed(given.held.map(Self.backup), damaged: [:])
                case .compare: .incomplete([:])
                case .readRestores: .inUse(BackupsInUse(of: EtcdCluster(), by: []))
                default: .done
                }
            if case .pruneLog(let revision) = action { #expect("\(revision)" == given.good.suffix(1)) }
            round.take(
                given.faults[action].map { .failure(BackupFailure($0, "fault")) } ?? .success(answer), of: action)
        }
        #expect(round.next == nil && !round.hasMore)
        #expect(round.good.map(\.name).joined() == given.good)
        #expect(round.damaged.keys.sorted() == given.damaged)
        #expect((round.failure != nil) == given.fails)
    }
}

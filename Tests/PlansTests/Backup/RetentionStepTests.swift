import Model
import Testing

@testable import Plans

struct RetentionStepTests {
    @Test(
        "A listing that has waited for more than a minute removes nothing, and is made again",
        arguments: [(nil, "remove b-0"), (0, "remove b-0"), (60, "remove b-0"), (61, "list"), (3600, "list")]
            as [(Int?, String)])
    func ageOfTheListing(seconds: Int?, wanted: String) {
        let now = BackupPlanTests.now
        let backups = [0, 60].map { BackupPlanTests.backup(.succeeded, minutes: $0) }
        var listing = RetentionListing()
        listing.time = seconds.map { now - .seconds($0) }
        listing.stored = backups.map { record in
            var stored = StoredBackup()
            stored.name = record.storedName
            stored.finishTime = record.finishTime
            return stored
        }
        var retention = BackupRetention()
        retention.keepLast = 1
        var facts = RetentionFacts(
            plan: BackupSchedulePlan(backups, incarnation: "a", at: now), retention: retention,
            place: BackupStorageSpec(), prunesLog: false)
        facts.listing = .succeeded(listing)
        var actions: [RetentionAction] = []
        for case .retain(let decided) in RetentionStep.step(EtcdCluster(), facts, now: now).effects {
            actions += decided
        }
        #expect(actions.map(Self.name) == [wanted])
    }

    private static func name(of action: RetentionAction) -> String {
        switch action {
        case .list: "list"
        case .remove(let record, _): "remove \(record.name)"
        case .keep, .dropFailure: "\(action)"
        }
    }
}

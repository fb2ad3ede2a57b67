import Model
import Testing

@testable import Plans

@Suite struct BootstrapStageTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)

    private static func cluster(_ policy: BootstrapPolicy?) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "shop")
        cluster.metadata.generation = 1
        cluster.spec.backup = BackupPolicy()
        cluster.spec.bootstrap = policy
        return cluster
    }

    /// An incarnation whose backups are so many seconds old, the oldest first.
    private static func stored(
        _ name: String = "a", ages: [Int] = [9000, 5400], _ change: (inout StoredIncarnation) -> Void = { _ in }
    ) -> StoredIncarnation {
        let times = ages.map { now - .seconds($0) }
        var stored = StoredIncarnation(name, period: times[0]...times[times.count - 1])
        stored.writes = times
        stored.firstStored = times[0]
        stored.location = "/vault"
        change(&stored)
        return stored
    }

    /// Takes a cluster through the stage; the result is the reason of a wait, the restored incarnation, or "empty".
    @discardableResult
    private static func decide(
        _ cluster: inout EtcdCluster, _ found: [StoredIncarnation], isUnread: Bool = false, after seconds: Int = 0
    ) -> String {
        var survey = BootstrapSurvey(at: now + .seconds(seconds))
        survey.found = found
        survey.locations = ["/vault"]
        if isUnread { survey.failures = [.init(field: "a storage", problem: "it does not answer")] }
        var facts = BootstrapFacts()
        facts.survey = survey
        facts.done = [.survey, .requireNoLeftovers]
        var pass = ClusterPass(over: cluster, at: survey.time)
        let step = BootstrapStage.step(cluster, facts, in: &pass)
        cluster = step.record
        if let chosen = cluster.status.bootstrap, cluster.isRebuilt { return chosen.incarnation + chosen.copy }
        return step.endsPass ? cluster.status.conditions[.ready]?.reason ?? "" : "empty"
    }

    private struct Row: Sendable {
        let policy: BootstrapPolicy?
        let found: [StoredIncarnation]
        var isUnread = false
        let result: String
    }

    private static let rows: [Row] = [
        Row(policy: nil, found: [], result: "empty"),
        Row(policy: nil, found: [stored()], result: "BackupsExist"),
        Row(policy: nil, found: [stored { $0.copy = "far" }], result: "BackupsExist"),
        Row(policy: nil, found: [stored { $0.isKnown = true }], result: "empty"),
        Row(policy: nil, found: [stored(), stored("b", ages: [60]) { $0.isKnown = true }], result: "BackupsExist"),
        Row(policy: nil, found: [stored { $0.isRetired = true }], result: "FormerClusterRetired"),
        Row(policy: .restoreOrEmpty, found: [stored { $0.isRetired = true }], result: "FormerClusterRetired"),
        Row(policy: .restoreOrEmpty, found: [stored { $0.isRetired = true }, stored("b", ages: [3000])], result: "b"),
        Row(policy: nil, found: [], isUnread: true, result: "BackupsUnknown"),
        Row(policy: .empty, found: [stored()], isUnread: true, result: "empty"),
        Row(policy: .restoreOrEmpty, found: [], result: "empty"),
        Row(policy: .restoreOrEmpty, found: [], isUnread: true, result: "BackupsUnknown"),
        Row(policy: .restoreOrEmpty, found: [stored()], result: "a"),
        Row(policy: .restoreOrEmpty, found: [stored()], isUnread: true, result: "a"),
        Row(policy: .restoreOrEmpty, found: [stored { $0.copy = "far" }], isUnread: true, result: "BackupsUnknown"),
        Row(policy: .restoreOrEmpty, found: [stored(), stored { $0.copy = "far" }], result: "a"),
        Row(
            policy: .restoreOrEmpty, found: [stored { $0.revision = -1 }, stored { $0.copy = "far" }], result: "afar"),
        Row(policy: .restoreOrEmpty, found: [stored(ages: [1]) { $0.isKnown = true }], result: "a"),
        Row(policy: .restoreOrEmpty, found: [stored(ages: [1])], result: "WatchingStorage"),
        Row(policy: .restoreOrEmpty, found: [stored { $0.answering = "http://a:1" }], result: "FormerClusterRuns"),
        Row(policy: .restoreOrEmpty, found: [stored { $0.missingKey = "k" }], result: "KeyMissing"),
        Row(policy: .restoreOrEmpty, found: [stored { $0.revision = 9 }, stored("b", ages: [4000])], result: "b"),
        Row(
            policy: .restoreOrEmpty, found: [stored(), stored("b", ages: [6000, 4000])], result: "IncarnationUnclear"),
        Row(
            policy: .restoreOrEmpty,
            found: [stored { $0.lastSegment = now - .seconds(3000) }, stored("b", ages: [4000])],
            result: "IncarnationUnclear"),
    ]

    @Test("A new cluster starts empty, restores or waits", arguments: rows.indices)
    func decisions(index: Int) {
        let row = Self.rows[index]
        var cluster = Self.cluster(row.policy)
        #expect(Self.decide(&cluster, row.found, isUnread: row.isUnread) == row.result)
    }

    @Test("A waiting cluster names both ways on")
    func commands() throws {
        var cluster = Self.cluster(nil)
        Self.decide(&cluster, [Self.stored()])
        let message = try #require(cluster.status.conditions[.ready]?.message)
        for value in ["RestoreOrEmpty", "Empty"] {
            #expect(message.contains(#"`lodestone patch ec orders -p '{"spec":{"bootstrap":"\#(value)"}}' -n shop`"#))
        }
    }

    @Test(
        "The storage is watched for twice the usual pause",
        arguments: [([3, 2, 1], 15), ([41, 1], 15), ([121, 81, 41, 1], 80)])
    func watch(ages: [Int], length: Int) {
        var cluster = Self.cluster(.restoreOrEmpty)
        let results = [0, length - 1, length].map { Self.decide(&cluster, [Self.stored(ages: ages)], after: $0) }
        #expect(results == ["WatchingStorage", "WatchingStorage", "a"])
    }

    @Test("A write during the watch stops the restore for a minute, also if the storage's clock is behind")
    func twin() {
        var cluster = Self.cluster(.restoreOrEmpty)
        Self.decide(&cluster, [Self.stored(ages: [605])])
        let results = [5, 64, 65].map { Self.decide(&cluster, [Self.stored(ages: [605, 600])], after: $0) }
        #expect(results == ["FormerClusterRuns", "FormerClusterRuns", "a"])
    }

    @Test("Backups that vanish while the cluster waits are unknown")
    func vanished() {
        var cluster = Self.cluster(nil)
        Self.decide(&cluster, [Self.stored()])
        cluster.spec.bootstrap = .restoreOrEmpty
        #expect(Self.decide(&cluster, []) == "BackupsUnknown")
    }

    @Test("The annotation chooses an incarnation", arguments: [("a", "a"), ("c", "IncarnationUnclear")])
    func named(name: String, result: String) {
        var cluster = Self.cluster(.restoreOrEmpty)
        cluster.metadata.annotations[EtcdCluster.bootstrapIncarnationKey] = name
        #expect(Self.decide(&cluster, [Self.stored(), Self.stored("b", ages: [6000, 4000])]) == result)
    }

    @Test("A failed restore without members is decided again after a change of the spec, and never enters the spec")
    func corrected() {
        var cluster = Self.cluster(.restoreOrEmpty)
        Self.decide(&cluster, [Self.stored()])
        let driver = ClusterDriver(over: cluster, at: Self.now)
        #expect(driver.cluster.spec.restore?.cluster?.incarnation == "a" && driver.result.spec.restore == nil)
        cluster.status.restore = ClusterRestoreStatus()
        cluster.status.restore?.phase = .failed
        #expect(Self.decide(&cluster, []) == "a")
        cluster.metadata.generation = 2
        Self.decide(&cluster, [])
        #expect(!cluster.isRebuilt && cluster.status.restore == nil)
    }
}

import Model
import Testing

@testable import Plans

struct InterludeTests {
    private static func time(_ second: Int) -> Timestamp { BackupPlanTests.start + .seconds(second) }

    @Test("A span keeps its revisions, and exactly the times that a restore accepts", arguments: [nil, 4, 7] as [Int?])
    func removal(end: Int?) {
        var interlude = Interlude()
        (interlude.from, interlude.to) = (Self.time(3), end.map(Self.time))
        interlude.throughRevision = end.map { _ in 15 }
        for first in 0..<10 {
            for last in first..<10 {
                var (map, span) = (RestoreMapStatus(), RestoreSpan())
                (span.firstRevision, span.lastRevision) = (10, 20)
                (span.from, span.to) = (Self.time(first), Self.time(last))
                map.spans = [span]
                Interludes.remove(interlude, from: &map)
                let once = map
                Interludes.remove(interlude, from: &map)
                #expect(map == once && map.openGap == nil)
                let promised = (0..<10).map(Self.time).filter { time in
                    map.spans.contains { $0.from <= time && time <= $0.to }
                }
                #expect(promised == (first...last).map(Self.time).filter { !interlude.contains($0) })
                #expect(map.spans.map { $0.lastRevision - $0.firstRevision }.reduce(0, +) == 10)
            }
        }
    }

    @Test(
        "Only an active way back of the cluster begins one, at most 5 seconds after the cut-over",
        arguments: [
            ("a", .waiting, 0, 1), ("a", .inStep, 3, 3), ("a", .notInStep, 600, 5), ("a", .broken, 0, nil),
            ("b", .waiting, 0, nil),
        ] as [(String, MigrationWayBackState, Int, Int?)])
    func beginning(source: String, state: MigrationWayBackState, now: Int, from: Int?) {
        var (cluster, migration) = (EtcdCluster(), EtcdMigration())
        (cluster.metadata.name, migration.spec.sourceRef.name) = ("a", source)
        (migration.status.phase, migration.status.completionTime) = (.completed, Self.time(0))
        migration.status.wayBack = MigrationWayBack()
        migration.status.wayBack?.state = state
        #expect(
            Interludes.updated(of: cluster, among: [migration], at: Self.time(now)).last?.from == from.map(Self.time))
    }
}

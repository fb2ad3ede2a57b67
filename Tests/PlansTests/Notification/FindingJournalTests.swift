import Model
import Testing

@testable import Plans

struct FindingJournalTests {
    private static let id = Problem.ID(namespace: "default", cluster: "orders", code: .clusterDegraded)

    private static func fleet(isDegraded: Bool, _ change: (inout FleetProblems) -> Void = { _ in }) -> FleetProblems {
        var fleet = FleetProblems(at: Timestamp(secondsSinceEpoch: 1_800_000_000))
        let finding = Finding(.clusterDegraded, .warning, members: ["orders-1"], "down", remedy: "")
        if isDegraded { fleet.problems = [Problem(id: id, finding: finding)] }
        change(&fleet)
        return fleet
    }

    @Test("A problem has one line for its beginning, each change and its end; unknown is no end")
    func life() {
        let place = FleetProblems.Cluster(namespace: "default", name: "orders")
        let empty = FleetInventory(clusters: [], inspections: [], migrations: [])
        let rounds: [(FleetProblems, [FindingJournal.Change])] = [
            (Self.fleet(isDegraded: true) { $0.problems[0].finding.isUnconfirmed = true }, []),
            (Self.fleet(isDegraded: true) { $0.problems[0].work = "the upgrade" }, [.began]),
            (Self.fleet(isDegraded: true), [.changed]),
            (Self.fleet(isDegraded: true) { $0.problems[0].finding.message = "down for 1m" }, []),
            (Self.fleet(isDegraded: true) { $0.problems[0].finding.members = ["orders-2"] }, [.changed]),
            (Self.fleet(isDegraded: false) { $0.uncertain = [place] }, []),
            (Self.fleet(isDegraded: false) { $0.explained = [Self.id] }, []),
            (Self.fleet(isDegraded: false), [.ended]),
            (Self.fleet(isDegraded: false), []),
            (Self.fleet(isDegraded: true), [.began]),
            (Self.fleet(isDegraded: false) { $0.inventory = empty }, [.closed("the cluster was deleted")]),
        ]
        var journal = FindingJournal()
        for (number, (fleet, expected)) in rounds.enumerated() {
            let changes = journal.lines(for: fleet).map(\.change)
            #expect(changes == expected, "round \(number)")
        }
    }

    @Test("A flood is logged in parts, the worst first, and a large fleet at rest is read rarely")
    func largeFleet() {
        var fleet = Self.fleet(isDegraded: true)
        let clusters: [EtcdCluster] = (0..<10_000).map { number in
            var cluster = EtcdCluster()
            cluster.metadata = ObjectMeta(name: "c\(number)")
            return cluster
        }
        fleet.inventory = FleetInventory(clusters: clusters, inspections: [], migrations: [])
        fleet.problems += clusters.prefix(FindingJournal.mostLines).map {
            Problem(
                id: Problem.ID(cluster: $0.metadata.name, code: .noBackup),
                finding: Finding(.noBackup, .info, "", remedy: ""))
        }
        var journal = FindingJournal()
        let first = journal.lines(for: fleet)
        #expect(first.count == FindingJournal.mostLines && first.first?.problem.id == Self.id)
        #expect(journal.pause(hasNews: false) == .seconds(30))
        let second = journal.lines(for: fleet)
        #expect(second.count == 1)
        #expect(journal.pause(hasNews: false) == .seconds(300) && journal.pause(hasNews: true) == .seconds(30))
    }
}

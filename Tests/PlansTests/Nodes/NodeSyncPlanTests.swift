import Model
import Testing

@testable import Plans

struct NodeSyncPlanTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
    private var cluster = EtcdCluster()
    private var facts = NodeSyncPlan.Facts()

    init() {
        (cluster.spec.provider, cluster.spec.endpoints, cluster.status.clusterID) = (
            .imported, ["https://old:2379"], "b"
        )
        (facts.member, facts.clusterID, facts.files, facts.stored) = ("cp1", "b", "one", ["cp1"])
    }

    private func plan(after seconds: Int = 0) -> NodeSyncPlan {
        NodeSyncPlan(for: "cp1", of: cluster, facts, now: Self.now + .seconds(seconds))
    }

    @Test("The record follows only a restored cluster that serves in the place of its own")
    mutating func standings() {
        cluster.formerClusterIDs = ["a"]
        let table: [(id: String, descends: Bool, serves: Bool, recordServes: Bool, expected: NodeSyncPlan.Standing)] = [
            ("b", false, true, true, .own), ("c", true, true, false, .successor), ("c", true, true, true, .rival),
            ("c", true, false, false, .unconfirmed), ("c", false, true, false, .foreign),
            ("a", true, true, false, .former),
            ("", false, false, true, .empty),
        ]
        for row in table {
            (facts.clusterID, facts.descendsFromRecord, facts.recordServes) = (row.id, row.descends, row.recordServes)
            facts.servingURL = row.serves ? "https://new:2379" : nil
            let (record, isTaken) = (plan().record, [.own, .successor].contains(row.expected))
            #expect(plan().standing == row.expected)
            #expect(record.wantedClusterID == (row.expected == .successor ? "c" : "b"))
            #expect(record.formerClusterIDs == (row.expected == .successor ? ["a", "b"] : ["a"]))
            #expect(record.spec.endpoints == ["https://old:2379"] + (isTaken ? ["https://new:2379"] : []))
            #expect(record[node: "cp1"].files == (isTaken ? "one" : ""))
            #expect(record[node: "cp1"].otherClusterID == (isTaken ? "" : row.id))
        }
    }

    @Test("No sync leads back to an abandoned cluster, also before the accepted one answers")
    mutating func abandoned() {
        (facts.clusterID, facts.descendsFromRecord, facts.servingURL) = ("c", true, "https://new:2379")
        facts.isAbandoned = true
        #expect(plan().standing == .former)
        (facts.isAbandoned, cluster.status.clusterID) = (false, "c")
        cluster.metadata.annotations[EtcdCluster.acceptedClusterID] = "b"
        #expect(plan().standing == .former && plan().record.wantedClusterID == "b")
    }

    @Test("A sync without news writes once an hour, and only changed files ask for a backup")
    mutating func writes() {
        cluster[node: "removed"].files = "old"
        facts.servingURL = "https://behind-a-balancer:2379"
        cluster = plan().record
        #expect(cluster.nodes.map(\.name) == ["cp1"] && cluster.spec.endpoints.count == 1)
        #expect(plan(after: 3599).record == cluster)
        let later = plan(after: 3600).record[node: "cp1"]
        #expect(later.syncTime == Self.now + .seconds(3600) && later.changeTime == Self.now)
        facts.files = "two"
        #expect(plan(after: 5).record[node: "cp1"].changeTime == Self.now + .seconds(5))
    }

    @Test("A certificate that works replaces a useless one, or an older one of its subject")
    func certificates() {
        let table: [(subject: String, expiry: Int, works: Bool, storedWorks: Bool, expected: Bool)] = [
            ("a", 6, true, true, true), ("a", 5, true, true, false), ("a", 6, false, true, false),
            ("b", 6, true, true, false), ("b", 4, true, false, true), ("a", 6, false, false, false),
        ]
        for row in table {
            let offered = ClientCertificate(subject: row.subject, expiry: .seconds(row.expiry), works: row.works)
            #expect(
                offered.replaces(ClientCertificate(subject: "a", expiry: .seconds(5), works: row.storedWorks))
                    == row.expected, "\(row)")
        }
    }
}

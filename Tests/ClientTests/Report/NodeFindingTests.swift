import Model
import Report
import Testing

@testable import Client

struct NodeFindingTests {
    /// An Imported cluster whose nodes have just synced.
    static let cluster: EtcdCluster = ReportFixtures.cluster { cluster in
        var policy = BackupPolicy()
        policy.nodeFiles = NodeFilePolicy()
        (cluster.spec.provider, cluster.spec.backup, cluster.status.clusterID) = (.imported, policy, "7")
        for index in cluster.status.members.indices {
            var (member, node) = (cluster.status.members[index], ClusterNode())
            (member.id, member.endpoint, member.version) = (
                "\(index + 1)", "https://10.0.0.\(index + 1):2379", "3.5.30"
            )
            (node.name, node.member, node.files, node.token) = (member.name, member.name, "digest", "token")
            (node.syncTime, node.etcdVersion) = (ReportFixtures.now, "3.5.30")
            cluster.status.members[index] = member
            cluster.nodes.append(node)
        }
    }

    static func findings(_ change: (inout EtcdCluster) -> Void) -> [Finding] {
        var changed = cluster
        change(&changed)
        return ReportFixtures.report([changed]).clusters[0].findings.map(\.finding).filter {
            [.nodeNotSynced, .nodeOfOtherCluster].contains($0.code)
        }
    }

    @Test("A node without current files, or with the former cluster, is reported with its remedy")
    func table() {
        let table: [(command: String?, change: (inout EtcdCluster) -> Void)] = [
            (nil, { _ in }),
            ("lodestone node invite orders orders-2", { $0.nodes.removeLast() }),
            (nil, { ($0.nodes, $0.spec.backup) = ([], nil) }),
            (nil, { $0.nodes[2].syncTime = ReportFixtures.ago(86_000) }),
            ("lodestone node sync", { $0.nodes[2].syncTime = ReportFixtures.ago(87_000) }),
            ("lodestone node sync", { $0.status.members[2].version = "3.6.4" }),
            (nil, { ($0.nodes[2].syncTime, _) = (ReportFixtures.ago(87_000), $0.status.members.removeLast()) }),
            ("lodestone recover orders --here", { ($0.nodes[2].otherClusterID, $0.formerClusterIDs) = ("6", ["6"]) }),
            (nil, { ($0.nodes[2].otherClusterID, $0.nodes[2].syncTime) = ("6", ReportFixtures.ago(8000)) }),
        ]
        for (index, row) in table.enumerated() {
            let found = Self.findings(row.change)
            #expect(found.first?.remedySteps.commands.first?.line == row.command, "row \(index)")
            #expect(found.map(\.members) == (row.command == nil ? [] : [["orders-2"]]), "row \(index)")
        }
    }

    @Test("The names of Pods show their namespace and their StatefulSet")
    func pods() throws {
        var cluster = Self.cluster
        #expect(ImportedPods(of: cluster) == nil)
        cluster.spec.endpoints = (0..<3).map { "http://my-etcd-\($0).peers.shop.svc.cluster.local:2379" }
        for (index, url) in cluster.spec.endpoints.enumerated() { cluster.status.members[index].endpoint = url }
        let steps = PodSteps(
            pods: try #require(ImportedPods(of: cluster)), commands: [("a", "x"), ("b", "y"), ("c", "z")], storage: "")
        #expect(
            steps.lines.filter { $0.contains("kubectl") }.map(\.trimmed)
                == [0, 3].map { "kubectl -n shop scale statefulset my-etcd --replicas=\($0)" })
    }
}

import Etcd
import Model
import Testing

@testable import Controller

struct EndpointSurveyTests {
    @Test("A member that started empty with the same cluster ID gives a node no list of members")
    func members() {
        var (cluster, history) = (EtcdCluster(), ClusterHistoryStatus())
        (history.clusterID, history.highestRevision) = ("a", 50)
        (cluster.status.clusterID, cluster.status.history) = ("a", history)
        let table: [(answers: [(id: String, members: Int, revision: Int64?)], expected: Int)] = [
            ([("a", 3, 50)], 3), ([("a", 1, 2)], 0), ([("a", 3, nil)], 0), ([("a", 1, 90), ("a", 3, 50)], 0),
            ([("b", 1, 90), ("a", 3, 50)], 3), ([("b", 1, 90)], 0),
        ]
        for row in table {
            let answers: [EndpointSurvey.Answer] = row.answers.map { id, count, revision in
                let members: [EtcdMember] = (1...count).map {
                    EtcdMember(name: "cp\($0)", peerURLs: [], clientURLs: [])
                }
                return EndpointSurvey.Answer(url: "", clusterID: id, version: "", members: members, revision: revision)
            }
            #expect(EndpointSurvey(answers: answers).members(of: cluster).count == row.expected, "\(row)")
        }
    }

    @Test("A cluster descends from the record's through each restore that the node has seen, and not backwards")
    func lineage() {
        let first: ClusterID = RestoredCluster(members: [], source: 0xa, revision: 1, data: []).id
        let second: ClusterID = RestoredCluster(members: [], source: first, revision: 2, data: []).id
        #expect(
            NodeSyncer.descends([first.text], from: "a")
                && NodeSyncer.descends(["a", first.text, "f", second.text], from: "a"))
        #expect(!NodeSyncer.descends([second.text], from: "a") && !NodeSyncer.descends([first.text, "f"], from: "a"))
        #expect(!NodeSyncer.descends([second.text, first.text], from: second.text))
    }
}

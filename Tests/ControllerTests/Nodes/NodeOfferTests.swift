import Archive
import Etcd
import Model
import Observers
import Testing
import Transport

@testable import Controller

struct NodeOfferTests {
    private var request = NodeSyncRequest()
    private var target = ClusterTarget(
        endpoints: ["https://cp1:2379"],
        tls: TLSOptions(certificateAuthority: "stored", clientCertificate: "stored", clientKey: "stored"))

    init() {
        request.node.node = "cp2"
        request.node.clusterID = "a"
        request.node.clientURLs = ["https://new:2379", "http://new:2379", "https://127.0.0.1:2379"]
    }

    @Test("A URL of a node is proven only if a known member of its cluster lists it under the node's name")
    func proof() {
        let table: [(at: String, cluster: String, name: String, listed: String, isProven: Bool)] = [
            ("cp1", "a", "cp2", "https://new:2379", true), ("cp1", "a", "cp2", "https://new:3379", false),
            ("cp1", "a", "cp3", "https://new:2379", false), ("cp1", "b", "cp2", "https://new:2379", false),
            ("new", "a", "cp2", "https://new:2379", false), ("cp1", "a", "cp2", "http://new:2379", false),
            ("cp1", "a", "cp2", "https://127.0.0.1:2379", false),
        ]
        for row in table {
            let answer = EndpointSurvey.Answer(
                url: "https://\(row.at):2379", clusterID: row.cluster, version: "",
                members: [EtcdMember(name: row.name, clientURLs: [row.listed])])
            let proven = NodeOffer(request, to: target).proven(by: EndpointSurvey(answers: [answer]))
            #expect(proven == (row.isProven ? ["https://new:2379"] : []), "\(row)")
        }
    }

    @Test("With a password, a node neither changes the authority nor has an unproven URL asked")
    mutating func password() {
        request.certificates = ["ca.crt": "own"]
        let open = NodeOffer(request, to: target)
        #expect(open.mayAskUnproven && open.target.tls?.certificateAuthority == "own")
        #expect(open.target.tls?.clientKey == nil)
        target.credentials = EtcdCredentials(user: "root", password: "example")
        let closed = NodeOffer(request, to: target)
        #expect(!closed.mayAskUnproven && closed.certificates.isEmpty)
        #expect(closed.target.tls?.certificateAuthority == "stored")
    }
}

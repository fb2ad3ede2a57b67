import Model
import Testing

@testable import API

/// The route for the traffic of a cluster.
struct TrafficRouteTests {
    @Test("Viewers see clients and prefixes; only those who may list keys see their names")
    func rights() async throws {
        let api = try await APIFixture {
            $0.traffic = TrafficSource { cluster, _ in
                var (traffic, report) = (ClusterTraffic(), TrafficReport())
                var (key, prefix, slow, client) = (KeyTraffic(), KeyTraffic(), NotableRequest(), ClientTraffic())
                (key.key, slow.key, client.name) = ("/a/b/private", "/a/b/private", "batch")
                prefix.key = cluster == "deep" ? "/a/b/private/" : "/a/b/"
                (client.prefix, client.heavyPrefix) = (prefix.key, prefix.key)
                report.prefixDepth = cluster == "deep" ? 3 : nil
                (report.readKeys, report.writtenKeys, report.resources) = ([key], [key], [prefix])
                (report.slowRequests, report.largeRequests, report.clients) = ([slow], [slow], [client])
                traffic.traffic = report
                return cluster == "missing" ? nil : traffic
            }
        }
        func get(_ cluster: String, _ token: String) async throws -> (status: Int, text: String) {
            let path = "\(Sample.group)/namespaces/default/etcdclusters/\(cluster)/traffic"
            let answer = try await api.call("GET", path, token: token)
            return (answer.status, answer.text)
        }
        let admin = try await api.makeToken("a", user: "anna", role: "admin", namespaces: ["default"])
        #expect(try await get("orders", admin).text.contains("private"))
        #expect(try await get("missing", admin).status == 404)
        for role in ["viewer", "operator"] {
            let token = try await api.makeToken(role, user: role, role: role, namespaces: ["default"])
            #expect(try await get("orders", token).text.contains("/a/b/"))
            for cluster in ["orders", "deep"] {
                let text = try await get(cluster, token).text
                #expect(text.contains("batch") && text.contains(#""hidesKeys":true"#) && !text.contains("private"))
            }
        }
        let other = try await api.makeToken("x", user: "xena", role: "admin", namespaces: ["elsewhere"])
        #expect(try await get("orders", other).status == 403)
    }
}

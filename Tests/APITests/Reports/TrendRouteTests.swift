import Model
import Testing

@testable import API

/// The routes for the trends of clusters.
struct TrendRouteTests {
    private func fixture() async throws -> APIFixture {
        let api = try await APIFixture {
            $0.trends = TrendSource { clusters, query, _ in
                clusters.map { cluster in
                    var trends = ClusterTrends(start: .now, step: query.step, [:])
                    (trends.namespace, trends.cluster) = (cluster.namespace, cluster.name)
                    for metric in query.metrics { trends[metric] = [nil, 0, 0.5] }
                    return trends
                }
            }
        }
        #expect(try await api.call("POST", "/api/v1/namespaces", ["metadata": ["name": "shop"]]).status == 201)
        #expect(try await api.call("POST", Sample.clusters, Sample.cluster("orders")).status == 201)
        let carts = Sample.cluster("carts", ["metadata": ["namespace": "shop"]])
        #expect(try await api.call("POST", "\(Sample.group)/namespaces/shop/etcdclusters", carts).status == 201)
        return api
    }

    @Test("A user gets the trends of the own namespace only, also in a request for several clusters")
    func rights() async throws {
        let api = try await fixture()
        let token = try await api.makeToken("v", user: "vera", role: "viewer", namespaces: ["shop"])
        #expect(try await api.call("GET", "\(Sample.clusters)/orders/trends", token: token).status == 403)
        let shop = "\(Sample.group)/namespaces/shop/etcdclusters"
        let own = try await api.call("GET", "\(shop)/carts/trends?range=48h&metrics=keys", token: token)
        #expect(own.text.contains(#""step":"1h","series":{"keys":[null,0,0.5]}"#), "\(own.text)")
        #expect(try await api.call("GET", "\(shop)/none/trends", token: token).status == 404)
        let question: Value = ["clusters": "default/orders,shop/carts,shop/none", "metrics": "used"]
        let some = try await api.call("POST", "/trends", question, token: token).text
        #expect(some.contains("carts") && !some.contains("orders") && !some.contains("none"))
        #expect(try await api.call("POST", "/trends", question).text.contains("orders"))
        #expect(try await api.call("POST", "/trends", question, token: nil).status == 401)
    }

    @Test("A wrong or too large question is refused with its parameter")
    func refusals() async throws {
        let api = try await fixture()
        let (one, many) = (
            "\(Sample.clusters)/orders/trends?", { Array(repeating: "a/b", count: $0).joined(separator: ",") }
        )
        for (target, words) in [
            (one + "range=721h", "between 1m and 720h"), (one + "range=week", "range"), (one + "step=0s", "step"),
            (one + "metrics=size,disk", "is not a metric"), ("/trends", "between 1 and 200"),
            ("/trends?clusters=orders", "NAMESPACE/NAME"), ("/trends?clusters=\(many(201))", "between 1 and 200"),
            ("/trends?clusters=\(many(4))", "longer step"),
        ] {
            let answer = try await api.call("GET", target)
            #expect(answer.status == 400 && answer.text.contains(words), "\(target): \(answer.text)")
        }
        #expect(try await api.call("DELETE", one).status == 405)
    }
}

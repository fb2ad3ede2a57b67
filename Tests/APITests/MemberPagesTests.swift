import Model
import Store
import Testing

@testable import API

/// The routes for the metrics and profiles of members.
struct MemberPagesTests {
    private static let orders: String = "\(Sample.group)/namespaces/default/etcdclusters/orders"

    @Test("Viewers read metrics, operators also profiles, each only in their namespaces")
    func routes() async throws {
        let api = try await APIFixture {
            $0.pages = MemberPages { query in
                query.page == .metrics(member: "down") ? .unavailable("it is down") : .page(Array("\(query.page)".utf8))
            }
        }
        let viewer = try await api.makeToken("v", user: "vera", role: "viewer", namespaces: ["default"])
        let local = try await api.makeToken("o", user: "otto", role: "operator", namespaces: ["default"])
        let other = try await api.makeToken("x", user: "xena", role: "admin", namespaces: ["elsewhere"])
        for (path, token, status) in [
            ("metrics?member=a", viewer, 200), ("metrics?member=down", viewer, 503), ("metrics", viewer, 400),
            ("profiles", viewer, 403), ("profiles", local, 200), ("profiles?kept=a", local, 200),
            ("profiles?member=a&profile=heap", local, 200), ("profiles?member=a&profile=cmdline", local, 400),
            ("profiles?member=a", local, 400), ("metrics?member=a", other, 403), ("profiles", other, 403),
        ] {
            let answer = try await api.call("GET", "\(Self.orders)/\(path)", token: token)
            #expect(answer.status == status, "\(path): \(answer.text)")
        }
    }

    @Test("Discovery lists the members themselves, or their paths at the controller")
    func discovery() async throws {
        let api = try await APIFixture()
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders")
        (cluster.spec.provider, cluster.spec.endpoints) = (.imported, ["https://10.0.0.1:2379"])
        cluster = try await api.store.create(cluster)
        var member = MemberStatus()
        (member.name, member.endpoint) = ("a", "https://10.0.0.1:2379")
        cluster.status.members = [member]
        try await api.store.updateStatus(cluster)
        let labels: Value = [
            "__scheme__": "https", "namespace": "default", "cluster": "orders", "member": "a", "provider": "Imported",
        ]
        let direct = try await api.call("GET", "/discovery/prometheus")
        #expect(direct.json == [["targets": ["10.0.0.1:2379"], "labels": labels]])
        let via = try await api.call("GET", "/discovery/prometheus?via=controller", headers: ["host": "lodestone:7420"])
        let own: Value = [
            "__scheme__": "http", "__metrics_path__": .string("\(Self.orders)/metrics"), "__param_member": "a",
            "instance": "10.0.0.1:2379",
        ]
        #expect(via.json == [["targets": ["lodestone:7420"], "labels": labels.merging(patch: own)]])
        #expect(try await api.call("GET", "/discovery/prometheus?via=proxy").status == 400)
    }
}

import Model
import Testing

@testable import Plans

/// The names of a pool's objects in Kubernetes.
struct PodNamesTests {
    private static let long = String(repeating: "a", count: 62)
    private static let records = [
        ("default", "orders"), ("a-b", "c"), ("a", "b-c"), ("a", "b.c"), ("a.b", "c"), ("1st", "orders"),
        ("etcd", "1st-orders"), ("default", "7"), ("default", long + "a"), ("default", long + "b"), (long, long),
        ("default", String(long.prefix(36))), ("default", String(long.prefix(37))),
        ("default", long.prefix(28) + "." + long.prefix(30)),
    ]

    private static func names(_ namespace: String, _ name: String, for purpose: HostPod.Purpose = .member) -> PodNames {
        PodNames(HostPod(in: "main", for: purpose, of: ObjectMeta(name: name, namespace: namespace)))
    }

    @Test("Each record has its own names, which are DNS labels as RFC 1035 defines them")
    func valid() {
        let all = HostPod.Purpose.allCases.flatMap { purpose in Self.records.map { Self.names($0, $1, for: purpose) } }
        for name in all.flatMap({ [$0.base, $0.host(0), $0.host(9999), $0.clientSecret] }) {
            #expect(name.wholeMatch(of: /[a-z]([-a-z0-9]{0,61}[a-z0-9])?/) != nil, "\(name)")
        }
        #expect(Set(all.map(\.base)).count == all.count)
    }

    @Test("Names do not change, because members advertise them")
    func stable() {
        #expect(Self.names("default", "orders").host(2) == "default-orders-2")
        #expect(Self.names("default", "orders", for: .gateway).base == "default-orders-gateway")
        // The published value of FNV-1a for "a" is af63dc4c8601ec8c.
        #expect(PodNames.digest("a") == "c8ce1068c4cd36fa")
        #expect(Self.names("1st", "a.b").base == "etcd-1st-a-b-\(PodNames.digest("1st/a.b").prefix(6))")
    }

    @Test("Only the name of a Pod gives those of a Service")
    func services() {
        #expect(
            PodNames.serviceHosts(ofPodAt: "default-orders-12.lodestone-main.etcd.svc.cluster.local") == [
                "default-orders", "default-orders.etcd", "default-orders.etcd.svc",
                "default-orders.etcd.svc.cluster.local",
            ])
        for other in ["", "10.0.0.1", "db-1.example.com", "etcd-0.etcd.ns.svc.cluster.local", "a.lodestone-b.c.svc.d"] {
            #expect(PodNames.serviceHosts(ofPodAt: other) == [], "\(other)")
        }
    }
}

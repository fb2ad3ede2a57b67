@testable import Client
import Model
import Testing

/// The URLs of a Service whose Pods are not known.
struct ServiceAddressesTests {
    private static let own = "db.shop.svc.cluster.local"
    private static let pods = "{hostname: db-0, targetRef: {}}, {hostname: db-1, targetRef: {}}"

    private func endpoints(_ spec: String, slice: String = "", port: String? = nil) throws -> String {
        let service = try KubernetesLayout.yaml("{metadata: {name: db, namespace: shop}, spec: {\(spec)}}")
        let slice = try KubernetesLayout.yaml("{ports: [{name: client, port: 12379}], endpoints: [\(slice)]}")
        do {
            return try ServiceAddresses(KubernetesService(service), pods: [], slices: [slice], port: port).endpoints
                .joined(separator: " ")
        } catch {
            return "\(error)"
        }
    }

    @Test(
        "Members are named one by one if their names or addresses last",
        arguments: [
            ("clusterIP: None", pods, "http://db-0.\(own):12379 http://db-1.\(own):12379"),
            ("clusterIP: None", "{hostname: db-x7k2p, targetRef: {}}", "http://\(own):12379"),
            ("clusterIP: 192.0.2.1", pods, "http://\(own):80"),
            (
                "", "{addresses: [192.0.2.7]}, {addresses: ['2001:db8::1']}",
                "http://192.0.2.7:12379 http://[2001:db8::1]:12379"
            ),
            ("externalName: etcd.example.org", "", "http://etcd.example.org:80"),
        ])
    func members(spec: String, slice: String, expected: String) throws {
        #expect(
            try endpoints("ports: [{name: client, port: 80, targetPort: 12379}], \(spec)", slice: slice) == expected)
    }

    @Test(
        "The port for clients is certain, or the user names it",
        arguments: [
            ("{port: 2379, name: a}, {port: 2381, name: b}", nil, "http://\(own):2379"),
            ("{port: 1, name: etcd-client-ssl}, {port: 2, name: b}", nil, "https://\(own):1"),
            ("{port: 1, appProtocol: https}", nil, "https://\(own):1"),
            (
                "{port: 1, name: a}, {port: 2, name: b}", nil,
                "several ports that may serve clients of etcd: 1 (a), 2 (b)"
            ),
            ("{port: 1, name: a}, {port: 2, name: b}", "b", "http://\(own):2"),
            ("{port: 1, name: a}, {port: 2, name: b}", "1", "http://\(own):1"),
            ("{port: 1, name: a}", "c", "has no port c; it has 1 (a)"),
            ("{port: 2380}", nil, "has no port that may serve clients"),
        ] as [(String, String?, String)])
    func ports(ports: String, named: String?, expected: String) throws {
        #expect(try endpoints("ports: [\(ports)]", port: named).contains(expected))
    }

    @Test(
        "Only a running container of etcd is a member",
        arguments: [
            ("spec: {containers: [{name: a, image: 'registry.example/etcd@sha256:1'}]}", true),
            ("spec: {containers: [{name: a, image: 'registry.example/etcd-operator:1'}]}", false),
            ("spec: {containers: [{name: etcd}]}, status: {phase: Failed}", false),
            ("spec: {containers: [{name: etcd}]}, metadata: {ownerReferences: [{kind: Job}]}", false),
        ])
    func recognition(pod: String, isMember: Bool) throws {
        #expect((EtcdPod(try KubernetesLayout.yaml("{\(pod)}"), sources: PodSources()) != nil) == isMember)
    }
}

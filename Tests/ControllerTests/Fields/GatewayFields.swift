import Members
import Model
import Store

@testable import Controller
@testable import Plans

/// The cases of gateways and of their policies.
enum GatewayFields {
    private static let now = GatewayRecords.now
    private static let gateway = FieldScene<EtcdGateway>(["clusterRef": ["name": "orders"], "replicas": 2]) {
        let serving = GatewayRecords.gateway()
        ($0.metadata, $0.status) = (serving.metadata, serving.status)
    }

    static let cases: [FieldCase] = (instances + policies).flatMap(\.self)

    /// The configuration of an instance, with the certificates that its Secret keeps from pass to pass.
    @Sendable private static func order(_ gateway: EtcdGateway, _ parts: ControllerParts) async throws -> [String] {
        var cluster = GatewayRecords.cluster("orders")
        (cluster.spec.provider, cluster.spec.endpoints, cluster.spec.tls) = (
            .imported, ["https://10.0.0.1:2379"], ClusterTLS()
        )
        cluster.spec.tls?.secretRef = LocalReference(name: "user")
        var gateway = gateway
        if try await parts.store.find(EtcdGateway.self, named: "orders", in: "default") == nil {
            try await parts.store.create(gateway)
        }
        gateway.metadata = try await parts.store.get(EtcdGateway.self, named: "orders", in: "default").metadata
        let material = try await parts.services.gatewayConfigurator.material(of: gateway, for: cluster, at: .now)
        var order = parts.services.gatewayReconciler.configuration(
            of: gateway.status.instances[0], of: gateway, material.configuration, [:])
        // Each new certificate has other bytes.
        let names =
            order.tls.map {
                [
                    $0.authorities, "\(KnownCertificates.covers($0.certificate, ["named.example"]))",
                    KnownCertificates.commonName(of: $0.certificate),
                ]
            } ?? []
        let users = order.cluster.users.keys.sorted()
        (order.tls, order.cluster) = (nil, GatewayCluster())
        return [order.encoded.json] + names + users
    }

    /// Why the instances leave their machines, of which one is silent, and whether a further one is needed.
    @Sendable private static func placement(_ gateway: EtcdGateway, _: ControllerParts) -> [String?] {
        var facts = GatewayFacts()
        (facts.clusters, facts.front) = (
            ["orders": GatewayRecords.cluster("orders")], GatewayFront(hasTLS: true, verifiesClients: true)
        )
        facts.hosts = [HostView(name: "a", address: "10.0.0.1"), HostView(name: "b", address: "10.0.0.2")]
        facts.hosts[1].silentSince = now - .seconds(600)
        let placer = GatewayPlacer(gateway, facts, now: now)
        return gateway.status.instances.map { placer?.reasonToLeave($0) } + [placer?.needsInstance.description]
    }

    private static var instances: [[FieldCase]] {
        [
            gateway.decided(
                ["routing": nil, "hold": nil, "analysis": nil, "advertisedURLs": ["https://front.example:2379"]],
                by: order),
            gateway.decided(["tls.hosts": ["named.example"], "tls.users": ["shop"]], by: order),
            gateway.with(["tls": ["secretRef": ["name": "missing"]]]).decided(["tls.secretRef": "other"], by: order),
            gateway.with(["tls": ["clientCASecretRef": ["name": "user"], "clientSecretRefs": [["name": "user"]]]])
                .decided(["tls.clientCASecretRef": "other", "tls.clientSecretRefs": "other"], by: order),
            gateway.with(["placement": ["replaceAfter": "1h"]])
                .decided(["port": 2379, "replicas": 3, "placement": nil], by: placement),
            gateway.with(["placement": ["pool": "pods"], "resources": ["cpu": 1, "memory": "1Gi"]])
                .decided(["resources": nil]) { record, _ in PoolUser(record, of: "pods").limits },
            gateway.decided(["deletionProtection": true]) { record, _ in record.protectionFromDeletion },
            gateway.decided(["clusterRef": nil]) { record, _ in
                var facts = GatewayFacts()
                for name in ["orders", "other"] { facts.clusters[name] = GatewayRecords.cluster(name) }
                return GatewayStep.step(record, facts, now: now).record.status.route
            },
        ]
    }

    private static var policies: [[FieldCase]] {
        let policy = FieldScene<EtcdTrafficPolicy>([
            "gatewayRef": ["name": "orders"],
            "classes": [["name": "slow", "rate": 10], ["name": "other", "rate": 20]],
            "rules": [["name": "first", "class": "slow"]],
        ])
        @Sendable func limits(_ policy: EtcdTrafficPolicy, _: ControllerParts) -> [Int: GatewayLimits] {
            TrafficPolicyRound(GatewayRecords.gateway(on: ["a"]), policies: [policy], after: nil, now: now).limits
        }
        return [
            policy.decided(["": nil], except: ["classes.name"], by: limits),
            policy.refused(["classes.name": "another"]) { new, _ in new.validate() },
        ]
    }
}

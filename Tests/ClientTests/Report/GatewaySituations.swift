import Inspectors
import Model
import Plans
import Report

/// Troubles of a gateway that give every finding about gateways and their clients.
struct GatewaySituations {
    /// All findings about a gateway of a cluster.
    static func findings(about cluster: EtcdCluster) -> [Finding] {
        var (cluster, gateway, instance) = (cluster, EtcdGateway(), GatewayInstanceStatus())
        let (name, now) = (cluster.metadata.name, ReportFixtures.now)
        cluster.status.clusterID = "7"
        for index in cluster.status.members.indices {
            cluster.status.members[index].endpoint = "https://10.0.0.1:1\(index)"
            cluster.status.members[index].peerURL = "https://10.0.0.1:2\(index)"
        }
        gateway.metadata = ObjectMeta(name: "front", namespace: cluster.metadata.namespace)
        (instance.name, instance.host, instance.address, instance.startTime) = ("front-0", "rack", "10.0.0.2", now)
        (gateway.spec.clusterRef.name, gateway.status.instances) = (name, [instance])
        var facts = GatewayFacts()
        (facts.clusters[name], facts.certificateExpires) = (cluster, now)
        facts.front = GatewayFront(hasTLS: false, verifiesClients: false)
        facts.front?.trustsFormerCluster = true
        var findings = [GatewayResult.failed("no space"), .silent("no route")].flatMap {
            GatewayStatusStep.step(gateway, facts, results: [0: $0], now: now).record.status.findings
        }
        for verb in [TrafficVerb.range, .watch] { findings += GrowthJudge(gateway).findings([flood(of: verb)]) }
        gateway.status.observedTime = ReportFixtures.ago(900)
        let report = FleetRecords(clusters: [cluster], gateways: [gateway]).report(at: now)
        return findings + report.clusters.flatMap { $0.findings.map(\.finding) }
            + [Finding(orphanGateways: ["uid-0"], on: "rack")]
    }

    private static func flood(of verb: TrafficVerb) -> TrafficReport {
        var (report, client, resource) = (TrafficReport(), ClientTraffic(), KeyTraffic())
        (client.name, client.user, client.address) = ("-batch job", "-batch job", "10.0.0.7")
        (client.recent.requests, client.recent.bytes) = (1e6, 1e9)
        (client.perSecond.requests, client.perSecond.responseBytes) = (1e6, 1e9)
        (client.verb, client.prefix, client.heavyVerb, client.heavyPrefix) = (verb, "/jobs/", verb, "/jobs/")
        (resource.verb, resource.key, resource.perSecond) = (verb, "/jobs/", client.perSecond)
        (report.clients, report.resources, report.knowsUsual) = ([client], [resource], true)
        return report
    }
}

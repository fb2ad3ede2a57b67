import Inspectors
import Members
import Model
import Plans
import Synchronization
import Telemetry
import Traffic

/// Asks the instances of gateways for their traffic, judges it, and keeps the last reports for metrics.
final class TrafficBoard: Sendable {
    private struct Entry {
        var sources: [GatewayMetrics.Source]
        var time: ContinuousClock.Instant
    }

    /// Older reports belong to a deleted gateway, or to a controller that no longer leads.
    private static let lifetime: Duration = .seconds(60)

    private let instances: GatewayInstances
    private let entries: Mutex<[String: Entry]> = Mutex([:])

    init(instances: GatewayInstances) { self.instances = instances }

    /// The findings about clients; only instances with a report among the `results` of this pass are asked.
    func findings(of gateway: EtcdGateway, after results: [Int: GatewayResult]) async -> [Finding] {
        var asked = gateway
        asked.status.instances.removeAll { if case .report? = results[$0.number] { false } else { true } }
        var order = GatewayOrder(.traffic)
        order.patience = .zero
        let answers = await instances.send(order, to: [asked])
        let metadata = gateway.metadata
        let sources = answers.compactMap { answer in
            answer.report.map {
                GatewayMetrics.Source(
                    namespace: metadata.namespace, gateway: metadata.name, replica: "\(answer.instance.number)",
                    report: $0)
            }
        }
        entries.withLock { entries in
            entries = entries.filter { .now - $0.value.time < Self.lifetime }
            entries["\(metadata.namespace)/\(metadata.name)"] = Entry(sources: sources, time: .now)
        }
        let reports = gateway.status.instances.map { instance in
            answers.first { $0.instance.number == instance.number }?.report?.traffic
        }
        return GrowthJudge(gateway).findings(reports)
    }

    /// The metrics of the instances that have answered recently.
    var metrics: [MetricFamily] {
        let fresh = entries.withLock { $0.filter { .now - $0.value.time < Self.lifetime } }
        return GatewayMetrics(fresh.sorted { $0.key < $1.key }.flatMap(\.value.sources)).families
    }

    /// The metrics that come from the records of gateways.
    static func families(_ gateways: [EtcdGateway], at now: Timestamp) -> [MetricFamily] {
        func family(_ name: String, _ help: String, _ figure: (EtcdGateway) -> Int?) -> MetricFamily {
            let samples = gateways.filter { $0.metadata.deletionTimestamp == nil }.compactMap { gateway in
                let (metadata, cluster) = (gateway.metadata, gateway.clusterName)
                return figure(gateway).map {
                    MetricSample(
                        Double($0), ["namespace": metadata.namespace, "cluster": cluster, "gateway": metadata.name])
                }
            }
            return MetricFamily(name, help, samples: samples)
        }
        return [
            family("lodestone_gateway_instances", "The instances that a gateway should have.") { $0.spec.replicas },
            family("lodestone_gateway_instances_ready", "The instances that serve; missing if the status is old.") {
                $0.isStale(at: now) ? nil : $0.status.readyInstances
            },
        ]
    }
}

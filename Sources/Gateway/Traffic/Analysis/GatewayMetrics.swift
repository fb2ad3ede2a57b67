public import Model
public import Telemetry

/// The metrics of the instances of gateways, the same at an instance and at the controller.
///
/// Labels name gateways, verbs, members and rules, but never a key or a client: clients choose those.
public struct GatewayMetrics: Sendable {
    /// The report of one instance, with its labels.
    public struct Source: Sendable {
        let namespace: String
        let gateway: String
        let replica: String
        let report: GatewayReport

        /// Creates a source; `replica` is the number of the instance.
        public init(namespace: String, gateway: String, replica: String, report: GatewayReport) {
            (self.namespace, self.gateway, self.replica, self.report) = (namespace, gateway, replica, report)
        }
    }

    private let sources: [Source]

    public init(_ sources: [Source]) { self.sources = sources }

    /// The page `/metrics` of an instance.
    public static func text(of report: GatewayReport, _ configuration: GatewayConfiguration) -> [UInt8] {
        let names = configuration.gateway.split(separator: "/").map(String.init)
        let source = Source(
            namespace: names.dropLast().last ?? "", gateway: names.last ?? "",
            replica: String(configuration.instance.split(separator: "-").last ?? ""), report: report)
        return PrometheusText.bytes(of: GatewayMetrics([source]).families)
    }

    public var families: [MetricFamily] { instances + verbs + members + rules }

    private var instances: [MetricFamily] {
        func gauge(_ name: String, _ help: String, _ value: (GatewayReport) -> Int) -> MetricFamily {
            let samples = sources.map { source in
                MetricSample(
                    Double(value(source.report)),
                    ["namespace": source.namespace, "gateway": source.gateway, "replica": source.replica])
            }
            return MetricFamily(name, help, samples: samples)
        }
        return [
            gauge("lodestone_gateway_has_leader", "Whether an instance of a gateway reaches the leader.") {
                $0.reachesLeader ? 1 : 0
            },
            gauge("lodestone_gateway_connections", "Open connections of clients to an instance.") { $0.connections },
            gauge("lodestone_gateway_watches", "Open watches at an instance.") { $0.watches },
        ]
    }

    private var verbs: [MetricFamily] {
        func family(
            _ name: String, _ help: String, kind: MetricFamily.Kind,
            _ samples: (VerbTotals, KeyValuePairs<String, String>) -> [MetricSample]
        ) -> MetricFamily {
            let all = sources.flatMap { source in
                (source.report.traffic?.totals ?? []).flatMap { totals in
                    samples(
                        totals,
                        [
                            "namespace": source.namespace, "gateway": source.gateway, "replica": source.replica,
                            "verb": totals.verb.rawValue,
                        ])
                }
            }
            return MetricFamily(name, help, kind: kind, samples: all)
        }
        func counter(_ name: String, _ help: String, _ value: (VerbTotals) -> Int64) -> MetricFamily {
            family(name, help, kind: .counter) { [MetricSample(Double(value($0)), $1)] }
        }
        return [
            counter("lodestone_gateway_requests_total", "Requests and messages of clients, by verb.") { $0.requests },
            counter("lodestone_gateway_errors_total", "Calls that ended with an error, by verb.") { $0.errors },
            counter("lodestone_gateway_unavailable_total", "Calls that ended as Unavailable, by verb.") {
                $0.unavailable
            },
            counter("lodestone_gateway_request_bytes_total", "The size of requests, by verb.") { $0.requestBytes },
            counter("lodestone_gateway_response_bytes_total", "The size of answers and watch events, by verb.") {
                $0.responseBytes
            },
            counter("lodestone_gateway_scanned_keys_total", "Keys in the ranges that were read or deleted, by verb.") {
                $0.scannedKeys
            },
            family(
                "lodestone_gateway_request_duration_seconds",
                "The time of calls with any wait in the gateway, by verb.",
                kind: .histogram
            ) { totals, labels in
                guard totals.latencies.count == VerbTotals.latencyBounds.count + 1,
                    totals.verb != .watch, totals.verb != .leaseKeepAlive
                else { return [] }
                return MetricSample.histogram(
                    totals.latencies.map { UInt64(clamping: $0) }, bounds: VerbTotals.latencyBounds,
                    sum: totals.waitSeconds, labels)
            },
        ]
    }

    private var members: [MetricFamily] {
        func gauge(_ name: String, _ help: String, _ value: (MemberTraffic) -> Int) -> MetricFamily {
            let samples = sources.flatMap { source in
                (source.report.traffic?.members ?? []).map { member in
                    MetricSample(
                        Double(value(member)),
                        [
                            "namespace": source.namespace, "gateway": source.gateway, "replica": source.replica,
                            "member": member.member,
                        ])
                }
            }
            return MetricFamily(name, help, samples: samples)
        }
        return [
            gauge("lodestone_gateway_member_calls", "Open calls and streams of an instance at a member.") { $0.calls },
            gauge("lodestone_gateway_member_watches", "Open watches of an instance at a member.") { $0.watches },
        ]
    }

    private var rules: [MetricFamily] {
        func family(
            _ name: String, _ help: String, kind: MetricFamily.Kind = .counter, _ value: (TrafficRuleCount) -> Int64
        ) -> MetricFamily {
            let samples = sources.flatMap { source in
                source.report.limits.map { count in
                    MetricSample(
                        Double(value(count)),
                        [
                            "namespace": source.namespace, "gateway": source.gateway, "replica": source.replica,
                            "policy": count.policy, "rule": count.rule, "mode": count.mode.rawValue,
                        ])
                }
            }
            return MetricFamily(name, help, kind: kind, samples: samples)
        }
        return [
            family("lodestone_gateway_rule_matched_total", "Requests that a rule of a policy applied to.") {
                $0.matched
            },
            family(
                "lodestone_gateway_rule_delayed_total", "Requests that a rule delayed, or in the mode Observe would."
            ) {
                $0.delayed
            },
            family(
                "lodestone_gateway_rule_rejected_total", "Requests that a rule rejected, or in the mode Observe would."
            ) { $0.rejected },
            family("lodestone_gateway_rule_waiting", "Requests that wait because of a rule.", kind: .gauge) {
                $0.waiting
            },
        ]
    }
}

package import Inspectors
package import Members
package import Model
package import Store

/// Asks the instances of a cluster's gateways who does what.
package struct TrafficReader: Sendable {
    private let store: RecordStore
    private let instances: GatewayInstances

    package init(store: RecordStore, instances: GatewayInstances) { (self.store, self.instances) = (store, instances) }

    /// The present traffic; nil if the cluster does not exist.
    package func traffic(of cluster: String, in namespace: String) async throws -> ClusterTraffic? {
        guard try await store.find(EtcdCluster.self, named: cluster, in: namespace) != nil else { return nil }
        let gateways = try await gateways(of: cluster, in: namespace)
        let answers = await instances.send(Self.order(.traffic), to: gateways)
        var traffic = ClusterTraffic()
        (traffic.cluster, traffic.gateways) = (cluster, gateways.map(\.metadata.name).sorted())
        (traffic.instances, traffic.findings) = (answers.count, gateways.flatMap(\.status.findings))
        for answer in answers {
            guard let report = answer.report, report.traffic != nil else {
                traffic.silent[answer.instance.name] = answer.report?.refusal ?? answer.silence
                continue
            }
            traffic.connections &+= report.connections
            traffic.watches &+= report.watches
            for count in report.limits { Self.add(count, to: &traffic.limits) }
        }
        traffic.traffic = TrafficReport(merging: answers.compactMap { $0.report?.traffic })
        return traffic
    }

    /// The last reads of all prefixes; nil if the cluster has no gateway.
    ///
    /// Each instance then gets the reads of the others, so that none are lost when one is removed.
    package func reads(of cluster: String, in namespace: String) async -> ReadJudge.Gateways? {
        let usual = TrafficAnalysis().coldAfter
        guard let gateways = try? await gateways(of: cluster, in: namespace) else {
            return ReadJudge.Gateways(reports: [], problem: "the records of gateways cannot be read", coldAfter: usual)
        }
        guard !gateways.isEmpty else { return nil }
        let answers = await instances.send(Self.order(.reads), to: gateways)
        let (reports, silent) = (answers.compactMap(\.report), answers.first { $0.report == nil })
        if reports.count > 1 {
            var order = Self.order(.reads)
            order.reads = Self.union(reports.compactMap(\.reads))
            _ = await instances.send(order, to: gateways)
        }
        return ReadJudge.Gateways(
            reports: reports, problem: silent.map { "the instance \($0.instance.name) gave no report: \($0.silence)" },
            coldAfter: gateways.map(\.spec.analysis.coldAfter).max() ?? usual)
    }

    private func gateways(of cluster: String, in namespace: String) async throws -> [EtcdGateway] {
        try await store.list(EtcdGateway.self, in: namespace).filter { $0.clusterName == cluster }
    }

    private static func order(_ action: GatewayOrder.Action) -> GatewayOrder {
        var order = GatewayOrder(action)
        order.patience = .zero
        return order
    }

    private static func union(_ records: [TrafficReads]) -> TrafficReads {
        var union = TrafficReads()
        let groups = Dictionary(grouping: records.flatMap(\.prefixes)) { $0.prefix.bytes + [$0.isWide ? 1 : 0] }
        union.prefixes = groups.values.map { entries in
            var entry = entries[0]
            (entry.read, entry.watched) = (entries.compactMap(\.read).max(), entries.compactMap(\.watched).max())
            return entry
        }
        return union
    }

    private static func add(_ count: TrafficRuleCount, to sums: inout [TrafficRuleCount]) {
        let place = sums.firstIndex { ($0.policy, $0.rule, $0.mode) == (count.policy, count.rule, count.mode) }
        guard let place else { return sums.append(count) }
        sums[place].matched &+= count.matched
        sums[place].delayed &+= count.delayed
        sums[place].rejected &+= count.rejected
        sums[place].waiting &+= count.waiting
        sums[place].demand += count.demand
        sums[place].share = min(1, sums[place].share + count.share)
        if sums[place].lastClient.isEmpty { sums[place].lastClient = count.lastClient }
    }
}

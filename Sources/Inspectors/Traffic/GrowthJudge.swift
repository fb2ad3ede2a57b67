public import Model

/// Finds the clients of a gateway whose requests or bytes have grown abnormally.
public struct GrowthJudge: Sendable {
    public static let codes: [FindingCode] = [.clientRequestsGrew, .clientBytesGrew]

    private let gateway: EtcdGateway
    private let limits: TrafficGrowthLimits

    /// Creates a judge; the status of the gateway has the earlier findings.
    public init(_ gateway: EtcdGateway) { (self.gateway, limits) = (gateway, gateway.spec.analysis.growth) }

    /// Judges the reports of all instances; nil stands for an instance that gave none.
    ///
    /// Without all reports, or while an instance learns, nothing is found and nothing is cleared.
    public func findings(_ reports: [TrafficReport?]) -> [Finding] {
        let earlier = gateway.status.findings.filter { Self.codes.contains($0.code) }
        let known = reports.compactMap(\.self)
        guard known.count == reports.count, let report = TrafficReport(merging: known), report.knowsUsual else {
            return earlier.map { finding in
                var finding = finding
                finding.isUnconfirmed = true
                return finding
            }
        }
        return zip(Self.codes, [SuggestedLimit.Measure.requests, .bytes]).compactMap { code, measure in
            let clients = abnormal(report.clients, measure, isOpen: earlier.contains { $0.code == code })
            guard let worst = clients.first else { return nil }
            return Finding(
                code, .warning, message(worst, others: clients.count - 1, measure, report),
                remedy: remedy(worst, measure, report))
        }
    }

    /// The limit for any client; for one that a finding names, it is the limit in the remedy.
    public func limit(for client: ClientTraffic, in report: TrafficReport) -> SuggestedLimit? {
        let grown = zip(Self.codes, [SuggestedLimit.Measure.requests, .bytes]).filter { code, measure in
            gateway.status.findings.contains { $0.code == code } && !abnormal([client], measure, isOpen: true).isEmpty
        }
        return SuggestedLimit(for: client, in: report, grown.count == 1 ? grown[0].1 : nil, limits)
    }

    /// The clients above both limits, the highest first; an open finding ends only a fifth below them.
    private func abnormal(_ clients: [ClientTraffic], _ measure: SuggestedLimit.Measure, isOpen: Bool)
        -> [ClientTraffic]
    {
        let amount: (ClientLevel) -> Double = measure == .bytes ? \.bytes : \.requests
        let floor = measure == .bytes ? Double(limits.bytesPerSecond.bytes) : Double(limits.requestsPerSecond)
        return clients.filter { client in
            let limit = max(floor, amount(client.usual) * Double(limits.factor)) * (isOpen ? 0.8 : 1)
            return amount(client.recent) > limit
        }.sorted { amount($0.recent) > amount($1.recent) }
    }

    private static func label(_ client: ClientTraffic) -> String {
        client.name == client.address
            ? "the client at \(client.address) " : "the client \"\(client.name.inert)\" at \(client.address) "
    }

    private func message(
        _ client: ClientTraffic, others: Int, _ measure: SuggestedLimit.Measure, _ report: TrafficReport
    ) -> String {
        func whole(_ number: Double) -> Int64 { Int64(min(max(0, number), 1e15).rounded()) }
        let figures =
            switch measure {
            case .requests:
                "sends \(whole(max(client.recent.requests, client.perSecond.requests))) requests a second, usually "
                    + "\(whole(client.usual.requests))"
            case .bytes:
                "transfers \(ByteCount(whole(max(client.recent.bytes, client.perSecond.bytes))).rounded) a second, "
                    + "usually \(ByteCount(whole(client.usual.bytes)).rounded)"
            }
        let activity = client.activity(measure, in: report).map { verb, prefix in
            "; most of it is \(verb.rawValue)" + (prefix.isEmpty ? "" : " of \"\(prefix.inert)\"")
        }
        let more =
            others == 0 ? "" : "; the traffic of \(others) more \(others == 1 ? "client" : "clients") has grown too"
        return Self.label(client) + figures + (activity ?? "") + more + "; other clients may have to wait longer"
    }

    private func remedy(_ client: ClientTraffic, _ measure: SuggestedLimit.Measure, _ report: TrafficReport) -> Remedy {
        let top = gateway.metadata.command("top \(gateway.clusterName)")
        guard let limit = SuggestedLimit(for: client, in: report, measure, limits) else {
            return
                "Run \(top) to see the requests, and correct the client; a gateway never limits requests of this kind."
        }
        let name = limit.rule.clients.networks.isEmpty ? client.name : client.address
        let policy = gateway.metadata.command("top \(gateway.clusterName) --policy-for=\(name)")
        return """
            Run \(top) to see the requests. To limit them, add the class \(Self.text(limit.limits.encoded)) and the \
            rule \(Self.text(limit.rule.encoded)) to an EtcdTrafficPolicy; \(policy) prints such a policy.
            """
    }

    /// The value as JSON, which is also YAML.
    private static func text(_ value: Value) -> String { String(decoding: value.jsonBytes, as: UTF8.self) }
}

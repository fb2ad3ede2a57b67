public import Model

/// The class and the rule of an `EtcdTrafficPolicy` that would limit one client.
public struct SuggestedLimit: Sendable {
    public enum Measure: Sendable {
        /// The number of requests.
        case requests
        /// The size of requests and answers.
        case bytes
    }

    public private(set) var limits: TrafficClass = TrafficClass()
    public private(set) var rule: TrafficRule = TrafficRule()

    /// Suggests twice the usual traffic of a client; nil if the client mostly does what no rule limits.
    ///
    /// Without a `measure`, the one that costs etcd more is limited.
    public init?(
        for client: ClientTraffic, in report: TrafficReport, _ measure: Measure? = nil,
        _ growth: TrafficGrowthLimits = TrafficGrowthLimits()
    ) {
        let measure = measure ?? client.mainMeasure
        if let (verb, prefix) = client.activity(measure, in: report) {
            guard TrafficRule.limitedVerbs.contains(verb) else { return nil }
            rule.verbs = [verb]
            if Self.isExact(prefix) { rule.prefix = prefix }
        }
        if !client.user.isEmpty, Self.isExact(client.user) {
            rule.clients.users = [client.user]
        } else if !client.certificateName.isEmpty, Self.isExact(client.certificateName) {
            rule.clients.certificateNames = [client.certificateName]
        } else if let network = TrafficNetwork(client.address) {
            rule.clients.networks = [network]
        } else {
            return nil
        }
        // Others with the same name, such as the other API servers, keep their own share.
        rule.bucketPer.client = rule.clients.networks.isEmpty
        let plain = client.name.lowercased().utf8.split { !(0x61...0x7A).contains($0) && !(0x30...0x39).contains($0) }
        let words = Array(plain.joined(separator: [0x2D]).prefix(40)).split(separator: 0x2D)
        limits.name = (["limit"] + words.map { String(decoding: $0, as: UTF8.self) }).joined(separator: "-")
        (rule.name, rule.className, rule.priority) = (limits.name, limits.name, 100)
        func level(usual: Double, present: Double, floor: Double) -> Double {
            min(max(usual * 2, floor / 4), present / 2, 1e12)
        }
        switch measure {
        case .requests:
            let present = max(client.recent.requests, client.perSecond.requests)
            let rate = level(usual: client.usual.requests, present: present, floor: Double(growth.requestsPerSecond))
            limits.rate = min(1_000_000, max(1, rate.rounded(.up)))
        case .bytes:
            let present = max(client.recent.bytes, client.perSecond.bytes)
            let rate = level(usual: client.usual.bytes, present: present, floor: Double(growth.bytesPerSecond.bytes))
            let unit: Int64 = rate >= Double(1 << 20) ? 1 << 20 : 1 << 10
            limits.bytesPerSecond = ByteCount(max(1, Int64((max(0, rate) / Double(unit)).rounded(.up))) * unit)
            if rule.verbs == [.range] { limits.maxInFlight = 1 }
        }
    }

    /// A policy of its own for the limit, in the mode Observe.
    public func policy(for gateway: String, in namespace: String) -> EtcdTrafficPolicy {
        var policy = EtcdTrafficPolicy()
        policy.metadata = ObjectMeta(name: "\(gateway.prefix(16))-\(rule.name)", namespace: namespace)
        policy.spec.gatewayRef.name = gateway
        (policy.spec.classes, policy.spec.rules) = ([limits], [rule])
        return policy
    }

    /// Whether a name of a report has neither escapes nor a missing end, so that a rule can match it.
    private static func isExact(_ name: String) -> Bool {
        !name.hasSuffix("…") && !zip(name.utf8, name.utf8.dropFirst()).contains { $0 == 0x5C && $1 == 0x78 }
    }
}

extension ClientTraffic {
    /// What costs etcd more: the number of the requests, or their size.
    fileprivate var mainMeasure: SuggestedLimit.Measure {
        var (bytes, requests) = (TrafficRates(), TrafficRates())
        (bytes.responseBytes, requests.requests) = (perSecond.bytes, perSecond.requests)
        return bytes.load > requests.load ? .bytes : .requests
    }

    /// The verb and the prefix with which the client causes most of its work; nil if it is spread.
    public func mainActivity(in report: TrafficReport) -> (verb: TrafficVerb, prefix: String)? {
        activity(mainMeasure, in: report)
    }

    /// The verb and the prefix that have at least half of the client's traffic; nil if it is spread.
    func activity(
        _ measure: SuggestedLimit.Measure, in report: TrafficReport
    ) -> (verb: TrafficVerb, prefix: String)? {
        let (verb, prefix) = measure == .bytes ? (heavyVerb, heavyPrefix) : (verb, prefix)
        guard let verb else { return nil }
        let amount: (TrafficRates) -> Double = measure == .bytes ? \.bytes : \.requests
        // A majority vote has a winner also if no prefix has the majority.
        let all = report.resources.first { $0.verb == verb && $0.key == prefix }.map { amount($0.perSecond) } ?? 0
        return all * 2 >= amount(perSecond) ? (verb, prefix) : nil
    }
}

import Model
import Testing

@testable import Inspectors

/// When the traffic of a client is a finding, and which rule would limit it.
struct GrowthJudgeTests {
    private static func report(
        _ name: String = "batch", requests: (recent: Double, usual: Double) = (0, 0),
        mebibytes: (recent: Double, usual: Double) = (0, 0), verb: TrafficVerb = .range, prefix: String = "/jobs/"
    ) -> TrafficReport {
        var (report, client, resource) = (TrafficReport(), ClientTraffic(), KeyTraffic())
        (client.name, client.user, client.address) = (name, name, "10.0.0.7")
        (client.recent.requests, client.usual.requests) = requests
        (client.recent.bytes, client.usual.bytes) = (mebibytes.recent * 1_048_576, mebibytes.usual * 1_048_576)
        (client.perSecond.requests, client.perSecond.responseBytes) = (client.recent.requests, client.recent.bytes)
        (client.verb, client.prefix, client.heavyVerb, client.heavyPrefix) = (verb, prefix, verb, prefix)
        (resource.verb, resource.key, resource.perSecond) = (verb, prefix, client.perSecond)
        (report.clients, report.resources, report.knowsUsual) = ([client], [resource], true)
        return report
    }

    private static func findings(_ reports: [TrafficReport?], after earlier: [Finding] = []) -> [Finding] {
        var gateway = EtcdGateway()
        gateway.metadata = ObjectMeta(name: "front", namespace: "team")
        (gateway.spec.clusterRef.name, gateway.status.findings) = ("orders", earlier)
        return GrowthJudge(gateway).findings(reports)
    }

    @Test(
        "Traffic is abnormal if it is both large and several times the usual one, summed over the instances",
        arguments: [
            ([report(requests: (900, 100))], ["ClientRequestsGrew"]), ([report(requests: (900, 300))], []),
            ([report(requests: (150, 0))], []), ([report(mebibytes: (50, 1))], ["ClientBytesGrew"]),
            ([report(requests: (150, 1)), report(requests: (150, 1))], ["ClientRequestsGrew"]),
            // The client has moved to the other instance.
            ([report(requests: (900, 0)), report(requests: (0, 900))], []), ([report(requests: (900, 0)), nil], []),
        ] as [([TrafficReport?], [String])])
    func verdicts(reports: [TrafficReport?], expected: [String]) {
        #expect(Self.findings(reports).map(\.code.rawValue) == expected)
    }

    @Test("A finding stays near the limit, and while an instance is silent or learns")
    func endurance() {
        let open = Self.findings([Self.report(requests: (900, 0))])
        #expect(Self.findings([Self.report(requests: (180, 0))], after: open).map(\.isUnconfirmed) == [false])
        #expect(Self.findings([Self.report(requests: (150, 0))], after: open).isEmpty)
        for report in [nil, TrafficReport()] {
            #expect(Self.findings([report], after: open).map(\.isUnconfirmed) == [true])
        }
    }

    @Test("The remedy has a valid rule, and names stay text")
    func remedy() throws {
        let name = "x`reboot`\" $(id)"
        let report = Self.report(name, mebibytes: (50, 4))
        let finding = try #require(Self.findings([report]).first)
        #expect(finding.message.contains("50 MiB") || finding.message.contains("50.0 MiB"), "\(finding.message)")
        #expect(
            Remedy(stored: finding.remedy).commands.map(\.arguments) == [
                ["lodestone", "top", "orders", "-n", "team"],
                ["lodestone", "top", "orders", "--policy-for=\(name)", "-n", "team"],
            ])
        #expect(finding.remedy.contains(#""prefix":"/jobs/""#) && finding.remedy.contains(#""bytesPerSecond":"8Mi""#))
        let limit = try #require(SuggestedLimit(for: report.clients[0], in: report))
        #expect(limit.rule.clients.users == [name] && limit.rule.name == "limit-x-reboot-id")
        #expect(limit.limits.maxInFlight == 1 && limit.policy(for: "front", in: "team").validate().isEmpty)
    }

    @Test("The command of a remedy prints the limit of that remedy, with the settings of the gateway")
    func sameLimit() throws {
        // The bytes cost more, but only the requests have grown.
        let report = Self.report(requests: (100, 0), mebibytes: (50, 50))
        var gateway = EtcdGateway()
        gateway.spec.analysis.growth.requestsPerSecond = 20
        gateway.status.findings = GrowthJudge(gateway).findings([report])
        let limits = try #require(GrowthJudge(gateway).limit(for: report.clients[0], in: report)).limits
        #expect(limits.rate == 5 && limits.bytesPerSecond == nil)
        #expect(gateway.status.findings.map { $0.remedy.contains(limits.encoded.json) } == [true])
    }

    @Test("A rule names only what it can match exactly, and only what has most of the traffic")
    func rules() throws {
        func rule(_ report: TrafficReport) -> TrafficRule? { SuggestedLimit(for: report.clients[0], in: report)?.rule }
        let binary = try #require(rule(Self.report(#"a\x07"#, requests: (900, 0), prefix: #"/\xff/"#)))
        #expect(binary.prefix.isEmpty && binary.clients.users.isEmpty && binary.clients.networks.count == 1)
        var spread = Self.report(requests: (900, 0))
        spread.resources[0].perSecond.requests = 100
        #expect(rule(spread)?.prefix == "" && rule(spread)?.verbs == [])
        #expect(rule(Self.report(requests: (900, 0), verb: .watch)) == nil)
    }
}

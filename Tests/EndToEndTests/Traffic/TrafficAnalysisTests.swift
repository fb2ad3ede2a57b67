import Glibc
import Model
import TestSupport
import Testing

/// The analysis of a gateway's traffic, from a real client to the command line, the report, metrics and the dashboard.
@Suite(.timeLimit(.minutes(15)), .enabled(if: Browser.isInstalled, "Chromium is not installed"))
struct TrafficAnalysisTests {
    private static let key: String = "/app/hot/\u{1B}[2J\(DashboardTests.hostile)"
    private static let shownKey: String = #"/app/hot/\x1b[2J"# + DashboardTests.hostile
    private static let patience: Duration = .seconds(180)

    @Test("A flooding client is named everywhere with a rule that applies, and last reads outlive the process")
    func flood() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1))
            try await fixture.waitForCluster("orders")
            let without = try await fixture.lodestone("top", "orders")
            #expect(without.status == 1 && without.errors.contains("lodestone expose orders"), "\(without)")
            try await fixture.apply(
                """
                apiVersion: lodestone.dev/v1alpha1
                kind: EtcdGateway
                metadata: {name: front}
                spec:
                  clusterRef: {name: orders}
                  analysis: {large: 50Ki, coldAfter: 1s, growth: {learnFor: 1s, bytesPerSecond: 1Ki}}
                """)
            let gateway = try await fixture.wait(
                for: EtcdGateway.self, "front", until: "serves", timeout: Self.patience
            ) {
                $0.status.readyInstances == 1
            }
            try await eventually("the gateway has learned", timeout: Self.patience, poll: .seconds(1)) {
                try await Self.traffic(fixture).knowsUsual
            }
            let client = ClientAccess(endpoints: gateway.status.endpoints)
            for key in [Self.key, "/app/cold/key"] {
                try await ClientAccess.succeed("a put") {
                    try await client.etcdctl("put", key, String(repeating: "VALUE", count: 20_000))
                }
            }
            try await Self.checkFlood(fixture, client)
            try await Self.checkDashboard(fixture, client)
            try await Self.checkReads(fixture)
        }
    }

    private static func traffic(_ fixture: ControllerFixture) async throws -> TrafficReport {
        var decoding = Decoding()
        let text = try await fixture.succeed("top", "orders", "-o", "json")
        #expect(!text.contains("VALUE"))
        guard let report = ClusterTraffic.decode(try Value(json: Array(text.utf8)), &decoding)?.traffic else {
            throw TestSupportError(text)
        }
        return report
    }

    /// Reads the large key until a text has all parts; the tables cover only the last seconds.
    private static func flood(
        _ client: ClientAccess, until parts: [String], in read: () async throws -> String
    ) async throws {
        try await eventually("\(parts) are shown", timeout: patience, poll: .seconds(1)) {
            _ = try await client.etcdctl("get", key)
            let text = try await read()
            guard parts.allSatisfy(text.contains), !text.contains("\u{1B}") else { throw TestSupportError(text) }
            return true
        }
    }

    private static func checkFlood(_ fixture: ControllerFixture, _ client: ClientAccess) async throws {
        try await flood(client, until: ["Range /app/hot/", #"/app/hot/\x1b[2J"#, "orders-0", "ClientBytesGrew"]) {
            try await fixture.succeed("top", "orders")
        }
        #expect(try await traffic(fixture).largeRequests.contains { $0.key == shownKey && $0.verb == .range })
        try await flood(client, until: ["the client at 127.0.0.1 transfers", #""prefix":"/app/hot/""#]) {
            try await fixture.succeed("report")
        }
        try await flood(client, until: ["front-limit-127-0-0-1"]) {
            let policy = try await fixture.succeed("top", "orders", "--policy-for=127.0.0.1")
            return try await fixture.apply(policy).output
        }
        let endpoint = try #require(client.endpoints.first)
        let kubeconfig = try #require(readTextFile(fixture.data + "/kubeconfig"))
        let token = try #require(kubeconfig.firstMatch(of: /token: "?([^"\s]+)/)?.1)
        try writeTextFile(fixture.file("header"), "Authorization: Bearer \(token)\n", mode: 0o600)
        let series = #"lodestone_gateway_requests_total{namespace="default",gateway="front",replica="0",verb="Range"}"#
        for target in [["\(endpoint)/metrics"], ["--header", "@\(fixture.file("header"))", "\(fixture.url)/metrics"]] {
            try await flood(client, until: [series, "lodestone_gateway_rule_matched_total"]) {
                try await ChildProcess.run("/usr/bin/curl", ["--silent", "--insecure", "--noproxy", "*"] + target)
                    .output
            }
        }
    }

    private static func checkDashboard(_ fixture: ControllerFixture, _ client: ClientAccess) async throws {
        try await Browser.run { browser in
            try await browser.open(fixture.succeed("ui", "--print").filter { !$0.isNewline })
            try await browser.wait(for: "orders", timeout: patience)
            try await browser.run("location.hash = '#/clusters/default/orders/traffic'")
            try await flood(client, until: [shownKey, "Gateway front", "Policy front-limit-127-0-0-1", "Would reject"])
            {
                try await browser.text
            }
            #expect(try await browser.run("return window.hostile ?? 'unchanged'") == "unchanged")
            let log = try await browser.log()
            #expect(log.isEmpty, "\(log)")
        }
    }

    /// Ends the gateway, which its host starts again, and expects the last read in the keyspace report.
    private static func checkReads(_ fixture: ControllerFixture) async throws {
        let former = try #require(runningGateways(under: fixture.data).first)
        kill(former, SIGTERM)
        try await eventually("another process serves", timeout: patience) {
            runningGateways(under: fixture.data).contains { $0 != former }
        }
        try await eventually("the report has the reads", timeout: patience, poll: .seconds(1)) {
            // Findings decide about the exit code.
            let text = try await fixture.lodestone("inspect", "orders", "keyspace").output
            let inspections = try await fixture.records(EtcdInspection.self)
            let prefixes = inspections.compactMap(\.status.keyspace).flatMap(\.prefixes)
            let (hot, cold) = (
                prefixes.first { $0.prefix == "/app/hot/" }, prefixes.first { $0.prefix == "/app/cold/" }
            )
            guard hot?.lastRead != nil, cold?.use == .unread, cold?.lastRead == nil, text.contains("Unread") else {
                throw TestSupportError(text)
            }
            return true
        }
    }
}

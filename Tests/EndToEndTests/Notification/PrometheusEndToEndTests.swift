import Etcd
import Glibc
import Model
import TestSupport
import Testing
import Transport

/// A real Prometheus with the shipped files, set up as `docs/monitoring.md` says, and a real Alertmanager.
@Suite(.timeLimit(.minutes(15)))
struct PrometheusEndToEndTests {
    private static let manifests =
        "\(Project.root)/manifests/prometheus"

    @Test(
        "Prometheus finds every member, and Alertmanager has a cluster's alerts until its members serve again",
        .enabled(
            if: MonitoringServer.areInstalled, "Prometheus or Alertmanager is missing: run scripts/fetch-companions"))
    func wholeWay() async throws {
        try await withRealEtcd(members: 3) { etcd in
            try await ControllerFixture.run { fixture, _ in
                let applied = try await fixture.apply(Self.cluster(at: etcd.endpoints))
                #expect(applied.status == 0, "\(applied)")
                try await fixture.waitForCluster("orders")
                let alertmanager = try await MonitoringServer.startAlertmanager()
                let configuration = try await Self.configure(fixture, alertmanager)
                let prometheus = try await MonitoringServer.startPrometheus(configuration: configuration)

                let found = try await Self.readMembers(of: prometheus)
                let expected = etcd.members.map { member -> Value in
                    [
                        "job": "etcd", "instance": .string("127.0.0.1:\(member.clientPort)"), "namespace": "default",
                        "cluster": "orders", "member": .string(member.name), "provider": "Imported",
                    ]
                }
                #expect(found.count == 3 && expected.allSatisfy { found.contains($0) }, "\(found)")
                try await Self.requireSilence(prometheus, alertmanager)

                try await etcd.kill(2)
                try await Self.requireAlert("EtcdMemberDown", "warning", alertmanager)
                try await etcd.kill(1)
                try await Self.requireAlert("EtcdQuorumLost", "critical", alertmanager)
                for index in [1, 2] { try await etcd.launch(index) }
                try await etcd.waitUntilHealthy()
                try await eventually("both alerts have ended", timeout: .seconds(60)) {
                    let names = try await Self.alerts(alertmanager).compactMap { $0[path: "labels", "alertname"] }
                    return !names.contains("EtcdMemberDown") && !names.contains("EtcdQuorumLost")
                }

                try await Self.requireRemoval(fixture, prometheus)
                try await prometheus.stop()
                try await alertmanager.stop()
            }
        }
    }

    @Test(
        "An Imported cluster near its quota has the alerts of a Local one, also without a checkup",
        .enabled(if: MonitoringServer.areInstalled, "Prometheus is missing: run scripts/fetch-companions"))
    func importedQuota() async throws {
        try await withRealEtcd(quota: 4 << 20) { etcd in
            let engine = HTTPEngine(name: "filler")
            defer { engine.shutdown() }
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            try await eventually(
                "the database uses 86 % of its quota", timeout: .seconds(120), poll: .milliseconds(120)
            ) {
                try await client.put(Array("state".utf8), [UInt8](repeating: 7, count: 100_000))
                return try await client.status().databaseSize > (4 << 20) * 86 / 100
            }
            try await ControllerFixture.run { fixture, _ in
                try await fixture.apply(Self.cluster(at: etcd.endpoints, checkup: "{enabled: false}"))
                let alert = try await Self.firing("EtcdQuotaAlmostFull", fixture) { $0["cluster"] == "orders" }
                #expect(alert[path: "annotations", "runbook_url"] == "docs/troubleshooting.md#quotanearlyused")
            }
        }
    }

    @Test("A standby that hangs has an alert", .enabled(if: Soak.isLong, "only in make soak"))
    func soakStandby() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: Self.withoutCheckup))
            try await fixture.waitForCluster("orders")
            try await fixture.succeed("migrate", "orders", "spare", "--standby", "--size", "1")
            let pid = pid_t(
                try #require(try await fixture.record(EtcdCluster.self, "spare")?.status.members.first?.pid))
            kill(pid, SIGSTOP)
            defer { kill(pid, SIGCONT) }
            try await fixture.succeed("load", "orders", "--keys", "5")
            try await Self.firing(nil, fixture) { $0["migration"] == "orders-to-spare" || $0["cluster"] == "spare" }
        }
    }

    @Test("A change log that cannot be stored has an alert", .enabled(if: Soak.isLong, "only in make soak"))
    func soakChangeLog() async throws {
        try await ControllerFixture.run { fixture, _ in
            let path = fixture.file("storage")
            let backup = "  backup: {interval: 24h, log: {interval: 1s}, storage: {type: Directory, path: \"\(path)\"}}"
            try await fixture.apply(
                ControllerFixture.manifest("orders", size: 1, more: "\(Self.withoutCheckup)\n\(backup)"))
            try await fixture.succeed("wait", "ec/orders", "--for", "condition=Logged", "--timeout", "100s")
            // Permissions do not stop root, but a file in the place of the directory does.
            try await eventually("the storage is a file") {
                removeTree(path)
                try writeTextFile(path, "")
                return true
            }
            try await fixture.succeed("load", "orders", "--keys", "5")
            let alert = try await Self.firing("EtcdWarningFinding", fixture) { $0["code"] == "LogBehind" }
            #expect(alert[path: "annotations", "runbook_url"] == "docs/reference.md#logbehind")
        }
    }

    @Test("A rollout that has stopped has an alert", .enabled(if: Soak.isLong, "only in make soak"))
    func soakRollout() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: Self.withoutCheckup))
            try await fixture.waitForCluster("orders")
            // etcd does not start with this flag.
            try await fixture.apply(
                """
                apiVersion: lodestone.dev/v1alpha1
                kind: EtcdRollout
                metadata: {name: bad}
                spec: {change: {patch: {args: {election-timeout: "1"}}}}
                """)
            try await Self.firing("EtcdWarningFinding", fixture) { $0["code"] == "FleetRolloutStopped" }
        }
    }

    private static let withoutCheckup = "  inspections: {health: {interval: 1s}, checkup: {enabled: false}}"

    /// Starts Prometheus, and returns the first alert with these labels that fires.
    @discardableResult
    private static func firing(
        _ name: String?, _ fixture: ControllerFixture, where matches: @escaping @Sendable (Value) -> Bool
    ) async throws -> Value {
        let prometheus = try await MonitoringServer.startPrometheus(configuration: try await configure(fixture, nil))
        let alert = try await eventually("\(name ?? "an alert") fires", timeout: .seconds(300)) { () -> Value? in
            let alerts = try await prometheus.get("/api/v1/alerts")[path: "data", "alerts"]?.array ?? []
            let found = alerts.first { alert in
                let labels = alert["labels"] ?? [:]
                return alert["state"] == "firing" && matches(labels)
                    && (name == nil || labels["alertname"]?.string == name)
            }
            guard let found else {
                throw TestSupportError("The alerts are \(alerts.compactMap { $0["labels"]?.json })")
            }
            return found
        }
        try await prometheus.stop()
        return alert
    }

    /// The cluster, with inspections that run often enough for a test.
    ///
    /// The etcd of tests is old and does not wait for its disk, and each warning about that would be an alert.
    private static func cluster(
        at endpoints: [String],
        checkup: String = "{interval: 10s, checks: {version: {enabled: false}, configuration: {enabled: false}}}"
    ) -> String {
        """
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata: {name: orders}
        spec:
          provider: Imported
          endpoints: ["\(endpoints.joined(separator: "\", \""))"]
          inspections:
            health: {interval: 1s, timeout: 2s}
            consistency: {interval: 10s}
            checkup: \(checkup)
        """
    }

    // MARK: Setup

    /// Follows the steps of `docs/monitoring.md`, with short times; returns the path of Prometheus' configuration.
    private static func configure(
        _ fixture: ControllerFixture, _ alertmanager: MonitoringServer?
    ) async throws -> String {
        try await fixture.succeed("apply", "-f", "\(manifests)/access.yaml")
        let token = try await fixture.succeed(
            "token", "create", "prometheus", "--user", "prometheus", "--expires", "0s")
        try writeTextFile(fixture.file("lodestone.token"), token, mode: 0o600)
        let kubeconfig = try #require(readTextFile(fixture.data + "/kubeconfig"))
        let trust = kubeconfig.firstMatch(of: /certificate-authority-data: (\S+)/)?.output.1
        let authority = Base64.decode(String(try #require(trust)))
        try writeFile(try #require(authority), to: fixture.file("lodestone-ca.crt"))

        let rules = try shipped("rules.yaml")
        // Also the values of `keep_firing_for`.
        let quickRules = rules.replacing(/for: [0-9][0-9a-z]*/, with: "for: 2s")
        try #require(quickRules != rules, "rules.yaml has no duration to shorten")
        try writeTextFile(fixture.file("rules.yaml"), quickRules)

        let configuration = try shipped(
            "prometheus.yaml",
            [
                "global:": "global:\n  evaluation_interval: 1s", "30s": "1s", "/etc/prometheus/": fixture.file(""),
                "127.0.0.1:7420": String(fixture.url.dropFirst("https://".count)),
            ])
        let path = fixture.file("prometheus.yaml")
        let receivers = alertmanager.map { "{static_configs: [{targets: [\"\($0.address)\"]}]}" } ?? ""
        try writeTextFile(
            path,
            """
            \(configuration)
            alerting:
              alertmanagers: [\(receivers)]

            """)
        return path
    }

    /// A shipped file with some texts replaced, which must be in it.
    private static func shipped(_ name: String, _ changes: KeyValuePairs<String, String> = [:]) throws -> String {
        var text = try #require(readTextFile("\(manifests)/\(name)"))
        for (old, new) in changes {
            try #require(text.contains(old), "\(name) no longer contains \(old)")
            text = text.replacing(old, with: new)
        }
        return text
    }

    // MARK: What Prometheus and Alertmanager see

    private static func targets(_ prometheus: MonitoringServer) async throws -> [Value] {
        try await prometheus.get("/api/v1/targets?state=active")[path: "data", "activeTargets"]?.array ?? []
    }

    private static func alerts(_ alertmanager: MonitoringServer) async throws -> [Value] {
        try await alertmanager.get("/api/v2/alerts").array ?? []
    }

    /// Waits until Prometheus reads the controller and three members, and returns the labels of the members.
    private static func readMembers(of prometheus: MonitoringServer) async throws -> [Value] {
        try await eventually("Prometheus reads all metrics", timeout: .seconds(60)) { () -> [Value]? in
            let known = try await targets(prometheus)
            guard known.count == 4, known.allSatisfy({ $0["health"] == "up" }) else {
                let states = known.map { "\($0["scrapeUrl"]?.string ?? ""): \($0["lastError"]?.string ?? "")" }
                throw TestSupportError("It knows \(states)")
            }
            return known.compactMap { $0["labels"] }.filter { $0["job"] == "etcd" }
        }
    }

    /// Waits until the conditions of all rules are false; right after its start, Prometheus has no metrics yet.
    private static func requireSilence(
        _ prometheus: MonitoringServer, _ alertmanager: MonitoringServer
    ) async throws {
        try await eventually("no rule has a reason for an alert", timeout: .seconds(60)) {
            let groups = try await prometheus.get("/api/v1/rules?type=alert")[path: "data", "groups"]?.array ?? []
            let rules = groups.flatMap { $0["rules"]?.array ?? [] }
            let active = rules.filter { $0["state"] != "inactive" || $0["health"] != "ok" }
            guard !rules.isEmpty, active.isEmpty else {
                let names = active.map { "\($0["name"]?.string ?? "") \($0["lastError"]?.string ?? "")" }
                throw TestSupportError("Of \(rules.count) rules, these are not silent: \(names)")
            }
            return try await alerts(alertmanager).isEmpty
        }
    }

    /// Waits until Alertmanager has an alert, which must name the cluster.
    private static func requireAlert(
        _ name: String, _ severity: String, _ alertmanager: MonitoringServer
    ) async throws {
        let alert = try await eventually("Alertmanager has \(name)", timeout: .seconds(60)) { () -> Value? in
            try await alerts(alertmanager).first { $0[path: "labels", "alertname"] == .string(name) }
        }
        #expect(alert[path: "labels", "namespace"] == "default", "\(alert)")
        #expect(alert[path: "labels", "cluster"] == "orders", "\(alert)")
        #expect(alert[path: "labels", "severity"] == .string(severity), "\(alert)")
        let summary = alert[path: "annotations", "summary"]?.string ?? ""
        #expect(summary.contains("default/orders"), "\(summary)")
    }

    /// Deletes the cluster's record and waits until the controller's metrics and Prometheus' targets are without it.
    private static func requireRemoval(_ fixture: ControllerFixture, _ prometheus: MonitoringServer) async throws {
        let engine = HTTPEngine()
        defer { engine.shutdown() }
        let client = try fixture.client(engine)
        func hasSeries() async throws -> Bool {
            let answer = try await client.http.send(
                HTTPClientRequest(path: "/metrics", headers: [("Authorization", "Bearer \(client.token)")]))
            guard answer.status == 200 else { throw TestSupportError("/metrics: \(answer.status) \(answer.text)") }
            return answer.text.contains("cluster=\"orders\"")
        }
        let before = try await hasSeries()
        #expect(before)
        try await fixture.succeed("delete", "ec", "orders", "--unprotect")
        try await eventually("no series names the cluster", timeout: .seconds(60)) { try await !hasSeries() }
        try await eventually("Prometheus reads only the controller", timeout: .seconds(60)) {
            let jobs = try await targets(prometheus).map { $0[path: "labels", "job"] }
            return jobs == ["lodestone"]
        }
    }
}

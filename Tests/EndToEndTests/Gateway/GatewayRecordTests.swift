import Glibc
import Model
import TestSupport
import Testing

/// Gateways that a controller runs for its records.
@Suite(.timeLimit(.minutes(15)))
struct GatewayRecordTests {
    private static let protection = """
          args: {bcrypt-cost: "4"}
          tls:
            automatic: true
          auth:
            enabled: true
            secretRef:
              name: orders-root
            users:
            - name: app
              roles: [app]
            roles:
            - name: app
              permissions:
              - prefix: app/
        """

    /// Repeats a call of etcdctl until its output or its errors contain a text.
    private static func expect(_ text: String, _ call: () async throws -> ChildProcess.Output) async throws {
        try await eventually("etcdctl prints \"\(text)\"", timeout: .seconds(120)) {
            let result = try await call()
            guard (result.output + result.errors).contains(text) else { throw TestSupportError("\(result)") }
            return true
        }
    }

    /// The access that a client Secret gives, once it names these endpoints.
    private static func access(
        _ name: String, at endpoints: [String], _ fixture: ControllerFixture
    ) async throws -> ClientAccess {
        let secret = try await fixture.wait(for: Secret.self, name, until: "names \(endpoints)") {
            $0.text("endpoints") == endpoints.joined(separator: ",")
        }
        var access = ClientAccess(endpoints: endpoints, password: secret.text("password") ?? "")
        access.use(secret)
        return access
    }

    /// A traffic policy reaches all instances, counts, limits when it is enforced, and ends with its record.
    private static func limit(_ clients: [ClientAccess], of gateway: String, _ fixture: ControllerFixture) async throws
    {
        for (mode, reason, answer) in [("Observe", "Observed", "OK"), ("Enforce", "Enforced", "too many requests")] {
            try await fixture.apply(
                """
                apiVersion: lodestone.dev/v1alpha1
                kind: EtcdTrafficPolicy
                metadata: {name: slow}
                spec:
                  gatewayRef: {name: \(gateway)}
                  mode: \(mode)
                  classes: [{name: once, rate: 0.001, maxWait: 0s}]
                  rules:
                  - {name: writes, class: once, prefix: slow/}
                  - {name: full, class: once, when: {quotaUsedPercent: 99}}   # needs the quota of an Imported cluster
                """)
            _ = try await fixture.wait(for: EtcdTrafficPolicy.self, "slow", until: "is applied", timeout: .seconds(120))
            {
                $0.status.conditions[.ready]?.reason == reason
            }
            for client in clients + clients {
                try await expect(answer) { try await client.etcdctl("put", "slow/a", "1") }
            }
            try await eventually("the status counts the writes at both instances", timeout: .seconds(120)) {
                let rule = try await fixture.record(EtcdTrafficPolicy.self, "slow")?.status.rules.first
                return (mode == "Observe" ? rule?.wouldReject : rule?.rejected) ?? 0 >= 2
            }
        }
        try await fixture.succeed("delete", "etp", "slow")
        for client in clients { try await expect("OK") { try await client.etcdctl("put", "slow/a", "1") } }
    }

    @Test("The gateway of a cluster with TLS and users runs on an agent's machine, and outlives crashes")
    func local() async throws {
        try await ControllerFixture.run { fixture, controller in
            let home = fixture.file("host")
            defer { endMembers(under: home) }
            let agent = try await fixture.addHost(arguments: [])
            defer { agent.signal(SIGKILL) }
            let placement = "\n  placement:\n    hostSelector: {rack: \"2\"}"
            try await fixture.apply(ControllerFixture.manifest("orders", size: 1, more: Self.protection + placement))
            let cluster = try await fixture.wait(
                for: EtcdCluster.self, "orders", until: "has users", timeout: .seconds(240)
            ) { $0.status.conditions["UsersReady"]?.status == .true }
            let members = cluster.status.members.map(\.endpoint)
            try await fixture.succeed("expose", "orders", "--timeout", "4m", timeout: .seconds(300))
            let gateway = try #require(try await fixture.record(EtcdGateway.self, "orders"))
            let endpoints = gateway.status.endpoints
            #expect(gateway.status.instances.map(\.host) == ["rack2"] && endpoints != members)
            #expect(try await fixture.succeed("endpoints", "orders") == endpoints[0] + "\n")
            #expect(try await fixture.succeed("endpoints", "orders", "--members") == members[0] + "\n")
            #expect(try await fixture.succeed("describe", "eg", "orders").contains("InstanceStarted"))

            // The name in a certificate is a user, and a certificate without one gives no rights.
            let root = try await Self.access("orders-client", at: endpoints, fixture)
            let app = try await Self.access("orders-client-app", at: endpoints, fixture)
            var stranger = root
            stranger.password = ""
            try await Self.expect("OK") { try await root.etcdctl("put", "other", "1") }
            try await Self.expect("OK") { try await app.etcdctl("put", "app/key", "first") }
            try await Self.expect("permission denied") { try await app.etcdctl("get", "other") }
            try await Self.expect("permission denied") { try await stranger.etcdctl("get", "other") }

            // The machine restarts a killed gateway without a controller.
            controller.signal(SIGKILL)
            try await controller.waitForExit()
            let killed = try #require(runningGateways(under: home).first)
            kill(killed, SIGKILL)
            try await Self.expect("first") { try await app.etcdctl("get", "app/key") }
            let restarted = runningGateways(under: home)
            #expect(restarted.count == 1 && restarted != [killed])

            // A new controller takes the process over.
            controller = try await fixture.start()
            try await fixture.waitUntilReady()
            let again = try await fixture.wait(for: EtcdGateway.self, "orders", until: "is observed again") {
                $0.status.instances.map(\.pid) == restarted.map { Int64($0) }
                    && $0.status.conditions[.ready]?.status == .true
            }
            #expect(again.status.endpoints == endpoints && runningGateways(under: home) == restarted)
            #expect(again.status.certificateExpires == gateway.status.certificateExpires)
            try await eventually("an event reports the new process", timeout: .seconds(120)) {
                try await fixture.succeed("describe", "eg", "orders").contains("InstanceRestarted")
            }

            let refusal = try await fixture.lodestone("delete", "eg", "orders")
            #expect(refusal.status == 1 && refusal.errors.contains("delete eg orders --unprotect"), "\(refusal)")
            try await fixture.succeed("delete", "eg", "orders", "--unprotect")
            try await eventually("the gateway is gone", timeout: .seconds(120)) {
                try await fixture.record(EtcdGateway.self, "orders") == nil
            }
            #expect(runningGateways(under: home) == [])
            _ = try await Self.access("orders-client", at: members, fixture)

            // Former clients reach a gateway that is created again.
            try await fixture.succeed("expose", "orders", "--timeout", "4m", timeout: .seconds(300))
            _ = try await fixture.wait(for: EtcdGateway.self, "orders", until: "has its former address") {
                $0.status.endpoints == endpoints
            }
            try await Self.expect("first") { try await app.etcdctl("get", "app/key") }
        }
    }

    @Test("The gateway of an Imported cluster is switched, and an old manifest does not switch it back")
    func imported() async throws {
        try await withRealEtcd { first in
            try await withRealEtcd { second in
                try await ControllerFixture.run { fixture, _ in
                    for (name, etcd) in [("first", first), ("second", second)] {
                        try await fixture.apply(
                            """
                            apiVersion: lodestone.dev/v1alpha1
                            kind: EtcdCluster
                            metadata: {name: \(name)}
                            spec: {provider: Imported, endpoints: ["\(etcd.endpoints[0])"]}
                            """)
                        let direct = ClientAccess(endpoints: etcd.endpoints)
                        try await Self.expect("OK") { try await direct.etcdctl("put", "cluster", name) }
                    }
                    let manifest = """
                        apiVersion: lodestone.dev/v1alpha1
                        kind: EtcdGateway
                        metadata: {name: front}
                        spec: {clusterRef: {name: first}, replicas: 2}
                        """
                    try await fixture.apply(manifest)
                    try await fixture.succeed("wait", "eg/front", "--timeout", "4m", timeout: .seconds(300))
                    let endpoints = try #require(try await fixture.record(EtcdGateway.self, "front")).status.endpoints
                    let clients = endpoints.map { ClientAccess(endpoints: [$0]) }
                    try #require(clients.count == 2)
                    for client in clients {
                        try await Self.expect("first") { try await client.etcdctl("get", "cluster") }
                    }

                    try await Self.limit(clients, of: "front", fixture)

                    let refused = try await fixture.lodestone("expose", "second", "--name", "front")
                    #expect(refused.status == 1 && refused.errors.contains("--switch"))
                    try await fixture.succeed("expose", "second", "--name", "front", "--switch", timeout: .seconds(300))
                    #expect(try await fixture.apply(manifest).errors.contains("\"first\" is ignored"))
                    let last = try await fixture.wait(for: EtcdGateway.self, "front", until: "ignores the manifest") {
                        $0.status.conditions[.ready]?.message.contains("is ignored") ?? false
                    }
                    #expect(last.status.endpoints == endpoints)
                    for client in clients {
                        try await Self.expect("second") { try await client.etcdctl("get", "cluster") }
                    }
                    #expect(try await fixture.lodestone("report", "second").output.contains(endpoints[1]))
                    #expect(try await fixture.lodestone("logs", "first", "--gateway", "front").status == 1)
                    #expect(try await fixture.succeed("logs", "second", "--gateway", "front").contains("front-1 "))
                }
            }
        }
    }
}

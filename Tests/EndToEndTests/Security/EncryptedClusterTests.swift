import Etcd
import Model
import TestSupport
import Testing
import Transport

/// A cluster that gets TLS and users while clients use it.
struct EncryptedClusterTests {
    /// The manifest of the cluster, with more lines for its metadata and its spec.
    private static func manifest(_ metadata: String = "", _ spec: String = "") -> String {
        """
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata:
          name: orders
        \(metadata)
        spec:
          version: "\(EtcdNumber.v3_4)"
          size: 3
          args: {bcrypt-cost: "4"}
        \(spec)
        """
    }

    private static let tls = "  tls:\n    automatic: true"
    private static let users = """
          auth:
            enabled: true
            secretRef:
              name: orders-root
            users:
            - name: app
              secretRef:
                name: orders-app
              roles: [app]
            - name: auditor
              roles: [app]
            roles:
            - name: app
              permissions:
              - prefix: traffic/
        """

    @Test("TLS and users are switched on and off while clients write and read", .timeLimit(.minutes(15)))
    func life() async throws {
        try await ControllerFixture.run { fixture, _ in
            try await fixture.apply(Self.manifest())
            let plain = try await fixture.waitForCluster("orders").status.members.map(\.endpoint)
            let traffic = try ClientTraffic.start(at: plain)

            // With TLS, the members still accept plain connections while clients have some.
            try await fixture.apply(Self.manifest("", Self.tls))
            let waiting = try await Self.cluster("is waiting for clients", fixture) {
                $0.status.conditions[.progressing]?.reason == "WaitingForClients"
                    && $0.status.conditions[.progressing]?.message.hasPrefix("connections without TLS: ") ?? false
            }
            let encrypted = waiting.status.members.map(\.endpoint)
            #expect(encrypted == plain.map { $0.replacing("http://", with: "https://") })
            let options = try await Self.options(fixture)
            traffic.move(
                to: try plain.map { try Endpoint(url: $0) } + encrypted.map { try Endpoint(url: $0, tls: options) })
            try await fixture.apply(
                Self.manifest("  annotations:\n    lodestone.dev/drop-old-clients: \"true\"", Self.tls))
            _ = try await Self.cluster("requires TLS", fixture) { cluster in
                cluster.status.members.allSatisfy { $0.settings?.tls == .required && $0.otherPeerURL.isEmpty }
                    && cluster.status.conditions[.progressing]?.reason == "UpToDate"
                    && cluster.metadata.annotations["lodestone.dev/drop-old-clients"] == nil
            }
            traffic.move(to: try encrypted.map { try Endpoint(url: $0, tls: options) })
            #expect(try await Self.etcdctl(fixture, plain, ["get", "x"]).status != 0)
            try await ClientAccess.succeed("a client with TLS writes") {
                try await Self.etcdctl(fixture, encrypted, ["put", "x", "1"])
            }
            let report = try await traffic.end()
            print("TLS while clients write and read: \(report)")
            #expect(report.lost.isEmpty && report.stale == 0)
            if Soak.isLong { #expect(report.longestGap < ClientTraffic.allowedGap) }

            // Users
            try await fixture.apply(Self.manifest("", Self.tls + "\n" + Self.users))
            _ = try await Self.cluster("has users", fixture) { $0.status.conditions["UsersReady"]?.status == .true }
            let password = try await Self.secret("orders-app", fixture).text("password") ?? ""
            let app = ["--user", "app:\(password)"]
            try await ClientAccess.succeed("the user writes within its prefix") {
                try await Self.etcdctl(fixture, encrypted, app + ["put", "traffic/a", "1"])
            }
            // On a busy machine, a member may not know the token of etcdctl yet.
            try await eventually("the user cannot write outside its prefix") {
                let answer = try await Self.etcdctl(fixture, encrypted, app + ["put", "x", "2"])
                guard answer.errors.contains("denied") else { throw TestSupportError("\(answer)") }
                return true
            }
            let audited = try await ClientAccess.succeed("the user with a certificate reads") {
                try await Self.etcdctl(fixture, encrypted, ["get", "traffic/a"], of: "orders-client-auditor")
            }
            #expect(audited.contains("traffic/a"))
            let root = ["--user", "root:\(try await Self.secret("orders-root", fixture).text("password") ?? "")"]
            try await ClientAccess.succeed("a person disables authentication") {
                try await Self.etcdctl(fixture, encrypted, root + ["auth", "disable"])
            }
            try await eventually("authentication is enabled again", timeout: .seconds(90)) {
                _ = try await fixture.lodestone("inspect", "orders", "consistency")
                // A write would succeed until then, and change the key that the end of the test reads.
                return try await Self.etcdctl(fixture, encrypted, app + ["get", "x"]).errors.contains("denied")
            }
            _ = try await Self.cluster("has users", fixture) { $0.status.conditions["UsersReady"]?.status == .true }
            try await fixture.waitForCluster("orders")

            for (key, name) in [("password", "orders-root"), ("password", "orders-app"), ("tls.key", "orders-client")] {
                #expect(try await fixture.placesThatShow(key, of: name) == [], "\(name)")
            }

            // Off again: first the users, then TLS.
            try await fixture.apply(Self.manifest("", Self.tls))
            _ = try await Self.cluster("has no users", fixture) { $0.status.conditions["UsersReady"] == nil }
            try await ClientAccess.succeed("a client without a user reads") {
                try await Self.etcdctl(fixture, encrypted, ["get", "x"])
            }
            try await fixture.apply(
                Self.manifest("  annotations:\n    lodestone.dev/drop-old-clients: \"true\""))
            let last = try await Self.cluster("has no TLS", fixture) { $0.status.tls == nil }
            #expect(last.status.members.map(\.endpoint) == plain)
            let kept = try await ClientAccess.succeed("a client without TLS reads") {
                try await Self.etcdctl(fixture, plain, ["get", "x"])
            }
            #expect(kept == "x\n1\n")
        }
    }

    private static func cluster(
        _ what: String, _ fixture: ControllerFixture, where isDone: @Sendable @escaping (EtcdCluster) -> Bool
    ) async throws -> EtcdCluster {
        try await eventually("the cluster \(what)", timeout: .seconds(120)) { () -> EtcdCluster? in
            guard let cluster = try await fixture.record(EtcdCluster.self, "orders") else { return nil }
            guard isDone(cluster) else {
                throw TestSupportError("\(cluster.status.conditions.map { "\($0.type.rawValue): \($0.message)" })")
            }
            return cluster
        }
    }

    private static func secret(_ name: String, _ fixture: ControllerFixture) async throws -> Secret {
        let secret = try await fixture.record(Secret.self, name)
        return try #require(secret)
    }

    private static func options(_ fixture: ControllerFixture) async throws -> TLSOptions {
        let secret = try await secret("orders-client", fixture)
        return TLSOptions(
            certificateAuthority: secret.text("ca.crt"), clientCertificate: secret.text("tls.crt"),
            clientKey: secret.text("tls.key"))
    }

    /// Runs etcdctl with the certificates of a Secret.
    private static func etcdctl(
        _ fixture: ControllerFixture, _ endpoints: [String], _ arguments: [String], of name: String = "orders-client"
    ) async throws -> ChildProcess.Output {
        var flags = ["--endpoints", endpoints.joined(separator: ","), "--command-timeout", "3s"]
        if endpoints.first?.hasPrefix("https") ?? false {
            let secret = try await secret(name, fixture)
            for (key, flag) in [("ca.crt", "--cacert"), ("tls.crt", "--cert"), ("tls.key", "--key")] {
                let path = fixture.file("\(name)-\(key)")
                try writeTextFile(path, secret.text(key) ?? "")
                flags += [flag, path]
            }
        }
        return try await ChildProcess.run(
            "/usr/bin/etcdctl", flags + arguments, environment: ["ETCDCTL_API": "3", "PATH": "/usr/bin:/bin"],
            timeout: .seconds(20))
    }
}

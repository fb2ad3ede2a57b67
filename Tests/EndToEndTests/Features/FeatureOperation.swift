import Etcd
import Model
import TestSupport
import Testing
import Transport

/// Does the operation of a `FeatureCase` as a user would, while the verifier runs.
struct FeatureOperation {
    private(set) var cluster: FeatureCluster
    let verifier: Verifier
    /// The revisions that the operation gives up on purpose.
    private(set) var lost: ClosedRange<Int64>?

    init(_ cluster: FeatureCluster, _ verifier: Verifier) {
        (self.cluster, self.verifier) = (cluster, verifier)
    }

    private var controller: ControllerFixture { cluster.controller }

    mutating func perform() async throws {
        switch cluster.features.operation {
        case .create: break
        case .scale: try await scale()
        case .upgrade: try await upgrade()
        case .changePassword: try await changePassword()
        case .rotateCertificates: try await rotateCertificates()
        case .replaceMember: try await replaceMember()
        case .fillQuota: try await fillQuota()
        case .recover: try await recover()
        case .restore: try await restore()
        case .migrate: try await migrate()
        case .restoreKeys: try await restoreKeys()
        case .maintain: try await maintain()
        case .migrateAndReturn: try await migrateAndReturn()
        case .rollOutLimits: try await rollOutLimits()
        }
    }

    private func scale() async throws {
        try await controller.succeed("scale", "ec/orders", "--size", "3")
        try await cluster.settle("has three voters") { $0.status.members.count(where: \.isVoter) == 3 }
        try await followEndpoints()
    }

    /// With users, the password changes while members of both versions run.
    private func upgrade() async throws {
        let newer = try #require(cluster.features.newer)
        if let imported = cluster.imported {
            for index in imported.members.indices { try await imported.restart(index, version: newer) }
        } else {
            // A Pod starts with the version of its member, and gets the others afterwards.
            for member in cluster.features.provider == .pods ? try await cluster.record.status.members : [] {
                try await controller.wait(for: EtcdHost.self, member.host, until: "has etcd \(newer.number)") {
                    $0.status.etcdVersions.contains(newer.number)
                }
            }
            try await controller.succeed("upgrade", "orders", "--to", newer.number)
            try await controller.wait(for: EtcdCluster.self, "orders", until: "has a member of the new version") {
                $0.status.members.contains { $0.version == newer.number }
            }
            if cluster.features.hasUsers, !cluster.features.isUnnoticed { try await changePassword() }
        }
        try await cluster.settle("is upgraded") { $0.status.members.allSatisfy { $0.version == newer.number } }
    }

    /// A rollout gives the members limits, for which each one restarts.
    private func rollOutLimits() async throws {
        let spec: Value = [
            "change": ["patch": ["resources": ["memory": "2Gi"]]], "waves": [["soak": "1s"]],
            // A loaded machine must not stop it.
            "stopWhen": ["lasting": "5m", "slowerBy": "30s"],
        ]
        try await cluster.apply([
            "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdRollout", "metadata": ["name": "limits"], "spec": spec,
        ])
        try await controller.succeed("rollout", "status", "limits", "--wait", timeout: .seconds(400))
        let record = try await cluster.record
        let limit = try #require(record.spec.resources)
        #expect(
            record.status.members.map(\.settings?.resources) == .init(repeating: limit, count: cluster.features.size))
        try await cluster.settle("has the limits on its learners") {
            $0.status.learners.allSatisfy { $0.settings?.resources == limit }
        }
    }

    private func changePassword() async throws {
        var access = verifier.access
        if cluster.imported != nil {
            try await client().userChangePassword("root", password: "second")
        }
        try await cluster.setPassword("second")
        access.password = "second"
        for endpoint in verifier.access.endpoints {
            access.endpoints = [endpoint]
            try await eventually("\(endpoint) takes the new password", timeout: .seconds(90), poll: .seconds(1)) {
                let result = try await access.etcdctl("get", "x")
                guard result.status == 0 else { throw TestSupportError(result.errors) }
                return true
            }
        }
        try verifier.update { $0.password = "second" }
    }

    /// Replaces the authority too.
    ///
    /// Clients read their Secret again while the members change.
    private func rotateCertificates() async throws {
        let secret = try FeatureCluster.issueCertificates(controller)
        try await cluster.store("orders-certificates", secret)
        if let imported = cluster.imported { try await imported.restart(0) }
        let authority = try #require(secret["ca.crt"]?.string)
        try await eventually("only the new authority is trusted", timeout: .seconds(120), poll: .milliseconds(500)) {
            let access = try await cluster.access
            if access != verifier.access { try verifier.update { $0 = access } }
            return access.authority.split(separator: "\n") == authority.split(separator: "\n")
        }
        try await cluster.settle()
    }

    /// The first member does not lead, so a request that goes there is forwarded.
    private func replaceMember() async throws {
        if try await cluster.record.status.leader != "orders-1" {
            try await controller.succeed("move-leader", "orders", "orders-1")
        }
        let victim = try #require(try await cluster.record.status.members.last)
        try await cluster.destroy(victim)
        try await cluster.settle("has replaced \(victim.name)") { record in
            let voters = record.status.members.filter(\.isVoter)
            return voters.count == 3 && !voters.contains { $0.id == victim.id }
        }
        try await followEndpoints()
    }

    private func fillQuota() async throws {
        let (client, value) = (try client(), [UInt8](repeating: 7, count: 1 << 20))
        try await eventually("the database is full", timeout: .seconds(60), poll: .milliseconds(10)) {
            do throws(EtcdError) {
                try await client.put(Array("ballast".utf8), value)
                return false
            } catch {
                return error.code == .noSpace
            }
        }
        try await eventually("the cluster takes writes again", timeout: .seconds(90), poll: .milliseconds(500)) {
            try await client.put("ballast", "").header.revision > 0
        }
        try await cluster.settle()
    }

    /// Without a change log, the writes after the backup are lost, and the watch is ahead of the recovered state.
    private mutating func recover() async throws {
        try await controller.succeed("backup", "orders", "--wait")
        for _ in 0..<2 { try await verifier.waitForProgress() }
        try await verifier.pause()
        let (old, newest) = (try await cluster.record, verifier.history.revision)
        for member in old.status.members { try await cluster.destroy(member) }
        try await controller.wait(for: EtcdCluster.self, "orders", until: "has no quorum") {
            [.quorumLost, .failed].contains($0.status.phase)
        }
        let survey = try await controller.call(["recover", "orders", "--dry-run", "-o", "json"])
        try #require(survey.status == 0, "\(survey.errors)")
        let plan = try Value(json: survey.output)
        let kept = try #require(plan.array?.first?["revision"]?.integer)
        if kept < newest {
            lost = (kept + 1)...newest
            #expect(plan.array?.first?["lostRevisions"]?.integer != 0, "\(plan.json)")
        }
        let copied = try await controller.record(EtcdMigration.self, "orders-to-standby")?.status.applied ?? 0
        #expect(survey.errors.contains("migrate failover orders-to-standby") == (copied > kept), "\(survey.errors)")
        try await controller.succeed("recover", "orders", "--yes")
        try await cluster.settle("is recovered") { $0.status.clusterID != old.status.clusterID }
        try await eventually("the watch is at the recovered state", timeout: .seconds(30), poll: .milliseconds(200)) {
            lost == nil || verifier.history.compactions > 0
        }
    }

    private mutating func restore() async throws {
        try await verifier.pause()
        try await controller.succeed("backup", "orders", "--wait")
        try await controller.succeed("restore", "copy", "--source-cluster", "orders", "--latest", "--size", "1")
        try await moveClients()
    }

    private func restoreKeys() async throws {
        let client = try client()
        try await client.put("ballast", "kept")
        try await controller.succeed("backup", "orders", "--name", "before", "--wait")
        _ = try await client.delete(.key("ballast"))
        try await controller.succeed(
            "restore", "keys", "orders", "--key", "ballast", "--from-backup", "before", "--yes")
        #expect(try await client.get("ballast")?.valueText == "kept")
    }

    /// Moves the leader, and defragments and restarts it.
    private func maintain() async throws {
        var commands = ["move-leader", "defrag"]
        if cluster.imported == nil { commands.append("restart") }
        for command in commands {
            let leader = try await cluster.settle("has a leader") { !$0.status.leader.isEmpty }.status.leader
            try await controller.succeed(all: [command, "orders"] + (command == "move-leader" ? [] : [leader]))
            try await cluster.settle("has another leader than \(leader)") { $0.status.leader != leader }
            try await verifier.waitForProgress()
        }
    }

    /// A source with users cannot be frozen, so its clients stop before a cut-over, unless a gateway holds their writes.
    private var stopsWriters: Bool { cluster.features.hasUsers && cluster.features.route == .direct }

    private mutating func migrate(_ flags: [String] = []) async throws {
        let freeze = stopsWriters ? ["--freeze", "None"] : []
        try await controller.succeed(all: ["migrate", "orders", "copy", "--size", "1"] + freeze + flags)
        try await verifier.waitForProgress()
        if stopsWriters { try await verifier.pause() }
        try await controller.succeed("migrate", "approve", "orders-to-copy")
        try await moveClients()
    }

    /// The writes to the destination are in the source after the rollback.
    private mutating func migrateAndReturn() async throws {
        try await migrate([])
        try await verifier.waitForProgress()
        if stopsWriters { try await verifier.pause() }
        try await controller.succeed("migrate", "rollback", "orders-to-copy")
        try await moveClients(to: "orders")
    }

    /// The clients get new endpoints and nothing else; those of a gateway get nothing.
    private mutating func moveClients(to name: String = "copy") async throws {
        cluster.name = name
        if cluster.features.route == .gateway {
            if cluster.features.operation == .restore { try await cluster.createGateway() }
            #expect(try await controller.record(EtcdGateway.self, "front")?.clusterName == name)
        }
        try await cluster.settle()
        try await followEndpoints()
    }

    private func followEndpoints() async throws {
        let endpoints = try await cluster.clientAccess.endpoints
        try verifier.update { $0.endpoints = endpoints }
    }

    /// A client for requests that provoke something.
    private func client() throws -> EtcdClient {
        let access = verifier.access
        let tls = TLSOptions(
            certificateAuthority: access.authority, clientCertificate: access.certificate, clientKey: access.key)
        return EtcdClient(
            engine: HTTPEngine(name: "operation"),
            endpoint: try Endpoint(url: access.endpoints[0], tls: access.authority.isEmpty ? nil : tls),
            credentials: access.password.isEmpty ? nil : EtcdCredentials(user: "root", password: access.password))
    }
}

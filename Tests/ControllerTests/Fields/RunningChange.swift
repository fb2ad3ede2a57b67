import Admission
import Members
import Etcd
import Model
import Store
import TestSupport
import Transport

@testable import Controller

/// A change of a running cluster's spec, with what shows for each of its fields that it is in force.
struct RunningChange: Sendable {
    typealias Effect = @Sendable (RunningCluster) async throws -> Bool

    let patch: @Sendable (RunningCluster) async throws -> Value
    let effects: [String: Effect]

    init(_ patch: Value, _ effects: [String: Effect]) { (self.patch, self.effects) = ({ _ in patch }, effects) }

    init(_ effects: [String: Effect], patch: @escaping @Sendable (RunningCluster) async throws -> Value) {
        (self.patch, self.effects) = (patch, effects)
    }

    private static func flag(_ text: String) -> Effect { { try await $0.arguments.contains { $0.hasSuffix(text) } } }

    private static func condition(_ type: ConditionType, _ status: ConditionStatus) -> Effect {
        { try await $0.status.conditions[type]?.status == status }
    }

    static let imported: [RunningChange] = [
        RunningChange(
            ["backup": ["log": ["interval": "1s", "retention": "5h"], "interval": "3h"]],
            [
                "backup.log.retention": {
                    try await $0.status.backup?.maps.first?.checks.logRetention == .seconds(18_000)
                },
                "backup.log.interval": { try await $0.newestSegment() != nil },
                "backup.interval": { try await $0.status.backup?.nextTime ?? .now > Timestamp.now + .seconds(7200) },
            ]),
        RunningChange(
            ["backup": ["compression": "none"]],
            ["backup.compression": { try await $0.newestSegment()?.hasSuffix(".log") == true }]),
        RunningChange(
            ["backup": ["encryption": ["secretRef": ["name": "keys"]]]],
            ["backup.encryption.secretRef.name": { try await $0.logs(withKey: "keys-1") }]),
        RunningChange(
            ["backup": ["encryption": ["secretRef": ["name": "next"]], "nodeFiles": ["secretRef": ["name": "files"]]]],
            [
                "backup.encryption.secretRef.name": { try await $0.logs(withKey: "next-1") },
                "backup.nodeFiles.secretRef.name": { cluster in
                    try await cluster.parts.store.list(EtcdBackup.self).contains {
                        $0.status.conditions[.nodeFilesFit]?.message.contains("\"files\"") == true
                    }
                },
            ]),
        RunningChange([
            "backup.storage.path": { try await $0.newestSegment(in: "moved") != nil },
            "backup.copies.storage.path": { try await $0.newestSegment(in: "copy") != nil },
            "backup.copies.name": { try await $0.status.backup?.copies.first?.name == "far" },
        ]) { cluster in
            let copy: Value = ["name": "far", "storage": ["path": .string("\(cluster.directory)/copy")]]
            return ["backup": ["storage": ["path": .string("\(cluster.directory)/moved")], "copies": [copy]]]
        },
        RunningChange(
            ["backup": ["suspend": true], "paused": true, "deletionProtection": true],
            [
                "backup.suspend": { try await $0.status.backup?.log == nil },
                "paused": condition(.paused, .true),
                "deletionProtection": { cluster in
                    await RecordAdmission(store: cluster.parts.store)
                        .objection(toRemoving: try await cluster.record.document, of: EtcdCluster.kind) != nil
                },
            ]),
    ]

    private static let tuning: Value = [
        "batchInterval": "70ms", "batchLimit": 700, "compactionBatchLimit": 70, "freelist": "Map",
        "heartbeatInterval": "90ms", "electionTimeout": "900ms",
    ]

    private static let auth: Value = [
        "enabled": true, "secretRef": ["name": "user"],
        "users": [["name": "shop", "secretRef": ["name": "shop"], "roles": ["reader"]]],
        "roles": [["name": "reader", "permissions": [["access": "Read", "key": "a"]]]],
    ]

    /// Whether etcd accepts only this password.
    private static func login(_ user: String, _ password: String) -> Effect {
        { cluster in
            let client = try await cluster.client
            return try await [client.accepts(user, password: password), client.accepts(user, password: "wrong")] == [
                true, false,
            ]
        }
    }

    private static func grants(_ permission: @escaping @Sendable (EtcdPermission) -> Bool) -> Effect {
        { try await $0.client.rolePermissions("reader").contains(where: permission) }
    }

    /// Deletes the record once it has the policy, and returns whether it is gone without any data in quarantine.
    @Sendable private static func leavesNoData(_ cluster: RunningCluster) async throws -> Bool {
        guard let record = try await cluster.parts.store.find(EtcdCluster.self, named: "orders", in: "default") else {
            return await cluster.parts.services.local.remains.deletedClusters().isEmpty
        }
        if record.spec.deletionPolicy == .delete { try await cluster.parts.store.delete(record) }
        return false
    }

    static let local: [RunningChange] = [
        RunningChange(
            ["tuning": tuning, "args": ["bcrypt-cost": "4"], "storage": ["quota": "3Gi"]],
            [
                "tuning.batchInterval": flag("batch-interval=70ms"), "tuning.batchLimit": flag("batch-limit=700"),
                "tuning.compactionBatchLimit": flag("compaction-batch-limit=70"),
                "tuning.freelist": flag("freelist-type=map"), "tuning.heartbeatInterval": flag("heartbeat-interval=90"),
                "tuning.electionTimeout": flag("election-timeout=900"), "args": flag("bcrypt-cost=4"),
                "storage.quota": flag("quota-backend-bytes=3221225472"),
            ]),
        RunningChange(
            ["auth": auth],
            [
                "auth.enabled": condition("UsersReady", .true),
                "auth.secretRef.name": login("root", "of user"),
                "auth.users.name": { try await $0.client.users().contains("shop") },
                "auth.users.secretRef.name": login("shop", "of shop"),
                "auth.users.roles": { try await $0.client.userRoles("shop") == ["reader"] },
                "auth.roles.name": { try await $0.client.roles().contains("reader") },
                "auth.roles.permissions.access": grants { $0.access == .read },
                "auth.roles.permissions.key": grants { $0.range == .key("a") },
            ]),
        RunningChange(
            ["auth": ["roles": [["name": "reader", "permissions": [["access": "Read", "prefix": "b"]]]]]],
            ["auth.roles.permissions.prefix": grants { $0.range == .prefix("b") }]),
        RunningChange(
            ["hibernated": true], ["hibernated": { try await $0.status.phase == .hibernated }]),
        RunningChange(["hibernated": false], ["hibernated": { try await $0.status.phase == .running }]),
        RunningChange(
            ["autopilot": ["mode": "Advise"], "placement": ["hostSelector": ["a": "b"]]],
            [
                "autopilot.mode": { try await $0.status.autopilot != nil },
                "placement.hostSelector": condition(.placed, .false),
            ]),
        RunningChange(
            ["placement": nil, "size": 3], ["size": { try await $0.status.members.count > 1 }]),
        RunningChange(["tls": ["automatic": true]], ["tls.automatic": { try await $0.status.tls?.expires != nil }]),
        RunningChange(["deletionPolicy": "Delete"], ["deletionPolicy": leavesNoData]),
    ]
}

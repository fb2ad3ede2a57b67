import Controller
import Model
import Plans
import Store
import TestSupport
import Testing
@testable import Admission

/// The rules that depend on other records.
@Suite(.timeLimit(.minutes(5)))
struct RecordAdmissionTests {
    private func cluster(_ name: String, in namespace: String = "default", _ spec: String = "") throws -> EtcdCluster {
        let text = #"{"metadata":{"name":"\#(name)","namespace":"\#(namespace)"},"spec":{"version":"3.4.23"\#(spec)}}"#
        return try EtcdCluster(document: try Value(json: text))
    }

    private func withStore(_ body: (RecordStore, RecordAdmission) async throws -> Void) async throws {
        let directory = try TemporaryDirectory("admission")
        let store = try await RecordStore.open(StoreOptions(directory: directory.file("store")))
        do {
            try await body(store, RecordAdmission(store: store))
        } catch {
            await store.close()
            throw error
        }
        await store.close()
    }

    @Test(
        "A new record must refer to existing records",
        arguments: [
            (EtcdBackup.kind, #"{"clusterRef":{"name":"gone"}}"#, "spec.clusterRef.name"),
            (EtcdInspection.kind, #"{"clusterRef":{"name":"gone"},"type":"Health"}"#, "spec.clusterRef.name"),
            (
                EtcdMigration.kind, #"{"sourceRef":{"name":"gone"},"destinationRef":{"name":"new"}}"#,
                "spec.sourceRef.name"
            ),
            (
                EtcdMigration.kind,
                #"{"sourceRef":{"name":"orders"},"destinationRef":{"name":"gone"},"method":"Copy"}"#,
                "spec.destinationRef.name"
            ),
            (
                EtcdCluster.kind, #"{"version":"3.4.23","restore":{"backupRef":{"name":"gone"}}}"#,
                "spec.restore.backupRef.name"
            ),
        ])
    func references(kind: Kind, spec: String, field: String) async throws {
        try await withStore { store, admission in
            for name in ["orders", "events"] { try await store.create(try cluster(name)) }
            let document: Value = [
                "metadata": ["name": "a", "namespace": "default"], "spec": try Value(json: spec),
            ]
            let problems = await admission.problems(document, replacing: nil, of: kind)
            #expect(problems.map(\.path.description) == [field])
            #expect(problems.first?.reason == .missing)
            let present = try Value(json: spec.replacing("gone", with: "events"))
            let good = document.merging(patch: ["spec": present])
            if kind != EtcdCluster.kind { #expect(await admission.problems(good, replacing: nil, of: kind).isEmpty) }
            // An existing record can change after its cluster was deleted.
            #expect(await admission.problems(document, replacing: document, of: kind).isEmpty)
        }
    }

    @Test("A namespace holds as many records and members as its quotas allow")
    func quotas() async throws {
        try await withStore { store, admission in
            var team = Namespace(name: "team")
            team.metadata.annotations = [
                Namespace.quotaPrefix + "etcdclusters": "2", Namespace.quotaPrefix + Namespace.membersQuota: "4",
            ]
            try await store.create(team)
            func problems(_ new: EtcdCluster, _ old: EtcdCluster? = nil) async throws -> [String] {
                let condition = admission.condition(new.document, replacing: old?.document, of: EtcdCluster.kind)
                do throws(StoreError) {
                    if old == nil {
                        _ = try await store.create(
                            new.document, kind: EtcdCluster.kind, isTrial: true, provided: condition)
                    } else {
                        _ = try await store.update(
                            new.document, kind: EtcdCluster.kind, isTrial: true, provided: condition)
                    }
                    return []
                } catch {
                    guard case .refused(_, let problems) = error else { throw error }
                    return problems.map(\.path.description)
                }
            }
            let first = try await store.create(try cluster("a", in: "team"))
            #expect(try await problems(try cluster("b", in: "team")) == ["spec.size"])
            #expect(try await problems(try cluster("b", in: "team", #","size":1"#)).isEmpty)
            try await store.create(try cluster("b", in: "team", #","size":1"#))
            #expect(
                try await problems(try cluster("c", in: "team", #","size":1"#)) == ["metadata.namespace", "spec.size"])
            // Existing records can still change, and other namespaces are not affected.
            var paused = first
            paused.spec.paused = true
            #expect(try await problems(paused, first).isEmpty)
            var larger = first
            larger.spec.size = 5
            #expect(try await problems(larger, first) == ["spec.size"])
            #expect(try await problems(try cluster("a", #","size":7"#)).isEmpty)
        }
    }

    @Test(
        "Quotas for CPU and memory count all that members could use, and leave existing clusters valid",
        arguments: [
            // The cluster, the patch of its spec, and the fields that are refused.
            ("new", #"{"resources":{"cpu":"1","memory":"1Gi"}}"#, []),
            ("new", #"{"resources":{"cpu":"1100m","memory":"2Gi"}}"#, ["spec.resources.cpu", "spec.resources.memory"]),
            ("new", #"{"resources":{"cpu":"1"}}"#, ["spec.resources.memory"]),
            ("unlimited", #"{"paused":true}"#, []),
            ("unlimited", #"{"size":3}"#, ["spec.resources.cpu", "spec.resources.memory"]),
            ("limited", #"{"resources":{"memory":null}}"#, ["spec.resources.memory"]),
            ("limited", #"{"learners":{"count":1}}"#, []),
            ("limited", #"{"autopilot":{"mode":"Apply","maxMemory":"2Gi"}}"#, ["spec.resources.memory"]),
            ("limited", #"{"storage":{"medium":"Memory","quota":"128Mi","acceptDataLoss":true}}"#, []),
            ("limited", #"{"storage":{"medium":"Memory","acceptDataLoss":true}}"#, ["spec.storage.quota"]),
        ] as [(String, String, [String])])
    func amounts(name: String, patch: String, refused: [String]) async throws {
        try await withStore { store, admission in
            var team = Namespace(name: "team")
            for (subject, amount) in ["limits.cpu": "4", "limits.memory": "4Gi", "storage.memory": "1536Mi"] {
                team.metadata.annotations[Namespace.quotaPrefix + subject] = amount
            }
            try await store.create(team)
            try await store.create(try cluster("unlimited", in: "team", #","size":1"#))
            try await store.create(try cluster("limited", in: "team", #","resources":{"cpu":"1","memory":"1Gi"}"#))
            let old = try await store.find(EtcdCluster.self, named: name, in: "team")?.document
            let base = try old ?? cluster(name, in: "team", #","size":1"#).document
            let new = base.merging(patch: ["spec": try Value(json: patch)])
            let condition = admission.condition(new, replacing: old, of: EtcdCluster.kind)
            var fields: [String] = []
            do throws(StoreError) {
                if old == nil {
                    _ = try await store.create(new, kind: EtcdCluster.kind, provided: condition)
                } else {
                    _ = try await store.update(new, kind: EtcdCluster.kind, provided: condition)
                }
            } catch {
                guard case .refused(_, let problems) = error else { throw error }
                fields = problems.map(\.path.description)
            }
            #expect(fields == refused)
        }
    }

    @Test("A quota that the memory file system cannot hold is refused", arguments: [("64Mi", true), ("8Gi", false)])
    func sharedMemory(quota: String, fits: Bool) async throws {
        try await withStore { store, admission in
            var host = EtcdHost()
            host.metadata = ObjectMeta(name: HostName.own, namespace: "")
            host = try await store.create(host)
            host.status.sharedMemory = HostCapacity(total: .mebibytes(520), available: .mebibytes(520))
            try await store.updateStatus(host)
            let storage = #""medium":"Memory","acceptDataLoss":true,"quota":"\#(quota)""#
            let new = try cluster("events", #","size":1,"storage":{\#(storage)}"#).document
            let problems = await admission.problems(new, replacing: nil, of: EtcdCluster.kind)
            #expect(problems.map(\.path.description) == (fits ? [] : ["spec.storage.quota"]))
        }
    }

    @Test("Concurrent writes cannot exceed a quota together")
    func quotasAtOnce() async throws {
        try await withStore { store, admission in
            var team = Namespace(name: "team")
            team.metadata.annotations = [
                Namespace.quotaPrefix + "etcdclusters": "5", Namespace.quotaPrefix + Namespace.membersQuota: "9",
            ]
            try await store.create(team)
            func race(_ count: Int, _ write: @escaping @Sendable (Int) async throws -> Void) async throws -> Int {
                try await withThrowingTaskGroup(of: Bool.self) { group in
                    for number in 0..<count {
                        group.addTask {
                            do {
                                try await write(number)
                                return true
                            } catch {
                                guard let error = error as? StoreError, case .refused = error else { throw error }
                                return false
                            }
                        }
                    }
                    return try await group.reduce(0) { $0 + ($1 ? 1 : 0) }
                }
            }
            let made = try await race(50) { number in
                let new = try cluster("c\(number)", in: "team", #","size":1"#).document
                let condition = admission.condition(new, replacing: nil, of: EtcdCluster.kind)
                _ = try await store.create(new, kind: EtcdCluster.kind, provided: condition)
            }
            let left = try await store.list(EtcdCluster.self, in: "team")
            #expect(made == 5 && left.count == 5)
            // Five members exist, so two clusters can grow by two each, and no other.
            let grown = try await race(5) { number in
                var larger = left[number]
                larger.spec.size = 3
                let condition = admission.condition(
                    larger.document, replacing: left[number].document, of: EtcdCluster.kind)
                _ = try await store.update(larger.document, kind: EtcdCluster.kind, provided: condition)
            }
            #expect(grown == 2)
            #expect(try await store.list(EtcdCluster.self, in: "team").reduce(0) { $0 + ($1.spec.size ?? 0) } == 9)
        }
    }

    @Test(
        "A quota is a number or an amount for a known resource",
        arguments: [
            ("etcdclusters", "ten", false), ("etcdclusters", "-1", false), ("pods", "1", false), ("members", "9", true),
            ("limits.cpu", "500m", true), ("limits.memory", "16Gi", true), ("storage.memory", "much", false),
        ]
    )
    func quotaAnnotations(subject: String, text: String, isGood: Bool) {
        var namespace = Namespace(name: "team")
        namespace.metadata.annotations[Namespace.quotaPrefix + subject] = text
        let problems = RecordRules.problems(namespace.document, replacing: nil, of: Namespace.kind)
        #expect(problems.isEmpty == isGood)
    }

    @Test(
        "A record with data is protected from deletion",
        arguments: [
            // The spec, whether the cluster has formed, and whether it may be deleted.
            ("", false, true), ("", true, false), (#","deletionProtection":false"#, true, true),
            (#","deletionProtection":true"#, false, false),
        ])
    func protection(spec: String, hasFormed: Bool, mayGo: Bool) async throws {
        try await withStore { store, admission in
            try await store.create(Namespace(name: "team"))
            var record = try await store.create(try cluster("orders", in: "team", spec))
            if hasFormed {
                record.status.clusterID = "cafe"
                record = try await store.updateStatus(record)
            }
            let objection = await admission.objection(toRemoving: record.document, of: EtcdCluster.kind)
            #expect((objection == nil) == mayGo, "\(objection ?? "")")
            let namespace = try await store.get(Namespace.self, named: "team")
            let wider = await admission.objection(toRemoving: namespace.document, of: Namespace.kind)
            #expect((wider == nil) == mayGo, "\(wider ?? "")")
        }
    }

    @Test("The authority of a cluster is neither deleted nor replaced until a person allows it")
    func authority() async throws {
        try await withStore { store, admission in
            var secret = Secret()
            secret.metadata = ObjectMeta(name: "orders-authority")
            secret.metadata.ownerReferences = [OwnerReference(to: try await store.create(try cluster("orders", "")))]
            secret.data = ["authority.key": "YQ==", "trusted.crt": "Yg=="]
            secret = try await store.create(secret)
            func refusals(of secret: Secret) async -> (removal: String?, change: [String]) {
                var changed = secret
                changed.data["authority.key"] = "Yw=="
                let problems = await admission.problems(changed.document, replacing: secret.document, of: Secret.kind)
                return (
                    await admission.objection(toRemoving: secret.document, of: Secret.kind), problems.map { "\($0)" }
                )
            }
            let (removal, change) = await refusals(of: secret)
            #expect(removal?.contains("delete secret orders-authority --unprotect") == true && change.count == 1)
            var (allowed, orphan) = (secret, secret)
            allowed.metadata.annotations[Secret.deletionProtection] = "false"
            orphan.metadata.ownerReferences[0].uid = "former"
            for other in [allowed, orphan] {
                let (removal, change) = await refusals(of: other)
                #expect(removal == nil && change.isEmpty)
            }
        }
    }

    @Test("A Secret with the keys of backups is protected until a person allows its deletion")
    func keys() async throws {
        try await withStore { store, admission in
            var secret = Secret()
            secret.metadata = ObjectMeta(name: "keys")
            secret = try await store.create(secret)
            func objection() async -> String? {
                await admission.objection(toRemoving: secret.document, of: Secret.kind)
            }
            #expect(await objection() == nil)
            try await store.create(
                try cluster(
                    "orders", #","backup":{"interval":"1h","encryption":{"secretRef":{"name":"keys"}}}"#))
            #expect(await objection()?.contains("EtcdCluster \"orders\"") == true)
            secret.metadata.annotations[Secret.deletionProtection] = "false"
            #expect(await objection() == nil)
        }
    }

    @Test(
        "A change of a Secret keeps the keys that stored backups need",
        arguments: [
            // The new keys, the key that the backup needs, whether the change is permitted, and the rejected fields.
            (["k1": 1, "k2": 2, "k3": 3], "k1", false, []), (["k2": 2], "k2", false, []),
            (["k2": 2], "k1", false, ["data.k1"]), (["k1": 9, "k2": 2], "k1", false, ["data.k1"]),
            (["k3": 3], "k1", false, ["data.k1", "data.k2"]), (["k3": 3], "k1", true, []),
            (["k1": 1, "k2": 2, "note": nil], "k1", false, ["data"]),
        ] as [([String: UInt8?], String, Bool, [String])])
    func changedKeys(keys: [String: UInt8?], needed: String, isPermitted: Bool, expected: [String]) async throws {
        func secret(_ keys: [String: UInt8?], current: String) -> Secret {
            var secret = Secret()
            secret.metadata = ObjectMeta(name: "keys")
            secret.data = keys.mapValues { Base64.encode($0.map { Array(repeating: $0, count: 32) } ?? [1]) }
            secret.data["current"] = Base64.encode(Array(current.utf8))
            return secret
        }
        try await withStore { store, admission in
            let old = secret(["k1": 1, "k2": 2], current: "k2")
            var new = secret(keys, current: keys["k2"] == nil ? "k3" : "k2")
            if isPermitted { new.metadata.annotations[Secret.deletionProtection] = "false" }
            func problems() async -> [String] {
                await admission.problems(new.document, replacing: old.document, of: Secret.kind).map(\.path.description)
            }
            #expect(await problems().isEmpty)
            try await store.create(
                try cluster("orders", #","backup":{"interval":"1h","encryption":{"secretRef":{"name":"keys"}}}"#))
            var backup = EtcdBackup()
            backup.metadata = ObjectMeta(name: "first")
            backup.spec.clusterRef = LocalReference(name: "orders")
            backup = try await store.create(backup)
            backup.status.phase = .succeeded
            backup.status.keyID = needed
            backup.status.encryption = BackupEncryption()
            backup.status.encryption?.secretRef = LocalReference(name: "keys")
            try await store.updateStatus(backup)
            #expect(await problems() == expected)
        }
    }

    @Test("Keys of backups are protected from users who see only masks, and from the deletion of their namespace")
    func hiddenKeys() async throws {
        try await withStore { store, admission in
            let team = try await store.create(Namespace(name: "team"))
            var secret = Secret()
            secret.metadata = ObjectMeta(name: "keys", namespace: "team")
            func key(_ byte: UInt8) -> String { Base64.encode(Array(repeating: byte, count: 32)) }
            secret.data = ["k1": key(1), "k2": key(2), "current": Base64.encode(Array("k2".utf8))]
            secret = try await store.create(secret)
            try await store.create(
                try cluster(
                    "orders", in: "team",
                    #","backup":{"interval":"1h","log":{},"encryption":{"secretRef":{"name":"keys"}}}"#))
            var shown = secret
            shown.data = secret.data.mapValues { _ in Base64.encode(Array("masked".utf8)) }
            func problems(_ change: (inout Secret) -> Void) async -> [String] {
                var new = shown
                change(&new)
                return await admission.problems(new.document, replacing: shown.document, of: Secret.kind)
                    .map(\.path.description)
            }
            #expect(await problems { $0.data["k1"] = nil } == ["data.k1"])
            #expect(await problems { $0.data["k1"] = key(9) } == ["data.k1"])
            #expect(await problems { $0.data["k3"] = key(3) } == [])

            let objection = await admission.objection(toRemoving: team.document, of: Namespace.kind)
            #expect(objection?.contains("Secret \"keys\"") == true, "\(objection ?? "")")
            secret.metadata.annotations[Secret.deletionProtection] = "false"
            try await store.update(secret)
            #expect(await admission.objection(toRemoving: team.document, of: Namespace.kind) == nil)
        }
    }

    @Test("An immutable Secret keeps its values and stays immutable")
    func immutableSecret() throws {
        var old = Secret()
        old.metadata = ObjectMeta(name: "keys")
        (old.data, old.immutable) = (["a": "YQ=="], true)
        var new = old
        (new.data, new.immutable, new.type) = (["a": "Yg=="], nil, "other")
        let problems = RecordRules.problems(new.document, replacing: old.document, of: Secret.kind)
        #expect(problems.map(\.path.description) == ["type", "immutable", "data"])
    }

    @Test("Unusual settings cause warnings")
    func warnings() async throws {
        try await withStore { _, admission in
            let risky = try cluster(
                "orders",
                #","size":1,"deletionPolicy":"Delete","auth":{"secretRef":{"name":"root"}}"#)
            let warnings = await admission.warnings(risky.document, of: EtcdCluster.kind)
            #expect(
                warnings.map { $0.prefix { $0 != ":" } } == ["spec.auth.secretRef", "spec.size", "spec.deletionPolicy"])
            let dotted = try cluster(
                "orders",
                #","size":3,"backup":{"schedule":"* 3 * * *","storage":{"type":"S3","s3":{"endpoint":"https://h","bucket":"a.b","pathStyle":false}}}"#
            )
            #expect(
                await admission.warnings(dotted.document, of: EtcdCluster.kind).map { $0.prefix { $0 != ":" } }
                    == ["spec.backup.schedule", "spec.backup.storage.s3.pathStyle"])
        }
    }
}

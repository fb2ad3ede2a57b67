import Model
import Observers
import Store
import Testing

@testable import Admission
@testable import Controller

/// A namespace reaches only its own data.
struct NamespaceReachTests {
    private static func cluster(_ name: String, in namespace: String, _ spec: String) throws -> EtcdCluster {
        try EtcdCluster(
            document: try Value(
                json: """
                    {"apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdCluster",
                     "metadata": {"name": "\(name)", "namespace": "\(namespace)"}, "spec": {\(spec)}}
                    """))
    }

    private static func imported(_ url: String) -> String { #""provider": "Imported", "endpoints": ["\#(url)"]"# }

    private static func local(_ more: String) -> String { #""version": "3.5.30", \#(more)"# }

    private static func restore(from namespace: String) -> String {
        local(#""restore": {"storage": {}, "cluster": {"name": "pay", "namespace": "\#(namespace)"}, "latest": true}"#)
    }

    /// Stores a Local and an Imported cluster in `default`, and the namespace `team`.
    private static func fleet(_ parts: ControllerParts) async throws {
        _ = try await parts.store.create(Namespace(name: "team"))
        var pay = try await parts.store.create(try cluster("pay", in: "default", local(#""size": 1"#)))
        var member = MemberStatus()
        (member.name, member.endpoint, member.peerURL) = ("pay-0", "http://127.0.0.1:24790", "http://127.0.0.1:24791")
        (pay.status.members, pay.status.clusterID) = ([member], "abc")
        _ = try await parts.store.updateStatus(pay)
        _ = try await parts.store.create(try cluster("far", in: "default", imported("https://etcd.example:2379")))
    }

    /// Judges the write of a user with rights in some namespaces, and returns the record as it would be stored.
    private static func write(
        _ new: EtcdCluster, replacing old: EtcdCluster? = nil, rights: Set<String> = ["team"], _ parts: ControllerParts
    ) async throws -> (fields: [String], record: EtcdCluster) {
        let (problems, patch) = await parts.services.reach.admit(
            new.document, replacing: old?.document, of: EtcdCluster.kind, isStatus: false
        ) { rights.contains($0) || rights.contains("") }
        return (problems.map(\.path.description), try EtcdCluster(document: new.document.merging(patch: patch)))
    }

    @Test("A set gains no reach from its own records, and its imports hold their addresses")
    func sets() async throws {
        let directory = Self.local(#""backup": {"interval": "1h", "storage": {"path": "/etc"}}"#)
        let table: [(own: String, other: String?, namespace: String)] = [
            (directory, nil, "team"), (directory, directory, "team"),
            (Self.imported("https://new.example:2379"), Self.imported("https://new.example:2379"), "default"),
            (Self.imported("http://127.0.0.1:24790"), nil, "team"),
        ]
        try await ControllerParts.run { parts in
            try await Self.fleet(parts)
            let pay = try await parts.store.get(RecordID(EtcdCluster.kind, namespace: "default", name: "pay"))
            for (own, other, namespace) in table {
                let record = try Self.cluster("copy", in: "team", own)
                let all = try [record] + (other.map { [try Self.cluster("other", in: namespace, $0)] } ?? [])
                let set = ProposedSet(all.map { .create($0.document, as: RecordID(of: $0)) } + [.delete(pay)])
                let fields = try await set.inForce { try await Self.write(record, parts).fields }
                #expect(fields.count == 1, "\(own)")
            }
        }
    }

    @Test("What lies outside the namespace needs a right there, or in all namespaces")
    func admission() async throws {
        let aliases = [
            "127.0.0.1", "localhost", "127.1", "0.0.0.0", "[::1]", "[::ffff:7f00:1]", "2130706433", "a.example",
        ]
        var table: [(spec: String, right: String)] = aliases.map { (Self.imported("http://\($0):24790"), "default") }
        table += [
            (Self.imported("http://127.0.0.1:24791"), "default"),
            (Self.imported("https://ETCD.example.:2379"), "default"),
            (
                Self.imported("http://10.0.0.1:1")
                    + #", "endpointMap": [{"advertised": "http://a:1", "reachable": "http://127.0.0.1:24790"}]"#,
                "default"
            ),
            (Self.imported("http://10.0.0.1:24790"), "team"), (Self.imported("http://127.0.0.1:2379"), "team"),
            (Self.imported("https://other.example:2379"), "team"),
            (Self.restore(from: "default"), "default"), (Self.restore(from: "team"), "team"),
            (Self.local(#""backup": {"interval": "1h", "storage": {"path": "/etc"}}"#), ""),
            (Self.local(#""backup": {"interval": "1h"}"#), "team"),
            (Self.local(#""args": {"auth-token": "jwt,priv-key=/etc/key"}"#), ""),
            (Self.local(#""args": {"auth-token=jwt,priv-key=/etc/key,ttl": "1"}"#), ""),
            (Self.local(#""args": {"flag-of-tomorrow": "file"}"#), ""),
            (Self.local(#""args": {"max-txn-ops": "512", "auto-compaction-retention": "1h30m"}"#), "team"),
            (Self.local(#""args": {"auto-compaction-mode": "periodic", "auth-token": "simple"}"#), "team"),
        ]
        try await ControllerParts.run { parts in
            try await Self.fleet(parts)
            for (spec, right) in table {
                let record = try Self.cluster("copy", in: "team", spec)
                for rights: Set<String> in [["team"], ["team", "default"], [""]] {
                    let (fields, stored) = try await Self.write(record, rights: rights, parts)
                    #expect(fields.isEmpty == (rights.contains(right) || rights == [""]), "\(spec) with \(rights)")
                    if fields.isEmpty { try await parts.services.reach.require(stored) }
                    #expect((stored.metadata.annotations[ReachGrants.key] == nil) == (rights == [""]))
                }
            }
        }
    }

    @Test("A user keeps and copies what an administrator gave the namespace, but not the backups of another one")
    func given() async throws {
        try await ControllerParts.run { parts in
            try await Self.fleet(parts)
            let own =
                #", "args": {"auth-token": "jwt,priv-key=/k"}, "backup": {"interval": "1h", "storage": {"path": "/b"}}"#
            let old = try await parts.store.create(
                try Self.cluster("old", in: "team", Self.restore(from: "default") + own))
            try await parts.services.reach.require(old)
            var new = old
            new.spec.size = 5
            #expect(try await Self.write(new, replacing: old, parts).record == new)
            new.spec.backup?.storage.path = "/c"
            #expect(try await Self.write(new, replacing: old, parts).fields == ["spec.backup.storage.path"])

            let copy = try await Self.write(
                try Self.cluster("copy", in: "team", Self.restore(from: "team") + own), parts)
            #expect(copy.fields.isEmpty)
            try await parts.services.reach.require(copy.record)
            // Settings that the controller takes from a backup follow the same rule.
            var heir = copy.record
            heir.spec.args["auth-token"] = "jwt,priv-key=/other"
            #expect(await parts.services.reach.admit(copy: heir, replacing: copy.record).1.count == 1)
            let again = try Self.cluster("again", in: "team", Self.restore(from: "default"))
            #expect(try await Self.write(again, parts).fields == ["spec.restore.cluster.namespace"])
        }
    }

    @Test("The destination of a migration has the limit of the migration")
    func destination() async throws {
        try await ControllerParts.run { parts in
            try await Self.fleet(parts)
            let policy = #""backup": {"interval": "1h", "storage": {"path": "/b"}}"#
            _ = try await parts.store.create(try Self.cluster("source", in: "team", Self.local(policy)))
            var (copy, migration) = (try Self.cluster("copy", in: "team", Self.local(policy)), EtcdMigration())
            copy.spec.args = ["auth-token": "jwt,priv-key=/k"]
            migration.spec.destination = MigrationDestination()
            migration.spec.destination?.args = copy.spec.args
            let reach = parts.services.reach
            #expect(await reach.admit(destination: copy, of: migration).0 == copy)

            let flag = "flag auth-token=jwt,priv-key=/k"
            migration.metadata.annotations[ReachGrants.key] = ReachGrants(entries: [flag]).text
            let (limited, problems) = await reach.admit(destination: copy, of: migration)
            #expect(problems.isEmpty)
            #expect(
                ReachGrants.limit(limited.metadata.annotations[ReachGrants.key])?.entries == [flag, "directory /b"])
            try await reach.require(limited)
            // The members of an Imported source can show any flag.
            copy.spec.args["flag-of-tomorrow"] = "file"
            #expect(await reach.admit(destination: copy, of: migration).1.count == 1)
        }
    }

    @Test("Metadata and status are no way out")
    func sideDoors() async throws {
        try await ControllerParts.run { parts in
            try await Self.fleet(parts)
            var record = try Self.cluster("mine", in: "team", Self.local(#""size": 1"#))
            record.metadata.annotations[ReachGrants.key] = ReachGrants.everything
            let old = try await Self.write(record, parts).record
            #expect(old.metadata.annotations[ReachGrants.key] == "[]")
            for text in [nil, ReachGrants.everything, #"["backups default"]"#] {
                record.metadata.annotations[ReachGrants.key] = text
                #expect(try await Self.write(record, replacing: old, parts).record == old)
                let lifted = try await Self.write(record, replacing: old, rights: [""], parts).record
                #expect(lifted.metadata.annotations[ReachGrants.key] == text ?? "[]")
            }
            record = old
            record.metadata.annotations[EtcdCluster.undeletionKey] = "foreign"
            record.metadata.ownerReferences = [
                OwnerReference(to: try await parts.store.get(EtcdCluster.self, named: "pay", in: "default"))
            ]
            #expect(try await Self.write(record, replacing: old, parts).fields.count == 2)

            record = old
            record.status.incarnation = "other"
            for (rights, fields) in [("team", ["status.incarnation"]), ("", [])] {
                let (problems, _) = await parts.services.reach.admit(
                    record.document, replacing: old.document, of: EtcdCluster.kind, isStatus: true
                ) { $0 == rights }
                #expect(problems.map(\.path.description) == fields)
            }
        }
    }

    @Test("At use, neither a later cluster, nor another name, nor an advertised URL opens another namespace")
    func use() async throws {
        try await ControllerParts.run { parts in
            try await Self.fleet(parts)
            var record = try await Self.write(
                try Self.cluster("mine", in: "team", Self.imported("http://127.0.0.1:1")), parts
            ).record
            let target = try await parts.services.access.target(for: record)
            _ = try parts.services.members.client(for: "http://127.0.0.1:1", of: target)
            #expect(throws: (any Error).self) {
                try parts.services.members.client(for: "http://localhost:24790", of: target)
            }

            var (moved, aliased) = (record, record)
            moved.spec.endpoints = ["http://127.0.0.1:24790"]
            aliased.status.clusterID = "abc"
            for stored in [moved, aliased] {
                let problem = await #expect(throws: AccessProblem.self) {
                    try await parts.services.access.target(for: stored)
                }
                #expect(problem?.reason == "OutsideNamespace")
            }
            record = aliased
            record.metadata.annotations[ReachGrants.key] = ReachGrants.everything
            _ = try await parts.services.access.target(for: record)
        }
    }

    @Test("The etcd with the records needs rights in all namespaces, and a later import takes no cluster away")
    func holders() throws {
        var later = try Self.cluster("late", in: "other", Self.imported("http://10.0.0.2:2379"))
        later.metadata.annotations[ReachGrants.key] = "[]"
        later.metadata.creationTimestamp = Timestamp(secondsSinceEpoch: 20)
        let clusters = ManagedClusters([later], storeEndpoints: ["http://10.0.0.1:2379"])
        func needed(_ url: String, _ seconds: Int64?) -> [String] {
            clusters.rights(toConnectTo: url, from: "team", since: seconds.map { Timestamp(secondsSinceEpoch: $0) })
                .map(\.namespace)
        }
        #expect(needed("http://10.0.0.1:2379", 10) == [""])
        #expect(needed("http://10.0.0.2:2379", 10) == [])
        #expect(needed("http://10.0.0.2:2379", 30) == ["other"])
        #expect(needed("http://10.0.0.2:2379", nil) == ["other"])
    }
}

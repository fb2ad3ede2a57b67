import Model
import Testing

@testable import Plans

/// What a write of a cluster does, as a table of changes to a running one.
struct ClusterWriteEffectsTests {
    /// A formed cluster whose members run with its spec, or with other versions.
    static func cluster(_ spec: Value = [:], running versions: [String] = []) throws -> EtcdCluster {
        let whole = (["version": "3.5.30", "size": 3] as Value).merging(patch: spec)
        var cluster = try EtcdCluster(document: ["metadata": ["name": "a", "namespace": "default"], "spec": whole])
        (cluster.status, cluster.metadata.generation) = (ClusterPlanTests.situation().status, 4)
        cluster.status.clusterID = "9"
        cluster.status.members = Array(cluster.status.members.prefix(cluster.spec.size ?? 0))
        for index in cluster.status.members.indices {
            cluster.status.members[index].settings = MemberSettings(of: cluster.spec)
            if !versions.isEmpty { cluster.status.members[index].settings?.version = versions[index] }
        }
        return cluster
    }

    /// The sentences of a change; a dangerous one ends with "!".
    static func text(
        _ old: some Resource, _ patch: Value, _ facts: EffectFacts = EffectFacts(now: .now)
    ) -> String {
        var new = old.document.merging(patch: ["spec": patch])
        new["status"] = .none
        return text(WriteEffects.of(new, replacing: old.document, of: type(of: old).kind, facts))
    }

    static func text(_ effects: [RecordEffect]) -> String {
        effects.map { $0.sentence + ($0.dangerous ? "!" : "") }.joined(separator: "; ")
    }

    @Test("Each field of the spec has one row")
    func complete() {
        #expect(ClusterWriteEffects.table.flatMap(\.fields).sorted() == EtcdClusterSpec.fields.map(\.name).sorted())
    }

    @Test("A change says what it does to the members and their clients")
    func changes() throws {
        let hourly: Value = ["backup": ["interval": "1h"]]
        let users: Value = [
            "auth": ["enabled": true, "secretRef": ["name": "root"], "users": [["name": "app"], ["name": "old"]]]
        ]
        let cases: [(stored: Value, change: Value, text: String)] = [
            ([:], [:], ""),
            ([:], ["downgradeFrom": "3.5.30", "bootstrap": "Empty"], ""),
            ([:], ["version": "3.5.16"], "downgrades etcd from 3.5.30 to 3.5.16!; restarts 3 members"),
            ([:], ["version": "3.6.14"], "upgrades etcd from 3.5.30 to 3.6.14; restarts 3 members"),
            ([:], ["size": 5], "adds 2 members"),
            ([:], ["size": 1], "removes 2 members!"),
            ([:], ["learners": ["count": 1]], "adds 1 learner"),
            ([:], ["args": ["max-txn-ops": "500"]], "changes the flag max-txn-ops; restarts 3 members"),
            ([:], ["storage": ["quota": "4Gi"]], "changes the quota from 2Gi to 4Gi; restarts 3 members"),
            ([:], ["resources": ["memory": "1Gi"]], "changes the CPU or the memory of the members; restarts 3 members"),
            ([:], ["tuning": [:], "resources": [:]], ""),
            (
                ["size": 1], ["tuning": ["batchLimit": 500]],
                "changes the tuning of etcd; restarts the only member: the cluster does not serve for some seconds!"
            ),
            ([:], ["hibernated": true], "stops all members, after a verified backup!"),
            (["hibernated": true], ["hibernated": false], "starts all members again"),
            (
                ["paused": true], ["version": "3.5.33"],
                "upgrades etcd from 3.5.30 to 3.5.33; restarts 3 members once the cluster is no longer paused"
            ),
            (
                [:], ["tls": ["automatic": true]],
                "turns on TLS: clients need https and certificates!; restarts 3 members"
            ),
            (users, ["auth": ["users": [["name": "app"]]]], "revokes the access of the user old!"),
            (users, ["auth": nil], "turns off authentication: every client can change all keys!"),
            ([:], hourly, "turns on backups"),
            (hourly, ["backup": ["enabled": false, "interval": nil]], "turns off backups!"),
            (hourly, ["backup": ["suspend": true]], "turns off scheduled backups!"),
            (hourly, ["backup": ["interval": "2h"]], "changes spec.backup.interval"),
            (hourly, ["backup": ["retention": ["keepLast": 2]]], "deletes the backups beyond the lower retention!"),
            ([:], ["deletionProtection": false], "turns off the protection from deletion!"),
            ([:], ["repair": "Manual"], "turns off repairs!"),
        ]
        for (stored, change, text) in cases {
            let old = try Self.cluster(stored)
            var new = try Self.cluster(stored.merging(patch: change))
            new.status = EtcdClusterStatus()
            let effects = WriteEffects.of(
                new.document, replacing: old.document, of: EtcdCluster.kind, EffectFacts(now: .now))
            #expect(Self.text(effects) == text, "\(change.json)")
        }
    }

    @Test("Only members that lack the new version restart")
    func unfinishedUpgrade() throws {
        let waiting = try Self.cluster(running: ["3.5.16", "3.5.16", "3.5.16"])
        #expect(Self.text(waiting, ["version": "3.5.16"]) == "cancels the change to etcd 3.5.30")
        let begun = try Self.cluster(running: ["3.5.16", "3.5.30", "3.5.16"])
        #expect(Self.text(begun, ["version": "3.5.16"]) == "downgrades etcd from 3.5.30 to 3.5.16!; restarts 1 member")
    }

    @Test("No member of a retired cluster restarts")
    func retired() throws {
        var old = try Self.cluster()
        old.status.retirement = ClusterRetirement()
        old.status.retirement?.successor = "b"
        #expect(
            Self.text(old, ["version": "3.5.33"])
                == "upgrades etcd from 3.5.30 to 3.5.33 only if the retired cluster runs again")
    }

    @Test("A new destination gets its data from its migration")
    func destination() throws {
        var (facts, migration) = (EffectFacts(now: .now), EtcdMigration())
        migration.metadata = ObjectMeta(name: "m", namespace: "default")
        migration.spec.destinationRef.name = "a"
        facts.migrations = [migration]
        var new = try Self.cluster()
        new.status = EtcdClusterStatus()
        let effects = WriteEffects.of(new.document, replacing: .none, of: EtcdCluster.kind, facts)
        #expect(Self.text(effects) == "creates 3 members with etcd 3.5.30; gets its data from EtcdMigration m")
    }

    @Test("A change names the rollout that paces it, and the one that it undoes")
    func rollouts() throws {
        var (facts, rollout) = (EffectFacts(now: .now), EtcdRollout())
        rollout.metadata = ObjectMeta(name: "r", namespace: "default")
        facts.rollouts = [rollout]
        #expect(
            Self.text(try Self.cluster(), ["version": "3.5.33"], facts)
                == "upgrades etcd from 3.5.30 to 3.5.33; restarts 3 members in the waves of EtcdRollout r")

        var (entry, wave) = (WaveCluster(), WaveStatus())
        (entry.name, entry.state, entry.former) = ("default/a", .changed, 0)
        wave.clusters = [entry]
        rollout.spec.change.patch = ["size": 3]
        (rollout.status.waves, rollout.status.formerValues, rollout.status.phase) = ([wave], [["size": 5]], .completed)
        facts.rollouts = [rollout]
        let old = try Self.cluster()
        #expect(Self.text(old, ["size": 5], facts) == "adds 2 members; reverts the change that EtcdRollout r has made!")
        #expect(Self.text(old, ["size": 7], facts) == "adds 4 members")
    }

    @Test("A creation and a deletion say what becomes of the data")
    func life() throws {
        func text(_ new: EtcdCluster?, _ old: EtcdCluster?) -> String {
            Self.text(
                WriteEffects.of(new?.document, replacing: old?.document, of: EtcdCluster.kind, EffectFacts(now: .now)))
        }
        #expect(text(try Self.cluster(), nil) == "creates 3 members with etcd 3.5.30")
        #expect(text(nil, try Self.cluster()) == "deletes the cluster; its data goes into quarantine!")
        #expect(text(nil, try Self.cluster(["deletionPolicy": "Delete"])) == "deletes the cluster and its data!")
    }
}

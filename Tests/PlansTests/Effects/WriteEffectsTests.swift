import Model
import Testing

@testable import Plans

/// What writes of the kinds beside clusters do.
struct WriteEffectsTests {
    private typealias Clusters = ClusterWriteEffectsTests

    private func record<Record: Resource>(_: Record.Type, _ spec: Value, named name: String = "x") throws -> Record {
        let namespace: Value = Record.kind.isNamespaced ? "default" : ""
        return try Record(document: ["metadata": ["name": .string(name), "namespace": namespace], "spec": spec])
    }

    private func text<Record: Resource>(
        _ new: Record?, _ old: Record?, _ facts: EffectFacts = EffectFacts(now: .now)
    ) -> String {
        Clusters.text(WriteEffects.of(new?.document, replacing: old?.document, of: Record.kind, facts))
    }

    @Test("Each kind has a rule", arguments: RegisteredKind.all.map(\.kind).filter { $0 != Event.kind })
    func complete(kind: Kind) {
        let effects = WriteEffects.of(.none, replacing: ["metadata": 1], of: kind, EffectFacts(now: .now))
        #expect(Clusters.text(effects) == "deletes a record that cannot be read, with unknown effects!")
    }

    @Test("An approval, also by the mode, is dangerous until the migration is over")
    func migration() throws {
        var old = try record(EtcdMigration.self, ["sourceRef": ["name": "a"], "destinationRef": ["name": "b"]])
        let approval = "approves the cut-over: clients lose a, and must use b unless a gateway moves them!"
        #expect(text(old, nil) == "starts to copy a to b")
        #expect(text(nil, old) == "stops copying a to b!")
        #expect(Clusters.text(old, ["cutover": ["approved": true]]) == approval)
        #expect(Clusters.text(old, ["cutover": ["mode": "Automatic"]]) == approval)
        #expect(Clusters.text(old, ["goal": "FailedOver"]) == "starts the failover: b replaces a!")
        old.status.phase = .completed
        #expect(Clusters.text(old, ["cutover": ["approved": true]]) == "changes spec.cutover")
        #expect(Clusters.text(old, ["goal": "RolledBack"]) == "reverts the move: clients must return from b to a!")
        #expect(text(nil, old) == "deletes the record of the migration; the clusters stay")
    }

    @Test("A gateway says when its clients get another address or other data")
    func gateway() throws {
        var old = try record(EtcdGateway.self, ["clusterRef": ["name": "a"]])
        var (instance, route, host) = (GatewayInstanceStatus(), GatewayRoute(), EtcdHost())
        (instance.host, instance.address, instance.port) = (HostName.own, "127.0.0.1", 2400)
        (route.cluster, route.formerClusters) = ("a", ["left"])
        (old.status.instances, old.status.route, old.status.endpoints) = ([instance], route, ["http://127.0.0.1:2400"])
        host.metadata = ObjectMeta(name: HostName.own, namespace: "")
        host.status.address = "127.0.0.1"
        var facts = EffectFacts(now: .now)
        (facts.hosts, facts.clusters) = ([host], [try Clusters.cluster()])
        let cases: [(change: Value, text: String)] = [
            (["port": 2400], "changes spec.port"),
            (["port": 2500], "gets another address for 1 instance; clients need it!"),
            (["replicas": 2], "adds 1 instance"),
            (["clusterRef": ["name": "b"]], "moves the clients of a to b: their watches end, and no data is copied!"),
            (["clusterRef": ["name": "left"]], "changes spec.clusterRef"),
        ]
        for (change, text) in cases { #expect(Clusters.text(old, change, facts) == text) }
        #expect(text(nil, old) == "deletes the gateway: clients lose http://127.0.0.1:2400!")
    }

    @Test("A drain names the members that leave the machine")
    func drain() throws {
        var (facts, host) = (EffectFacts(now: .now), EtcdHost())
        host.metadata = ObjectMeta(name: HostName.own, namespace: "")
        (facts.hosts, facts.clusters) = ([host], [try Clusters.cluster()])
        #expect(Clusters.text(host, ["drained": true], facts) == "moves 3 members to other machines and addresses!")
    }

    @Test("A Secret names the user whose password changes, and no value")
    func password() throws {
        var facts = EffectFacts(now: .now)
        let user: Value = ["name": "app", "secretRef": ["name": "x"]]
        facts.clusters = [
            try Clusters.cluster(["auth": ["enabled": true, "secretRef": ["name": "r"], "users": [user]]])
        ]
        var old = Secret()
        (old.metadata, old.data) = (ObjectMeta(name: "x", namespace: "default"), ["password": "b25l"])
        var new = old
        new.data = ["password": "dHdv"]
        #expect(text(new, old, facts) == "changes the password of the user app in a!")
        #expect(text(new, old) == "changes the value password")
        #expect(text(nil, old, facts) == "deletes a Secret of the cluster a!")
    }

    @Test("A binding names who gets and who loses the role")
    func binding() throws {
        let old = try record(RoleBinding.self, ["role": "viewer", "subjects": [["kind": "User", "name": "ann"]]])
        #expect(
            Clusters.text(old, ["subjects": [["kind": "User", "name": "bob"]]])
                == "revokes the role viewer in all namespaces from ann!; grants the role viewer in all namespaces to bob"
        )
    }
}

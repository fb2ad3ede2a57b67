import Etcd
import KeyRestore
import Kubernetes
import Model
import Testing

/// What a restore of keys writes, in which order, and what it says.
struct RestorePlannerTests {
    private typealias Keys = SampleKeys
    private static let deleting: Value = ["deletionTimestamp": "2026-11-21T14:00:00Z"]

    @Test("Only missing keys are written, unless overwriting is requested; each write has its guard")
    func overwriting() {
        let past = [Keys.key("a", "1"), Keys.key("b", "1"), Keys.key("c", "1")]
        let present = [Keys.key("b", "1"), Keys.key("c", "2", revision: 9)]
        #expect(Keys.plan(past: past, present: present).summary == ["Create a", "Same b", "Differs c"])
        let plan = Keys.plan(past: past, present: present) { $0.overwrites = true }
        #expect(plan.summary == ["Create a", "Change c", "Same b"])
        #expect(plan.writes.map(\.condition) == [.isUnchanged([0x61], since: 0), .isUnchanged([0x63], since: 9)])
        let later = Keys.plan(past: past, present: [present[0], Keys.key("c", "2", revision: 10)]) {
            $0.overwrites = true
        }
        #expect(later.digest != plan.digest)
    }

    @Test(
        "A key with a lease is written only on request",
        arguments: [
            (LeaseChoice.skip, ["Leased alive", "Leased ended", "Leased now"], []),
            (.keep, ["Create alive", "Change now", "LeaseEnded ended"], [7, 0]),
            (.drop, ["Create alive", "Create ended", "Change now"], [0, 0, 0]),
        ] as [(LeaseChoice, [String], [Int64])])
    func leases(choice: LeaseChoice, summary: [String], leases: [Int64]) {
        let past = [Keys.key("alive", "", lease: 7), Keys.key("ended", "", lease: 8), Keys.key("now", "1")]
        let plan = Keys.plan(past: past, present: [Keys.key("now", "2", lease: 7)], leases: [7]) {
            ($0.leases, $0.overwrites) = (choice, true)
        }
        #expect(plan.summary == summary && plan.writes.map(\.lease) == leases)
        #expect(plan.notes.contains { $0.contains("lease") })
    }

    @Test("The Namespace and the definition come first, and owners before their dependents, also in a circle")
    func order() {
        let past = [
            Keys.object("apiextensions.k8s.io/customresourcedefinitions/widgets.example.com"),
            Keys.object("configmaps/shop/x", metadata: Keys.owned(by: "ConfigMap", "y")),
            Keys.object("configmaps/shop/y", metadata: Keys.owned(by: "ConfigMap", "x")),
            Keys.object("configmaps/other/z"), Keys.object("deployments/shop/web"), Keys.object("events/shop/e"),
            Keys.object("example.com/widgets/shop/w"), Keys.object("namespaces/shop"),
            Keys.object("pods/shop/web-1-a", metadata: Keys.owned(by: "ReplicaSet", "web-1")),
            Keys.object("replicasets/shop/web-1", metadata: Keys.owned(by: "Deployment", "web")),
            Keys.object("secrets/shop/s", metadata: Keys.owned(by: "Widget", "w")),
        ]
        let plan = Keys.plan(past: past) { $0.kubernetes.namespaces = ["shop"] }
        let names = ["shop", "widgets.example.com", "y", "x", "w", "s", "web", "web-1", "web-1-a"]
        #expect(plan.summary == names.map { "Create \($0)" } + ["Event e"])
        #expect(plan.writes.map(\.stage) == [0, 0, nil, nil, 5, nil, 5, nil, nil])
        #expect(!plan.notes.contains { $0.contains("without their") })
        let single = Keys.plan(past: past, present: [past[0]]) {
            ($0.kubernetes.kinds, $0.overwrites) = (["Widget"], true)
        }
        #expect(single.summary == ["Create shop", "Create w"])
    }

    @Test("Nothing is written that a deletion would remove again")
    func deletions() {
        let (map, living) = (Keys.object("configmaps/shop/c"), Keys.object("namespaces/shop"))
        let dying = Keys.object("namespaces/shop", metadata: Self.deleting)
        let pod = Keys.object("pods/shop/p", metadata: Self.deleting)
        for (past, present, summary) in [
            ([map, living, pod], [], ["Create shop", "Create c", "BeingDeleted p"]),
            ([map, dying], [], ["ParentDeleted c", "ParentDeleted shop"]),
            ([map, dying], [living], ["Create c", "BeingDeleted shop"]),
            ([map, living], [dying], ["Terminating c", "Terminating shop"]),
        ] {
            let plan = Keys.plan(past: past, present: present) {
                ($0.kubernetes.namespaces, $0.overwrites) = (["shop"], true)
            }
            #expect(plan.summary == summary)
        }
    }

    @Test("A Service is left if another one has its address or its node port")
    func addresses() {
        func service(_ path: String, _ address: String, _ port: Int64) -> KeyValue {
            Keys.object(
                "services/specs/\(path)",
                spec: ["clusterIP": .string(address), "ports": [["nodePort": .integer(port)]]])
        }
        let past = [
            service("shop/a", "10.0.0.1", 0), service("shop/b", "10.0.0.2", 30001), service("shop/c", "None", 0),
            service("shop/d", "10.0.0.4", 30004),
        ]
        let present = [
            service("new/x", "10.0.0.1", 30001), service("new/y", "None", 0), service("shop/d", "10.0.0.4", 0),
        ]
        let plan = Keys.plan(past: past, present: present) { $0.overwrites = true }
        #expect(plan.summary == ["Create c", "Change d", "AddressTaken a", "AddressTaken b"])
        #expect(plan.left.last?.detail == "Service new/x has its node port 30001 now")
    }

    @Test(
        "An object is left if no present one of its resource is encrypted like it",
        arguments: [
            ("k1", "k1", false, "Create"), ("k1", "k2", false, "OldEncryption"), ("k1", "k2", true, "Create"),
            ("", "k2", false, "OldEncryption"), ("k1", "", false, "OldEncryption"),
        ])
    func encryption(old: String, new: String, isAllowed: Bool, result: String) {
        func secret(_ name: String, _ key: String) -> KeyValue {
            key.isEmpty
                ? Keys.object("secrets/shop/\(name)")
                : Keys.key("/registry/secrets/shop/\(name)", "k8s:enc:aescbc:v1:\(key):?")
        }
        let plan = Keys.plan(past: [secret("a", old)], present: [secret("b", new)]) {
            $0.allowsOldEncryption = isAllowed
        }
        #expect(plan.summary == ["\(result) a"])
        #expect(
            plan.notes.contains { $0.contains(result == "Create" ? "aescbc v1, key k1" : "--allow-old-encryption") })
    }

    @Test("An object that lacks its Namespace, its definition, its owner or its volume has a warning")
    func warnings() {
        let past = [
            Keys.object("persistentvolumeclaims/a/data", spec: ["volumeName": "disk"]),
            Keys.object("example.com/widgets/b/w"),
            Keys.object("replicasets/a/new", metadata: Keys.owned(by: "Deployment", "other")),
            Keys.object("replicasets/a/old", metadata: Keys.owned(by: "Deployment", "web")),
        ]
        let present = [
            Keys.object("namespaces/a"), Keys.object("deployments/a/web"),
            Keys.object("deployments/a/other", metadata: ["uid": "newer"]),
        ]
        #expect(
            Keys.plan(past: past, present: present).writes.map(\.entry.detail) == [
                "its PersistentVolume disk is missing",
                "Namespace b is missing; CustomResourceDefinition widgets.example.com is missing",
                "its owner Deployment other is missing", "",
            ])
    }

    @Test("The bookkeeping of an API server is left, and other data below /registry is restored like any key")
    func foreign() {
        let past = [
            Keys.key("/registry/events/a/b", "text"), Keys.object("ranges/serviceips"),
            Keys.key("compact_rev_key", "3"),
        ]
        #expect(Keys.plan(past: past).summary == ["Create b", "Bookkeeping serviceips", "Bookkeeping compact_rev_key"])
    }
}

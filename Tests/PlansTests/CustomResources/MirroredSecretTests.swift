import Model
import Testing

@testable import Plans

/// The Secrets that come from Kubernetes, and those that go there.
struct MirroredSecretTests {
    private static let users: Value = [
        "version": "3.5.30",
        "auth": [
            "enabled": true, "secretRef": ["name": "root"], "users": [["name": "web", "secretRef": ["name": "web"]]],
        ],
    ]

    private static func secret(_ texts: [String: String], metadata: Value = [:]) -> Value {
        ["metadata": metadata, "data": MirrorWorld.data(texts).encoded]
    }

    @Test("A Secret arrives before the record, follows its original, and outlives it")
    func copies() {
        var world = MirrorWorld(spec: Self.users)
        world.facts.kubernetesSecrets["web"] = Self.secret(["password": "one", "old": "x"])
        #expect(world.pass() == [.finalizer, .copy("web"), .spec, .status])
        world.facts.kubernetesSecrets["web"] = Self.secret(["password": "two"])
        #expect(world.pass() == [.copy("web")])
        world.facts.kubernetesSecrets["web"] = .none
        #expect(world.pass() == [] && world.facts.secrets["web"]?.data == MirrorWorld.data(["password": "two"]))
    }

    @Test("A person's Secret is not replaced, and one of a pool is not copied")
    func foreignSecrets() {
        var world = MirrorWorld(spec: Self.users)
        world.issue("root", ["password": "mine"])
        world.facts.kubernetesSecrets["root"] = Self.secret(["password": "other"])
        world.facts.kubernetesSecrets["web"] = Self.secret(
            ["password": "x"], metadata: ["labels": [PodNames.poolLabel: "main"]])
        #expect(world.pass() == [.finalizer, .status])
        #expect(world.condition(CustomKind.accepted)?.message.hasPrefix("spec.auth.secretRef: Secret \"root\"") == true)
    }

    @Test("A Secret that cannot be copied does not keep the manifest from naming another")
    func replacement() {
        var world = MirrorWorld(spec: ["tls": ["secretRef": ["name": "one"]]])
        #expect(world.pass() == [.finalizer, .status], "the record waits for its Secret")
        #expect(world.condition(CustomKind.accepted)?.reason == "Waiting")
        world.facts.kubernetesSecrets = ["one": Self.secret([:]), "two": Self.secret([:])]
        world.pass()
        (world.facts.kubernetesSecrets["one"], world.failures[.copy("one")]) = (Self.secret(["a": "b"]), "refused")
        #expect(world.pass() == [.copy("one"), .status] && world.condition(.ready)?.status == .false)
        world.edit(["spec": ["tls": ["secretRef": ["name": "two"]]]])
        #expect(world.pass() == [.copy("two"), .copy("one"), .spec, .status])
    }

    @Test("Every reference to a Secret in the custom kinds has a name by which it is found")
    func references() {
        func names(in schema: Schema, _ name: String) -> [String] {
            switch schema.shape {
            case .array(let element): names(in: element, name)
            case LocalReference.schema.shape: [name]
            case .object(let fields): fields.flatMap { names(in: $0.schema, $0.name) }
            default: []
            }
        }
        let all = Set(CustomKind.all.flatMap { names(in: $0.registered.schema, "") })
        var world = MirrorWorld()
        for name in all { world.edit(["spec": [name: ["name": .string(name.lowercased())]]]) }
        let others = all.subtracting(
            ReferencedSecrets(world.facts).references.map { String($0.field.description.dropFirst(5)) })
        #expect(
            others == [
                "backupRef", "clusterRef", "destinationRef", "gatewayRef", "migrationRef", "reverses", "sourceRef",
            ])
    }

    @Test("The client Secret names the Service, is restored after an edit, and replaces no other Secret")
    func publication() {
        var world = MirrorWorld.running()
        #expect(world.text("endpoints", of: "orders-client") == "https://shop-orders.etcd.svc.cluster.local:2379")
        #expect(world.text("memberEndpoints", of: "orders-client") == "https://member:2379")
        let before = world.facts.kubernetesSecrets["orders-client"]?["data"]
        world.facts.kubernetesSecrets["orders-client"]?["data"] = ["other": "eA=="]
        #expect(world.pass() == [.secret("orders-client")])
        #expect(world.facts.kubernetesSecrets["orders-client"]?["data"] == before)
        world.facts.kubernetesSecrets["orders-client"] = Self.secret(["mine": "x"])
        #expect(world.pass() == [.status] && world.condition(.ready)?.reason == "ClientSecretMissing")
    }

    @Test("The first client Secret waits for a declared gateway, and then names its Service")
    func gateway() {
        var world = MirrorWorld.running()
        (world.facts.kubernetesSecrets, world.facts.declaredGateways) = ([:], ["front"])
        #expect(world.pass() == [.status] && world.condition(.ready)?.message.contains("\"front\"") == true)
        var gateway = EtcdGateway()
        (gateway.metadata, gateway.spec.placement) = (ObjectMeta(name: "front", namespace: "shop"), GatewayPlacement())
        (gateway.spec.clusterRef.name, gateway.status.endpoints) = ("orders", ["https://instance:2379"])
        gateway.spec.placement?.pool = "main"
        world.facts.gateways = [gateway]
        world.pass()
        #expect(
            world.text("endpoints", of: "orders-client") == "https://shop-front-gateway.etcd.svc.cluster.local:2379")
        world.facts.gateways = []
        #expect(!world.pass().contains(.secret("orders-client")), "the clients keep the address of a lost gateway")
    }

    @Test("A user's Secret has no right of root, saves its password from a loss, and goes with the user")
    func users() {
        var world = MirrorWorld.running(spec: Self.users)
        world.issue("orders-client", ["tls.crt": "certificate", "username": "root", "password": "secret"])
        world.issue("web", ["password": "made\n"])
        #expect(world.pass() == [.secret("orders-client"), .status], "a person's password stays in the store")
        #expect(world.condition(.ready)?.message.contains("annotate secret/web") == true)
        world.facts.secrets["web"]?.metadata.annotations[RecordOrigin.key] = RecordOrigin.open
        world.facts.isCertificateOfRoot = true
        #expect(world.pass() == [.status])
        world.facts.isCertificateOfRoot = false
        world.pass()
        #expect(["username", "password"].map { world.text($0, of: "orders-client-web") } == ["web", "made"])
        var lost = world
        (lost.facts.record, lost.facts.secrets) = (.none, [:])
        lost.pass()
        #expect(["root", "web"].map { lost.facts.secrets[$0]?.text("password") } == ["secret", "made"])
        world.edit(["spec": ["auth": ["users": nil]]])
        world.pass()
        #expect(Array(world.facts.kubernetesSecrets.keys) == ["orders-client"])
    }

    @Test("An imported Secret follows only the Kubernetes that it came from, and keeps its values otherwise")
    func following() {
        var (secret, origin) = (Secret(), SecretOrigin())
        secret.data = MirrorWorld.data(["ca.crt": "old", "username": "root"])
        (origin.namespace, origin.uid, origin.entries) = ("shop", "7", ["ca.crt": "tls/ca.pem"])
        func step(_ readings: [String: FollowStep.Reading]) -> FollowStep {
            FollowStep(secret, origin, readings) { $0.replacing(" key", with: "") }
        }
        func found(_ uid: Value, _ texts: [String: String] = ["ca.pem": "new key"]) -> FollowStep.Reading {
            .found(["tls": Self.secret(texts, metadata: ["uid": uid])])
        }
        #expect(step(["a": found("8")]).renewed == nil && step(["a": found("8")]).finding == nil)
        #expect(step(["a": .failed("forbidden")]).finding?.severity == .info)
        let first = step(["a": found("8", ["ca.pem": "foreign"]), "b": found("7")]).renewed
        #expect(first?.data == MirrorWorld.data(["ca.crt": "new", "username": "root"]))
        origin = SecretOrigin(annotation: first?.metadata.annotations[SecretOrigin.key]) ?? origin
        #expect(origin.pool == "b" && step(["b": found("9")]).renewed != nil)
        for reading in [found("7", [:]), .found([:]), .failed("forbidden")] {
            #expect(step(["b": reading]).renewed == nil && step(["b": reading]).finding?.severity == .warning)
        }
    }
}

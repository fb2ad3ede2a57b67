import Crypto
import Model
import TestSupport
import Testing

/// Custom resources under a real API server, scheduler and controller manager, with Helm and kubectl.
@Suite(.enabled(if: ResourceRig.isPossible, PodRig.needs), .timeLimit(.minutes(20)))
struct CustomResourceTests {
    private static let sample = [
        "--namespace=shop",
        "--set=image.repository=registry.example/etcd,etcd.size=1,etcd.gateway=true,"
            + "image.tag=v\(EtcdNumber.v3_5_30),etcd.version=\(EtcdNumber.v3_5_30)",
    ]

    @Test("An application's chart has its own etcd, whose data outlives the chart, the definitions and the namespace")
    func chart() async throws {
        try await ResourceRig.run { shop, process in
            try await shop.helm("install", "cart", "sample-app", Self.sample[0], Self.sample[1], "--wait")
            #expect(
                try await shop.access("cart-client").endpoints == [
                    "https://shop-cart-gateway.etcd.svc.cluster.local:2379"
                ])
            #expect(try await shop.etcdctl("cart-client", "get", "greeting").contains("hello"))
            #expect(shop.rig.log("shop-cart-0.host.log").contains(#""msg":"ready to serve client requests""#))
            try await Self.compareEvents(in: shop)
            let processes = shop.rig.processes
            try await Self.refuse(in: shop)
            try await Self.handOver(in: shop)
            try await Self.showEmptyLists(to: shop, &process)

            try await Self.removeGateway(in: shop)

            try await shop.helm("uninstall", "cart", "--namespace=shop", "--wait")
            #expect(try await shop.controller.lodestone("report").output.contains("shop/cart keeps working without"))
            try await shop.helm("install", "cart", "sample-app", Self.sample[0], Self.sample[1], "--wait")

            try await shop.patch("ec/cart", ["spec": ["deletionProtection": false, "deletionPolicy": "Delete"]])
            try await shop.wait("ec/cart")
            let definitions = "\(Project.root)/manifests/helm/lodestone/files/definitions.yaml"
            try await shop.rig.kubectl("delete", "-f", definitions, "--timeout=90s")
            #expect(try await shop.record("eg/cart")[path: "metadata", "deletionTimestamp"] == nil)
            #expect(try await shop.etcdctl("cart-client", "get", "greeting").contains("hello"))
            try await shop.rig.kubectl("apply", "-f", definitions)
            try await shop.rig.kubectl("wait", "--for=condition=Established", "-f", definitions)
            _ = try await shop.apply(ControllerFixture.manifest("cart", size: 1, version: EtcdNumber.v3_5_30))
            try await shop.wait("ec/cart")

            try await Self.restoreNamespace(of: shop)
            #expect(try await shop.record("ec/cart")[path: "metadata", "deletionTimestamp"] == nil)
            #expect(shop.rig.processes == processes, "the member has never restarted")
        }
    }

    /// Running Pods keep the address of a gateway whose resource is deleted, and new ones get the members.
    private static func removeGateway(in shop: ResourceRig) async throws {
        let running = try await shop.access("cart-client")
        try await shop.rig.kubectl("-n", "shop", "delete", "eg/cart")
        try await eventually("the Secret names the members", timeout: .seconds(60)) {
            try await shop.access("cart-client").endpoints == ["https://shop-cart.etcd.svc.cluster.local:2379"]
        }
        #expect(try await shop.record("eg/cart")[path: "metadata", "deletionTimestamp"] == nil)
        let answer = try await ClientAccess.succeed("the gateway serves") {
            try await running.etcdctl(all: ["get", "greeting"])
        }
        #expect(answer.contains("hello"))
    }

    @Test("After the loss of a switched gateway, the Secret returns to the former data only on request")
    func lostGateway() async throws {
        try await ResourceRig.run { shop, _ in
            for name in ["old", "new"] {
                _ = try await shop.apply(ControllerFixture.manifest(name, size: 1, version: EtcdNumber.v3_5_30))
            }
            let gateway: Value = [
                "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdGateway",
                "metadata": ["name": "front", "annotations": ["lodestone.dev/unprotect": "true"]],
                "spec": ["clusterRef": ["name": "old"], "replicas": 1],
            ]
            _ = try await shop.apply(gateway.json)
            for name in ["ec/old", "ec/new", "eg/front"] { try await shop.wait(name) }
            try await shop.patch("eg/front", ["spec": ["clusterRef": ["name": "new"]]])
            try await shop.wait("ec/old", for: "condition=ClientsMoved")
            try await shop.rig.kubectl("-n", "shop", "delete", "eg/front")
            let message = try await shop.message(of: "ec/old", for: "GatewayLost")
            #expect(
                try await shop.access("old-client").endpoints == [
                    "https://shop-front-gateway.etcd.svc.cluster.local:2379"
                ])
            let command = try #require(message.firstMatch(of: /`kubectl (.*)`/)?.1)
            try await shop.rig.kubectl(all: command.split(separator: " ").map(String.init))
            try await shop.wait("ec/old")
            #expect(try await shop.access("old-client").endpoints == ["https://shop-old.etcd.svc.cluster.local:2379"])
        }
    }

    /// A backup returns as Velero restores it, without its status, and is not made again.
    private static func restoreNamespace(of shop: ResourceRig) async throws {
        var manifest: Value = [
            "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdBackup", "metadata": ["name": "first"],
            "spec": ["clusterRef": ["name": "cart"]],
        ]
        _ = try await shop.apply(manifest.json)
        try await shop.wait("eb/first")
        let saved = try await shop.object("eb/first")
        manifest["metadata"]?["annotations"] = saved[path: "metadata", "annotations"]
        try await shop.rig.kubectl("delete", "namespace", "shop", "--timeout=120s")
        try await shop.rig.kubectl("create", "namespace", "shop")
        try await shop.rig.kubectl("-n", "shop", "create", "rolebinding", "team", "--clusterrole=edit", "--user=team")
        _ = try await shop.apply(manifest.json)
        try await shop.wait("eb/first")
        #expect(try await shop.object("eb/first")[path: "status", "record"] == saved[path: "status", "record"])
    }

    /// Kubernetes gets each event of the cluster's record.
    private static func compareEvents(in shop: ResourceRig) async throws {
        func names(_ list: Value) -> Set<String> {
            let own = (list["items"]?.array ?? []).filter {
                $0[path: "involvedObject", "kind"] == "EtcdCluster" && $0[path: "involvedObject", "name"] == "cart"
            }
            return Set(own.compactMap { $0[path: "metadata", "name"]?.string })
        }
        let recorded = names(try await shop.record("events"))
        #expect(!recorded.isEmpty)
        try await eventually("Kubernetes has the events \(recorded)") {
            names(try await shop.object("events")).isSuperset(of: recorded)
        }
    }

    /// Kubernetes refuses what the definition knows, admission all else, and the record gets nothing of it.
    private static func refuse(in shop: ResourceRig) async throws {
        let before = try await shop.record("ec/cart")["spec"]
        for spec in [["size": 4], ["storage": ["quota": "lots"]]] as [Value] {
            await #expect(throws: TestSupportError.self) { try await shop.patch("ec/cart", ["spec": spec]) }
        }
        let outside: Value = ["spec": ["args": ["log-level": "/etc/passwd"]]]
        try await shop.patch("ec/cart", outside)
        let message = try await shop.message(of: "ec/cart", for: "NotAccepted")
        #expect(
            message.contains("spec.args.log-level") && message.contains("needs rights in all namespaces"), "\(message)")
        let scale = try await shop.controller.lodestone("scale", "cart", "--size=3", "-n", "shop")
        #expect(scale.status != 0 && scale.errors.contains("kubectl -n shop edit etcdcluster/cart"), "\(scale.errors)")
        try await shop.patch("ec/cart", ["spec": ["args": nil]])
        try await shop.wait("ec/cart")
        #expect(try await shop.record("ec/cart")["spec"] == before)
    }

    /// A person's record gets the whole spec of its resource, and no client claims that it has one.
    private static func handOver(in shop: ResourceRig) async throws {
        let manifest = """
            apiVersion: lodestone.dev/v1alpha1
            kind: EtcdInspection
            metadata: {name: own, namespace: shop}
            spec: {clusterRef: {name: cart}, type: Health
            """
        try await shop.controller.apply(manifest + ", suspend: true, historyLimit: 3}")
        _ = try await shop.apply(manifest + ", historyLimit: 3}")
        #expect(try await shop.message(of: "ei/own", for: "NotAccepted").contains("lodestone annotate"))
        let forged = try await shop.controller.lodestone(
            "annotate", "ei/own", #"\#(RecordOrigin.key)={"uid":"1"}"#, "-n", "shop")
        #expect(forged.errors.contains("is set by the controller"), "\(forged.errors)")
        try await shop.controller.succeed("annotate", "ei/own", "\(RecordOrigin.key)=open", "-n", "shop")
        try await shop.wait("ei/own")
        try await shop.patch("ei/own", ["spec": ["historyLimit": nil]])
        try await shop.wait("ei/own")
        let spec = try await shop.record("ei/own")["spec"]
        #expect(spec?["suspend"] == false && spec?["historyLimit"] == 20)
    }

    private static func showEmptyLists(to shop: ResourceRig, _ process: inout ChildProcess) async throws {
        func isDetached() async throws -> Bool? {
            let text = try await shop.record("ec/cart")[path: "metadata", "annotations", RecordOrigin.key]?.string
            return RecordOrigin(annotation: text)?.isDetached
        }
        try await shop.rig.cause("stop_api")
        try await shop.rig.cause("empty_api")
        try await eventually("the record is detached", timeout: .seconds(60)) { try await isDetached() == true }
        try await shop.rig.cause("start_api")
        try await shop.controller.killAndStart(&process)
        try await eventually("the record is attached again", timeout: .seconds(60)) { try await isDetached() == false }
        #expect(!shop.rig.log("empty-server.txt").contains("DELETE"))
    }

    @Test("The manifests of the tutorial work with kubectl, and their clusters outlive the records")
    func tutorial() async throws {
        let page = try #require(readTextFile("\(Project.root)/docs/tutorial.md"))
        let manifests = page.matches(of: /(?s)<<'?END'?\n(.*?)\nEND/).map {
            $0.1.replacing("$version", with: EtcdNumber.v3_5_30)
        }
        try #require(manifests.count == 4)
        try await ResourceRig.run { shop, process in
            // The inspection comes before its cluster.
            for manifest in manifests.prefix(2).reversed() { _ = try await shop.apply(String(manifest)) }
            try await shop.wait("ec/shop")
            try await shop.etcdctl("shop-client", "put", "/prices/tea", "3")
            for manifest in manifests.suffix(2) { _ = try await shop.apply(String(manifest)) }
            for name in ["ei/shop-often", "eb/shop-first"] { try await shop.wait(name) }
            try await shop.wait("em/move-shop", for: "jsonpath={.status.phase}=Ready")
            try await shop.controller.succeed("migrate", "approve", "move-shop", "-n", "shop")
            try await shop.wait("em/move-shop")
            let again = try await shop.apply(manifests.joined(separator: "\n---\n"))
            #expect(again.split(separator: "\n").map { $0.hasSuffix(" unchanged") } == [true, true, true, true])

            // The destination gets its resource, and a password from Kubernetes.
            try await shop.rig.kubectl(
                "-n", "shop", "create", "secret", "generic", "root", "--from-literal=username=root",
                "--from-literal=password=one")
            let users = "  auth: {enabled: true, secretRef: {name: root}}"
            _ = try await shop.apply(
                ControllerFixture.manifest("shop2", size: 1, version: EtcdNumber.v3_5_30, more: users))
            try await shop.wait("ec/shop2")
            try await shop.rig.kubectl("-n", "shop", "delete", "em/move-shop", "ei/shop-often")
            #expect(try await shop.record("em/move-shop")[path: "status", "freezeTime"] != nil, "the freeze stays")
            try await shop.patch("ec/shop", ["spec": ["deletionProtection": false]])
            try await shop.rig.kubectl("-n", "shop", "delete", "ec/shop")
            try await shop.patch("secret/root", ["stringData": ["password": "two"]])
            try await eventually("the new password arrives", timeout: .seconds(120)) {
                try await shop.access("shop2-client").password == "two"
            }
            try await eventually("the source is gone", timeout: .seconds(120)) { shop.rig.processes.count == 1 }
            try await Self.loseRecords(of: shop, &process)
            #expect(try await shop.etcdctl("shop2-client", "get", "/prices/tea").contains("3"))
            #expect(try await shop.message(of: "eb/shop-first", for: "NotAccepted").contains("removed or lost"))
            try await Self.removeController(of: shop, &process)
        }
    }

    private static func loseRecords(of shop: ResourceRig, _ process: inout ChildProcess) async throws {
        let former = try await shop.object("ec/shop2")[path: "status", "clusterID"]
        try await LostStoreTests.loseStore(of: shop.controller, &process)
        try await shop.addPool()
        let command = try await eventually("the resource shows the remedy", timeout: .seconds(90)) {
            try await shop.message(of: "ec/shop2", for: "RecordLost").firstMatch(of: /`(kubectl .*)`/)?.1
        }
        try await shop.rig.kubectl(all: command.split(separator: " ").dropFirst().map(String.init))
        try await eventually("the cluster has its member again", timeout: .seconds(180)) {
            try await shop.rig.cause("sync")
            return try await shop.object("ec/shop2")[path: "status", "phase"] == "Running"
        }
        try await shop.wait("ec/shop2")
        #expect(try await shop.object("ec/shop2")[path: "status", "clusterID"] == former)
    }

    /// A controller in the namespace itself releases it when it stops; after `helm uninstall`, a command does that.
    private static func removeController(of shop: ResourceRig, _ process: inout ChildProcess) async throws {
        func finalizers() async throws -> Value? { try await shop.object("ec/shop2")[path: "metadata", "finalizers"] }
        try await process.end()
        let kubeconfig = "--kubernetes-kubeconfig=\(shop.rig.directory)/admin.kubeconfig"
        #expect(try await shop.controller.lodestone("crd", "release", "shop", kubeconfig).output.contains("shop2"))
        #expect(try await shop.message(of: "ec/shop2", for: "NoController").contains("unknown"))
        #expect(try await finalizers() == nil)
        process = try await shop.controller.start(environment: ["POD_NAMESPACE": "shop"])
        try await shop.wait("ec/shop2")
        #expect(try await finalizers() != nil)
        try await process.end()
        #expect(try await finalizers() == nil)
    }

    @Test("A certificate that arrives after its cluster serves clients at the Service, and so does its renewal")
    func ownCertificate() async throws {
        try await ResourceRig.run { shop, _ in
            let own = "  tls: {secretRef: {name: own}}"
            _ = try await shop.apply(
                ControllerFixture.manifest("orders", size: 1, version: EtcdNumber.v3_5_30, more: own))
            #expect(try await shop.message(of: "ec/orders", for: "NotAccepted").hasPrefix("spec.tls.secretRef: Secret"))
            let authority = try CertificateAuthority(commonName: "team", lifetime: .seconds(86400))
            let service = "shop-orders.etcd.svc.cluster.local"
            for round in 1...2 {
                let issued = try authority.issueServerCertificate(
                    commonName: "etcd", hosts: ["*.lodestone-kubernetes.etcd.svc.cluster.local", service],
                    lifetime: .seconds(3600))
                let texts = [
                    "ca.crt": authority.certificatePEM, "tls.crt": issued.certificatePEM,
                    "tls.key": issued.privateKeyPEM,
                ]
                let secret: Value = [
                    "apiVersion": "v1", "kind": "Secret", "metadata": ["name": "own"], "stringData": texts.encoded,
                ]
                _ = try await shop.apply(secret.json)
                try await eventually("the member shows certificate \(round)", timeout: .seconds(120)) {
                    let shown = try await ChildProcess.run(
                        "/bin/sh", ["-c", "openssl s_client -connect \(service):2379 </dev/null"], timeout: .seconds(30)
                    )
                    return shown.output.contains(issued.certificatePEM)
                }
                try await shop.etcdctl("orders-client", "put", "round", "\(round)")
            }
        }
    }

    @Test("Idle resources cause no write to Kubernetes", .enabled(if: Soak.isLong, "make soak runs it"))
    func idleFleet() async throws {
        try await ResourceRig.run { shop, _ in
            let backups = "  backup: {interval: 24h, log: {interval: 5s}}"
            _ = try await shop.apply(
                ControllerFixture.manifest("orders", size: 1, version: EtcdNumber.v3_5_30, more: backups))
            try await shop.wait("ec/orders")
            let inspections = (1..<1000).map { number -> Value in
                [
                    "apiVersion": "lodestone.dev/v1alpha1", "kind": "EtcdInspection",
                    "metadata": ["name": .string("health-\(number)")],
                    "spec": ["clusterRef": ["name": "orders"], "type": "Health", "interval": "1m"],
                ]
            }
            _ = try await shop.apply(inspections.map(\.json).joined(separator: "\n---\n"))
            try await eventually("all are healthy", timeout: .seconds(400)) {
                let items = try await shop.object("ei")["items"]?.array ?? []
                return items.count { $0[path: "status", "verdict"] == "Healthy" } == inspections.count
            }
            // The events of the first verdicts follow them.
            try await eventually("the writes end", timeout: .seconds(200)) {
                let count = shop.writes.count
                try await Task.sleep(for: .seconds(10))
                return shop.writes.count == count
            }
            let before = shop.writes.count
            for round in 1...30 {
                try await shop.etcdctl("orders-client", "put", "key", "\(round)")
                try await Task.sleep(for: .seconds(5))
            }
            #expect(shop.writes.dropFirst(before) == [])
        }
    }
}

import Model
import Testing

@testable import Plans

/// What a pool sends to Kubernetes.
struct PoolDocumentsTests {
    private static func documents(_ change: (inout PoolWorld) -> Void = { _ in }) -> PoolDocuments {
        var world = PoolWorld()
        world.facts.clusters = [PoolWorld.cluster("orders")]
        change(&world)
        return PoolDocuments(for: PoolUser(world.cluster, of: "main"), in: world.pool)
    }

    private static func pod(_ documents: PoolDocuments, copying versions: [String] = []) -> Value {
        let secret = PoolObject(["metadata": ["name": "default-orders-0-host", "uid": "secret"]], of: .secret)
        return documents.pod(of: "default-orders-0", identity: secret, copying: versions)
    }

    @Test("Ports, requests and the pull policy reach new Pods, and replace no Pod of an earlier release")
    func defaults() throws {
        let documents = Self.documents {
            $0.pool.spec.imagePullPolicy = .always
            $0.pool.spec.requests = PodRequests(reading: ["cpu": "100m", "memory": "256Mi"])
            $0.cluster.spec.resources = ClusterResources(cpu: nil, memory: .gibibytes(1))
        }
        // The revision of such a Pod in the release 57c21cbb.
        #expect(documents.revision == "b84c8689e887ab29")
        let spec = try #require(Self.pod(documents, copying: ["3.5.30"])["spec"])
        let containers = ["initContainers", "containers"].flatMap { spec[$0]?.array ?? [] }
        let resources: Value = ["requests": ["cpu": "100m", "memory": "1Gi"], "limits": ["memory": "1Gi"]]
        #expect(containers.map { $0["resources"] } == [resources, resources, resources])
        #expect((containers + [documents.copier(of: "3.5.30")]).allSatisfy { $0["imagePullPolicy"] == "Always" })
        #expect(containers.last?["ports"]?.array?.map { $0["name"] } == ["client", "peer", "agent"])
        let assigned = Self.pod(Self.documents { $0.pool.spec.platformAssignsUser = true })
        #expect(!assigned.json.contains("65532") && assigned[path: "spec", "securityContext", "runAsNonRoot"] == true)
    }

    @Test("A template adds to a Pod, replaces lists, removes fields, and its terms select the cluster's Pods")
    func template() throws {
        let template = """
            {"metadata": {"labels": {"team": "db"}, "annotations": {"cluster-autoscaler.kubernetes.io/safe-to-evict": "false"}},
             "spec": {"tolerations": [{"key": "etcd"}], "securityContext": {"runAsUser": null},
                      "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"topologyKey": "rack"}]}},
                      "topologySpreadConstraints": [{"topologyKey": "room", "labelSelector": {"matchLabels": {"a": "b"}}}]}}
            """
        var (pool, decoding) = (PoolWorld().pool, Decoding())
        pool.spec.podTemplate = PodTemplate.decode(try Value(json: template), &decoding)
        let stored = try EtcdHostPool(document: try Value(json: pool.document.json))
        let documents = Self.documents { $0.pool = stored }
        let pod = Self.pod(documents)
        #expect(pod[path: "metadata", "labels", "team"] == "db")
        #expect(pod[path: "metadata", "annotations", "cluster-autoscaler.kubernetes.io/safe-to-evict"] == "false")
        #expect(PoolObject(pod, of: .pod).owner == documents.names.owner)
        #expect(pod[path: "spec", "tolerations"] == [["key": "etcd"]])
        #expect(pod[path: "spec", "securityContext"]?.members?.keys.contains("runAsUser") == false)
        #expect(pod[path: "spec", "securityContext", "runAsNonRoot"] == true)
        let terms = pod[path: "spec", "affinity", "podAntiAffinity"]
        #expect(
            terms?["requiredDuringSchedulingIgnoredDuringExecution"] == [
                ["topologyKey": "rack", "labelSelector": ["matchLabels": documents.names.selector]]
            ])
        #expect(terms?["preferredDuringSchedulingIgnoredDuringExecution"]?.array?.count == 1)
        #expect(
            pod[path: "spec", "topologySpreadConstraints"] == [
                ["topologyKey": "room", "labelSelector": ["matchLabels": ["a": "b"]]]
            ])
    }

    @Test("Only the image, the template and the limits replace a Pod")
    func revision() {
        let changes: [(change: (inout PoolWorld) -> Void, replaces: Bool)] = [
            ({ $0.pool.spec.image += "1" }, true),
            ({ $0.cluster.spec.resources = ClusterResources(cpu: CPUCount(millicores: 1), memory: nil) }, true),
            (
                { world in
                    world.pool.spec.podTemplate = PodTemplate()
                    world.pool.spec.podTemplate?.metadata.labels = ["a": "b"]
                }, true
            ),
            ({ $0.pool.spec.podTemplate = PodTemplate() }, false),
            ({ $0.pool.spec.etcdImages = ["3.5.30": "registry.example/etcd:v3.5.30"] }, false),
            ({ $0.pool.spec.storageClass = "fast" }, false), ({ $0.cluster.spec.size = 5 }, false),
            ({ $0.cluster.spec.version = "3.5.33" }, false), ({ $0.cluster.spec.storage.quota = .gibibytes(8) }, false),
        ]
        for (index, row) in changes.enumerated() {
            let isReplaced = Self.documents(row.change).revision != Self.documents().revision
            #expect(isReplaced == row.replaces, "\(index)")
        }
    }

    @Test("Each container is restricted, and requests its limits")
    func containers() {
        let documents = Self.documents { world in
            world.pool.spec.etcdImages = ["3.5.30": "registry.example/etcd:v3.5.30"]
            world.cluster.spec.resources = ClusterResources(cpu: CPUCount(millicores: 1500), memory: .gibibytes(2))
        }
        let pod = Self.pod(documents, copying: ["3.5.30"])
        let containers = ["initContainers", "containers"].flatMap { pod[path: "spec", $0]?.array ?? [] }
        #expect(containers.map { $0["name"]?.string } == ["tools", documents.copierName(of: "3.5.30"), "host"])
        let amounts: Value = ["cpu": "1500m", "memory": "2Gi"]
        for container in containers {
            #expect(container["resources"] == ["requests": amounts, "limits": amounts])
            #expect(container[path: "securityContext", "allowPrivilegeEscalation"] == false)
        }
        // Kubernetes rejects resources for an ephemeral container.
        #expect(documents.copier(of: "3.5.30")["resources"] == nil)
    }

    @Test(
        "The budget lets a drain take one member, but none of two",
        arguments: [(1, 1, 0), (3, 3, 2), (5, 5, 4), (5, 3, 4), (3, 5, 4), (3, 4, 3), (1, 2, 2)])
    func budget(size: Int, voters: Int, available: Int) {
        let documents = Self.documents { world in
            let members = (0..<voters).map { [cluster = world.cluster] in PoolWorld.member($0, of: cluster) }
            (world.cluster.spec.size, world.cluster.status.members) = (size, members)
        }
        #expect(documents.budget[path: "spec", "minAvailable"]?.integer == Int64(available))
    }
}

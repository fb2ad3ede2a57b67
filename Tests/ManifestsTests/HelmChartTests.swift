import Manifests
import Model
import TestSupport
import Testing

/// What Helm makes of `manifests/helm/lodestone`; `scripts/test-kubelet` installs it.
@Suite(.enabled(if: !Companions.versions(of: "helm").isEmpty, "Helm is not there; run scripts/fetch-companions"))
struct HelmChartTests {
    private static let programs = Companions.versions(of: "helm").map(\.path)
    private static let chart =
        "\(Project.root)/manifests/helm/lodestone"
    private static let images = "image.repository=registry.example/lodestone,etcd.repository=registry.example/etcd"
    private static let several = "replicas=3,store.endpoints={https://a:2379,https://b:2379}"

    private func run(_ helm: String, _ command: [String], _ values: [String]) async throws -> ChildProcess.Output {
        try await ChildProcess.run(
            helm, command + [Self.chart, "--namespace=control"] + values.map { "--set=\($0)" },
            environment: ["KUBECONFIG": "/dev/null"], timeout: .seconds(60))
    }

    /// The objects of a release by their kind, the first of each.
    private func objects(_ helm: String, _ values: String...) async throws -> [String: Value] {
        let output = try await run(helm, ["template", "fleet"], [Self.images] + values)
        try #require(output.status == 0, "\(output.errors)")
        let documents = try YAML.documents(Array(output.output.utf8))
        return Dictionary(documents.compactMap { object in object["kind"]?.string.map { ($0, object) } }) { one, _ in
            one
        }
    }

    private func pod(in objects: [String: Value]) throws -> Value {
        try #require(objects["StatefulSet"]?[path: "spec", "template", "spec"])
    }

    private func texts(_ list: Value?) -> [String] { list?.array?.compactMap(\.string) ?? [] }

    @Test("The chart passes Helm's lint, and the pool of its values is a valid record", arguments: programs)
    func pool(helm: String) async throws {
        let lint = try await run(helm, ["lint", "--strict"], [Self.images])
        #expect(lint.status == 0, "\(lint.output)\(lint.errors)")
        let release = try await objects(
            helm, "pool.namespace=etcd,pool.namespaces={*},pool.podTemplate.spec.nodeSelector.disk=ssd",
            #"image.tag=7,imagePullSecrets[0].name=login,etcd.images.3\.6\.4=localhost/other"#)
        let text = try #require(release["ConfigMap"]?[path: "data", "pool.yaml"]?.string)
        let manifests = try ManifestReader.read([ManifestSource(file: "pool.yaml", bytes: Array(text.utf8))])
        let spec = try #require(manifests.first?.document["spec"])
        #expect(spec["namespace"] == "etcd" && spec["namespaces"] == ["*"])
        #expect(spec["image"] == "registry.example/lodestone:7")
        #expect(spec["etcdImages"] == ["3.5.30": "registry.example/etcd:v3.5.30", "3.6.4": "localhost/other"])
        #expect(spec[path: "podTemplate", "spec", "imagePullSecrets"] == [["name": "login"]])
        #expect(spec[path: "podTemplate", "spec", "nodeSelector"] == ["disk": "ssd"])
        // Trial restores need each version beside the controller.
        let preparations = try pod(in: release)["initContainers"]?.array?.compactMap { $0["name"]?.string }
        #expect(preparations == ["prepare", "etcd-3-5-30", "etcd-3-6-4"])

        // Only a new Pod applies the pool again.
        let changed = try await objects(helm, "pool.storageClass=fast")
        let checksums = [release, changed].map {
            $0["StatefulSet"]?[path: "spec", "template", "metadata", "annotations", "checksum/pool"]
        }
        #expect(checksums[0] != checksums[1])
        // A new Pod with the same values finds their checksum in the record, and leaves it alone.
        let noted = manifests.first?.document[path: "metadata", "annotations", "lodestone.dev/chart-checksum"]
        let script = try texts(pod(in: release)["containers"]?.array?.last?["command"]).joined()
        let checksum = try #require(noted?.string)
        #expect(noted == checksums[0] && script.contains("*\(checksum)*) echo"))
    }

    @Test("The controller has rights only in the pool's namespace, and none without a pool", arguments: programs)
    func rights(helm: String) async throws {
        let release = try await objects(helm, "pool.namespace=etcd")
        // A Namespace or a claim of the release would be deleted with it.
        #expect(Set(release.keys) == ["ConfigMap", "Role", "RoleBinding", "Service", "ServiceAccount", "StatefulSet"])
        #expect(release["StatefulSet"]?[path: "spec", "persistentVolumeClaimRetentionPolicy"] == nil)
        #expect(["Role", "RoleBinding"].allSatisfy { release[$0]?[path: "metadata", "namespace"] == "etcd" })
        #expect(release["RoleBinding"]?["subjects"]?.array?.map { $0["namespace"] } == ["control"])
        let rules = release["Role"]?["rules"]?.array?.map {
            (texts($0["verbs"]) + texts($0["resources"])).joined(separator: " ")
        }
        #expect(
            rules == [
                "get list watch create patch delete pods persistentvolumeclaims services secrets",
                "get list watch create patch delete poddisruptionbudgets", "create pods/eviction",
                "patch pods/ephemeralcontainers",
            ])
        let alone = try await objects(helm, "pool.create=false")
        #expect(Set(alone.keys) == ["Service", "ServiceAccount", "StatefulSet"])
        #expect(alone["ServiceAccount"]?["automountServiceAccountToken"] == false)
    }

    @Test(
        "Custom resources give no right to list Secrets, and their definitions outlive the release", arguments: programs
    )
    func customResources(helm: String) async throws {
        let values = [Self.images, "customResources.namespaces={shop},followedSecrets={db/tls}"]
        let all = try YAML.documents(Array(try await run(helm, ["template", "fleet"], values).output.utf8))
        let definitions = all.filter { $0["kind"] == "CustomResourceDefinition" }
        let plurals = CustomKind.all.map(\.kind.plural)
        #expect(definitions.compactMap { $0[path: "spec", "names", "plural"]?.string }.sorted() == plurals.sorted())
        #expect(definitions.allSatisfy { $0[path: "metadata", "annotations", "helm.sh/resource-policy"] == "keep" })
        let rules = all.flatMap { role in
            (role["rules"]?.array ?? []).map { (place: role[path: "metadata", "namespace"]?.string ?? "all", rule: $0) }
        }
        let secrets = rules.filter { $0.place != "control" && texts($0.rule["resources"]).contains("secrets") }.map {
            ([$0.place] + texts($0.rule["verbs"]) + texts($0.rule["resourceNames"])).joined(separator: " ")
        }
        #expect(secrets.sorted() == ["db get tls", "shop get create patch delete"])
        #expect(rules.contains { $0.place == "all" && texts($0.rule["resources"]) == plurals })
        let hook = try #require(all.first { $0["kind"] == "Pod" })
        #expect(hook[path: "metadata", "annotations", "helm.sh/hook"] == "post-delete")
        #expect(
            texts(hook[path: "spec", "containers"]?.array?.first?["command"]).suffix(3) == ["crd", "release", "shop"])
    }

    @Test("For OpenShift nothing names a user, and each container gets the pull policy", arguments: programs)
    func openShift(helm: String) async throws {
        let values = [Self.images, "image.pullPolicy=Never,customResources.namespaces={shop},platformAssignsUser=true"]
        let text = try await run(helm, ["template", "fleet"], values).output
        #expect(!text.contains("65532") && text.contains("platformAssignsUser: true"))
        // The pool has one more.
        #expect(text.ranges(of: "imagePullPolicy: Never").count == text.ranges(of: "readOnlyRootFilesystem").count + 1)
    }

    @Test("The monitor selects a port of one Service, and the rules are those of the manual", arguments: programs)
    func monitoring(helm: String) async throws {
        let values = [
            Self.images, "serviceMonitor.enabled=true,serviceMonitor.secretName=s,prometheusRule.enabled=true",
        ]
        let all = try YAML.documents(Array(try await run(helm, ["template", "fleet"], values).output.utf8))
        let monitor = try #require(all.first { $0["kind"] == "ServiceMonitor" }?["spec"])
        let labels = try #require(monitor[path: "selector", "matchLabels"]?.members)
        let services = all.filter { object in
            object["kind"] == "Service" && labels.allSatisfy { object[path: "metadata", "labels", $0.key] == $0.value }
        }
        #expect(
            services.map { $0[path: "spec", "ports"]?.array?.first?["name"] } == [
                monitor["endpoints"]?.array?.first?["port"]
            ])
        #expect(services.first?[path: "metadata", "labels", monitor["jobLabel"]?.string ?? ""] == "lodestone")
        let rules = try YAML.documents(
            Array(try #require(readTextFile("\(Project.root)/manifests/prometheus/rules.yaml")).utf8))
        #expect(all.first { $0["kind"] == "PrometheusRule" }?["spec"] == rules.first)
    }

    @Test("The controller and its restore get the same storage and key", arguments: programs)
    func selfBackup(helm: String) async throws {
        let pod = try pod(
            in: try await objects(
                helm, "selfBackup.location=s3://b/p,selfBackup.keySecretName=key,selfBackup.restore=true",
                "selfBackup.storageArgs={--s3-endpoint=https://s3.example}"))
        let (controller, restore) = (pod["containers"]?.array?.first, pod["initContainers"]?.array?.first)
        let (key, endpoint) = ("key-file=/run/self-backup/keys.yaml", "--s3-endpoint=https://s3.example")
        #expect(texts(controller?["args"]).suffix(3) == ["--self-backup=s3://b/p", "--self-backup-\(key)", endpoint])
        #expect(texts(restore?["command"]).suffix(3) == ["--from=s3://b/p", "--\(key)", endpoint])
        for list in [pod["volumes"], controller?["volumeMounts"], restore?["volumeMounts"]] {
            #expect(list?.array?.contains { $0["name"] == "self-backup" } == true)
        }
    }

    @Test("Several controllers share keys and records, in restricted containers", arguments: programs)
    func controllers(helm: String) async throws {
        let release = try await objects(
            helm, Self.several, "keys.secretName=keys,backups.claimName=shared",
            "store.tlsSecretName=tls,store.user=fleet,store.passwordSecretName=password")
        #expect(release["PodDisruptionBudget"]?[path: "spec", "maxUnavailable"] == 1)
        let pod = try pod(in: release)
        #expect(pod[path: "securityContext", "runAsNonRoot"] == true)
        let containers = (pod["containers"]?.array ?? []) + (pod["initContainers"]?.array ?? [])
        let volumes = pod["volumes"]?.array?.compactMap { $0["name"]?.string } ?? []
        #expect(containers.count == 4)
        for container in containers {
            #expect(container[path: "securityContext", "allowPrivilegeEscalation"] == false)
            #expect(container[path: "securityContext", "readOnlyRootFilesystem"] == true)
            #expect(container[path: "securityContext", "capabilities", "drop"] == ["ALL"])
            let mounted = container["volumeMounts"]?.array?.compactMap { $0["name"]?.string } ?? []
            #expect(Set(mounted).isSubset(of: volumes + ["data"]))
        }
        let controller = try #require(containers.first)
        let arguments = texts(controller["args"])
        #expect(arguments.contains("--store-endpoints=https://a:2379,https://b:2379"))
        #expect(
            arguments.first { $0.hasPrefix("--server-name") }
                == "--server-name=$(POD_NAME).fleet-lodestone-headless.control.svc.cluster.local")
        let mounts = controller["volumeMounts"]?.array?.compactMap { $0["mountPath"]?.string } ?? []
        let files = arguments.compactMap { $0.split(separator: "=").last }.filter { $0.hasPrefix("/run/") }
        #expect(files.count == 5 && files.allSatisfy { file in mounts.contains { file.hasPrefix($0 + "/") } })
    }

    @Test(
        "Values that cannot work are refused by name", arguments: programs,
        [
            ["image.repository=", "image.repository is missing"], ["replicas=2", "set store.endpoints"],
            [several, "set keys.secretName"], ["pool.storageclass=fast", "storageclass"],
            ["etcd.versions={v3.5.30}", "versions"], ["ingress.enabled=true", "needs ingress.host"],
            ["customResources.namespaces={lodestone-system}", "use another namespace"],
        ])
    func refusal(helm: String, example: [String]) async throws {
        let output = try await run(helm, ["template", "fleet"], [Self.images, example[0]])
        #expect(output.status != 0 && output.errors.contains(example[1]), "\(output.errors)")
    }
}

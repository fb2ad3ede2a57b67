import Model
import TestSupport
import Testing

/// The manifests of `lodestone restore keys -o yaml`, with a real kube-apiserver and kubectl.
@Suite(
    .timeLimit(.minutes(10)),
    .enabled(
        if: KubeadmNode.isAvailable && !Companions.kubectl.isEmpty,
        "put micromamba on the PATH and run scripts/fetch-companions"))
struct KubernetesManifestTests {
    @Test("kubectl applies the manifests of deleted objects, and gets the same objects")
    func roundTrip() async throws {
        let node = try await KubeadmNode()
        let server = try await node.startAPIServer()
        try await server.create("ready")
        try await ControllerFixture.run { controller, _ in
            let (original, printed) = (controller.file("original.yaml"), controller.file("printed.yaml"))
            @discardableResult
            func kubectl(_ arguments: String...) async throws -> String {
                let options = ["--kubeconfig", node.kubeconfig, "--cache-dir", controller.file("cache")]
                let result = try await ChildProcess.run(
                    Companions.kubectl.last ?? "", options + arguments, timeout: .seconds(120))
                try #require(result.status == 0, "\(result.errors)")
                return result.output
            }
            func objects() async throws -> [Value] {
                let list = try Value(json: try await kubectl("get", "-f", original, "-o", "json"))
                return try #require(list["items"]?.array).map(Self.withoutAssigned)
            }
            try writeTextFile(original, Self.objects)
            try await kubectl("create", "--validate=false", "-f", original)
            let before = try await objects()
            try await controller.succeed(all: ["import", "prod", "--drill=false"] + node.options)
            let backup = try #require(try await controller.records(EtcdBackup.self).first).metadata.name
            let command = ["restore", "keys", "prod", "--from-backup", backup, "-o", "yaml"]

            let masked = try await controller.lodestone(all: command + ["--kubernetes-namespace", "shop"])
            #expect(masked.status == 3 && masked.errors.contains("left out /registry/secrets/shop/db"), "\(masked)")
            let namespaced = try await controller.succeed(
                all: command + ["--kubernetes-namespace", "shop", "--reveal"])
            let others = try await controller.succeed(
                all: command + ["--kind", "pc,crd", "--name", "low,widgets.example.com"])
            // Everything that an API server creates by itself is known too.
            try await controller.succeed(all: command + ["/registry/", "--reveal"])
            try writeTextFile(printed, "\(namespaced)---\n\(others)")

            let kinds = Set(
                before.filter { $0[path: "metadata", "namespace"] == "shop" }.compactMap { $0["kind"]?.string })
            try await kubectl("delete", "-n", "shop", kinds.joined(separator: ","), "--all", "--wait=false")
            try await kubectl("delete", "pc/low", "crd/widgets.example.com")
            try await kubectl("apply", "-f", printed)
            let after = try await objects()
            #expect(after.count == 18 && before.count == after.count)
            for (old, new) in zip(before, after) { #expect(old == new, "\(old.json) became \(new.json)") }
        }
        withExtendedLifetime((node, server)) {}
    }

    /// An object without what differs when it is created again.
    private static func withoutAssigned(_ object: Value) -> Value {
        let uid = object[path: "metadata", "uid"]?.string ?? "?"
        let metadata: Value = ["resourceVersion": nil, "creationTimestamp": nil, "annotations": nil]
        let isAssigned = object["kind"] == "Service" && object[path: "spec", "clusterIP"] != "None"
        let patch: Value = isAssigned ? ["spec": ["clusterIP": nil, "clusterIPs": nil]] : [:]
        let text = object.merging(patch: ["metadata": metadata, "status": nil]).merging(patch: patch).json.replacing(
            uid, with: "uid")
        return (try? Value(json: text)) ?? object
    }

    /// Objects with what is easily lost: zeros, empty objects, and texts that YAML 1.1 reads as other types.
    private static let objects = #"""
        apiVersion: v1
        kind: Namespace
        metadata: {name: shop, labels: {team: "007"}}
        ---
        apiVersion: v1
        kind: ServiceAccount
        metadata: {name: default, namespace: shop}
        automountServiceAccountToken: false
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: config, namespace: shop}
        data: {"yes": "no", "on": "off", "y": "n", time: "12:30", octal: "0755", under: "1_000", hex: "0x1f",
            date: "2026-11-21", exp: "1e3", empty: "", tilde: "~", text: "a\n  b\n\n", tab: "\ta\n",
            cr: "a\r\nb\r\n", lead: " x\ny", eq: "=", merge: "<<", emoji: "é\U0001F600\u2028", bin: "0b11",
            esc: "\e[31m"}
        binaryData: {blob: AAEC, nothing: ""}
        ---
        apiVersion: v1
        kind: Secret
        metadata: {name: db, namespace: shop}
        stringData: {password: hunter2, empty: ""}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web, namespace: shop}
        spec: {type: NodePort, selector: {app: web}, ports: [{name: http, port: 80, targetPort: http}]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: headless, namespace: shop}
        spec: {clusterIP: None, selector: {app: db}}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web, namespace: shop}
        spec:
          replicas: 0
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              securityContext: {runAsNonRoot: false, runAsUser: 0}
              tolerations: [{operator: Exists}]
              volumes: [{name: scratch, emptyDir: {}}, {name: config, configMap: {name: config, optional: false}}]
              containers:
              - name: web
                image: nginx
                args: ["", "--port=80", "true"]
                env: [{name: CPU, valueFrom: {resourceFieldRef: {resource: limits.cpu}}}, {name: DEBUG,
                    value: "off"}]
                resources: {limits: {cpu: "1", memory: 1Gi}}
                readinessProbe: {httpGet: {port: 80, path: /}}
                volumeMounts: [{name: scratch, mountPath: /tmp}]
        ---
        apiVersion: apps/v1
        kind: StatefulSet
        metadata: {name: db, namespace: shop}
        spec:
          serviceName: headless
          selector: {matchLabels: {app: db}}
          template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: db}]}}
          volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce],
              storageClassName: "", resources: {requests: {storage: 1Gi}}}}]
        ---
        apiVersion: batch/v1
        kind: Job
        metadata: {name: once, namespace: shop}
        spec: {template: {spec: {restartPolicy: Never, containers: [{name: job, image: job}]}}}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: single, namespace: shop}
        spec: {containers: [{name: app, image: app}]}
        ---
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: web, namespace: shop}
        spec: {rules: [{host: shop.example, http: {paths: [{path: /, pathType: Prefix,
            backend: {service: {name: web, port: {number: 80}}}}]}}]}
        ---
        apiVersion: networking.k8s.io/v1
        kind: NetworkPolicy
        metadata: {name: open, namespace: shop}
        spec: {podSelector: {}, ingress: [{}, {from: [{namespaceSelector: {}}]}]}
        ---
        apiVersion: autoscaling/v2
        kind: HorizontalPodAutoscaler
        metadata: {name: web, namespace: shop}
        spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, maxReplicas: 3}
        ---
        apiVersion: policy/v1
        kind: PodDisruptionBudget
        metadata: {name: web, namespace: shop}
        spec: {maxUnavailable: 0, selector: {}}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: Role
        metadata: {name: reader, namespace: shop}
        rules: [{apiGroups: [""], resources: ["*"], verbs: [get]}]
        ---
        apiVersion: resource.k8s.io/v1
        kind: ResourceClaim
        metadata: {name: gpu, namespace: shop}
        spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu.example.com}}]}}
        ---
        apiVersion: scheduling.k8s.io/v1
        kind: PriorityClass
        metadata: {name: low}
        value: -10
        preemptionPolicy: Never
        ---
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: widgets.example.com}
        spec:
          group: example.com
          scope: Namespaced
          names: {kind: Widget, plural: widgets}
          versions:
          - name: v1
            served: true
            storage: true
            subresources: {status: {}}
            additionalPrinterColumns: [{name: Size, type: string, jsonPath: .size}]
            selectableFields: [{jsonPath: .size}]
            schema: {openAPIV3Schema: {type: object, properties: {size: {type: string}}}}
        """#
}

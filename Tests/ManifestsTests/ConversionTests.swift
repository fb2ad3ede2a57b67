import Manifests
import Model
import Testing

/// The records of other operators.
struct ConversionTests {
    private struct Converted {
        let manifests: [Manifest]
        let warnings: [ManifestProblem]

        init(_ documents: String..., version: String? = nil) throws(ManifestError) {
            let source = ManifestSource(file: "a.yaml", bytes: Array(documents.joined(separator: "\n---\n").utf8))
            (manifests, warnings) = try ManifestReader.convert([source], namespace: "kstone", etcdVersion: version)
        }

        var spec: Value? { manifests.first?.document["spec"] }
        var warned: Set<String> { Set(warnings.map(\.path.description)) }
    }

    private static func yaml(_ text: String) throws -> Value? { try YAML.documents(Array(text.utf8)).first }

    private static func kstone(
        _ annotations: String = "", spec: String = "clusterType: imported", address: String = "http://10.0.0.5:2379"
    ) -> String {
        """
        apiVersion: kstone.tkestack.io/v1alpha2
        kind: EtcdCluster
        metadata: {name: shop, annotations: {importedAddr: "\(address)", \(annotations)}}
        spec: {\(spec)}
        """
    }

    private static func inspection(_ type: String, interval: Int = 0) -> String {
        """
        apiVersion: kstone.tkestack.io/v1alpha1
        kind: EtcdInspection
        metadata: {name: shop-\(type)}
        spec: {clusterName: shop, inspectionType: \(type), intervalInSecond: \(interval)}
        """
    }

    private static func secret(_ data: String, name: String = "keys", namespace: String = "kstone") -> String {
        "apiVersion: v1\nkind: Secret\nmetadata: {name: \(name), namespace: \(namespace)}\nstringData: {\(data)}"
    }

    @Test("An exported cluster of Kstone keeps its addresses, and every other field is named")
    func exported() throws {
        let result = try Converted(
            """
            apiVersion: kstone.tkestack.io/v1alpha1
            kind: EtcdCluster
            metadata:
              name: shop
              uid: 5f0c1a52
              finalizers: [other]
              labels: {team: web}
              annotations:
                importedAddr: https://192.0.2.7:12379/
                extClientURL: >-
                  10.0.0.5:2379->192.0.2.7:12379,
                  10.0.0.6:2379->192.0.2.7:12380
                certName: kstone/keys
                kubernetes: "true"
                owner: web
                kubectl.kubernetes.io/last-applied-configuration: "{}"
            spec:
              clusterType: imported
              name: shop
              description: The shop
              totalCpu: 2
              affinity: {}
              authConfig: {enableTLS: true, san: [shop.example.org]}
              resources: {limits: {cpu: 2}}
              invented: 1
            status: {phase: Running}
            """, Self.secret("ca.pem: a, username: ''"))
        let expected = """
            apiVersion: lodestone.dev/v1alpha1
            kind: EtcdCluster
            metadata:
              name: shop
              namespace: kstone
              labels: {team: web}
              annotations: {owner: web, kubernetes.io/description: The shop}
            spec:
              provider: Imported
              endpoints: ["https://192.0.2.7:12379"]
              endpointMap:
              - {advertised: "https://10.0.0.5:2379", reachable: "https://192.0.2.7:12379"}
              - {advertised: "https://10.0.0.6:2379", reachable: "https://192.0.2.7:12380"}
              tls: {secretRef: {name: keys}}
            """
        #expect(result.manifests.first?.document == (try Self.yaml(expected)))
        #expect(
            result.warned == [
                "metadata.uid", "metadata.finalizers", "metadata.annotations.importedAddr", "spec.totalCpu",
                "spec.authConfig.san", "spec.resources", "spec.invented",
            ])
        #expect(result.warnings.first?.description.hasSuffix("so are status") == true)
        #expect(
            result.warnings.last?.description
                == "a.yaml:25: EtcdCluster \"shop\": spec.invented: has no counterpart; left out")
    }

    @Test(
        "The backup settings of Kstone",
        arguments: [
            (
                #""storageType":"COS","cos":{"path":"b-125.cos.ap-nanjing.myqcloud.com/a/b/","cosSecret":"keys"}"#,
                "endpoint: 'https://cos.ap-nanjing.myqcloud.com', bucket: b-125, prefix: lodestone/a/b, "
                    + "region: ap-nanjing"
            ),
            (
                #""storageType":"S3","s3":{"path":"bucket/a","awsSecret":"keys"}"#,
                "endpoint: 'https://s3.eu-west-1.amazonaws.com', bucket: bucket, prefix: lodestone/a, region: eu-west-1"
            ),
            (
                #""storageType":"OSS","oss":{"path":"bucket/a","ossSecret":"keys","#
                    + #""endpoint":"http://oss-cn-beijing.aliyuncs.com"}"#,
                "endpoint: 'http://oss-cn-beijing.aliyuncs.com', bucket: bucket, prefix: lodestone/a, "
                    + "region: oss-cn-beijing, allowInsecure: true"
            ),
            (#""storageType":"GCS","gcs":{"path":"bucket/a"}"#, ""),
            (#""storageType":"HostPath","hostpath":{"path":"/data"}"#, ""),
        ])
    func backups(storage: String, bucket: String) throws {
        let policy = #""backupPolicy":{"backupIntervalInSecond":600,"maxBackups":20,"timeoutInSecond":9}"#
        let result = try Converted(
            Self.kstone("featureGates: backup=true, backup: '{\(policy),\(storage)}'"),
            Self.secret(#"config: "[default]\nregion = eu-west-1""#))
        let place = "storage: {type: S3, s3: {\(bucket), pathStyle: false, credentialsSecretRef: {name: keys}}}"
        let expected = "{interval: 600s, retention: {keepLast: 20}, \(bucket.isEmpty ? "" : place)}"
        #expect(result.spec?["backup"] == (try Self.yaml(expected)))
        #expect(result.warned.contains("metadata.annotations.backup.backupPolicy.timeoutInSecond"))
        #expect(result.warnings.contains { $0.message.contains("directory of the controller") } == bucket.isEmpty)
    }

    @Test(
        "Feature gates",
        arguments: [
            ("healthy=true, consistency=False", "inspections: {consistency: {enabled: false}}", 0),
            ("request=false,backupcheck=0", "inspections: {checkup: {enabled: false}}", 0),
            ("healthy=false,alarm=true", "", 1), ("monitor=true,other=true,backup=true", "", 3),
        ])
    func gates(gates: String, expected: String, warnings: Int) throws {
        let result = try Converted(Self.kstone("featureGates: '\(gates)'"))
        #expect(
            result.spec == (try Self.yaml("{provider: Imported, endpoints: ['http://10.0.0.5:2379'], \(expected)}")))
        #expect(result.warnings.count == warnings)
    }

    @Test("Backups without their gate are suspended, and none is pruned without a limit")
    func suspended() throws {
        let backup = #"{"storageType":"GCS","backupPolicy":{"backupIntervalInSecond":60}}"#
        let result = try Converted(Self.kstone("backup: '\(backup)'"))
        #expect(
            result.spec?["backup"] == (try Self.yaml("{interval: 60s, retention: {keepLast: 100000}, suspend: true}")))
    }

    @Test("A Secret of another namespace is copied, with its user")
    func secrets() throws {
        let cluster = Self.kstone("certName: other/keys")
        let result = try Converted(cluster, Self.secret("username: root, password: p", namespace: "other"))
        #expect(result.spec?["auth"] == ["secretRef": ["name": "shop-keys"]])
        #expect(
            result.manifests.map { "\($0.namespace)/\($0.name)" } == ["kstone/shop", "kstone/shop-keys", "other/keys"])
        #expect(try Secret(document: result.manifests[1].normalised).line("password") == "p")
        #expect(
            try Converted(cluster).warnings.contains { $0.message.contains("create the Secret \"keys\" in \"kstone\"") }
        )
    }

    @Test("A Secret loses an owner that the controller does not know; other Secrets stay as they are")
    func owners() throws {
        func owners(_ apiVersion: String) throws -> Value? {
            let reference = "{apiVersion: \(apiVersion), kind: EtcdCluster, name: shop, uid: u}"
            return try Converted("apiVersion: v1\nkind: Secret\nmetadata: {name: a, ownerReferences: [\(reference)]}")
                .manifests.first?.document[path: "metadata", "ownerReferences"]
        }
        #expect(try owners("kstone.tkestack.io/v1alpha2") == nil)
        #expect(try owners("lodestone.dev/v1alpha1") != nil)
    }

    @Test("Other objects beside a foreign record are left out with a warning, but a mistyped kind is a mistake")
    func otherKinds() throws {
        let service = "apiVersion: v1\nkind: Service\nmetadata: {name: a}\nspec: {type: ClusterIP}"
        #expect(
            try Converted(service, Self.kstone()).warnings.map(\.description) == [
                "a.yaml:1: Service \"a\": this kind has no counterpart; left out"
            ])
        let role = "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: {name: a}"
        #expect(try Converted(role, Self.kstone()).warnings.count == 1)
        #expect(throws: ManifestError.self) { try Converted(service) }
        #expect(throws: ManifestError.self) {
            try Converted(Self.kstone(), "apiVersion: kstone.tkestack.io/v1alpha2\nkind: EtcdClustr")
        }
    }

    @Test("An inspection is a setting of its cluster, or a record if it comes alone")
    func inspections() throws {
        let together = try Converted(
            Self.kstone(), Self.inspection("healthy", interval: 30), Self.inspection("alarm", interval: 60))
        #expect(together.manifests.count == 1)
        #expect(together.spec?["inspections"] == ["health": ["enabled": true, "interval": "30s"]])
        let alone = try Converted(Self.inspection("consistency"))
        #expect(alone.manifests.map(\.name) == ["kstone-shop-consistency"])
        #expect(alone.spec == ["clusterRef": ["name": "shop"], "type": "Consistency"])
    }

    @Test("A cluster of Kstone's operator is created, unless it already runs")
    func operated() throws {
        let spec = """
            clusterType: kstone-etcd-operator, version: v3.5.16, size: 5, args: ["--snapshot-count 500"], \
            env: [{name: ETCD_QUOTA_BACKEND_BYTES, value: "8589934592"}, {name: TZ, value: UTC}]
            """
        let new = try Converted(Self.kstone("scheme: https", spec: spec, address: ""))
        let expected = """
            {provider: Local, version: 3.5.16, size: 5, tls: {automatic: true}, storage: {quota: "8589934592"}, \
            args: {snapshot-count: "500"}}
            """
        #expect(new.spec == (try Self.yaml(expected)))
        #expect(new.warned == ["", "spec.env[1]"])
        #expect(try Converted(Self.kstone(spec: spec)).spec?["provider"] == "Imported")
    }

    @Test("A list of clusters of etcd-operator")
    func etcdOperator() throws {
        let result = try Converted(
            """
            apiVersion: operator.etcd.io/v1alpha1
            kind: EtcdClusterList
            items:
            - apiVersion: operator.etcd.io/v1alpha1
              kind: EtcdCluster
              metadata: {name: shop}
              spec:
                size: 3
                version: v3.5.21
                etcdOptions: [--enable-pprof, --max-txn-ops=256]
                tls: {provider: cert-manager, providerCfg: {certManagerCfg: {issuerName: own}}}
                storageSpec: {volumeSizeRequest: 1Gi}
            """)
        let expected = """
            {provider: Local, version: 3.5.21, size: 3, args: {enable-pprof: "true", max-txn-ops: "256"}, \
            tls: {automatic: true}}
            """
        #expect(result.spec == (try Self.yaml(expected)))
        #expect(result.warned == ["", "spec.tls.provider", "spec.tls.providerCfg", "spec.storageSpec"])
    }

    private static let druid = """
        apiVersion: druid.gardener.cloud/v1alpha1
        kind: Etcd
        metadata: {name: shop}
        spec:
          replicas: 3
          etcd: {quota: 8Gi, snapshotCount: 75000, defragmentationSchedule: "0 */24 * * *", image: "wrapper:v0.4.0"}
          sharedConfig: {autoCompactionMode: periodic, autoCompactionRetention: 30m}
          backup:
            fullSnapshotSchedule: "0 */24 * * *"
            deltaSnapshotPeriod: 5m
            garbageCollectionPolicy: Exponential
            compression: {enabled: true, policy: gzip}
            store: {provider: aws, container: bucket, prefix: shop, secretRef: {name: keys}}
        """

    @Test("A cluster of etcd-druid")
    func etcdDruid() throws {
        let result = try Converted(Self.druid, Self.secret("region: eu-west-1"), version: "3.5.16")
        let expected = """
            provider: Local
            version: 3.5.16
            size: 3
            storage: {quota: 8Gi}
            args: {snapshot-count: "75000", auto-compaction-mode: periodic, auto-compaction-retention: 30m}
            maintenance: {windows: [{schedule: "0 */24 * * *"}], defragmentation: {freePercent: 50}}
            backup:
              schedule: "0 */24 * * *"
              log: {interval: 5m}
              retention: {hourly: 24, daily: 7, weekly: 4}
              storage:
                type: S3
                s3: {endpoint: "https://s3.eu-west-1.amazonaws.com", bucket: bucket, prefix: lodestone/shop,
                  region: eu-west-1, pathStyle: false, credentialsSecretRef: {name: keys}}
            """
        #expect(result.spec == (try Self.yaml(expected)))
        #expect(result.warned == ["", "spec.etcd.image", "spec.backup.store", "spec.backup.compression.policy"])
    }

    @Test(
        "Mistakes name their field",
        arguments: [
            (druid, "spec: names no etcd version"),
            (kstone(address: ""), "metadata.annotations.importedAddr: must be given"),
            (kstone(spec: "clusterType: tke"), "spec.clusterType: must be"),
            (kstone("featureGates: healthy"), "featureGates: \"healthy\" is not like healthy=true"),
            (kstone("extClientURL: 'a:1'"), "extClientURL: \"a:1\" is not like"),
            (kstone("backup: '{\"storageType\": '"), "annotations.backup: is not a JSON object"),
            (kstone("backup: '{\"storageType\": \"S3\"}'"), "annotations.backup.s3.path: must be given"),
            (
                kstone(spec: "clusterType: kstone-etcd-operator, version: 3.5", address: ""),
                "spec.version: must be text"
            ),
            (
                kstone(spec: "clusterType: kstone-etcd-operator, version: 3.5.1, size: 2", address: ""),
                "spec.size: 2 is"
            ),
            (inspection("monitor"), "spec.inspectionType: must be one of"),
        ])
    func mistakes(manifest: String, message: String) {
        let error = #expect(throws: ManifestError.self) { try Converted(manifest) }
        #expect(error?.description.contains(message) == true, "\(String(describing: error))")
    }
}

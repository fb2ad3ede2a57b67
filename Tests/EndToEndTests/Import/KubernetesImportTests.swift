import Model
import TestSupport
import Testing
import Transport

/// An etcd with TLS and users, which the objects of a real kube-apiserver describe as a chart would.
///
/// The domain of the cluster is `localhost`, so its names lead to loopback without a name server.
@Suite(
    .timeLimit(.minutes(10)),
    .enabled(if: Companions.apiServer != nil, "put micromamba on the PATH and run scripts/fetch-companions"))
struct KubernetesImportTests {
    private static let objects = "/api/v1/namespaces/default"

    @Test("An import finds the member, its certificates and the password, and refuses with a remedy")
    func chart() async throws {
        let tls = try TLSFixture(hosts: ["db-0.members.default.svc.localhost"])
        try await withRealEtcd(tls: tls.server) { etcd in
            let options = tls.client
            let access = ClientAccess(
                endpoints: etcd.endpoints, authority: options.certificateAuthority ?? "",
                certificate: options.clientCertificate ?? "", key: options.clientKey ?? "")
            // kube-apiserver stores its objects in the same etcd, as the user of its certificate.
            try await etcd.etcdctl("user", "add", "root:sesame")
            try await etcd.etcdctl("user", "add", "client", "--no-password")
            try await etcd.etcdctl("role", "add", "root")
            for user in ["root", "client"] { try await etcd.etcdctl("user", "grant-role", user, "root") }
            try await etcd.etcdctl("auth", "enable")
            let server = try await KubernetesServer(access)
            defer { server.stop() }
            let port = etcd.members[0].clientPort
            try await Self.install(in: server, port: port, tls: tls, access)

            try await ControllerFixture.run { controller, _ in
                try writeTextFile(controller.file("kubernetes"), server.kubeconfig, mode: 0o600)
                func run(_ place: String, _ more: String...) async throws -> ControllerFixture.Output {
                    let found = ["--kubernetes", place, "--kubernetes-kubeconfig", controller.file("kubernetes")]
                    let result = try await controller.lodestone(
                        all: ["import", "shop", "--drill=false"] + found + more)
                    #expect(!result.errors.contains("sesame") && !result.errors.contains("-----"))
                    return result
                }
                let listed = try await run("default")
                #expect(listed.status == 2 && listed.errors.contains("--kubernetes default/db "), "\(listed.errors)")
                let absent = try await run("default/other")
                #expect(absent.status == 1 && absent.errors.contains("has no Service"), "\(absent.errors)")
                let wrong = try await controller.lodestone(
                    "import", "shop", "--kubernetes", "default/db", "--kubernetes-kubeconfig",
                    "\(controller.data)/kubeconfig")
                #expect(wrong.errors.contains("leads to a Lodestone controller"), "\(wrong.errors)")
                // No name server is asked for a label of more than 63 letters.
                let unknown = try await run(
                    "default/db", "--endpoints", "\(String(repeating: "a", count: 64)).invalid:1")
                #expect(
                    unknown.status == 4 && unknown.errors.contains("does not resolve the names"), "\(unknown.errors)")
                #expect(try await controller.records(Secret.self).isEmpty)

                // This Service has no selector, so nothing shows the domain or the credentials.
                let printed = try await run(
                    "default/members", "--dry-run", "--kubernetes-secret", "db,db-server,db-client-tls", "--endpoints",
                    etcd.endpoints[0])
                for text in ["leads to https://db-0.members.default.svc.cluster.local:7", "1 of 1 member serves"] {
                    #expect(printed.errors.contains(text), "\(printed.errors)")
                }
                #expect(printed.output.contains("kind: EtcdCluster"))
                let done = try await run("default/db", "--change-log=false")
                #expect(done.status == 0 && done.output.contains("holds revision"), "\(done.errors)")
                #expect(!done.output.contains("sesame"))
                let record = try await controller.record(EtcdCluster.self, "shop")
                #expect(record?.spec.endpoints == ["https://db-0.members.default.svc.localhost:\(port)"])
                let secret = try await controller.record(Secret.self, "shop-import")
                #expect(secret?.text("password") == "sesame" && secret?.text("tls.key") == access.key)
                try await Self.renew(in: server, for: controller)
            }
        }
    }

    /// With a pool, the controller follows the Secrets; a user of one namespace cannot make it read others.
    private static func renew(in server: KubernetesServer, for controller: ControllerFixture) async throws {
        let renewed = try TLSFixture().client
        let pair: Value = [
            "tls.crt": .string(renewed.clientCertificate ?? ""), "tls.key": .string(renewed.clientKey ?? ""),
        ]
        try await server.request(
            "PUT", "\(objects)/secrets/db-client-tls", ["metadata": ["name": "db-client-tls"], "stringData": pair])
        let kubeconfig: Value = [
            "apiVersion": "v1", "kind": "Secret", "metadata": ["name": "kubernetes", "namespace": "lodestone-system"],
            "stringData": ["kubeconfig": .string(server.kubeconfig)],
        ]
        let applied = try await controller.apply(
            """
            {apiVersion: v1, kind: Namespace, metadata: {name: lodestone-system}}
            ---
            \(kubeconfig.json)
            ---
            apiVersion: lodestone.dev/v1alpha1
            kind: EtcdHostPool
            metadata: {name: main}
            spec: {namespace: default, image: lodestone, kubeconfigSecretRef: {name: kubernetes}}
            ---
            apiVersion: lodestone.dev/v1alpha1
            kind: RoleBinding
            metadata: {name: team}
            spec: {role: operator, subjects: [{kind: User, name: team}], namespaces: [default]}
            """)
        try #require(applied.status == 0, "\(applied.errors)")
        let secret = try await controller.wait(for: Secret.self, "shop-import", until: "has the renewed key") {
            $0.text("tls.key") == renewed.clientKey
        }
        #expect(secret.text("password") == "sesame" && secret.text("tls.crt") == renewed.clientCertificate)

        try writeTextFile(
            controller.file("team"), try await controller.succeed("kubeconfig", "--user", "team"), mode: 0o600)
        var copy = Secret()
        (copy.metadata.name, copy.metadata.annotations) = ("copy", secret.metadata.annotations)
        try writeTextFile(controller.file("copy.json"), copy.document.json)
        try await controller.succeed(
            "apply", "-f", controller.file("copy.json"), "--kubeconfig", controller.file("team"))
        #expect(secret.metadata.annotations[SecretOrigin.key] != nil)
        #expect(
            try await #require(controller.record(Secret.self, "copy")).metadata.annotations[SecretOrigin.key] == nil)
    }

    private static func install(in server: KubernetesServer, port: Int, tls: TLSFixture, _ access: ClientAccess)
        async throws
    {
        let secrets: [(String, Value)] = [
            ("db", ["etcd-root-password": "sesame"]),
            ("db-server", ["ca.crt": .string(access.authority), "tls.crt": .string(tls.http.certificatePEM)]),
            ("db-client-tls", ["tls.crt": .string(access.certificate), "tls.key": .string(access.key)]),
        ]
        let service = """
            {"metadata": {"name": "db"}, "spec": {"selector": {"app": "db"},
              "ports": [{"name": "a", "port": 2379}, {"name": "b", "port": 1, "targetPort": "client"}]}}
            """
        let pod = """
            {"metadata": {"name": "db-0", "labels": {"app": "db"}}, "spec": {"hostname": "db-0", "subdomain": "members",
              "volumes": [{"name": "tls", "secret": {"secretName": "db-server"}}],
              "containers": [{"name": "etcd", "image": "registry.example/etcd:v\(EtcdNumber.v3_4)",
                "ports": [{"name": "client", "containerPort": \(port)}],
                "volumeMounts": [{"name": "tls", "mountPath": "/tls"}],
                "args": ["--listen-client-urls=https://0.0.0.0:\(port)", "--cert-file=/tls/tls.crt",
                  "--trusted-ca-file=/tls/ca.crt",
                  "--advertise-client-urls=https://$(NAME).members.default.svc.localhost:\(port)"],
                "env": [{"name": "NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}},
                  {"name": "ETCD_ROOT_PASSWORD",
                    "valueFrom": {"secretKeyRef": {"name": "db", "key": "etcd-root-password"}}}]}]}}
            """
        let headless = """
            {"metadata": {"name": "members"}, "spec": {"clusterIP": "None", "ports": [{"name": "client", "port": 7}]}}
            """
        let slice = """
            {"metadata": {"name": "members", "labels": {"kubernetes.io/service-name": "members"}},
              "addressType": "IPv4", "ports": [{"name": "client", "port": 7}],
              "endpoints": [{"addresses": ["192.0.2.7"], "hostname": "db-0", "targetRef": {"name": "db-0"}}]}
            """
        let all: [(String, Value)] =
            secrets.map { ("secrets", ["metadata": ["name": .string($0)], "stringData": $1]) } + [
                ("serviceaccounts", ["metadata": ["name": "default"]]), ("services", try Value(json: service)),
                ("services", try Value(json: headless)), ("pods", try Value(json: pod)),
            ]
        for (plural, object) in all {
            try await server.request("POST", "\(objects)/\(plural)", object, accepting: [201, 409])
        }
        try await server.request(
            "POST", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", try Value(json: slice),
            accepting: [201, 409])
    }
}

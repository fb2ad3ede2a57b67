import Crypto
import Manifests
import Model

/// The objects that a chart or an operator creates for an etcd in the namespace `shop`, reduced to what `import` reads.
struct KubernetesLayout: Sendable {
    var service: Value
    var pods: [Value]
    /// The values of each Secret; a value that is the name of one of `texts` stands for that text.
    var secrets: [String: [String: String]] = [:]
    var configMaps: [String: [String: String]] = [:]

    /// Creates a Service `db` and a Pod for each name, from fields of their specs.
    init(service: String, names: [String] = ["db-0", "db-1"], pod: String) throws {
        self.service = try Self.yaml("{metadata: {name: db, namespace: shop}, spec: {selector: {a: b}, \(service)}}")
        pods = try names.map { name in
            try Self.yaml("metadata: {name: \(name), namespace: shop}\nspec: {hostname: \(name), \(pod)}")
        }
    }

    static func yaml(_ text: String) throws -> Value { try YAML.documents(Array(text.utf8)).first ?? .null }

    /// Certificates and keys by their names.
    static let texts: Result<[String: String], any Error> = Result {
        let hour = Duration.seconds(3600)
        let (ca, other) = (
            try CertificateAuthority(commonName: "ca", lifetime: hour),
            try CertificateAuthority(commonName: "other", lifetime: hour)
        )
        let hosts = ["headless", "db"].flatMap { name in
            ["db-0", "db-1"].flatMap { ["\($0).\(name).shop.svc", "\($0).\(name).shop.svc.cluster.local"] }
        }
        let past = Validity(start: .seconds(1_000_000_000), end: .seconds(1_100_000_000))
        let issued = [
            "server": try ca.issueServerCertificate(commonName: "s", hosts: hosts + ["db.shop.svc"], lifetime: hour),
            "narrow": try ca.issueServerCertificate(commonName: "n", hosts: ["db.shop.svc"], lifetime: hour),
            "peer": try ca.issueServerCertificate(commonName: "p", hosts: hosts, lifetime: hour),
            "client": try ca.issueClientCertificate(commonName: "root", lifetime: hour),
            "expired": try ca.issueClientCertificate(commonName: "root", organizations: [], validity: past),
            "foreign": try other.issueClientCertificate(commonName: "root", lifetime: hour),
        ]
        var texts = ["ca": ca.certificatePEM, "ca-key": ca.privateKeyPEM, "other": other.certificatePEM]
        for (name, pair) in issued { (texts[name], texts["\(name)-key"]) = (pair.certificatePEM, pair.privateKeyPEM) }
        texts["ca-with-key"] = ca.privateKeyPEM + ca.certificatePEM
        return texts
    }

    /// The values of a Secret of cert-manager.
    static func pair(_ name: String) -> [String: String] {
        ["ca.crt": "ca", "tls.crt": name, "tls.key": "\(name)-key"]
    }

    private static let podName = "{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}"
    private static let ports = "ports: [{name: client, port: 2379}, {name: peer, port: 2380}]"

    static func named(_ name: String) throws -> KubernetesLayout {
        switch name {
        case "bitnami": try bitnami(tls: false)
        case "bitnami with TLS": try bitnami(tls: true)
        case "druid": try druid()
        case "coreos": try coreOS()
        case "etcd-io": try etcdIO()
        case "aenix": try aenix()
        case "kamaji": try kamaji()
        case "kstone": try kstone()
        default: try script()
        }
    }

    private static func bitnami(tls: Bool) throws -> KubernetesLayout {
        let (scheme, certs) = (tls ? "https" : "http", "/opt/bitnami/etcd/certs/client")
        let protection =
            tls
            ? """
            {name: ETCD_ROOT_PASSWORD_FILE, value: /opt/bitnami/etcd/secrets/password},
            {name: ETCD_CERT_FILE, value: \(certs)/cert.pem}, {name: ETCD_KEY_FILE, value: \(certs)/key.pem},
            {name: ETCD_TRUSTED_CA_FILE, value: \(certs)/ca.crt}
            """ : "{name: ETCD_ROOT_PASSWORD, valueFrom: {secretKeyRef: {name: db, key: etcd-root-password}}}"
        var layout = try KubernetesLayout(
            service: "ports: [{name: client, port: 80, targetPort: client}, {name: peer, port: 2380}]",
            pod: """
                subdomain: headless, containers: [{name: etcd, ports: [{name: client, containerPort: 2379}],
                  env: [\(podName), {name: ETCD_LISTEN_CLIENT_URLS, value: "\(scheme)://0.0.0.0:2379"},
                    {name: ETCD_ADVERTISE_CLIENT_URLS, value:
                      "\(scheme)://$(POD_NAME).headless.shop.svc.cluster.local:2379,\(scheme)://db.shop.svc.cluster.local:80"},
                    \(protection)],
                  volumeMounts: [{name: c, mountPath: \(certs)/}, {name: p, mountPath: /opt/bitnami/etcd/secrets}]}],
                 volumes: [{name: c, secret: {secretName: certs}}, {name: p, projected:
                   {sources: [{secret: {name: db, items: [{key: etcd-root-password, path: password}]}}]}}]
                """)
        layout.secrets = [
            "db": ["etcd-root-password": "sesame\n"],
            "certs": ["cert.pem": "server", "key.pem": "server-key", "ca.crt": "ca-with-key"],
        ]
        return layout
    }

    private static func druid() throws -> KubernetesLayout {
        var layout = try KubernetesLayout(
            service:
                "ports: [{name: client, port: 2379}, {name: server, port: 2380}, {name: backuprestore, port: 8080}]",
            pod: """
                subdomain: headless, containers: [{name: backup-restore}, {name: etcd, args: [start-etcd],
                  volumeMounts: [{name: a, mountPath: /var/etcd/ssl/ca}, {name: s, mountPath: /var/etcd/ssl/server},
                    {name: c, mountPath: /var/etcd/ssl/client}]}],
                 volumes: [{name: a, secret: {secretName: ca}}, {name: s, secret: {secretName: one}},
                  {name: c, secret: {secretName: two}}, {name: f, configMap: {name: config}}]
                """)
        layout.secrets = [
            "ca": ["bundle.crt": "ca"], "one": ["tls.crt": "server", "tls.key": "server-key"],
            "two": ["tls.crt": "client", "tls.key": "client-key"],
        ]
        let file = """
            listen-client-urls: https://0.0.0.0:2379
            advertise-client-urls:
              db-0: ["https://db-0.headless.shop.svc:2379"]
              db-1: ["https://db-1.headless.shop.svc:2379"]
            client-transport-security:
              cert-file: /var/etcd/ssl/server/tls.crt
              key-file: /var/etcd/ssl/server/tls.key
              trusted-ca-file: /var/etcd/ssl/ca/bundle.crt
              auto-tls: false
            """
        layout.configMaps = ["config": ["etcd.conf.yaml": file]]
        return layout
    }

    private static func coreOS() throws -> KubernetesLayout {
        var layout = try KubernetesLayout(
            service: ports, names: ["db-795649v9kq", "db-0001"],
            pod: """
                subdomain: headless, containers: [{name: etcd, env: [\(podName)], command: [/usr/local/bin/etcd,
                    "--listen-client-urls=https://0.0.0.0:2379", --trusted-ca-file=/s/server-ca.crt,
                    "--advertise-client-urls=https://$(POD_NAME).headless.shop.svc:2379",
                    --cert-file=/s/server.crt, --key-file=/s/server.key, --peer-cert-file=/p/peer.crt],
                  volumeMounts: [{name: p, mountPath: /p}, {name: s, mountPath: /s}, {name: o, mountPath: /o}]}],
                 volumes: [{name: p, secret: {secretName: peer}}, {name: s, secret: {secretName: server}},
                  {name: o, secret: {secretName: operator}}]
                """)
        layout.secrets = [
            "peer": ["peer.crt": "peer", "peer.key": "peer-key"],
            "server": ["server-ca.crt": "ca", "server.crt": "server", "server.key": "server-key"],
            "operator": ["etcd-client-ca.crt": "ca", "etcd-client.crt": "client", "etcd-client.key": "client-key"],
        ]
        return layout
    }

    private static func etcdIO() throws -> KubernetesLayout {
        try KubernetesLayout(
            service: "clusterIP: None",
            pod: """
                subdomain: db, containers: [{name: etcd, env: [\(podName)], args: [
                  "--listen-client-urls=http://0.0.0.0:2379",
                  "--advertise-client-urls=http://$(POD_NAME).db.shop.svc.example.org:2379"]}]
                """)
    }

    private static func aenix() throws -> KubernetesLayout {
        var layout = try KubernetesLayout(
            service: "ports: [{name: client, port: 2379}, {name: metrics, port: 2381}]",
            pod: """
                subdomain: headless, containers: [{name: etcd, env: [\(podName)], args: [
                    "--listen-client-urls=https://0.0.0.0:2379", --trusted-ca-file=/pki/client/ca/ca.crt,
                    "--advertise-client-urls=https://$(POD_NAME).headless.shop.svc:2379",
                    --cert-file=/pki/server/cert/tls.crt, --key-file=/pki/server/cert/tls.key],
                  volumeMounts: [{name: s, mountPath: /pki/server/cert}, {name: a, mountPath: /pki/client/ca}]}],
                 volumes: [{name: s, secret: {secretName: server}}, {name: a, secret: {secretName: clients}}]
                """)
        // The clients have another authority than the server.
        layout.secrets = ["server": pair("server"), "clients": ["ca.crt": "other"], "db-client-tls": pair("foreign")]
        return layout
    }

    private static func kamaji() throws -> KubernetesLayout {
        var layout = try KubernetesLayout(
            service: "clusterIP: None, \(ports)",
            pod: """
                subdomain: db, containers: [{name: etcd, command: [etcd, "--listen-client-urls=https://0.0.0.0:2379",
                    --trusted-ca-file=/pki/ca.crt, --cert-file=/pki/server.pem, --key-file=/pki/server-key.pem,
                    --peer-cert-file=/pki/peer.pem], volumeMounts: [{name: c, mountPath: /pki}]}],
                 volumes: [{name: c, secret: {secretName: db-certs}}]
                """)
        layout.secrets = [
            "db-certs": [
                "ca.crt": "ca", "ca.key": "ca-key", "peer.pem": "peer", "peer-key.pem": "peer-key",
                "server.pem": "server", "server-key.pem": "server-key",
            ],
            "db-root-client-certs": ["tls.crt": "client", "tls.key": "client-key"],
        ]
        return layout
    }

    private static func kstone() throws -> KubernetesLayout {
        var layout = try KubernetesLayout(
            service: ports,
            pod: """
                subdomain: headless, containers: [{name: main, image: "registry.example/etcd:v3.4.13", args: [
                    "--listen-client-urls=https://0.0.0.0:2379", "--advertise-client-urls=https://db.shop.svc:2379",
                    --trusted-ca-file=/s/ca.pem, --cert-file=/s/server.pem, --key-file=/s/server-key.pem],
                  volumeMounts: [{name: s, mountPath: /s}, {name: c, mountPath: /c}]}],
                 volumes: [{name: s, secret: {secretName: db-server-cert}}, {name: c, secret: {secretName: db-client-cert}}]
                """)
        layout.secrets = [
            "db-server-cert": ["ca.pem": "ca", "server.pem": "narrow", "server-key.pem": "narrow-key"],
            "db-client-cert": ["ca.pem": "ca", "client.pem": "client", "client-key.pem": "client-key"],
        ]
        return layout
    }

    /// A StatefulSet that a person has written, with a script and short names.
    private static func script() throws -> KubernetesLayout {
        var layout = try KubernetesLayout(
            service: "clusterIP: None, ports: [{name: a, port: 4001}, {name: b, port: 7001}]",
            pod: #"""
                subdomain: db, containers: [{name: main, envFrom: [{configMapRef: {name: env}}], command: [sh, -ec,
                  "exec etcd \\\n --listen-client-urls http://127.0.0.1:2379,http://${POD_IP}:4001 \\\n
                   --advertise-client-urls 'http://${HOSTNAME}.db:4001'"]}]
                """#)
        layout.configMaps = [
            "env": [
                "ETCD_LISTEN_CLIENT_HTTP_URLS": "http://0.0.0.0:9", "ETCD_LISTEN_METRICS_URLS": "http://0.0.0.0:81",
            ]
        ]
        return layout
    }
}

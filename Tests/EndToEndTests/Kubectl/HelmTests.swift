import Glibc
import Model
import TestSupport
import Testing

/// A chart with a cluster, as teams keep them beside their applications.
@Suite(
    .timeLimit(.minutes(10)),
    .enabled(if: !KubectlBinary.helm.isEmpty, "Helm is not there; run scripts/fetch-companions"))
struct HelmTests {
    @Test(
        "Helm installs, upgrades, rolls back and uninstalls a cluster",
        arguments: KubectlBinary.helm.suffix(Soak.rounds(1, long: .max)))
    func release(version: KubectlBinary) async throws {
        try await Kubectl.run(try #require(KubectlBinary.all.last)) { kubectl, fixture in
            let helm = kubectl.with(program: version.path)
            let chart = fixture.file("chart")
            for folder in [chart, "\(chart)/templates"] { mkdir(folder, 0o700) }
            try writeTextFile("\(chart)/Chart.yaml", "apiVersion: v2\nname: shop\nversion: 1.0.0\n")
            try writeTextFile("\(chart)/values.yaml", "name: shop\npassword: first\nkeepLast: 3\n")
            try writeTextFile("\(chart)/templates/etcd.yaml", Self.template)
            func spec(_ path: String) async throws -> String {
                try await kubectl("get", "ec", "shop", "-n", "team", "-o", "jsonpath={\(path)}")
            }
            func password() async throws -> String {
                try await kubectl("get", "secret", "shop-login", "-n", "team", "-o", "jsonpath={.data.password}")
            }

            let wait = ["--wait", "--timeout=50s", "--namespace=team"]
            try await helm("install", "web", chart, wait[0], wait[1], wait[2], "--create-namespace")
            if version.version.hasPrefix("4") { #expect(try await spec(".status.phase") == "Running") }
            #expect(try await password() == "Zmlyc3Q=")
            let changes = ["--set=keepLast=5", "--set=password=second"]
            try await helm("upgrade", "web", chart, wait[0], wait[1], wait[2], changes[0], changes[1])
            #expect(try await spec(".spec.backup.retention.keepLast") == "5")
            #expect(try await password() == "c2Vjb25k")
            let refused = try await helm.refused("upgrade", "web", chart, wait[2], "--set=keepLast=0")
            #expect(refused.contains("spec.backup.retention.keepLast: 0 is out of range"), "\(refused)")
            try await helm("rollback", "web", "1", wait[0], wait[1], wait[2])
            #expect(try await spec(".spec.backup.retention.keepLast") == "3")
            #expect(try await password() == "Zmlyc3Q=")
            let history = try Value(json: try await helm("history", "web", wait[2], "-o=json"))
            let states = history.array?.compactMap { $0["status"]?.string }
            #expect(states == ["superseded", "superseded", "failed", "deployed"])
            // The hooks of the installation and of both upgrades.
            for revision in 1...3 {
                let waited = try await kubectl.outcome(
                    "wait", "eb/shop-\(revision)", "-n", "team", "--for=jsonpath={.status.phase}=Succeeded",
                    "--timeout=50s")
                guard waited.status != 0 else { continue }
                throw TestSupportError(waited.errors + (try await kubectl("describe", "eb", "-n", "team")))
            }
            try await helm("uninstall", "web", wait[0], wait[1], wait[2])
            #expect(try await kubectl.refused("get", "ec", "shop", "-n", "team").contains("NotFound"))
            // A trial restore keeps its own Secrets until its member has stopped.
            try await eventually("no Secret is left", timeout: .seconds(30)) {
                try await kubectl("get", "secrets", "-n", "team", "-o", "name") == ""
            }

            let manifests = try kubectl.file(try await helm("template", "web", chart, "--set=name=plain"))
            let applied = try await kubectl("apply", "-f", manifests)
            #expect(applied.split(separator: "\n").count == 3, "\(applied)")
            #expect(try await kubectl("apply", "-f", manifests).contains("etcdcluster.lodestone.dev/plain unchanged"))
        }
    }

    private static let template = """
        apiVersion: v1
        kind: Secret
        metadata:
          name: {{ .Values.name }}-login
        stringData:
          password: {{ .Values.password | quote }}
        ---
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdCluster
        metadata:
          name: {{ .Values.name }}
        spec:
          version: "\(EtcdNumber.v3_4)"
          size: 1
          deletionProtection: false
          backup:
            interval: 1h
            retention:
              keepLast: {{ .Values.keepLast }}
        ---
        apiVersion: lodestone.dev/v1alpha1
        kind: EtcdBackup
        metadata:
          name: {{ .Values.name }}-{{ .Release.Revision }}
          annotations:
            helm.sh/hook: post-install,pre-upgrade
        spec:
          clusterRef:
            name: {{ .Values.name }}

        """
}

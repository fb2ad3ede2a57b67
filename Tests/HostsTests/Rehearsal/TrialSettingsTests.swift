import Hosts
import Model
import Testing

struct TrialSettingsTests {
    private func settings(_ source: TrialSettings.Source, servesTLS: Bool = false) -> TrialSettings {
        TrialSettings(
            source, paths: ["/pki/a.crt": "/mnt/a.crt", "jwt.pub": "/etc/jwt.pub"], servesTLS: servesTLS, data: "/copy",
            filePath: "/run/settings.json")
    }

    @Test func flagsKeepTheirWayAndLeadNowhereButToTheCopy() {
        let flags = [
            "name": "a", "data-dir": "/var/lib/etcd", "wal-dir": "/wal", "listen-peer-urls": "https://10.0.0.1:2380",
            "cert-file": "/pki/a.crt", "enable-v2": "false", "auth-token": "jwt,pub-key=jwt.pub",
        ]
        let trial = settings(.flags(flags, variables: ["enable-v2", "wal-dir", "data-dir"]), servesTLS: true)
        #expect(trial.variables == ["ETCD_ENABLE_V2=false"])
        for word in [
            "--name=a", "--data-dir=/copy", "--cert-file=/mnt/a.crt", "--auth-token=jwt,pub-key=/etc/jwt.pub",
            "--listen-peer-urls=unix://peer:0", "--listen-client-urls=unix://client:0,unixs://secure:0",
            "--force-new-cluster=true", "--log-outputs=stderr",
        ] { #expect(trial.arguments.contains(word), "\(word)") }
        #expect(!trial.arguments.contains { $0.contains("/wal") || $0.contains("10.0.0.1") || $0.contains("/var/lib") })
    }

    @Test func aConfigurationFileStaysOne() {
        let trial = settings(
            .file(["wal-dir": "/wal", "max-wals": 3, "peer-transport-security": ["cert-file": "/pki/a.crt"]]))
        #expect(trial.arguments == ["--config-file=/run/settings.json"])
        #expect(trial.file?["wal-dir"] == nil && trial.file?["max-wals"] == 3 && trial.file?["data-dir"] == "/copy")
        #expect(trial.file?[path: "peer-transport-security", "cert-file"] == "/mnt/a.crt")
    }
}

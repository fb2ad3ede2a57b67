import Model
import Report
import Testing

/// The findings about protections that an owner has neither set nor declined.
struct ProtectionFindingTests {
    private static let off: Value = ["enabled": false]
    private static let key: Value = ["secretRef": ["name": "keys"]]

    private static func cluster(_ spec: Value) throws -> EtcdCluster {
        var cluster = ReportFixtures.cluster()
        let base: Value = spec["provider"] == nil ? ["version": "3.5.30"] : ["endpoints": ["http://a:1"]]
        cluster.spec = try EtcdCluster(document: ["metadata": ["name": "orders"], "spec": base.merging(patch: spec)])
            .spec
        for index in cluster.status.members.indices { cluster.status.members[index].endpoint = "http://a:\(index)" }
        if cluster.spec.backup == nil { cluster.status.backup = nil }
        return cluster
    }

    private static func warnings(_ cluster: EtcdCluster) -> [Finding] {
        var backup = EtcdBackup()
        backup.metadata = ObjectMeta(name: "b")
        backup.spec.clusterRef.name = "orders"
        backup.status.phase = .succeeded
        backup.status.encryption = cluster.spec.backup?.encryption
        backup.status.keyID = "key-2"
        let report = ReportBuilder(at: ReportFixtures.now).report(
            [cluster], inspections: [], backups: cluster.spec.backup == nil ? [] : [backup])
        let codes: [FindingCode] = ["Unprotected", "BackupKeyNotCopied", .noBackup]
        return report.clusters[0].findings.map(\.finding).filter { codes.contains($0.code) && $0.severity == .warning }
    }

    private static let far: Value = ["interval": "1h", "log": off, "drill": off, "storage": ["path": "/far"]]
    private static let cases: [(Value, [String])] = [
        ([:], ["Unprotected", "NoBackup"]),
        (["tls": off, "backup": off], []),
        (["provider": "Imported"], ["NoBackup"]),
        (["provider": "Imported", "backup": off], []),
        (["tls": off, "backup": ["interval": "1h"]], ["Unprotected"]),
        (["tls": off, "backup": far], ["Unprotected"]),
        (["tls": off, "backup": far.merging(patch: ["encryption": off])], []),
        (["tls": off, "backup": far.merging(patch: ["encryption": key])], ["BackupKeyNotCopied"]),
        (
            ["tls": off, "backup": far.merging(patch: ["encryption": key, "copiedKey": "key-1"])],
            ["BackupKeyNotCopied"]
        ),
        (["tls": off, "backup": far.merging(patch: ["encryption": key, "copiedKey": "key-2"])], []),
    ]

    @Test("A cluster has a warning until its owner decides, and the printed patches end it", arguments: cases)
    func undecided(spec: Value, codes: [String]) throws {
        var cluster = try Self.cluster(spec)
        #expect(Self.warnings(cluster).map(\.code.rawValue).sorted() == codes.sorted())
        // A new key needs a confirmation in turn.
        for _ in 0..<2 {
            for text in Self.warnings(cluster).flatMap({ $0.remedy.split(separator: "`") }) {
                guard let words = ShellCommand(line: String(text))?.arguments, let index = words.firstIndex(of: "-p")
                else { continue }
                let patched = cluster.document.merging(patch: try Value(json: words[index + 1]))
                let resolved = EtcdCluster.resolved(patched, replacing: cluster.document)
                cluster.spec = try EtcdCluster(document: resolved.document).spec
            }
        }
        #expect(Self.warnings(cluster).isEmpty)
    }
}

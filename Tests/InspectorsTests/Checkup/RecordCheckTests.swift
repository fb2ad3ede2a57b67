import Model
import Testing

@testable import Inspectors

/// The checks that judge records of a Local cluster.
struct RecordCheckTests {
    private static func cluster() -> SimulatedCluster {
        var cluster = SimulatedCluster()
        var record = EtcdCluster()
        record.metadata = ObjectMeta(name: "orders", namespace: "default")
        record.spec.provider = .local
        cluster.record = record
        return cluster
    }

    @Test(
        "A backup that lost most keys is found; deletions in small clusters are not",
        arguments: [
            ([5000, 400], ["BackupShrank"]), ([5000, 4000], []), ([400, 5000], []), ([500, 10], []),
            // Another small backup does not end the finding.
            ([5000, 400, 400], ["BackupShrank"]),
            // Keys that are written again every day are ordinary.
            ([5000, 400, 5000, 400], []),
        ] as [([Int64], [String])])
    func backups(_ keys: [Int64], _ expected: [String]) {
        var cluster = Self.cluster()
        cluster.backups = keys.enumerated().map { index, count in
            Self.backup("orders-\(index)", keys: count, at: cluster.time - .seconds(Int64(9000 - index * 3600)))
        }
        cluster.inspect()
        #expect(cluster.codes == expected)
    }

    @Test("Without a backup, the check of backups is not green")
    func noBackup() {
        var (cluster, memory) = (Self.cluster(), CheckupMemory())
        cluster.backups = []
        let inspector = CheckupInspector(catalogue: [BackupCheck()])
        #expect(inspector.inspect(cluster.evidence, &memory, isRequested: true).verdict == .unknown)
    }

    private static func backup(_ name: String, keys: Int64, at time: Timestamp) -> EtcdBackup {
        var backup = EtcdBackup()
        backup.metadata = ObjectMeta(name: name, namespace: "default")
        backup.status.phase = .succeeded
        backup.status.completionTime = time
        backup.status.keys = keys
        return backup
    }

    @Test(
        "Backups of an earlier cluster with the same name do not count, nor those of more than a week before",
        arguments: [("", 6, ["BackupShrank"]), ("", 8, []), ("former", 1, [])] as [(String, Int64, [String])])
    func formerBackups(_ incarnation: String, _ days: Int64, _ expected: [String]) {
        var cluster = Self.cluster()
        var large = Self.backup("large", keys: 5000, at: cluster.time - .seconds(days * 86_400))
        large.status.incarnation = incarnation
        cluster.backups = [large, Self.backup("small", keys: 400, at: cluster.time)]
        cluster.inspect()
        #expect(cluster.codes == expected)
    }

    @Test(
        "A certificate that the user replaces is reported in time",
        arguments: [(90, [], nil), (20, ["CertificateExpires"], .warning), (5, ["CertificateExpires"], .critical)]
            as [(Int64, [String], Severity?)])
    func certificates(_ days: Int64, _ expected: [String], _ severity: Severity?) {
        var cluster = Self.cluster()
        cluster.record?.spec.tls = ClusterTLS()
        cluster.record?.spec.tls?.secretRef = LocalReference(name: "orders-tls")
        cluster.record?.status.tls = ClusterTLSStatus()
        cluster.record?.status.tls?.expires = cluster.time + .seconds(days * 86_400)
        cluster.inspect()
        #expect(cluster.codes == expected)
        #expect(cluster.findings.first?.severity == severity)
        // The controller renews its own certificates.
        cluster.record?.spec.tls?.secretRef = nil
        cluster.record?.spec.tls?.automatic = true
        cluster.inspect()
        #expect(cluster.codes == [])
    }

    @Test("A nearly full disk is found only on the machines of the cluster")
    func hosts() {
        var cluster = Self.cluster()
        var member = MemberStatus()
        (member.name, member.host) = ("m1", "rack-1")
        cluster.record?.status.members = [member]
        func host(_ name: String, free: ByteCount) -> EtcdHost {
            var host = EtcdHost()
            host.metadata = ObjectMeta(name: name)
            host.status.disk = HostCapacity(total: .gibibytes(100), available: free)
            return host
        }
        cluster.hosts = [host("rack-1", free: .gibibytes(50)), host("rack-2", free: .mebibytes(10))]
        cluster.inspect(isRequested: true)
        #expect(cluster.codes == [])
        cluster.hosts = [host("rack-1", free: .mebibytes(10))]
        cluster.inspect(isRequested: true)
        #expect(cluster.codes == ["HostDiskFull"])
        #expect(cluster.findings.first?.members == ["m1"])
    }
}

import Model
import Report
import Testing

struct ProductionChecklistTests {
    private var cluster = EtcdCluster()
    private var report = ClusterReport()
    private var setup = ControllerSetup()

    init() {
        cluster.spec.provider = .imported
        var policy = BackupPolicy()
        (policy.encryption, policy.log, policy.nodeFiles) = (BackupEncryption(), ChangeLogPolicy(), NodeFilePolicy())
        cluster.spec.backup = policy
        (report.backup.isScheduled, report.drill) = (true, DrillReport())
        report.drill?.isScheduled = true
        setup.mounts = "a / ext4 rw\nb /mnt/far autofs rw\nb /mnt/far nfs4 rw\nc /mnt/far/disk xfs rw\nd /tmp xfs rw\n"
    }

    private func state(_ name: String, nodes: [String] = ["cp1"], holders: [String] = []) -> ChecklistItem.State? {
        var list = ProductionChecklist(cluster, report, setup)
        (list.nodes, list.keyHolders) = (nodes, holders)
        return list.items.first { $0.name == name }?.state
    }

    @Test("A setting without evidence is not done, and a finding opens its item")
    mutating func evidence() {
        let items: [String: FindingCode] = [
            "Backups": .backupFailing, "Encryption": .backupKeyMissing, "ChangeLog": .logBehind,
            "TrialRestore": .drillNotMade, "NodeFiles": .nodeFilesOutdated,
        ]
        for (name, code) in items {
            #expect(state(name) == .pending, "\(name)")
            var found = ReportedFinding()
            found.finding.code = code
            report.findings = [found]
            #expect(state(name) == .open, "\(name)")
        }
    }

    @Test("Only a record that an import has made is sent to the import", arguments: ["orders-import", "own"])
    mutating func origin(secret: String) {
        (cluster.metadata.name, cluster.spec.backup, cluster.spec.auth) = ("orders", nil, ClusterAuth())
        cluster.spec.auth?.secretRef.name = secret
        report.backup.isScheduled = false
        let remedies = ProductionChecklist(cluster, report, setup).items.map(\.encoded.json).joined()
        #expect(remedies.contains("import again") == (secret == "orders-import"))
        #expect(remedies.contains("Set spec.backup with") == (secret == "own"))
    }

    @Test("Only a storage that is known to be on another machine is done")
    mutating func storages() {
        let paths: [String: ChecklistItem.State] = [
            "/tmp/a": .open, "/var/backups": .open, "/mnt/far": .done, "/mnt/farther": .open,
            "/mnt/far/disk/a": .manual,
        ]
        for (path, expected) in paths {
            cluster.spec.backup?.storage.path = path
            #expect(state("Storage") == expected, "\(path)")
        }
        cluster.spec.backup?.storage.s3 = S3StorageSpec()
        for (url, expected) in [("http://127.0.0.1:9000", ChecklistItem.State.open), ("https://s3.example.com", .done)]
        {
            cluster.spec.backup?.storage.s3?.endpoint = url
            #expect(state("Storage") == expected)
        }
    }

    @Test("The files of each member's node are needed")
    mutating func nodes() {
        report.backup.age = .seconds(1)
        cluster.status.members = ["cp1", "cp10-5f3a9b1c", "cp1-b"].map { name in
            var member = MemberStatus()
            member.name = name
            return member
        }
        #expect(state("NodeFiles", nodes: ["cp1", "cp10"]) == .open)
        #expect(state("NodeFiles", nodes: ["cp1", "cp10", "cp1-b"]) == .done)
        #expect(state("NodeFiles", nodes: ["api1"]) == .manual)
        report.backup.time = Timestamp(secondsSinceEpoch: 10)
        cluster[node: "cp1"].changeTime = Timestamp(secondsSinceEpoch: 11)
        #expect(state("NodeFiles", nodes: ["cp1", "cp10", "cp1-b"]) == .pending)
    }

    @Test("The controller's backup must be stored elsewhere, with a key that only administrators get")
    mutating func controller() {
        #expect(state("ControllerBackup") == .open)
        (setup.ownBackup.state, setup.ownStorage) = (.stored, BackupStorageSpec())
        #expect(state("ControllerBackup") == .open)
        setup.ownStorage?.path = "/mnt/far"
        #expect(state("ControllerBackup") == .done)
        #expect(state("ControllerBackup", holders: ["team"]) == .open)
        setup.ownKeyID = "former"
        #expect(state("ControllerBackup") == .open)
        (setup.ownKeyID, setup.ownBackup.state) = (nil, .failing)
        #expect(state("ControllerBackup") == .open)
    }
}

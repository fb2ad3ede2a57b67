import Model
import Testing

@testable import Client

struct RestoreCommandTests {
    @Test(
        "Options that do not belong together are refused, with their names",
        arguments: [
            ("--from-file a.db", nil), ("--from-file a.db --revision-bump 5", nil),
            ("--from-file a.db --from-backup b", "\"--from-file\" and \"--from-backup\""),
            ("--from-file a.db --latest", "\"--from-file\" and \"--latest\""),
            ("--from-file a.db --storage-path /b", "\"--from-file\" and \"--storage-path\""),
            ("--source-cluster o --latest --s3-bucket b", "\"--s3-endpoint\" is missing"),
            ("--source-cluster o --latest --s3-endpoint https://h", "\"--s3-bucket\" is missing"),
            (
                "--source-cluster o --latest --s3-endpoint https://h --s3-bucket b --storage-path /b",
                "\"--storage-path\""
            ),
            ("--from-backup b --s3-endpoint https://h --s3-bucket b", "need \"--source-cluster\""),
            ("", "\"--from-file\""),
        ] as [(String, String?)])
    func combinations(line: String, words: String?) async {
        let session = TestSession(in: "/tmp")
        // Without a kubeconfig, a valid line fails later.
        let code = await session.run("restore copy \(line)")
        #expect((code == .usage) == (words != nil), "\(session.errors)")
        if let words { #expect(session.errors.contains(words), "\(session.errors)") }
    }

    @Test("The options for S3 make the storage of the record")
    func storage() {
        var options = RestoreStorageOptions()
        options.endpoint = "https://s3.example.com"
        options.bucket = "etcd"
        options.credentials = "keys"
        options.style.isHostStyle = true
        let spec = options.spec(in: [:])
        #expect(spec.type == .s3 && spec.path == nil && spec.s3?.bucket == "etcd" && spec.s3?.pathStyle == false)
        #expect(spec.s3?.credentialsSecretRef?.name == "keys" && spec.s3?.region == "us-east-1")
        #expect(RestoreStorageOptions().spec(in: [:]).type == .directory)
        options.endpoint = "http://minio.example.com:9000"
        #expect(options.complaint?.contains("--s3-allow-insecure") == true)
        options.allowsInsecure = true
        #expect(options.complaint == nil && options.spec(in: [:]).s3?.allowInsecure == true)
    }

    @Test(
        "The version of an existing source is used with every option, its storage unless another one is given",
        arguments: [(nil, nil), ("/b", nil), (nil, "old")] as [(String?, String?)])
    func source(path: String?, incarnation: String?) {
        var source = EtcdCluster()
        source.spec.version = "3.5.9"
        source.status.incarnation = "new"
        var policy = BackupPolicy()
        policy.storage.path = "/backups"
        source.spec.backup = policy
        var command = RestoreCommand()
        (command.storage.path, command.incarnation) = (path, incarnation)
        var (restore, record) = (ClusterRestore(), EtcdCluster())
        restore.cluster = BackedUpCluster()
        restore.cluster?.incarnation = incarnation
        restore.storage = command.storage.spec(in: [:])
        command.take(from: source, &restore, &record)
        #expect(record.spec.version == "3.5.9")
        #expect(restore.storage?.path == path ?? "/backups")
        #expect(restore.cluster?.incarnation == (path == nil ? incarnation ?? "new" : nil))
    }

    @Test(
        "Without --etcd-version, the newest patch release of the data's version is used, else the next newer version",
        arguments: [
            ("3.5.0", ["3.4.23", "3.5.9", "3.5.21", "3.6.1"], "3.5.21"), ("3.5.0", ["3.4.23", "3.6.1"], "3.6.1"),
            ("3.5.0", ["3.4.23"], nil), (nil, ["3.5.9", "3.4.23"], "3.4.23"), ("3.4.0", [], nil),
        ] as [(String?, [String], String?)])
    func version(old: String?, installed: [String], expected: String?) {
        #expect(RestoreCommand.fittingVersion(for: old.flatMap { EtcdVersion($0) }, among: installed) == expected)
    }
}

import API
import Archive
import Client
import Controller
import Crypto
import EtcdStore
import Glibc
import Model
import Plans
import System
import Transport

/// `lodestone controller restore`: writes the data directory of a controller from its backup.
struct ControllerRestoreCommand: Command {
    var location: String?
    var keyFile: String?
    var backup: String?
    var dataDirectory: String = ".lodestone"
    var replaces: Bool = false
    var isReadOnly: Bool = false
    var isDryRun: Bool = false
    var access: LocationOptions = LocationOptions()

    static let name: String = "controller restore"
    static let summary: String = "Restore a lost controller from the storage of its own backups"
    static let discussion: String = """
        The command needs only the location and the keys that the controller had in --self-backup and
        --self-backup-key-file. It writes the records, the keys of Secrets, the certificate authority and the admin
        token into the data directory. It then prints how to start the controller and how to restore lost clusters.
        If it is interrupted, run it again.

        The command fails if the former controller still runs. It asks at its address and through the storage, which
        takes about half a minute. A former controller that returns later finds a signal in the storage and stops, and
        machines refuse its orders. To test a backup, use --dry-run.
        """
    private static let own: [CommandOption<ControllerRestoreCommand>] = [
        CommandOption(
            "from", \.location, placeholder: "LOCATION",
            "Storage of the backups: a directory, s3://BUCKET/PREFIX or rclone:REMOTE:PATH"),
        CommandOption(
            "key-file", \.keyFile, placeholder: "FILE", environment: "LODESTONE_BACKUP_KEY_FILE",
            "Manifest of the Secret with the encryption keys, or - for standard input"),
        CommandOption("backup", \.backup, placeholder: "NAME", "Name of the backup; the newest one if not given"),
        CommandOption(
            "data-dir", \.dataDirectory, placeholder: "DIRECTORY", environment: "LODESTONE_DATA_DIR",
            "Data directory of the restored controller"),
        CommandOption("replace", \.replaces, "Move the records and keys in the data directory aside; members stay"),
        CommandOption(
            "read-only", \.isReadOnly,
            "Write nothing to the storage; use it only if the former controller can never return"),
        CommandOption("dry-run", \.isDryRun, "Read and check the backup, but change nothing"),
    ]
    static let options: [CommandOption<ControllerRestoreCommand>] =
        own + LocationOptions.options.map { $0.within(\ControllerRestoreCommand.access) }
    static let examples: [CommandExample] = [
        CommandExample(
            "lodestone controller restore --from s3://backups/fleet --s3-endpoint https://s3.example "
                + "--key-file keys.yaml --data-dir /var/lib/lodestone", "Restore the controller on an empty machine."),
        CommandExample(
            "lodestone controller restore --from /mnt/backups --key-file keys.yaml --dry-run",
            "Check the newest backup and the key, also while the controller runs."),
    ]

    func complaint() -> String? {
        if location == nil { return "name the storage of the backups with \"--from\"" }
        return keyFile == nil ? "name the file with the keys of the backups with \"--key-file\"" : nil
    }

    func run(in session: Session) async throws -> ExitCode {
        umask(0o077)
        let keys: BackupKeyring = try SnapshotOptions.keys(inFile: keyFile ?? "", in: session)
        let target: RestoredDirectory? =
            isDryRun
            ? nil : try RestoredDirectory(ControllerService.directory(session.path(dataDirectory)), replacing: replaces)
        let data: String = target?.path ?? session.path(dataDirectory)
        let draft: String =
            target?.draft
            ?? "\(session.environment["TMPDIR"] ?? "/tmp")/lodestone-\(Hex.encode(RandomBytes.make(count: 8)))"
        try File.removeTree(draft)
        try File.makeDirectory(draft)
        defer { withExtendedLifetime(target) { _ = try? File.removeTree(draft) } }
        let engine: HTTPEngine = HTTPEngine(name: "restore")
        defer { engine.shutdown() }
        let storage: any BackupStorage = try access.storage(
            at: location ?? "", scratch: draft + "/staging", engine, in: session)
        let unpacked: UnpackedController = try await UnpackedController(backup, from: storage, keys: keys, into: draft)
        let credentials: APICredentials = try APICredentials(in: draft, hosts: ["localhost"])
        let fleet: RestoredFleet = try await unpacked.prepare(
            for: data, placeOptions: ["data-dir", "secrets-key-file"] + StoreChoice.options.map(\.name))
        if let target {
            let term: Int64 = try await unpacked.replaceFormer(credentials.authority, isReadOnly: isReadOnly, engine) {
                try session.console.note("waiting \($0.goText) for an answer of the former controller")
            }
            try FormerTerm(in: draft).store(term)
            if let aside = try target.install(at: session.now()) {
                try session.console.note("the former records and keys are in \(aside)")
            }
        }
        let name: SelfBackupName = unpacked.name
        var result: Value = fleet.document
        (result["backup"], result["time"]) = (.string(name.name), name.finishTime.encoded)
        session.result?.add(result)
        let what: String = "\(name.name), made \((session.now() - name.finishTime).ageText) ago, to \(data)"
        try session.console.print(isDryRun ? "would restore \(what) (dry run)" : "restored \(what)")
        for line in fleet.lines { try session.console.print(line) }
        if !isDryRun, data == KubeconfigPlace.serviceDirectory {
            try session.console.note(
                "if the controller is a service, write its options except --data-dir and --log-format into /etc/lodestone/controller.env, and run \"systemctl start lodestone\" instead"
            )
        }
        return .success
    }
}

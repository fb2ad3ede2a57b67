import API
import Archive
import Client
import Crypto
import EtcdStore
import Glibc
import Model
import Store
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
            isDryRun ? nil : try RestoredDirectory(session.path(dataDirectory), replacing: replaces)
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
        let (name, header): (SelfBackupName, SelfBackupHeader) = try await unpack(storage, keys, into: draft)
        let credentials: APICredentials = try APICredentials(in: draft, hosts: ["localhost"])
        let (fleet, secret): (RestoredFleet, [UInt8]) = try await withStore(in: draft) { store in
            try await HeldRecords(in: store).hold()
            return (
                try await RestoredFleet(store, header, in: data),
                try await SelfBackupStorage.secret(of: store, credentials)
            )
        }
        if let target {
            let generation: Int64 = try await FormerController(
                backup: name, header: header, authority: credentials.authority.certificatePEM,
                signals: ControllerSignals(in: storage, secret: secret)
            ).replace(isReadOnly: isReadOnly, engine, session.console)
            try FormerTerm(in: draft).store(generation * ControllerSignals.termsPerGeneration)
            if let aside = try target.install(at: session.now()) {
                try session.console.note("the former records and keys are in \(aside)")
            }
        }
        var result: Value = fleet.document
        (result["backup"], result["time"]) = (.string(name.name), name.finishTime.encoded)
        session.result?.add(result)
        let what: String = "\(name.name), made \((session.now() - name.finishTime).ageText) ago, to \(data)"
        try session.console.print(isDryRun ? "would restore \(what) (dry run)" : "restored \(what)")
        for line in fleet.lines { try session.console.print(line) }
        return .success
    }

    /// Writes the files of the chosen backup into a directory.
    private func unpack(
        _ storage: any BackupStorage, _ keys: BackupKeyring, into draft: String
    ) async throws -> (SelfBackupName, SelfBackupHeader) {
        let archive: SelfBackupArchive = SelfBackupArchive(in: storage)
        let names: [SelfBackupName] = try await archive.names()
        let name: SelfBackupName = try SelfBackupName.choose(backup, among: names, in: storage.location)
        let path: String = draft + "/store.db"
        let header: SelfBackupHeader
        do {
            let descriptor: Int32 = try File.open(path, O_WRONLY | O_CREAT | O_EXCL)
            defer { close(descriptor) }
            header = try await archive.read(name, keys: keys) { try File.write($0, to: descriptor, path) }
        } catch let error as ArchiveError where error.code == .contradiction {
            // Older records lack more, so a person chooses them.
            let older: SelfBackupName? = names.first { $0 < name && $0.installation == name.installation }
            throw CommandFailure(
                "\(error.subject) is damaged: \(error.detail). Nothing was restored. "
                    + (older.map { "For the backup before it, add --backup \($0.name)" } ?? "No older backup exists"))
        }
        try StoreCopy.raiseRevision(of: path, by: RevisionRaise.usual)
        for (file, text) in [
            ("keys/records.key", header.recordKeys), ("api/authority.pem", header.authority),
            ("api/admin.token", header.adminToken + "\n"),
        ] {
            try File.makeDirectory(File.parent("\(draft)/\(file)"))
            try File.replace("\(draft)/\(file)", with: Array(text.utf8))
        }
        return (name, header)
    }

    private func withStore<Result>(
        in directory: String, _ body: (RecordStore) async throws -> Result
    ) async throws -> Result {
        let store: RecordStore = try await RecordStore.open(StoreOptions(directory: directory))
        let result: Result
        do {
            result = try await body(store)
        } catch {
            await store.close()
            throw error
        }
        await store.close()
        // SQLite keeps this file if it cannot move the last writes into the database.
        guard File.size(directory + "/store.db-wal") ?? 0 == 0 else {
            throw CommandFailure("the records cannot be written to \(directory); free space there")
        }
        return result
    }
}

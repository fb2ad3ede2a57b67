import Archive
import Etcd
import Model

/// `lodestone snapshot verify`: verifies a plain, compressed or encrypted database file without etcd.
struct SnapshotVerifyCommand: Command {
    var file = ""
    var reading = SnapshotOptions()

    static let name = "snapshot verify"
    static let summary = "Verify a snapshot or a stored backup"
    static let discussion = """
        The command needs neither etcd nor a controller. It reads the whole file, checks the SHA-256 at its end, the
        structure of the database and every record, and computes HashKV. If the manifest.json of the backup is in the
        same directory, the file is also compared with the manifest. The exit code is 3 if the file is damaged, and 1 if
        the file cannot be checked, for example because the key of an encrypted file is missing.
        """
    static let operands: [Operand<SnapshotVerifyCommand>] = [
        Operand("FILE", \.file, "Snapshot, or stored object of a backup")
    ]
    static let options = SnapshotOptions.options.map { $0.within(\SnapshotVerifyCommand.reading) }
    static let examples = [
        CommandExample(
            "lodestone snapshot verify snapshot.db", "Verify a file written by \"etcdctl snapshot save\"."),
        CommandExample(
            "lodestone snapshot verify --key-file keys.yaml b1/snapshot.db.zst.sealed",
            "Verify the compressed and encrypted object of a backup."),
    ]
    static let exitCodes = [ExitCode.findings]

    func run(in session: Session) async throws -> ExitCode {
        do {
            let snapshot = try await reading.open(file, in: session)
            let summary = try await snapshot.prove()
            let manifest = snapshot.manifest == nil ? "" : "; the file matches its manifest"
            session.result?.add([
                "file": .string(file), "revision": .integer(Int64(summary.revision)),
                "keys": .integer(Int64(summary.liveKeys)), "hashKV": .integer(Int64(summary.hash.hash)),
                "hasManifest": .bool(snapshot.manifest != nil),
            ])
            try session.console.print(
                "\(file) is verified: revision \(summary.revision), \(summary.liveKeys.counted("key")), HashKV "
                    + "\(summary.hash.hash)\(manifest)")
            return .success
        } catch  where SnapshotOptions.isDamage(error) {
            throw CommandFailure("\(error)", code: .findings)
        }
    }
}

package import Archive
import Etcd
import Glibc
import Manifests
import Model
import System

/// Options for reading compressed and encrypted database files.
package struct SnapshotOptions: Sendable {
    var keyFile: String?
    var scratch = "/var/tmp"

    static let options: [CommandOption<SnapshotOptions>] = [
        CommandOption(
            "key-file", \.keyFile, placeholder: "FILE", environment: "LODESTONE_BACKUP_KEY_FILE",
            "Manifest of the Secret with the encryption keys, or - for standard input; needed for encrypted files"),
        CommandOption(
            "scratch", \.scratch, placeholder: "DIRECTORY",
            "Directory for the temporary plain database of a compressed or encrypted file"),
    ]

    /// Opens a plain, compressed or encrypted file; `-` is standard input.
    func open(_ file: String, in session: Session) async throws -> SnapshotFile {
        if file == "-" {
            guard keyFile != "-" else {
                throw CommandFailure("standard input cannot be both the snapshot and the keys; use a file for one")
            }
            return try await SnapshotFile.open(
                descriptor: STDIN_FILENO, named: "stdin", keys: try keys(in: session), scratch: session.path(scratch))
        }
        guard !File.isDirectory(session.path(file)) else {
            let directory = file.hasSuffix("/") ? file : file + "/"
            let stored = ["", ".zst", ".sealed", ".zst.sealed"].map { "\(directory)snapshot.db\($0)" }
                .first { access(session.path($0), F_OK) == 0 }
            let wanted = stored.map { "the file of this backup: \($0)" } ?? "a snapshot file, or the file of one backup"
            throw CommandFailure("\(file) is a directory; name \(wanted)")
        }
        return try await SnapshotFile.open(
            session.path(file), keys: try keys(in: session), scratch: session.path(scratch))
    }

    /// The keys in the file of `--key-file`; nil without that option.
    func keys(in session: Session) throws -> BackupKeyring? {
        try keyFile.map { try Self.keys(inFile: $0, in: session) }
    }

    /// The keys in the manifest of a Secret.
    package static func keys(inFile keyFile: String, in session: Session) throws -> BackupKeyring {
        let manifests = try ManifestReader.read(try ManifestFiles.read([keyFile], recursive: false, in: session))
        guard let manifest = manifests.first, manifests.count == 1, manifest.kind.kind == Secret.kind else {
            throw CommandFailure("\(keyFile) must contain one Secret, as printed by \"lodestone backup key new\"")
        }
        return try BackupKeyring(try Secret(document: manifest.normalised))
    }

    /// Whether an error means that the file is not a usable snapshot, not that it could not be read.
    static func isDamage(_ error: any Error) -> Bool {
        switch error {
        case let error as DatabaseError: error.isDamage
        case let error as ArchiveError:
            [.contradiction, .damaged, .invalidManifest, .unsupportedForm].contains(error.code)
        default: false
        }
    }
}

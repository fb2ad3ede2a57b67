import Archive
import Crypto
import Glibc
import Manifests
import Model
import System

/// The file with a user's backup keys, as the manifest of a Secret; it is written once and never replaced.
struct BackupKeyFile: Sendable {
    static let usualSecret: String = "backup-keys"

    let path: String

    var reminder: String { "keep a copy of \(path) on another machine: without it, the backups cannot be read" }

    /// Adds a random key to a Secret, and makes it the current one; without an `id`, the time names it.
    static func addKey(_ id: String?, to secret: inout Secret, at now: Timestamp) throws {
        let id: String = id ?? "key-\(now.description.filter(\.isNumber).prefix(14))"
        guard secret.data[id] == nil else {
            throw CommandFailure(
                "Secret \"\(secret.metadata.name)\" already has a key \"\(id)\"; choose another name with --id")
        }
        secret.data[id] = Base64.encode(RandomBytes.make(count: SealingKey.byteCount))
        secret.data[BackupKeyring.currentEntry] = Base64.encode(Array(id.utf8))
        _ = try BackupKeyring(secret)
    }

    /// Whether the file is or would be below a directory of this machine, also through links.
    func isInside(_ directory: String) -> Bool {
        func resolved(_ path: String) -> String? { File.resolved(path).map { "\($0)/" } }
        guard let outer = resolved(directory), let inner = resolved(path) ?? resolved(File.parent(path)) else {
            return false
        }
        return inner.hasPrefix(outer)
    }

    /// The entries of the Secret in the file, in base64; nil if there is no file.
    func read(in session: Session) throws -> [String: String]? {
        var status: stat = stat()
        guard stat(path, &status) == 0 else { return nil }
        let keys: BackupKeyring
        do {
            keys = try SnapshotOptions.keys(inFile: path, in: session)
            _ = try keys.current()
        } catch {
            throw CommandFailure(
                "\(path) exists, but has no usable backup keys; name another file with --key-file (\(error))")
        }
        if status.st_mode & 0o044 != 0 {
            try session.warnOnce("other users can read the key file; run \("chmod 600 \(path)" as ShellCommand)")
        }
        return keys.entries.mapValues { Base64.encode($0) }
    }

    /// Writes a new file that only its owner can read, and that survives a power failure.
    func create(with secret: Secret) throws {
        let descriptor: Int32 = LinkGuard.open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            let cause: String =
                errno == EEXIST ? "it exists, and a key file is never replaced" : SystemError.text(errno, at: path)
            throw CommandFailure("cannot write \(path): \(cause); name another file with --key-file")
        }
        defer { close(descriptor) }
        do {
            try File.write(Array(secret.document.yaml.utf8), to: descriptor, path)
            try File.sync(descriptor, path)
            try File.sync(File.parent(path))
        } catch {
            LinkGuard.unlink(path)
            throw error
        }
    }
}

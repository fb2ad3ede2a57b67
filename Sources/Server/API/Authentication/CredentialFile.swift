import Glibc
import System

/// A small secret file, written in one step and readable only by its owner.
struct CredentialFile {
    /// The largest size in bytes of a certificate or kubeconfig file; a larger file is rejected.
    private static let limit = 1 << 20

    let path: String

    /// Reads the file's text; nil if the file does not exist.
    ///
    /// With `closing`, a file that other users can access is first changed to mode 0600.
    func read(closing: Bool = true) throws(CredentialsError) -> String? {
        let descriptor = LinkGuard.open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            guard errno == ENOENT else { throw failure() }
            return nil
        }
        defer { close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0 else { throw failure() }
        if closing, status.st_mode & 0o077 != 0, fchmod(descriptor, 0o600) != 0 {
            throw .inaccessible(path: path, reason: "other users can access it, and its mode cannot be changed to 0600")
        }
        let bytes = try Self.access(path, try File.read(descriptor, path, upTo: Self.limit + 1))
        guard bytes.count <= Self.limit else { throw .damaged(path: path, reason: "it is larger than 1 MiB") }
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw .damaged(path: path, reason: "it is not text")
        }
        return text
    }

    /// Replaces the file's text in one step; after a crash the file has the old or the new text.
    func write(_ text: String) throws(CredentialsError) {
        let draft = path + ".new"
        // An existing draft was left by a crash.
        LinkGuard.unlink(draft)
        try Self.access(path, try File.write(Array(text.utf8), through: draft, to: path, flags: O_EXCL | O_NOFOLLOW))
        try Self.access(File.parent(path), try File.sync(File.parent(path)))
    }

    /// Replaces the file's text if it is different.
    func writeIfDifferent(_ text: String) throws(CredentialsError) {
        guard try read() != text else { return }
        try write(text)
    }

    /// Creates a directory for secrets if it does not exist.
    static func makeDirectory(_ path: String) throws(CredentialsError) {
        guard LinkGuard.mkdir(path, 0o700) != 0, errno != EEXIST else { return }
        throw .inaccessible(path: path, reason: SystemError.text(errno, at: path))
    }

    private static func access<Result>(
        _ path: String, _ call: @autoclosure () throws(SystemError) -> Result
    ) throws(CredentialsError) -> Result {
        do { return try call() } catch { throw .inaccessible(path: path, reason: error.reason) }
    }

    private func failure() -> CredentialsError {
        .inaccessible(path: path, reason: SystemError.text(errno, at: path))
    }
}

import Glibc
import Synchronization

/// A fresh directory that is removed with everything in it when this object goes away.
///
/// etcd processes that keep their data in it are killed first, also those that were made to outlive their starter.
/// Keep the object as long as the path is in use: as a property of the test suite, or through
/// `withTemporaryDirectory`. Directories left by test processes that were killed are swept at the first use.
public final class TemporaryDirectory: Sendable {
    /// The absolute path, without a trailing slash.
    public let path: String

    private let holdsMembers: Bool
    /// An open lock on the directory, by which tests in other process namespaces see that it is in use.
    private let lock: Int32

    /// Makes the directory under `TMPDIR` or `/tmp`.
    ///
    /// Where no member can have its data in it, `holdsMembers` spares the search for them at the end.
    public init(_ label: String = "test", holdsMembers: Bool = true) throws {
        self.holdsMembers = holdsMembers
        _ = Self.swept
        let root = Self.root
        guard mkdir(root, 0o777) == 0 || errno == EEXIST else {
            throw TestSupportError(call: "mkdir(\(root))", code: errno)
        }
        path = "\(root)/\(getpid())-\(label)-\(uniqueName())"
        guard mkdir(path, 0o700) == 0 else { throw TestSupportError(call: "mkdir(\(path))", code: errno) }
        lock = Self.lock(path)
    }

    deinit {
        if holdsMembers { endMembers(under: path) }
        removeTree(path)
        close(lock)
    }

    /// The path of something inside.
    public func file(_ name: String) -> String { "\(path)/\(name)" }

    private static let root = (getenv("TMPDIR").map { String(cString: $0) } ?? "/tmp") + "/lodestone-tests"

    /// Removes what dead test processes left behind, once per process.
    private static let swept: Void = {
        for name in directoryEntries(root) {
            guard let owner = name.split(separator: "-").first.flatMap({ pid_t($0) }) else { continue }
            guard kill(owner, 0) == -1 && errno == ESRCH else { continue }
            let descriptor = lock("\(root)/\(name)")
            guard descriptor >= 0 else { continue }
            endMembers(under: "\(root)/\(name)")
            removeTree("\(root)/\(name)")
            close(descriptor)
        }
    }()

    /// Locks a directory until the descriptor is closed; -1 if another process has locked it.
    private static func lock(_ path: String) -> Int32 {
        let descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0, flock(descriptor, LOCK_EX | LOCK_NB) != 0 else { return descriptor }
        close(descriptor)
        return -1
    }
}

/// Runs `body` with a fresh directory that is removed afterwards, also when `body` throws.
public func withTemporaryDirectory<Result>(
    _ label: String = "test", _ body: (String) async throws -> Result
) async throws -> Result {
    let directory = try TemporaryDirectory(label)
    let result = try await body(directory.path)
    _ = consume directory
    return result
}

/// Removes a file or a directory with all it holds; symbolic links are removed, not followed.
public func removeTree(_ path: String) {
    if unlink(path) == 0 || errno == ENOENT { return }
    for name in directoryEntries(path) { removeTree("\(path)/\(name)") }
    rmdir(path)
}

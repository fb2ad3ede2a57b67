import Glibc

/// A small file system, for tests with a full disk.
public enum SmallDisk {
    /// Whether this user can mount a file system.
    public static let isPossible: Bool =
        geteuid() == 0 && system("unshare -m mount -t tmpfs tmpfs /mnt 2>/dev/null") == 0

    /// Runs `body` with the path of an empty file system, which is unmounted afterwards.
    public static func with(kibibytes: Int, _ body: (String) async throws -> Void) async throws {
        try await withTemporaryDirectory { directory in
            let path = "\(directory)/disk"
            mkdir(path, 0o700)
            let mounted = try await ChildProcess.run(
                "/bin/mount", ["-t", "tmpfs", "-o", "size=\(kibibytes)k", "tmpfs", path])
            guard mounted.status == 0 else { throw TestSupportError("\(path): \(mounted.errors)") }
            do {
                try await body(path)
            } catch {
                _ = try await ChildProcess.run("/bin/umount", ["-l", path])
                throw error
            }
            _ = try await ChildProcess.run("/bin/umount", ["-l", path])
        }
    }

    /// Changes the size of a mounted file system, which needs no memory for bytes that are not written.
    public static func resize(_ path: String, mebibytes: Int) async throws {
        let result = try await ChildProcess.run(
            "/bin/mount", ["-o", "remount,size=\(mebibytes)m", path])
        guard result.status == 0 else { throw TestSupportError("\(path): \(result.errors)") }
    }
}

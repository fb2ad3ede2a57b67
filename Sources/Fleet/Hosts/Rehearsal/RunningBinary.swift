import Glibc
import Model
import System

/// The program of the etcd that runs on a data directory, also if it is in a container or was replaced on the disk.
package final class RunningBinary: Sendable {
    private let descriptor: Int32

    /// Finds the process that has the database open; nil if this user can see none.
    ///
    /// - Throws: `RehearsalError` if another user can change the program, and so could gain the rights of this one.
    package init?(using files: MemberFiles) throws {
        guard let found = Self.process(using: files) else { return nil }
        descriptor = try LocalFiles.open("/proc/\(found.pid)/exe", O_RDONLY)
        var status: stat = stat()
        guard fstat(descriptor, &status) == 0, [0, geteuid()].contains(status.st_uid), status.st_mode & 0o022 == 0
        else {
            throw RehearsalError(
                "another user can change the program of the running etcd; if you trust it, add "
                    + "--current-etcd /proc/\(shell: found.pid)/exe")
        }
    }

    deinit { close(descriptor) }

    /// The command line of the running member, without the program; nil if this user can see no such process.
    package static func arguments(using files: MemberFiles) -> [String]? {
        process(using: files).map { Array($0.commandLine.dropFirst()) }
    }

    private static func process(using files: MemberFiles) -> ProcessIdentity? {
        ProcessTable.etcdProcesses().first { process in
            let folder: String = "/proc/\(process.pid)/fd"
            // The files of other users' processes cannot be listed.
            return ((try? LocalFiles.entries(of: folder)) ?? []).contains { files.isDatabase("\(folder)/\($0)") }
        }
    }

    /// A path that starts the program as long as this object exists.
    package var path: String { "/proc/\(getpid())/fd/\(descriptor)" }
}

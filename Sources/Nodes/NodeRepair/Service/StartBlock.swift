import Glibc
import NodeReading
import System

/// A drop-in with which systemd refuses each start of a unit, as long as this object and its process live.
///
/// Its assertion names the drop-in itself, through a descriptor of this process. The kernel closes that at the end of the
/// process, so the file of a killed command has no effect. A mask would outlive the command. After a mere condition,
/// `systemctl start` would report success.
final class StartBlock: Sendable {
    /// Another command blocks the unit; this is no `NodeFailure`, which would count as a failed start of etcd.
    struct Taken: Error, CustomStringConvertible {
        let unit: String

        var description: String { "another repair or restore has stopped \(unit); wait until it has ended" }
    }

    private let file: String
    /// The directory of the drop-in.
    private let lock: FileLock

    static func file(of unit: String, on machine: NodeFiles) -> String {
        machine.path("/run/systemd/system/\(unit).d/\(EtcdUnit.blockDropIn)")
    }

    /// Writes the drop-in, which applies after the next `systemctl daemon-reload`.
    ///
    /// - Throws: `Taken`; `FileError`.
    init(of unit: String, on machine: NodeFiles) throws {
        let path: String = Self.file(of: unit, on: machine)
        let directory: String = File.parent(path)
        // Each user may read the files of a unit.
        let isNew: Bool = LinkGuard.mkdir(directory, 0o755) == 0
        guard isNew ? chmod(directory, 0o755) == 0 : errno == EEXIST else { throw FileError(directory, errno: errno) }
        let held: FileLock
        do throws(SystemError) {
            held = try FileLock(directory, flags: O_RDONLY | O_DIRECTORY)
        } catch {
            guard error.code == EWOULDBLOCK else { throw FileError(directory, errno: error.code) }
            throw Taken(unit: unit)
        }
        let text: String = """
            # Lodestone replaces the data of etcd. This file has no effect after that command has ended.
            [Unit]
            AssertPathExists=!/proc/\(getpid())/fd/\(held.descriptor)/\(EtcdUnit.blockDropIn)

            """
        try Files<FileError>.replace(path, with: Array(text.utf8), mode: 0o644)
        guard chmod(path, 0o644) == 0 else { throw FileError(path, errno: errno) }
        file = path
        lock = held
    }

    deinit {
        LinkGuard.unlink(file)
        // The directory stays if it has other drop-ins.
        _ = LinkGuard.rmdir(File.parent(file))
    }
}

import Glibc
import Model
// Some builds find the members of `stat` only here.
import SwiftOverlayShims
import System

/// The private directory of a rehearsal, and the disk space and memory that it leaves to the members of the machine.
///
/// A user has one such directory in each place. So rehearsals take turns, and each removes what a killed one has left.
struct RehearsalRoom {
    /// The free bytes of the disk, and of the memory, below which a rehearsal ends.
    private static let reserve: Int = 256 << 20

    let path: String
    private let lock: FileLock

    /// Creates the empty directory in `place`; nil while another rehearsal uses it.
    init?(in place: String) throws {
        path = Self.path(in: place)
        guard mkdir(path, 0o700) == 0 || errno == EEXIST else { throw NodeError.failed("mkdir", path) }
        do throws(SystemError) {
            lock = try FileLock(path, flags: O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
        } catch {
            guard [EWOULDBLOCK, ENOENT].contains(error.code) else { throw NodeError(error) }
            return nil
        }
        var (held, named) = (stat(), stat())
        guard fstat(lock.descriptor, &held) == 0, lstat(path, &named) == 0, held.st_ino == named.st_ino else {
            return nil
        }
        guard held.st_uid == geteuid(), held.st_mode & 0o007 == 0, fchmod(lock.descriptor, 0o700) == 0 else {
            throw RehearsalError("other users have access to \(path); remove this directory")
        }
        for name in try LocalFiles.entries(of: path) { try LocalFiles.removeTree("\(path)/\(name)") }
    }

    static func path(in place: String) -> String { "\(place)/.lodestone-rehearsal-\(geteuid())" }

    /// Removes what a killed rehearsal has left in a place.
    static func sweep(_ place: String) {
        if LocalFiles.isDirectory(path(in: place)) { try? RehearsalRoom(in: place)?.remove() }
    }

    func remove() {
        // After a failure, the next rehearsal removes the files or reports why it cannot.
        withExtendedLifetime(lock) { try? LocalFiles.removeTree(path) }
    }

    /// Refuses files that would take more than half of the free space; a member may need it for a defragmentation.
    func requireSpace(for bytes: Int) throws {
        let (free, needed) = (try FileSystemSpace.at(path).available, 2 * (bytes + Self.reserve))
        guard free < needed else { return }
        throw RehearsalError(
            "\(LocalFiles.parent(path)) has \(ByteCount(Int64(free)).rounded) free; the rehearsal needs "
                + "\(ByteCount(Int64(needed)).rounded), because it leaves half of the free space to others")
    }

    /// Throws if the rehearsal must end now: it is cancelled, or disk space or memory is short.
    func check() throws {
        try Task.checkCancellation()
        guard try FileSystemSpace.at(path).available >= Self.reserve else {
            throw RehearsalError("the disk of \(LocalFiles.parent(path)) is nearly full")
        }
        guard try MachineReading.memory()?.available.bytes ?? .max >= Self.reserve, !Self.isContainerFull else {
            throw RehearsalError("too little memory is left for a second etcd")
        }
    }

    /// Whether this container is near its memory limit, at which Kubernetes kills all its processes.
    private static var isContainerFull: Bool {
        guard let limit = MachineReading.text(of: "/sys/fs/cgroup/memory.max").flatMap({ Int($0.dropLast()) }),
            let text = MachineReading.text(of: "/sys/fs/cgroup/memory.stat")
        else { return false }
        let lines: [[Substring]] = text.split(separator: "\n").map { $0.split(separator: " ") }
        let used: [Int] = lines.filter { $0.first == "anon" || $0.first == "shmem" }.compactMap { Int($0.last ?? "") }
        return used.reduce(0, +) > limit / 5 * 4
    }
}

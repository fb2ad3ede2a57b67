import Glibc

/// Measures the disk of a directory with a file that has no name, so that even a killed process leaves nothing behind.
///
/// The calls block. A cancelled task ends a measurement after the current sync.
package final class DiskTrial {
    /// The size of a write to the log in bytes, as in the job for fio that etcd's hardware guide refers to.
    package static let entrySize: Int = 2300
    /// The size of the log in that job, in bytes.
    package static let logSize: Int = 22 << 20
    private static let blockSize: Int = 1 << 20
    /// Without syncs in between, the last one could take far longer than the time limit.
    private static let blocksPerSync: Int = 8
    /// `O_TMPFILE`, which Swift's Glibc module lacks.
    private static let unnamed: Int32 = 0o20_000_000 | O_DIRECTORY

    private let directory: String
    private let descriptor: Int32

    package init(in directory: String) throws(SystemError) {
        self.directory = directory
        descriptor = try Self.openUnnamed(in: directory)
    }

    deinit { close(descriptor) }

    /// The type of the file system, such as `ext4`; nil if the kernel does not report it.
    package var fileSystem: String? {
        func lines(_ path: String) -> [[Substring]] {
            let bytes: [UInt8] = (try? File.read(path)) ?? []
            return String(decoding: bytes, as: UTF8.self).split(separator: "\n").map {
                $0.split(whereSeparator: \.isWhitespace)
            }
        }
        guard let id = lines("/proc/self/fdinfo/\(descriptor)").first(where: { $0.first == "mnt_id:" })?.last,
            let mount = lines("/proc/self/mountinfo").first(where: { $0.first == id })
        else { return nil }
        return mount.drop { $0 != "-" }.dropFirst().first.map { String($0) }
    }

    /// The free space for this user in bytes.
    package func freeSpace() throws(SystemError) -> Int {
        var figures: statvfs = statvfs()
        guard fstatvfs(descriptor, &figures) == 0 else { throw .failed("statvfs", directory) }
        return Int(clamping: figures.f_bavail &* figures.f_frsize)
    }

    /// Appends small entries to a preallocated file and syncs each one, as etcd does with its log.
    ///
    /// - Returns: The time of each `fdatasync`, and the time of all writes and syncs together.
    package func writeLog(upTo size: Int, for limit: Duration) throws(SystemError) -> (
        syncs: [Duration], elapsed: Duration
    ) {
        try empty()
        let code: Int32 = posix_fallocate(descriptor, 0, off_t(size))
        guard code == 0 || code == EOPNOTSUPP else { throw .system(call: "fallocate", path: directory, code: code) }
        try sync()
        let entry: [UInt8] = Self.noise(Self.entrySize)
        var syncs: [Duration] = []
        let start: ContinuousClock.Instant = .now
        while (syncs.count + 1) * entry.count <= size, start.duration(to: .now) < limit, !Task.isCancelled {
            try File.write(entry, to: descriptor, directory, at: syncs.count * entry.count)
            let written: ContinuousClock.Instant = .now
            try sync()
            syncs.append(written.duration(to: .now))
        }
        return (syncs, start.duration(to: .now))
    }

    /// Writes large blocks, as a member does when it receives a snapshot; only synced bytes count.
    package func writeBulk(upTo size: Int, for limit: Duration) throws(SystemError) -> (bytes: Int, elapsed: Duration) {
        try empty()
        let block: [UInt8] = Self.noise(Self.blockSize)
        var bytes: Int = 0
        let start: ContinuousClock.Instant = .now
        while bytes + block.count <= size, start.duration(to: .now) < limit, !Task.isCancelled {
            for _ in 0..<min(Self.blocksPerSync, (size - bytes) / block.count) {
                try File.write(block, to: descriptor, directory, at: bytes)
                bytes += block.count
            }
            try sync()
        }
        return (bytes, start.duration(to: .now))
    }

    private func sync() throws(SystemError) {
        guard fdatasync(descriptor) == 0 else { throw .failed("fdatasync", directory) }
    }

    private func empty() throws(SystemError) {
        guard ftruncate(descriptor, 0) == 0 else { throw .failed("ftruncate", directory) }
        try sync()
    }

    private static func openUnnamed(in directory: String) throws(SystemError) -> Int32 {
        do throws(SystemError) {
            return try File.open(directory, O_WRONLY | O_EXCL | unnamed)
        } catch {
            guard error.code == EOPNOTSUPP else { throw error }
        }
        // Some file systems, such as NFS, create only files with a name.
        let path: String = "\(directory)/.lodestone-disk-\(UInt64.random(in: 0...UInt64.max))"
        let descriptor: Int32 = try File.open(path, O_WRONLY | O_CREAT | O_EXCL)
        guard unlink(path) == 0 else {
            let failure: SystemError = .failed("unlink", path)
            close(descriptor)
            throw failure
        }
        return descriptor
    }

    /// Bytes that a file system cannot compress.
    private static func noise(_ count: Int) -> [UInt8] {
        var state: UInt64 = UInt64.random(in: 1...UInt64.max)
        return (0..<count).map { _ in
            state = state &* 6_364_136_223_846_793_005 &+ 1
            return UInt8(truncatingIfNeeded: state >> 56)
        }
    }
}

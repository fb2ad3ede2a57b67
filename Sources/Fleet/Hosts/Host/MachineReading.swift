import Glibc
import Model
import System

/// Measures this machine, and reads what its kernel says about it.
enum MachineReading {
    /// How long the disk takes to store a small write; nil if it is full.
    static func writeTime(in directory: String) throws(NodeError) -> Duration? {
        do throws(NodeError) {
            try LocalFiles.makeDirectory(directory)
            let (probe, bytes) = ("\(directory)/.fsync-probe", [UInt8](repeating: 0, count: 4096))
            var start = ContinuousClock.now
            // The wait for another caller's probe is not part of the time.
            try LocalFiles.write(bytes, through: "\(probe).new", to: probe) { _ in start = .now }
            try LocalFiles.sync(directory)
            return ContinuousClock.now - start
        } catch {
            guard error.isFullDisk else { throw error }
            return nil
        }
    }

    static var cores: CPUCount { CPUCount(millicores: Int64(max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN)))) * 1000) }

    /// The memory of this machine, from `/proc/meminfo`; nil if it cannot be read.
    static func memory() throws(NodeError) -> HostCapacity? {
        guard let bytes = try LocalFiles.read("/proc/meminfo") else { return nil }
        var sizes: [Substring: Int64] = [:]
        let text = String(decoding: bytes, as: UTF8.self)
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ")
            guard words.count > 1, let kibibytes = Int64(words[1]) else { continue }
            sizes[words[0]] = kibibytes << 10
        }
        guard let total = sizes["MemTotal:"], let available = sizes["MemAvailable:"] else { return nil }
        return HostCapacity(total: ByteCount(total), available: ByteCount(available))
    }

    /// The type of the file system that contains a path; nil if it cannot be read.
    static func fileSystem(of path: String) -> String? { mount(of: path)?.type }

    /// Adds the type and the options of the file system that contains a path, and the counters of its disk.
    static func describeDisk(of path: String, in facts: inout EtcdHostStatus) {
        guard let mount = mount(of: path) else { return }
        (facts.fileSystem, facts.mountOptions) = (mount.type, mount.options)
        facts.diskLoad = text(of: "/proc/diskstats").flatMap { KernelText.diskLoad(of: mount, in: $0) }
    }

    /// The file system that contains a path, also behind symbolic links; nil if it cannot be read.
    static func mount(of path: String) -> KernelText.Mount? {
        guard let resolved = File.resolved(path) else { return nil }
        return text(of: "/proc/self/mountinfo").flatMap { KernelText.mount(of: resolved, in: $0) }
    }

    /// The text of a file of the kernel; nil if it cannot be read.
    static func text(of path: String) -> String? {
        (try? LocalFiles.read(path)).map { String(decoding: $0, as: UTF8.self) }
    }
}

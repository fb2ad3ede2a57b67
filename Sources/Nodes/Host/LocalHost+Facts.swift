import Glibc
public import Model
import System

extension LocalHost {
    /// What the machine reports about itself: its space, memory, disk and clock.
    ///
    /// - Returns: a status without conditions, whose `observedTime` is that of the machine's clock.
    /// - Throws: `NodeError` if the data root cannot be read, or not be written although it has space.
    public func facts() async throws -> EtcdHostStatus {
        var facts = EtcdHostStatus()
        facts.address = address
        facts.sourceAddresses = InterfaceAddress.sources(for: address, among: InterfaceAddress.all)
        facts.version = version
        facts.etcdVersions = await installedVersions()
        facts.members = Int64(try await homes().count)
        let space = try space()
        facts.disk = HostCapacity(
            total: ByteCount(Int64(space.total)), available: ByteCount(Int64(space.available)))
        facts.memory = try Self.memory()
        let hugePages = Self.text(of: "/sys/kernel/mm/transparent_hugepage/enabled")
        facts.transparentHugePages = hugePages.flatMap { KernelText.selected(in: $0) }
        facts.fsyncDuration = try measureWrite()
        // The data root exists now.
        facts.fileSystem = Self.fileSystem(of: root.path)
        facts.observedTime = .now
        return facts
    }

    /// How long the disk takes to store a small write; nil if it is full.
    private func measureWrite() throws(NodeError) -> Duration? {
        do throws(NodeError) {
            try LocalFiles.makeDirectory(root.path)
            let start = ContinuousClock.now
            try LocalFiles.replace("\(root.path)/.fsync-probe", with: Array(repeating: 0, count: 4096))
            return ContinuousClock.now - start
        } catch {
            guard error.isFullDisk else { throw error }
            return nil
        }
    }

    /// The memory of this machine, from `/proc/meminfo`; nil if it cannot be read.
    private static func memory() throws(NodeError) -> HostCapacity? {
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

    /// The type of the file system that contains a path, also behind symbolic links; nil if it cannot be read.
    static func fileSystem(of path: String) -> String? {
        guard let real = realpath(path, nil) else { return nil }
        defer { free(real) }
        let resolved = String(cString: real)
        return text(of: "/proc/self/mountinfo").flatMap { KernelText.fileSystem(of: resolved, in: $0) }
    }

    /// The text of a file of the kernel; nil if it cannot be read.
    private static func text(of path: String) -> String? {
        (try? LocalFiles.read(path)).map { String(decoding: $0, as: UTF8.self) }
    }
}

import Glibc

/// The etcd processes whose data directory lies under `path`, by their command lines.
public func runningMembers(under path: String) -> [Int32] {
    directoryEntries("/proc").compactMap { Int32($0) }.filter { isMember($0, under: path) }
}

/// The name of a process's program and a line feed; to read all command lines would cost more than the tests.
private func program(of pid: Int32) -> String {
    let descriptor = open("/proc/\(pid)/comm", O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return "" }
    defer { close(descriptor) }
    return String(unsafeUninitializedCapacity: 15) { max(read(descriptor, $0.baseAddress, 15), 0) }
}

/// Whether a process is an etcd whose data directory lies under `path`.
private func isMember(_ pid: Int32, under path: String) -> Bool {
    guard program(of: pid) == "etcd\n" else { return false }
    let words = (readTextFile("/proc/\(pid)/cmdline") ?? "").split(separator: "\0")
    return words.first?.hasSuffix("/etcd") == true
        && words.contains { $0.hasPrefix("--data-dir=\(path)/") || $0.hasPrefix("\(path)/") }
}

/// The processes of gateways whose directory lies under `path`.
public func runningGateways(under path: String) -> [Int32] {
    directoryEntries("/proc").compactMap { Int32($0) }.filter { isGateway($0, under: path) }
}

private func isGateway(_ pid: Int32, under path: String) -> Bool {
    program(of: pid) == "lodestone\n"
        && readTextFile("/proc/\(pid)/cmdline")?.contains("\0gateway\0--data-dir=\(path)/") == true
}

/// Kills the members and gateways whose directory lies under `path` and waits until they are gone.
public func endMembers(under path: String) {
    let runs = { (pid: Int32) in isMember(pid, under: path) || isGateway(pid, under: path) }
    for pid in directoryEntries("/proc").compactMap({ Int32($0) }) {
        let name = program(of: pid)
        guard name == "etcd\n" || name == "lodestone\n", runs(pid) else { continue }
        kill(pid, SIGKILL)
        // Not reaped here: the starter does that, and a dead process has no command line.
        for _ in 0..<500 where runs(pid) { usleep(2_000) }
    }
}

import Glibc

/// A file that a running process stores slowly, made with `strace`, which delays the system calls.
public enum SlowFile {
    /// Whether `strace` may attach to a process here.
    public static let isPossible: Bool = system("strace -qq -o /dev/null true 2>/dev/null") == 0

    /// The file at a path, or the newest log segment in a directory.
    public static func newest(in path: String) -> String {
        let segments = directoryEntries(path).filter { $0.hasSuffix(".wal") }.sorted()
        return segments.last.map { "\(path)/\($0)" } ?? path
    }

    /// Runs `body` while each `fsync` of a file takes longer.
    public static func with(
        _ file: String, of pid: Int32, delay: Duration, _ body: () async throws -> Void
    ) async throws {
        let tracer = try await ChildProcess.start(
            "/usr/bin/strace",
            [
                "-f", "-qq", "-p", "\(pid)", "-P", file, "-e", "trace=fdatasync,fsync", "-e",
                "inject=fdatasync,fsync:delay_enter=\(Int(delay / .microseconds(1)))", "-o", "/dev/null",
            ])
        do {
            try await body()
        } catch {
            tracer.signal(SIGINT)
            try await tracer.waitForExit()
            throw error
        }
        guard tracer.isRunning else { throw TestSupportError("strace has ended early") }
        tracer.signal(SIGINT)
        try await tracer.waitForExit()
    }
}

import Glibc
import System
import Threads

/// The files of an audit log: the current one, and older ones with a number. The file with the highest number is
/// removed.
///
/// The actor has its own thread, because writes to a disk may take long.
actor AuditFile {
    private let executor = BlockingExecutor()
    private let path: String
    private let size: Int64
    private let count: Int
    private var descriptor: Int32 = -1
    private var written: Int64 = 0
    /// Whether the log is a regular file, and not a terminal or similar.
    private var isFile = true
    /// Whether the file ends with an incomplete line, for example after a full disk.
    private var isTorn = false

    nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    /// Describes a log; the file is opened later.
    ///
    /// - Parameters:
    ///   - path: The current file.
    ///   - size: The size in bytes at which a new file is started.
    ///   - count: The largest number of files.
    init(path: String, size: Int64, count: Int) {
        self.path = path
        self.size = size
        self.count = max(count, 1)
    }

    /// Appends complete lines to the log; returns the problem if this fails.
    func append(_ lines: [UInt8]) -> String? {
        if let problem = prepare() { return problem }
        var rest = (isTorn ? [UInt8(ascii: "\n")] + lines : lines)[...]
        while !rest.isEmpty {
            let done = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            guard done > 0 else {
                if done < 0, errno == EINTR { continue }
                let code = errno
                isTorn = isTorn && rest.count > lines.count || rest.count < lines.count
                return failure(code)
            }
            written += Int64(done)
            rest = rest.dropFirst(done)
        }
        isTorn = false
        return nil
    }

    /// Opens the file; returns the problem if this fails.
    func open() -> String? {
        prepare()
    }

    func close() {
        guard descriptor >= 0 else { return }
        Glibc.close(descriptor)
        descriptor = -1
    }

    private func prepare() -> String? {
        // If the file was removed or renamed, a new one is opened under its name.
        if descriptor >= 0, !File.isSame(descriptor, path) { close() }
        if descriptor >= 0, written >= size, isFile { rotate() }
        guard descriptor < 0 else { return nil }
        let flags = O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW
        descriptor = Glibc.open(path, flags, 0o600)
        guard descriptor >= 0 else { return failure(errno) }
        var status = stat()
        guard fstat(descriptor, &status) == 0 else {
            let code = errno
            close()
            return failure(code)
        }
        switch status.st_mode & S_IFMT {
        case S_IFREG: fchmod(descriptor, 0o600)
        case S_IFCHR: break
        default:
            close()
            return "it is not a regular file"
        }
        isFile = status.st_mode & S_IFMT == S_IFREG
        written = Int64(status.st_size)
        // A process that was killed during a write left an incomplete last line.
        var last: UInt8 = 0
        isTorn =
            isFile && written > 0 && pread(descriptor, &last, 1, Int(written) - 1) == 1 && last != UInt8(ascii: "\n")
        return nil
    }

    private func rotate() {
        close()
        if count == 1 {
            unlink(path)
            return
        }
        // The last step overwrites the oldest file. A file that cannot be renamed is written further, so nothing is
        // lost.
        for number in stride(from: count - 1, through: 1, by: -1) {
            let older = number == 1 ? path : "\(path).\(number - 1)"
            rename(older, "\(path).\(number)")
        }
    }

    private func failure(_ code: Int32) -> String {
        String(cString: strerror(code))
    }
}

import Glibc
import Synchronization
import System

/// The destination of log lines: standard error, a file, or a closure.
///
/// Each line is written with one `write(2)`. Lines of several threads, or of several processes with the same file, are
/// therefore never mixed. A line that cannot be written is dropped and counted, because logging must not block the
/// program. This happens if the disk is full, or if a reader accepts no data for one second.
public final class LogSink: Sendable {
    private enum Target: Sendable {
        case descriptor(Int32, owned: Bool)
        case closure(@Sendable ([UInt8]) -> Void)
        case nowhere
    }

    private let target: Target
    private let format: LogFormat
    private let dropped = Atomic<Int>(0)

    private init(_ target: Target, format: LogFormat) {
        self.target = target
        self.format = format
    }

    deinit {
        if case .descriptor(let descriptor, owned: true) = target {
            close(descriptor)
        }
    }

    public static func standardError(format: LogFormat) -> LogSink {
        LogSink(.descriptor(STDERR_FILENO, owned: false), format: format)
    }

    /// A sink that appends to the file at `path`.
    ///
    /// A new file gets the mode 0640.
    ///
    /// - Throws: ``LogFileError`` if the file cannot be opened.
    public static func file(_ path: String, format: LogFormat) throws(LogFileError) -> LogSink {
        let descriptor = LinkGuard.open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o640)
        guard descriptor >= 0 else {
            throw LogFileError(path: path, reason: SystemError.text(errno, at: path))
        }
        return LogSink(.descriptor(descriptor, owned: true), format: format)
    }

    /// A sink that passes each line, with its newline, to a closure.
    public static func closure(format: LogFormat, _ body: @escaping @Sendable ([UInt8]) -> Void) -> LogSink {
        LogSink(.closure(body), format: format)
    }

    /// A sink that discards all lines.
    public static var none: LogSink {
        LogSink(.nowhere, format: .text)
    }

    /// The number of lines that were dropped since the sink was created.
    public var droppedLines: Int {
        dropped.load(ordering: .relaxed)
    }

    func write(_ line: LogLine) {
        switch target {
        case .nowhere: return
        case .closure(let body): body(line.bytes(in: format))
        case .descriptor(let descriptor, _):
            if !Self.write(line.bytes(in: format), to: descriptor) {
                dropped.add(1, ordering: .relaxed)
            }
        }
    }

    /// Writes all of `bytes`, with further calls of `write(2)` only if the first one did not write everything.
    private static func write(_ bytes: [UInt8], to descriptor: Int32) -> Bool {
        bytes.withUnsafeBytes { buffer in
            var rest = buffer[...]
            while !rest.isEmpty {
                let written = Glibc.write(descriptor, UnsafeRawBufferPointer(rebasing: rest).baseAddress, rest.count)
                if written > 0 {
                    rest = rest.dropFirst(written)
                } else if errno == EAGAIN {
                    var request = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
                    guard poll(&request, 1, 1000) > 0 else { return false }
                } else if errno != EINTR {
                    return false
                }
            }
            return true
        }
    }
}

/// An error when opening a log file.
public struct LogFileError: Error, Sendable, Equatable, CustomStringConvertible {
    public let path: String
    /// The error message of the system.
    public let reason: String

    public var description: String {
        "The log file \(path) cannot be opened: \(reason). Use another file, or check the permissions of its directory."
    }
}

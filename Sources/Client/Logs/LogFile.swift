import Glibc
import LogAnalysis
import System
import Transport

/// A log file or standard input, which is read in chunks.
struct LogFile: Sendable {
    /// The name as the user gave it; `-` for standard input.
    let name: String
    let path: String

    /// The name in reports and messages.
    var label: String { name == "-" ? "stdin" : name }

    private static let chunkSize: Int = 1 << 18
    /// The longest signature of a form.
    private static let headLength: Int = 8

    /// Forms that are not read, with the command that prints their content.
    private static let foreign: [(magic: [UInt8], name: String, command: String)] = [
        ([0x28, 0xB5, 0x2F, 0xFD], "compressed with zstd", "zstdcat"),
        ([0xFD, 0x37, 0x7A, 0x58, 0x5A, 0], "compressed with xz", "xzcat"),
        (Array("BZh".utf8), "compressed with bzip2", "bzcat"),
        ([0x50, 0x4B, 3, 4], "a zip archive", "unzip -p"),
        (Array("LPKSHHRH".utf8), "a binary file of journald", "journalctl --file"),
    ]

    /// Gives the content to an analyzer.
    ///
    /// - Returns: why compressed data could not be read to its end; nil if all was read.
    /// - Throws: `FileError`, `CancellationError`.
    func read(into analyzer: LogAnalyzer) throws -> FileError? {
        let descriptor = try open()
        defer { if name != "-" { close(descriptor) } }
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.chunkSize, alignment: 64)
        defer { buffer.deallocate() }
        var chunk = try next(from: descriptor, into: buffer, atLeast: Self.headLength)
        if let form = Self.foreign.first(where: { chunk.starts(with: $0.magic) }) {
            throw FileError(label, "is \(form.name); pipe the output of \"\(form.command)\" into this command")
        }
        let inflater = chunk.starts(with: [0x1F, 0x8B]) ? Inflater { analyzer.add($0) } : nil
        do {
            while !chunk.isEmpty {
                if let inflater { try inflater.write(chunk) } else { analyzer.add(chunk) }
                chunk = try next(from: descriptor, into: buffer, atLeast: 1)
            }
            try inflater?.finish()
            return nil
        } catch let failure as Inflater.Failure {
            return FileError(label, "\(failure); the report has only the lines before that place")
        }
    }

    private func open() throws(FileError) -> CInt {
        guard name != "-" else { return STDIN_FILENO }
        do {
            return try Files<FileError>.open(path, O_RDONLY)
        } catch {
            throw FileError(label, error.reason)
        }
    }

    /// The next bytes; fewer than `least` only at the end.
    private func next(
        from descriptor: CInt, into buffer: UnsafeMutableRawBufferPointer, atLeast least: Int
    ) throws -> UnsafeRawBufferPointer {
        var filled = 0
        while filled < least {
            try Task.checkCancellation()
            // A pipe can be silent for ever, and an interruption does not end `read`.
            var waiting = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            guard poll(&waiting, 1, 200) != 0 else { continue }
            let count = Glibc.read(descriptor, buffer.baseAddress?.advanced(by: filled), buffer.count - filled)
            if count == 0 { break }
            guard count > 0 || errno == EINTR || errno == EAGAIN else { throw FileError(label, errno: errno) }
            filled += max(count, 0)
        }
        return UnsafeRawBufferPointer(rebasing: buffer[..<filled])
    }
}

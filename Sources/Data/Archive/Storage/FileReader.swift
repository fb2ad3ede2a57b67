import Glibc
import Synchronization

/// Reads a file in pieces.
final class FileReader: Sendable {
    /// The size of a piece; larger ones leave the processor's cache before they are used.
    static let pieceSize = 64 << 10

    private let path: String
    private let descriptor: Int32
    private let offset = Mutex(0)

    init(path: String, subject: String) throws(ArchiveError) {
        descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw errno == ENOENT || errno == ENOTDIR
                ? ArchiveError(.notFound, subject, "the object does not exist")
                : ArchiveError.system("opening", path, errno: errno)
        }
        self.path = path
    }

    deinit {
        close(descriptor)
    }

    static func stream(of path: String, subject: String) throws(ArchiveError) -> ByteStream {
        let reader = try FileReader(path: path, subject: subject)
        return ByteStream { try reader.next() }
    }

    /// All bytes of a small file.
    static func bytes(of path: String, upTo limit: Int) throws(ArchiveError) -> [UInt8] {
        let reader = try FileReader(path: path, subject: path)
        var bytes: [UInt8] = []
        while let piece = try reader.next() {
            bytes += piece
            guard bytes.count <= limit else {
                throw ArchiveError(.invalidManifest, path, "it is larger than \(limit) bytes")
            }
        }
        return bytes
    }

    /// The next piece; nil at the end.
    func next() throws(ArchiveError) -> [UInt8]? {
        let position = offset.withLock { $0 }
        let piece = try piece(at: position, upTo: Self.pieceSize)
        offset.withLock { $0 = position + piece.count }
        return piece.isEmpty ? nil : piece
    }

    /// The size of the file in bytes.
    func byteCount() throws(ArchiveError) -> Int {
        var status = stat()
        guard fstat(descriptor, &status) == 0 else { throw .system("reading the size", path, errno: errno) }
        return Int(status.st_size)
    }

    /// The bytes at a position; fewer than `count` only at the end of the file.
    func bytes(at position: Int, _ count: Int) throws(ArchiveError) -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < count {
            let piece = try piece(at: position + bytes.count, upTo: count - bytes.count)
            guard !piece.isEmpty else { break }
            bytes += piece
        }
        return bytes
    }

    /// The bytes that one read at a position returns; empty at the end of the file.
    func piece(at position: Int, upTo count: Int) throws(ArchiveError) -> [UInt8] {
        var failure: Int32 = 0
        let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, received in
            var result = pread(descriptor, buffer.baseAddress, count, off_t(position))
            while result < 0, errno == EINTR { result = pread(descriptor, buffer.baseAddress, count, off_t(position)) }
            if result < 0 { failure = errno }
            received = max(0, result)
        }
        guard failure == 0 else { throw .system("reading", path, errno: failure) }
        return bytes
    }
}

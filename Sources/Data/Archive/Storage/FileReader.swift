import Glibc
import Synchronization
import System

/// A stored object or a snapshot in an open file, which is read in pieces.
final class FileReader: Sendable {
    /// The size of a piece; larger ones leave the processor's cache before they are used.
    static let pieceSize = 64 << 10

    private let path: String
    private let descriptor: Int32
    private let offset = Mutex(0)

    init(path: String, subject: String, flags: Int32 = 0) throws(ArchiveError) {
        descriptor = open(path, O_RDONLY | O_CLOEXEC | flags)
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
        let piece = try bytes(at: position, Self.pieceSize)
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
        try FileTree.perform("reading", path, try File.read(descriptor, path, range: position..<position + count))
    }
}

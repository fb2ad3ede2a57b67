import Etcd
import Synchronization

/// Takes a snapshot as it streams by, and keeps its outline in a scratch file.
final class OutlineFile: Sendable {
    let scratch: ScratchFile
    private let writer: Mutex<OutlineWriter>

    init(in directory: String, keeping keeps: DatabaseOutline.KeptBytes? = nil) throws(ArchiveError) {
        let file: ScratchFile = try ScratchFile(in: directory)
        scratch = file
        writer = Mutex(OutlineWriter(keeping: keeps) { try file.append($0) })
    }

    /// Takes the next bytes of a snapshot of about this size.
    ///
    /// - Throws: `ArchiveError`.
    func append(_ bytes: UnsafeRawBufferPointer, of expected: Int) throws {
        scratch.expect(expected)
        let span: RawSpan = bytes.bytes
        try writer.withLock { try $0.write(span) }
    }

    /// Ends the snapshot; the scratch file lasts as long as the result.
    ///
    /// - Throws: `ArchiveError`, `DatabaseError`.
    func finish(named name: String) throws -> DatabaseOutline {
        defer { withExtendedLifetime(scratch) {} }
        return try writer.withLock { try $0.finish(at: scratch.path, named: name) }
    }
}

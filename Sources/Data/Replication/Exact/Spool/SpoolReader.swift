import Glibc
import System

/// Reads the recorded changes revision by revision, up to the last one.
///
/// Only one task may use it.
public final class SpoolReader {
    private let spool: RevisionSpool
    private var next: Int64
    private var segment: RevisionSpool.Segment?
    private var descriptor: Int32 = -1
    private var window: SpoolWindow?
    private var offset = 0
    private var limit = 0

    init(_ spool: RevisionSpool, after revision: Int64) throws(ReplicationError) {
        self.spool = spool
        next = revision + 1
        guard revision >= spool.base, revision <= spool.last else {
            throw ReplicationError(
                .spool, spool.directory,
                "it contains the revisions after \(spool.base) up to \(spool.last), but \(revision + 1) is needed",
                remedy: "start again with a new snapshot of the source")
        }
    }

    deinit {
        if descriptor >= 0 { close(descriptor) }
    }

    /// The next revision; nil if it is not recorded yet.
    ///
    /// - Throws: `ReplicationError` with `spool` if the stored data is damaged or was deleted.
    public func read() throws(ReplicationError) -> RevisionChanges? {
        guard let (header, start) = try nextFrame() else { return nil }
        return try window?.changes(header, at: start)
    }

    /// The next revision in its stored form; nil if it is not recorded yet.
    func readFrame() throws(ReplicationError) -> [UInt8]? {
        guard let (header, start) = try nextFrame() else { return nil }
        let path = segment?.path ?? spool.directory
        let bytes: [UInt8] = try SpoolFiles.read(descriptor, path, range: start..<start + header.byteCount)
        guard bytes.count == header.byteCount else { throw .system(call: "read", path: path, code: EIO) }
        return bytes
    }

    /// Finds the frame of the next revision and its position in the segment.
    private func nextFrame() throws(ReplicationError) -> (header: SpoolFrame.Header, start: Int)? {
        guard next <= spool.last else { return nil }
        while true {
            if offset >= limit, try !advance() { return nil }
            guard let header = try window?.frame(at: offset, limit: limit), header.revision <= next else {
                throw SpoolSegment.damaged(segment?.path ?? spool.directory, "revision \(next) is damaged")
            }
            defer { offset += header.byteCount }
            guard header.revision == next else { continue }
            next += 1
            return (header, offset)
        }
    }

    /// Continues with appended data or with the next segment.
    private func advance() throws(ReplicationError) -> Bool {
        guard let (current, isLast) = spool.segment(holding: next) else {
            guard next > spool.last else {
                throw SpoolSegment.damaged(spool.directory, "revision \(next) was deleted")
            }
            return false
        }
        if current.first != segment?.first {
            if descriptor >= 0 { close(descriptor) }
            descriptor = try SpoolFiles.open(current.path, O_RDONLY)
            window = SpoolWindow(descriptor, path: current.path)
            offset = 0
        }
        segment = current
        // The stored size is known only for the last segment. Earlier segments are complete.
        limit = isLast ? current.byteCount : Int(max(lseek(descriptor, 0, SEEK_END), 0))
        guard offset < limit else {
            throw SpoolSegment.damaged(current.path, "revision \(next) is missing")
        }
        return true
    }
}

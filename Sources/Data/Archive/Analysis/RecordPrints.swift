public import Etcd
import Model

/// The checksums of all records of a snapshot, with which a later snapshot of another member is compared.
///
/// A record never changes after it is written, so two members agree if the records that both have are equal, whatever
/// the revisions of their snapshots are. The checksums are in a temporary file, 16 bytes for each record.
public struct RecordPrints: Sendable {
    private struct Print {
        var main: Int64
        var sub: UInt32
        var checksum: UInt32

        func precedes(_ other: Print) -> Bool { main < other.main || main == other.main && sub < other.sub }
    }

    /// Reads prints in order.
    private struct Cursor {
        let reader: FileReader
        private var piece: [UInt8] = []
        private var place: Int = 0
        private var position: Int = 0
        private(set) var present: Print?
        private(set) var failure: ArchiveError?

        init(_ file: ScratchFile) throws(ArchiveError) {
            reader = try FileReader(path: file.path, subject: "the checksums of the last backup")
            advance()
        }

        mutating func advance() {
            let size: Int = MemoryLayout<Print>.stride
            if place >= piece.count {
                do {
                    piece = try reader.bytes(at: position, RecordPrints.batch * size)
                } catch {
                    (piece, failure) = ([], error)
                }
                (place, position) = (0, position + piece.count)
            }
            let offset: Int = place
            present =
                offset + size > piece.count
                ? nil : piece.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offset, as: Print.self) }
            place += size
        }
    }

    private static let batch: Int = 4096

    /// The latest revision of the snapshot.
    public let revision: Int64
    /// The revision of the first record that differs from the former snapshot; nil if none does.
    public let firstDifference: Int64?
    private let compactRevision: Int64
    private let file: ScratchFile

    /// Reads a snapshot once; blocks its thread.
    ///
    /// - Parameters:
    ///   - database: The snapshot.
    ///   - summary: Its figures.
    ///   - former: The prints of an earlier snapshot of the same history; nil if there is none.
    ///   - scratch: The directory for the temporary file.
    /// - Throws: `ArchiveError`, `DatabaseError`.
    public init(of database: DatabaseOutline, _ summary: DatabaseSummary, after former: RecordPrints?, scratch: String)
        throws
    {
        let file: ScratchFile = try ScratchFile(in: scratch)
        let compactRevision: Int64 = summary.compactRevision ?? -1
        // Both snapshots have every record between these revisions.
        let (after, last) = (
            max(compactRevision, former?.compactRevision ?? 0), min(summary.revision, former?.revision ?? 0)
        )
        var cursor: Cursor? = try former.map { try Cursor($0.file) }
        var (pending, first, failure): ([Print], Int64?, (any Error)?) = ([], nil, nil)
        func flush() {
            do { try pending.withUnsafeBytes { try file.append($0) } } catch { failure = error }
            pending.removeAll(keepingCapacity: true)
        }
        func passFormer(before own: Print) {
            while let other = cursor?.present, other.precedes(own) {
                if other.main > after, other.main <= last { first = first ?? other.main }
                cursor?.advance()
            }
        }
        try database.forEachVersion(summary) { record, checksum, isLive in
            let own: Print = Print(
                main: record.revision.main, sub: UInt32(truncatingIfNeeded: record.revision.sub),
                checksum: checksum)
            pending.append(own)
            if pending.count == Self.batch { flush() }
            guard own.main <= last else { return }
            passFormer(before: own)
            if let other = cursor?.present, !own.precedes(other) {
                if other.checksum != own.checksum { first = first ?? own.main }
                cursor?.advance()
            } else if own.main > after || isLive && summary.revision >= former?.revision ?? 0 {
                // No compaction of the former snapshot can have removed a record that is still live.
                first = first ?? own.main
            }
        }
        passFormer(before: Print(main: .max, sub: 0, checksum: 0))
        flush()
        if let failure = failure ?? cursor?.failure { throw failure }
        (self.file, self.compactRevision, revision, firstDifference) = (file, compactRevision, summary.revision, first)
    }
}

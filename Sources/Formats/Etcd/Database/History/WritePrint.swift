/// The place and the checksum of a record, by which a database on another machine can be asked for that write.
public struct WritePrint: Sendable, Equatable {
    package var revision: Int64
    /// The position within the transaction, from 0.
    package var sub: Int64
    /// The CRC32C of the stored message.
    package var checksum: UInt32

    /// How many of the last records stand for a history; a write that two histories share proves the earlier ones.
    private static let sampleSize: Int = 1000

    package init(revision: Int64, sub: Int64, checksum: UInt32) {
        self.revision = revision
        self.sub = sub
        self.checksum = checksum
    }

    /// The last records of a database up to a revision, oldest first; this blocks the thread.
    package static func last(in file: DatabaseFile, upTo revision: Int64) throws(DatabaseError) -> [WritePrint] {
        var prints: [WritePrint] = []
        try file.forEachEntry { (entry, record) throws(DatabaseError) in
            // A record without a key is the marker of a restore with a higher revision.
            guard record.revision.main <= revision, !record.content.key.isEmpty else { return }
            if prints.count == 2 * sampleSize { prints.removeFirst(sampleSize) }
            prints.append(
                WritePrint(
                    revision: record.revision.main, sub: record.revision.sub, checksum: MessagePrint(of: entry).checksum
                ))
        }
        return Array(prints.suffix(sampleSize))
    }

    /// The last records of ordered changes up to a revision, oldest first.
    package static func last(in changes: [RevisionChange], upTo revision: Int64) -> [WritePrint] {
        var prints: [WritePrint] = []
        for change in changes.reversed() where change.revision <= revision {
            for (sub, event) in zip(Int64(0)..., change.events).suffix(sampleSize - prints.count).reversed() {
                prints.append(
                    WritePrint(revision: change.revision, sub: sub, checksum: MessagePrint(of: event).checksum))
            }
            if prints.count == sampleSize { break }
        }
        return prints.reversed()
    }
}

import Crypto
import Model
import Threads

/// The fingerprints of the marks that an incarnation has; each segment that is stored after a withdrawal carries them.
///
/// A writer to the storage could otherwise remove a mark, its proof and the manifests that list it, and so bring the data
/// of a wrong member back in silence. With the prints, that writer must remove all later segments too.
package struct MarkPrints: Sendable, Equatable {
    private var prints: Set<[UInt8]> = []
    /// Whether the segment that would have them could not be read.
    private var isUnknown: Bool = false

    private static let size: Int = 6
    /// How many marks a segment names, so that it stays small.
    private static let mostMarks: Int = 512
    /// How many of the last segments may be unreadable before a reader gives up.
    private static let mostAttempts: Int = 4

    /// The form in a segment's header; empty without marks.
    var bytes: [UInt8] { Array(prints.sorted { $0.lexicographicallyPrecedes($1) }.joined()) }

    init(bytes: [UInt8] = []) {
        prints = Set(stride(from: 0, to: bytes.count, by: Self.size).map { Array(bytes[$0...].prefix(Self.size)) })
    }

    /// Takes the proven marks beside a log; there are none without keys.
    package init(beside log: ChangeLog) async throws {
        guard log.keys != nil else { return }
        let listing: BackupListing = try await BlockingTask.run {
            try await BackupListing(below: try log.cluster.key(), .withoutSegments, in: log.storage)
        }
        // The marks of backups sort before those of segments.
        prints = Set(Self.marks(in: listing, beside: log).proven.sorted().prefix(Self.mostMarks).map(Self.print))
    }

    /// Reads those of the last encrypted segment, without the marks that were taken back since.
    init(ofLastSegmentIn listing: BackupListing, of log: ChangeLog) async throws {
        guard log.keys != nil else { return }
        let index: SegmentIndex = listing.log(of: log.cluster).segments
        let last: ArraySlice<LogSegmentName> = index.encrypted.sorted { $0.through > $1.through }.prefix(
            Self.mostAttempts)
        for name in last {
            do {
                let segment: LogSegment? = try await SegmentReader([name], in: index, of: log, selecting: .times).next()
                prints = segment?.marks.prints ?? []
                prints.subtract(Self.marks(in: listing, beside: log).reinstated.map(Self.print))
                return
            } catch is ArchiveError {
                // The plan reports a segment that it needs.
            }
        }
        isUnknown = last.count == Self.mostAttempts
    }

    /// Why a state may have withdrawn data, as a clause; nil if it uses no object whose mark was removed.
    func warning(about backup: BackupManifest, _ route: LogRoute) -> String? {
        if isUnknown {
            return "the last segments of the change log cannot be read, so nothing authenticates that no data of this "
                + "state was withdrawn"
        }
        guard !prints.isEmpty else { return nil }
        let isBackupNamed: Bool = prints.contains(Self.print(of: "\(backup.name)/\(WithdrawalMarks.ofBackup)"))
        let segments: [LogSegmentName] = route.segments.filter { name in
            guard let key = route.index.object(of: name)?.key else { return false }
            return prints.contains(Self.print(of: "\(ChangeLog.place)/\(LogListing.mark(of: key))"))
        }
        let subjects: [String] =
            (isBackupNamed && !backup.isWithdrawn ? ["the backup \(backup.name)"] : [])
            + (segments.isEmpty
                ? [] : [StorageContents.Segment.text(of: StorageContents.Segment.runs(of: segments.map(\.revisions)))])
        guard !subjects.isEmpty else { return nil }
        return "this state has data of a member that differed: an authenticated segment says that a mark has withdrawn "
            + "\(subjects.joined(separator: " and ")), but the mark is gone (restore another state, and find out who "
            + "writes to the storage)"
    }

    private static func print(of path: String) -> [UInt8] { Array(SHA256.hash(path).prefix(size)) }

    private static func marks(in listing: BackupListing, beside log: ChangeLog) -> WithdrawalMarks {
        let own: [ObjectKey] = listing.objects.map(\.key).filter { BackupID(objectKey: $0)?.cluster == log.cluster }
        return WithdrawalMarks(
            among: own + listing.log(of: log.cluster).marks.map(\.object.key), listed: [], keys: log.keys)
    }
}

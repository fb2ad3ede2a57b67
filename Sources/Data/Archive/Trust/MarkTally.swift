package import Model
import Threads

/// How many proven marks an incarnation had at a time; each encrypted segment that is stored after a withdrawal has one.
///
/// A writer to the storage could otherwise remove a mark, its proof and the manifests that list it, and so bring the data
/// of a wrong member back. With the tally, that writer must remove all later segments too.
package struct MarkTally: Sendable, Equatable, CustomStringConvertible {
    let count: Int
    /// When the marks were counted, by the controller's clock.
    let time: Timestamp

    /// How many of the last segments may be unreadable before the reader gives up.
    private static let mostAttempts: Int = 4

    /// The form in a segment's header.
    package var description: String { "\(count):\(time.secondsSinceEpoch)" }

    /// Reads that form; nil if the text is none.
    init?(text: String) {
        let parts: [Substring] = text.split(separator: ":")
        guard parts.count == 2, let count = Int(parts[0]), let seconds = Int64(parts[1]) else { return nil }
        self.count = count
        time = Timestamp(secondsSinceEpoch: seconds)
    }

    /// Counts the marks beside a log; nil without keys, and without marks.
    package init?(beside log: ChangeLog, at time: Timestamp = .now) async throws {
        guard log.keys != nil else { return nil }
        let listing: BackupListing = try await BlockingTask.run {
            try await BackupListing(below: try log.cluster.key(), .withoutSegments, in: log.storage)
        }
        count = Self.count(in: listing, beside: log)
        self.time = time.wholeSeconds
        guard count > 0 else { return nil }
    }

    /// Why withdrawn data may count again in a listing, as a clause; nil if the last segment shows no loss of a mark.
    static func doubt(about listing: BackupListing, of log: ChangeLog) async throws -> String? {
        let index: SegmentIndex = listing.log(of: log.cluster).segments
        let last: ArraySlice<LogSegmentName> = index.encrypted.sorted { $0.through > $1.through }.prefix(mostAttempts)
        guard log.keys != nil, !last.isEmpty else { return nil }
        for name in last {
            do {
                let segment: LogSegment? = try await SegmentReader([name], in: index, of: log, selecting: .times).next()
                return segment?.tally?.shortfall(of: listing, beside: log)
            } catch is ArchiveError {
                // The plan reports a segment that it needs.
            }
        }
        guard last.count == mostAttempts else { return nil }
        return "the last segments of the change log cannot be read, so nothing authenticates that no mark of a "
            + "withdrawal was removed"
    }

    private func shortfall(of listing: BackupListing, beside log: ChangeLog) -> String? {
        let missing: Int = count - Self.count(in: listing, beside: log)
        // A later manifest lists the marks itself, and retention removes them only after a later backup.
        let isListed: Bool = (listing.manifests + listing.withdrawn).contains {
            $0.id.cluster == log.cluster && $0.started >= time && listing.proof.authenticated.contains($0.id)
        }
        guard missing > 0, !isListed else { return nil }
        return "the storage lacks \(missing) of the \(count.counted("mark")) that withdrew data before \(time), and no "
            + "authenticated backup lists them, so the state may have the data of a member that differed"
    }

    private static func count(in listing: BackupListing, beside log: ChangeLog) -> Int {
        let own: [ObjectKey] = listing.objects.map(\.key).filter { BackupID(objectKey: $0)?.cluster == log.cluster }
        let ofLog: [ObjectKey] = listing.log(of: log.cluster).marks.map(\.object.key)
        return WithdrawalMarks(among: own + ofLog, listed: [], keys: log.keys).proven.count
    }
}

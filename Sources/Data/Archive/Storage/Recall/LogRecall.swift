import Synchronization

/// Lets the periodic work of a controller list only a part of a long change log in a bucket with object lock.
///
/// Such a log is not merged, so a week of it has 121 pages. Its older segments come from ``LogPages``, which this process
/// keeps for each log. A page is listed again in its turn, after this process has written or deleted there, and after a
/// read has not found what the page says. A restore never uses this.
package struct LogRecall: Sendable {
    /// A listing that has begun.
    struct Visit {
        /// The pages, of which those are open that the listing must show.
        fileprivate(set) var pages: LogPages
        fileprivate let place: String
        fileprivate let edition: Int
        fileprivate let changeCount: Int
    }

    private struct Log {
        /// Users with other rights see other versions.
        let user: String
        /// Differs after each listing that was kept.
        var edition: Int
        var used: ContinuousClock.Instant
        var pages: LogPages
        /// The starts of the segments that may have changed since that listing began.
        var changes: [Int64] = []
    }

    /// A log without a listing for so long is forgotten; another controller may have led meanwhile.
    private static let idleTime: Duration = .seconds(1800)
    private static let logs: Mutex<[String: Log]> = Mutex([:])
    private static let editions: Atomic<Int> = Atomic(0)

    private let doubts: [Range<Int64>]

    /// Creates the permission; the segments that begin after the revisions in `doubts` are listed in any case.
    package init(doubting doubts: [Range<Int64>] = []) { self.doubts = doubts }

    /// Begins a listing of the log whose names start with `directory`.
    func begin(_ directory: String, in bucket: S3Place, pageSize: Int, at now: ContinuousClock.Instant) -> Visit {
        let place: String = Self.place(of: directory[...], in: bucket)
        let user: String = bucket.credentials.accessKeyID
        let log: Log = Self.logs.withLock { logs in
            logs = logs.filter { now - $0.value.used < Self.idleTime }
            if logs[place]?.user != user { logs[place] = nil }
            var log: Log =
                logs[place]
                ?? Log(user: user, edition: Self.newEdition(), used: now, pages: LogPages(pageSize: pageSize))
            log.used = now
            logs[place] = log
            return log
        }
        var pages: LogPages = log.pages
        pages.takeTurns(at: now)
        for starts in doubts { pages.reopen(starts) }
        for start in log.changes { pages.reopen(start..<(start + 1)) }
        return Visit(pages: pages, place: place, edition: log.edition, changeCount: log.changes.count)
    }

    /// Keeps what a complete listing has shown, unless another one has ended meanwhile.
    func end(_ visit: Visit, with rows: [LogPages.Row], at now: ContinuousClock.Instant) {
        var pages: LogPages = visit.pages
        pages.take(rows, at: now)
        Self.logs.withLock { logs in
            guard var log = logs[visit.place], log.edition == visit.edition else { return }
            log.pages = pages
            log.changes.removeFirst(visit.changeCount)
            log.edition = Self.newEdition()
            logs[visit.place] = log
        }
    }

    /// Notes that an object may no longer be as it was listed; call it after the request, also after a failed one.
    static func noteChange(of name: String, in bucket: S3Place) {
        guard VersionChoice.isOfLog(name), let last = name.split(separator: "/").last,
            let segment = LogSegmentName(objectName: String(last))
        else { return }
        let place: String = place(of: name.dropLast(last.count), in: bucket)
        logs.withLock { logs in
            guard let used = logs[place]?.used else { return }
            if .now - used < idleTime { logs[place]?.changes.append(segment.after) } else { logs[place] = nil }
        }
    }

    private static func place(of directory: Substring, in bucket: S3Place) -> String {
        "\(bucket.host)/\(bucket.bucket)/\(directory)"
    }

    private static func newEdition() -> Int { editions.add(1, ordering: .relaxed).newValue }
}

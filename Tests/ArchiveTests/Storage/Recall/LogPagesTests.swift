import Model
import Testing

@testable import Archive

struct LogPagesTests {
    private static let hour: Int64 = 720
    private static let checkInterval = Duration.seconds(14 * 60)

    /// A log whose segments each have one revision, and the pages of a controller that checks it.
    private struct Log {
        var starts: Range<Int64>
        var lost: Set<Int64> = []
        var hidden: Set<Int64> = []
        var pages = LogPages(pageSize: 1000)
        var now = ContinuousClock.now

        /// Lists the open pages after the interval of checks, and returns the starts that the listing has covered.
        @discardableResult
        mutating func check() -> [Range<Int64>] {
            now += checkInterval
            pages.takeTurns(at: now)
            let listed = pages.open.map { $0.clamped(to: starts) }
            pages.take(listed.joined().filter { !lost.contains($0) }.map(row), at: now)
            return listed
        }

        func remembers(_ start: Int64) -> Bool { pages.remembered.contains { $0.name.after == start } }

        private func row(_ start: Int64) -> LogPages.Row {
            let segment = LogPages.Segment(
                name: LogSegmentName(after: start, through: start + 1), suffix: "", byteCount: 1,
                modified: Timestamp(secondsSinceEpoch: 0),
                tag: 1,
                isArchived: false)
            let isHidden = hidden.contains(start)
            return LogPages.Row(start: start, entryCount: 1, segment: isHidden ? nil : segment, isHidden: isHidden)
        }
    }

    @Test("Each segment of a week is listed within a day, and no check takes more than two old pages")
    func week() {
        var log = Log(starts: 0..<168 * Self.hour)
        log.check()
        for _ in 0..<2 {
            let checks = (0..<101).map { _ in log.check() }
            #expect(
                checks.allSatisfy { $0.count <= 2 + 1 && $0.dropLast().allSatisfy { $0.count <= 900 } })
            let all = Set(checks.joined()).sorted { $0.lowerBound < $1.lowerBound }
            #expect(all.first?.lowerBound == 0 && all.last?.upperBound == log.starts.upperBound)
            #expect(zip(all, all.dropFirst()).allSatisfy { $0.upperBound == $1.lowerBound })
        }
    }

    @Test("While a log grows and is pruned, each segment is remembered or open, and the newest hour is open")
    func movingLog() {
        var log = Log(starts: 0..<0)
        for _ in 0..<80 {
            let end = log.starts.upperBound + 168
            log.starts = max(0, end - 6 * Self.hour)..<end
            log.pages.reopen(0..<log.starts.lowerBound)
            log.check()
            let open = log.pages.open.flatMap { $0.clamped(to: log.starts) }
            #expect((log.pages.remembered.map(\.name.after) + open).sorted() == Array(log.starts))
            #expect(open.count >= min(log.starts.count, Int(Self.hour)) && open.count <= 2 * 900)
        }
    }

    @Test("A page with a doubt is listed at once, and one with a hidden segment in each check")
    func doubts() {
        var log = Log(starts: 0..<20 * Self.hour, hidden: [9000])
        log.check()
        log.lost = [7000]
        #expect(log.check().contains { $0.contains(9000) } && log.remembers(7000))
        log.pages.reopen(7000..<7001)
        #expect(log.check().contains { $0.contains(9000) } && !log.remembers(7000) && log.remembers(7001))
    }
}

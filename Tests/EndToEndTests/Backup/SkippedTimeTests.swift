import Glibc
import TestSupport
import Testing

/// A controller whose clocks skip idle time, at a bucket that counts requests; `Tests/Rigs/Age` has the stories.
@Suite(.enabled(if: RealEtcd.isAvailable(.v3_5_30) && geteuid() == 0, "run as root, after scripts/fetch-companions"))
struct SkippedTimeTests {
    @Test("A day of backups, a steady hour and a restore stay within their budgets")
    func budget() async throws { try await Self.check("budget") }

    @Test("The budget of requests also holds in a locked bucket")
    func lockedBudget() async throws { try await Self.check("budget-locked") }

    @Test("A long locked log stays within the budget of listings; `scripts/soak Week` has a whole week")
    func lockedWeek() async throws { try await Self.check("budget-week", "7200") }

    @Test("An old log keeps its times when the client certificate is renewed")
    func renewal() async throws { try await Self.check("renewal") }

    @Test("Changes that etcd compacts during a long outage of the storage are stored afterwards, with their times")
    func outage() async throws { try await Self.check("outage") }

    @Test("A forgotten backup keeps the log only until the log has its own retention")
    func logRetention() async throws { try await Self.check("log-retention") }

    private static func check(_ story: String...) async throws {
        try await withTemporaryDirectory { directory in
            let log = "\(directory)/log"
            let run = try await ChildProcess.start(
                "\(Project.root)/Tests/Rigs/Age/run", [ControllerFixture.executable, directory] + story, output: log)
            defer { run.signal(SIGKILL) }
            let status = try await run.waitForExit(timeout: .seconds(1000))
            let lines = (readTextFile(log) ?? "").split(separator: "\n")
            #expect(status == 0 && lines.last == "the story is over", "\(lines.suffix(80).joined(separator: "\n"))")
        }
    }
}

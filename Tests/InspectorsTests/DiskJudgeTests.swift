import Inspectors
import Model
import Testing

struct DiskJudgeTests {
    struct Case: Sendable {
        var fast = 1000
        var slow = 0
        var logSeconds = 1.0
        var bytes = 256 << 20
        var bulkSeconds = 1.0
        var fileSystem: String? = "ext4"
        let checks: [Verdict]
        let verdict: Verdict
    }

    private static let cases: [Case] = [
        Case(checks: [.healthy, .healthy, .healthy], verdict: .healthy),
        Case(fast: 990, slow: 10, checks: [.healthy, .healthy, .healthy], verdict: .healthy),
        Case(fast: 989, slow: 11, checks: [.degraded, .healthy, .healthy], verdict: .degraded),
        Case(fast: 100, logSeconds: 2, checks: [.healthy, .healthy, .healthy], verdict: .healthy),
        Case(fast: 99, checks: [.unknown, .unknown, .healthy], verdict: .unknown),
        Case(fast: 499, logSeconds: 10, checks: [.healthy, .degraded, .healthy], verdict: .degraded),
        Case(fast: 0, slow: 10, checks: [.degraded, .unknown, .healthy], verdict: .degraded),
        Case(fast: 0, slow: 9, logSeconds: 10, checks: [.unknown, .degraded, .healthy], verdict: .degraded),
        Case(fast: 0, logSeconds: 0, bytes: 0, checks: [.unknown, .unknown, .unknown], verdict: .unknown),
        Case(bytes: 100_000_000, bulkSeconds: 10, checks: [.healthy, .healthy, .healthy], verdict: .healthy),
        Case(bytes: 99_000_000, bulkSeconds: 10, checks: [.healthy, .healthy, .degraded], verdict: .degraded),
        Case(bytes: 24_000_000, checks: [.healthy, .healthy, .unknown], verdict: .unknown),
        Case(bytes: 8_000_000, bulkSeconds: 10, checks: [.healthy, .healthy, .degraded], verdict: .degraded),
        Case(fileSystem: "btrfs", checks: [.unknown, .unknown, .healthy], verdict: .unknown),
        Case(fileSystem: nil, checks: [.unknown, .unknown, .healthy], verdict: .unknown),
        Case(slow: 100, fileSystem: "zfs", checks: [.degraded, .unknown, .healthy], verdict: .degraded),
    ]

    @Test("A disk is judged by etcd's limits, and too few samples are never good", arguments: cases)
    func verdicts(row: Case) {
        let slow = [Duration](repeating: .milliseconds(10), count: row.slow)
        let fast = [Duration](repeating: .milliseconds(1), count: row.fast)
        let judge = DiskJudge(
            DiskFigures(
                fileSystem: row.fileSystem, syncs: slow + fast, logTime: .seconds(row.logSeconds),
                bulkBytes: row.bytes, bulkTime: .seconds(row.bulkSeconds)))
        #expect(judge.checks.map(\.verdict) == row.checks)
        #expect(judge.verdict == row.verdict)
    }

    private static let places: [(String, Int, Int, String?)] = [
        ("ext4", 512, 256, nil), ("ext4", 511, 256, "only 511 MiB are free"), ("xfs", 288, 32, nil),
        ("xfs", 287, 32, "only 287 MiB are free"), ("ext4", 1000, 600, "only 1000 MiB are free"),
        ("tmpfs", 9000, 32, "the file system is in memory (tmpfs)"),
        ("ramfs", 0, 32, "the file system is in memory (ramfs)"),
    ]

    @Test("Memory and a disk with little space are refused", arguments: places)
    func refusals(fileSystem: String, freeMebibytes: Int, mebibytes: Int, problem: String?) {
        let refusal = DiskJudge.refusal(fileSystem: fileSystem, free: freeMebibytes << 20, size: mebibytes << 20)
        #expect(refusal.map { String($0.prefix { $0 != "," }) } == problem)
    }
}

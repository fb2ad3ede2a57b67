import Model
import TestSupport
import Testing

@testable import LogAnalysis

@Suite(.timeLimit(.minutes(5)))
struct RealLogTests {
    @Test("Each request that a real member logs in several lines counts once", arguments: RealEtcd.availableVersions)
    func requests(version: RealEtcd.Version) async throws {
        // With these settings, etcd logs every request when it is applied and when it is answered.
        let flag = "--\([.v3_6, .v3_7].contains(version) ? "" : "experimental-")warning-apply-duration=1ns"
        let arguments = [flag, "--log-level=debug"] + (version == .v3_4 ? ["--debug"] : [])
        try await withRealEtcd(version: version, extraArguments: arguments) { etcd in
            _ = try await etcd.etcdctl("put", "/registry/pods/shop/web", "v")
            _ = try await etcd.etcdctl("get", "--prefix", "/registry/pods/shop/")
            _ = try await etcd.etcdctl("del", "/registry/pods/shop/web")
            try await etcd.stop(0)
            var options = LogAnalyzer.Options()
            (options.slow, options.rows) = (.zero, 100)
            let report = SampleLog.report(try readFile(etcd.members[0].logFile), options)
            let rows = report.combined.rows.filter { $0.names[1] == "pods" }
                .map { "\($0.names.map { $0 ?? "?" }.joined(separator: " ")) \($0.figures.count)" }
            #expect(
                rows.sorted() == ["Delete", "List", "Put"].map { "\($0) pods shop 127.0.0.1 1" },
                "\(etcd.logTails(lines: 60))")
            #expect(report.eventCounts[.memberStarted] == 1 && report.eventCounts[.leaderElected] == 1)
            #expect(report.unreadable[.cut] == nil)
        }
    }

    @Test("A real member that panics at a damaged database has one crash", arguments: RealEtcd.availableVersions)
    func crash(version: RealEtcd.Version) async throws {
        try await withRealEtcd(version: version) { etcd in
            try await etcd.kill(0)
            let member = etcd.members[0]
            try writeTextFile("\(member.dataDirectory)/member/snap/db", String(repeating: "x", count: 100_000))
            try await etcd.launch(0)
            try await eventually("the stacks are logged", timeout: .seconds(60)) {
                readTextFile(member.logFile)?.contains("goroutine ") == true
            }
            let report = SampleLog.report(try readFile(member.logFile))
            let crash = try #require(report.events.last { $0.kind == .memberCrashed }, "\(etcd.logTails(lines: 30))")
            #expect(report.eventCounts[.memberCrashed] == 1 && crash.time != nil)
            #expect(crash.cause?.contains("invalid database") == true, "\(crash)")
        }
    }
}

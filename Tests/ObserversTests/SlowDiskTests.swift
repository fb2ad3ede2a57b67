import Etcd
import Inspectors
import Model
import TestSupport
import Testing
import Transport

@testable import Observers

/// Slow disks of real members, made with `strace`, which delays the system calls that store one file.
@Suite(.timeLimit(.minutes(10)), .enabled(if: SlowFile.isPossible, "install strace"))
struct SlowDiskTests {
    @Test(
        "The layer that makes a member slow is named, and a healthy member under the same load is not",
        arguments: [("snap/db", "DatabaseSlow", 300), ("wal", "LogDiskSlow", 200)])
    func layer(part: String, code: String, delay: Int) async throws {
        try await withRealEtcd(environment: RealEtcd.durable) { etcd in
            let engine = HTTPEngine(name: "slow-disk")
            defer { engine.shutdown() }
            let client = EtcdClient(engine: engine, endpoint: try Endpoint(url: etcd.endpoints[0]))
            let observer = CheckupObserver(finder: MemberFinder(engine: engine), selection: CheckCatalogue.selection)
            var memory = CheckupMemory()
            func findings() async -> [Finding] {
                let observation = await observer.observe(
                    ClusterTarget(endpoints: etcd.endpoints), named: "test", timeout: .seconds(20))
                return CheckupInspector().inspect(CheckupEvidence(observation), &memory, isRequested: true).findings
            }
            /// Writes for `duration`, then for up to a minute more until `wanted` writes were delayed.
            func write(_ duration: Duration, delayed wanted: Int = 0) async throws {
                let end: ContinuousClock.Instant = ContinuousClock.now + duration
                let deadline: ContinuousClock.Instant = end + Duration.seconds(60)
                var delayed = 0
                while ContinuousClock.now < (delayed < wanted ? deadline : end) {
                    let start = ContinuousClock.now
                    _ = try await client.put("key", "value", timeout: .seconds(20))
                    if start.duration(to: ContinuousClock.now) > Duration.milliseconds(delay / 2) { delayed += 1 }
                }
            }
            let slowness: Set<FindingCode> = ["DatabaseSlow", "LogDiskSlow", "NetworkSlow"]
            _ = await findings()
            try await write(.seconds(2))
            #expect(await findings().filter { slowness.contains($0.code) }.isEmpty)

            let member = etcd.members[0]
            let file = SlowFile.newest(in: "\(member.dataDirectory)/member/\(part)")
            try await SlowFile.with(file, of: try #require(member.pid), delay: .milliseconds(delay)) {
                // A finding needs ten slow writes. A machine that stalls makes fewer in a fixed time.
                try await write(.seconds(12), delayed: 15)
            }
            let slow = await findings().filter { slowness.contains($0.code) }
            #expect(slow.map(\.code.rawValue) == [code] && slow.first?.members == [member.name], "\(slow)")
        }
    }
}

import Model
@testable import Plans
import Testing

/// What the answer of a host changes.
struct HostStepTests {
    @Test("The counters of a disk give one period a minute, and begin again after a restart or a silence")
    func diskPeriods() {
        let start = Timestamp(secondsSinceEpoch: 1_800_000_000)
        func counters(_ seconds: Int64) -> HostDiskLoad {
            var load = HostDiskLoad()
            (load.device, load.bytes, load.operations) = ("sda", seconds * 5000, seconds * 10)
            (load.busyMilliseconds, load.waitMilliseconds) = (seconds * 950, seconds * 200)
            return load
        }
        var load: HostDiskLoad?
        for second: Int64 in stride(from: 0, through: 600, by: 10) {
            load = counters(second).following(load, at: start + .seconds(second))
            #expect(load?.periods.count == min(Int(second / 60), 5))
        }
        let figures = load?.periods.last.map {
            [$0.bytesPerSecond, $0.operationsPerSecond, $0.busyPercent, $0.waitMilliseconds]
        }
        #expect(figures == [5000, 10, 95, 20])
        #expect(counters(5).following(load, at: start + .seconds(660)).periods == [])
        #expect(counters(1000).following(load, at: start + .seconds(1000)).periods == [])
    }

    @Test("A new host is connected and judged in one pass")
    func connection() {
        let pass = TimedPass<HostStep>(EtcdHost(), HostFacts(answer: .unconnected)) { effect, facts in
            if effect == .connect { facts = HostFacts(answer: .silence("no route")) }
        }
        #expect(pass.effects.prefix(2) == ["connect", "publish"])
        #expect(pass.record.status.conditions[.ready]?.reason == "NoAnswer")
    }

    @Test("An outdated agent is shown until its upgrade, and its host stays ready")
    func outdatedAgent() {
        var record = EtcdHost()
        record.metadata.name = "b"
        for version in ["1.3.0", "2.0.0"] {
            var status = EtcdHostStatus()
            status.version = version
            record = HostStep.step(record, HostFacts(answer: .status(status, clockOffset: 0)), now: .now).record
            let isOld = version == "1.3.0"
            let refusal = "the agent on b has version 1.3.0, which is too old; upgrade it to Lodestone 2.0.0 or later"
            #expect(record.status.answers)
            #expect(record.status.conditions[.agentSupported]?.reason == (isOld ? "AgentTooOld" : nil))
            #expect(OutdatedAgents.finding(among: [record])?.message == (isOld ? refusal : nil))
        }
    }

    @Test("Events and wake-ups follow only from changes")
    func changes() {
        var record = EtcdHost()
        record.metadata.generation = 1
        func take(_ answer: HostFacts.Answer) -> [String] {
            let step = HostStep.step(record, HostFacts(answer: answer), now: Timestamp(secondsSinceEpoch: 1000))
            record = step.record
            return step.events.map(\.reason) + (step.effects.contains(.wakeClusters) ? ["wake"] : [])
        }
        var status = EtcdHostStatus()
        #expect(take(.status(status, clockOffset: 0)) == ["wake"])
        #expect(take(.status(status, clockOffset: 5000)).isEmpty)
        #expect(take(.status(status, clockOffset: -6000)) == ["ClockDiffers"])
        #expect(take(.status(status, clockOffset: -7000)).isEmpty)
        #expect(take(.silence("no route")) == ["HostSilent", "wake"])
        #expect(take(.silence("no route")).isEmpty)
        #expect(take(.status(status, clockOffset: 0)) == ["HostAnswers", "wake"])
        status.etcdVersions = ["3.5.30"]
        #expect(take(.status(status, clockOffset: 0)) == ["wake"])
    }
}

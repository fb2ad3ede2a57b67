import Model
import Plans
import Testing

/// What the answer of a host changes.
struct HostStepTests {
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

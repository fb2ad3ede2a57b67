import Model
import Testing

@testable import Plans

@Suite struct RestoreStepTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_800_000_000)
    private static let fence = ["copy-0": "http://127.0.0.1:3"]

    private static func destination(_ phase: RestorePhase) -> EtcdCluster {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "copy", namespace: "default")
        cluster.spec.restore = ClusterRestore()
        cluster.spec.restore?.migrationRef = LocalReference(name: "move")
        var restore = ClusterRestoreStatus()
        (restore.phase, restore.seeding, restore.fence) = (phase, 1, fence)
        cluster.status.restore = restore
        return cluster
    }

    private static func facts(_ phase: MigrationPhase, areJobsGone: Bool) -> RestoreFacts {
        var (facts, migration) = (RestoreFacts(ownHost: HostName.own), EtcdMigration())
        migration.spec.destinationRef = LocalReference(name: "copy")
        (migration.status.phase, migration.status.seeding) = (phase, 1)
        (facts.migration, facts.areJobsGone) = (migration, areJobsGone)
        return facts
    }

    /// The effects of all rounds, and the last step; no round before it changes the record.
    private static func rounds(_ cluster: EtcdCluster, _ first: RestoreFacts) -> ([RestoreEffect], EtcdCluster) {
        var facts = first
        var step = RestoreStep.step(cluster, facts, now: now)
        while let effect = step.effects.first {
            #expect(step.record == cluster && step.events.isEmpty)
            facts.done.append(effect)
            step = RestoreStep.step(cluster, facts, now: now)
        }
        return (facts.done, step.record)
    }

    @Test(
        "While a job reads the storage, the pass ends without a choice, and the reason of a failure stays",
        arguments: [0, 1])
    func looking(failures: Int64) {
        var cluster = Self.destination(.pending)
        cluster.spec.restore = ClusterRestore()
        cluster.spec.restore?.latest = true
        cluster.status.restore?.failures = failures
        cluster.status.phase = .failed
        var facts = RestoreFacts(ownHost: HostName.own)
        facts.isLooking = true
        let (effects, record) = Self.rounds(cluster, facts)
        #expect(effects.last == .choose(plansFence: false) && record.status.restore?.phase == .pending)
        #expect(record.status.phase == (failures == 0 ? .restoring : .failed))
    }

    @Test(
        "A refill that interrupts an opening starts only after the jobs of the former copy are gone",
        arguments: [true, false])
    func refill(areJobsGone: Bool) {
        var facts = Self.facts(.seeding, areJobsGone: areJobsGone)
        facts.migration?.status.seeding = 2
        facts.migration?.status.recordedAfter = 7
        let (effects, _) = Self.rounds(Self.destination(.opening), facts)
        let rest = effects.drop { $0 != .endJobs }
        #expect(rest.first == .endJobs)
        #expect(rest.contains { if case .start(job: "refill-2", _) = $0 { true } else { false } } == areJobsGone)
    }

    @Test("After the cut-over, the destination no longer says that it waits for it")
    func afterCutOver() {
        var cluster = Self.destination(.opening)
        cluster.status.restore?.isOpen = true
        cluster = Self.rounds(cluster, Self.facts(.cutOver, areJobsGone: true)).1
        #expect(cluster.status.conditions[.ready]?.message.hasSuffix("waiting for the cut-over") == true)
        var facts = Self.facts(.completed, areJobsGone: true)
        facts.migration?.status.frozenRevision = 7
        let ready = Self.rounds(cluster, facts).1.status.conditions[.ready]
        #expect(ready?.reason == "Creating" && ready?.message.contains("cut-over") == false)
    }

    @Test("A restore has failed only after its members are stopped and its snapshot and ports are released")
    func givingUp() {
        let (effects, cluster) = Self.rounds(Self.destination(.starting), Self.facts(.cancelled, areJobsGone: true))
        #expect(
            effects.suffix(4) == [
                .endJobs, .members(.stop()), .members(.removeStaging), .members(.releaseFence(Self.fence)),
            ])
        #expect(cluster.status.restore?.phase == .failed && cluster.status.restore?.fence == [:])
    }
}

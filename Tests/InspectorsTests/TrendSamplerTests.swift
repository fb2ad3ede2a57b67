import Model
import Testing

@testable import Inspectors

/// What probes and checkups say about the figures of a cluster.
struct TrendSamplerTests {
    private static let minute = SimulatedCluster.start.secondsSinceEpoch / 60

    /// A probe of three voters; a read of nil is a member that does not answer.
    private func probe(
        at seconds: Int, revision: Int64, term: UInt64 = 2, clusterID: ClusterID = 7, leader: MemberID = 1,
        reads: [Int?] = [1, 9, 2]
    ) -> HealthObservation {
        let members = reads.enumerated().map { index, read in
            var member = MemberHealth(
                name: "m\(index)", id: MemberID(UInt64(index + 1)), endpoint: "", isLearner: false)
            guard let read else { return member }
            let status = StatusSample(
                clusterID: clusterID, memberID: MemberID(UInt64(index + 1)), version: "3.5.33", leader: leader,
                raftTerm: term,
                raftIndex: UInt64(seconds * 100), raftAppliedIndex: 0, revision: revision, dbSize: Int64(100 + index),
                dbSizeInUse: Int64(50 - index), isLearner: false)
            member.status = .answered(Timed(status, .zero))
            if leader != 0 { member.linearizableRead = .answered(.seconds(read)) }
            return member
        }
        return HealthObservation(
            takenAt: SimulatedCluster.start + .seconds(seconds), members: members, quota: ByteCount(1000))
    }

    @Test("The first probe gives no rates, and the next one gives writes and elections")
    func probes() {
        var sampler = TrendSampler()
        let first = sampler.sample(of: probe(at: 50, revision: 5))
        #expect(first.values == [.size: 102, .used: 50, .quota: 1000, .serving: 3, .latency: 2, .peakLatency: 9])
        let next = sampler.sample(of: probe(at: 125, revision: 155, term: 4))
        #expect(next.values[.writes] == 2 && next.values[.elections] == 2)
        #expect(next.minutes == Self.minute + 1...Self.minute + 2 && next.weight == 75)
    }

    @Test("An outage is a gap, and the election that ends it counts once")
    func outage() {
        var sampler = TrendSampler()
        _ = sampler.sample(of: probe(at: 0, revision: 5))
        #expect(sampler.sample(of: probe(at: 10, revision: 5, reads: [nil, nil, nil])).values == [.serving: 0])
        let alone = sampler.sample(of: probe(at: 20, revision: 5, term: 40, leader: 0, reads: [1, nil, nil]))
        #expect(Set(alone.values.keys) == [.serving, .size, .used, .quota])
        let back = sampler.sample(of: probe(at: 600, revision: 9, term: 3))
        #expect(back.values[.elections] == 1 && back.values[.writes] == nil && back.minutes.count == 1)
    }

    @Test("A raised revision, a lower one and another cluster are no writes")
    func jumps() {
        for (revision, clusterID) in [(1_000_000_000, 7), (2, 7), (20, 8)] as [(Int64, ClusterID)] {
            var sampler = TrendSampler()
            _ = sampler.sample(of: probe(at: 0, revision: 5))
            #expect(sampler.sample(of: probe(at: 10, revision: revision, clusterID: clusterID)).values[.writes] == nil)
        }
    }

    @Test("Checkups give rates for the minutes between them; a restart or missing metrics make sums unknown")
    func checkups() throws {
        var (cluster, sampler) = (SimulatedCluster(), TrendSampler())
        let (cpu, memory) = (MetricSeries("process_cpu_seconds_total"), MetricSeries("process_resident_memory_bytes"))
        func next() -> TrendSample {
            cluster.pass()
            for index in 0..<3 {
                cluster.add(Double(index + 1) * 30, to: cpu, at: index)
                cluster.members[index].values[memory] = Double(1000 + index)
            }
            return sampler.sample(of: cluster.evidence.observation)
        }
        #expect(next() == TrendSample(minutes: Self.minute + 5...Self.minute + 5, [.memory: 1002]))
        let steady = next()
        #expect(steady.minutes == Self.minute + 6...Self.minute + 10)
        #expect(steady.values[.requests] == 100 && steady.values[.failures] == 0.03 && steady.values[.cpu] == 0.3)
        #expect((0.0079...0.008).contains(try #require(steady.values[.fsync])))
        cluster.members[2].values[.processStart] = 2000
        let restarted = next()
        #expect(restarted.values[.requests] == nil && restarted.values[.cpu] == 0.2)
        var blind = cluster.evidence.observation
        blind.takenAt = blind.takenAt + .seconds(60)
        blind.members[0].metrics = .notAsked
        let idle = sampler.sample(of: blind)
        #expect(idle.values[.requests] == nil && idle.values[.fsync] == nil && idle.values[.cpu] == 0)
        cluster.time = cluster.time + .seconds(7200)
        #expect(Set(next().values.keys) == [.memory])
    }
}

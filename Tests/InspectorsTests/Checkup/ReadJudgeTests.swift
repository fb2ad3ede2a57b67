import Model
import Testing

@testable import Inspectors

/// Which prefixes are unread, and when that is unknown.
struct ReadJudgeTests {
    /// A cluster behind a gateway with two instances, whose data is cold after an hour.
    private struct World {
        var cluster: SimulatedCluster = SimulatedCluster()
        var instances: [GatewayReport] = [GatewayReport(), GatewayReport()]
        var problem: String?
        var report: KeyspaceReport = KeyspaceReport()

        init() {
            report.prefixes = ["/read/", "/watched/", "/old/", #"/é\xff/a/"#, "/read/more/", ""].map { name in
                var prefix = KeyspacePrefix()
                (prefix.prefix, prefix.keys, prefix.bytes) = (name, 10, .mebibytes(40))
                return prefix
            }
            for index in instances.indices {
                instances[index].reads = TrafficReads()
                instances[index].reads?.since = cluster.time
                instances[index].startTime = cluster.time - .seconds(1)
            }
            run(rounds: 1)
        }

        /// Lets rounds of five minutes pass, in which the controller probes and clients read through the gateway.
        mutating func run(rounds: Int, direct: Double = 0) {
            for _ in 0..<rounds {
                cluster.time = cluster.time + .seconds(300)
                for index in cluster.members.indices { cluster.add(35, to: ReadJudge.ranges, at: index) }
                cluster.add(3000 + direct, to: ReadJudge.ranges, at: 0)
                instances[0].reads?.ranges += 3000
                let first = [entry("/read/", read: 60), entry("/old/", read: 4000)]
                let second = [entry("/wat", isWide: true), entry("/é", isWide: true, read: 5)]
                instances[0].reads?.prefixes = first
                instances[1].reads?.prefixes = second
                var evidence = cluster.evidence
                evidence.gateways = ReadJudge.Gateways(reports: instances, problem: problem, coldAfter: .seconds(3600))
                report = ReadJudge(evidence).join(report)
            }
        }

        var uses: [PrefixUse?] { report.prefixes.map(\.use) }

        private func entry(_ name: String, isWide: Bool = false, read age: Int? = nil) -> PrefixReads {
            var entry = PrefixReads()
            (entry.prefix, entry.isWide) = (EtcdKey(Array(name.utf8)), isWide)
            if let age { entry.read = cluster.time - .seconds(age) } else { entry.watched = cluster.time }
            return entry
        }
    }

    private static let known: [PrefixUse?] = [.read, .onlyWatched, .unread, .read, .unread, nil]
    private static let unknown: [PrefixUse?] = [.read, .unknown, .unknown, .read, .unknown, nil]

    @Test("Prefixes are unread once the record is long enough; without a gateway the report is as before")
    func verdicts() {
        var world = World()
        world.run(rounds: 11)
        #expect(world.uses == Self.unknown && world.report.reads?.message.contains("known only since") == true)
        world.run(rounds: 1)
        #expect(world.uses == Self.known && world.report.prefixes[2].lastRead == world.cluster.time - .seconds(4000))
        world.cluster.keyspace = .answered(world.report)
        world.cluster.inspect()
        #expect(world.cluster.codes.contains("DataUnread"))
        let plain = ReadJudge(world.cluster.evidence).join(world.report)
        #expect(plain.reads == nil && plain.prefixes.allSatisfy { $0.use == nil && $0.lastRead == nil })
    }

    @Test("Direct reads, direct watches and a gap make the use unknown for the whole time", arguments: 0..<3)
    func doubts(cause: Int) {
        var world = World()
        world.run(rounds: 12)
        if cause == 1 { world.cluster.members[1].values[ReadJudge.watches] = 56 }
        if cause == 2 { world.instances[1].reads?.since = world.cluster.time + .seconds(300) }
        world.run(rounds: 1, direct: cause == 0 ? 600 : 0)
        world.cluster.members[1].values[ReadJudge.watches] = 1
        world.run(rounds: 11)
        #expect(world.uses == Self.unknown)
        #expect(world.report.reads?.message.contains("without the gateway") == (cause < 2))
        world.run(rounds: 1)
        #expect(world.uses == Self.known)
    }

    @Test("A silent instance or member makes the use unknown only while it lasts, and restarts are no doubt")
    func interruptions() {
        var world = World()
        world.run(rounds: 12)
        world.problem = "an instance is silent"
        world.run(rounds: 1)
        #expect(world.uses == Self.unknown)
        (world.problem, world.cluster.members[2].isSilent) = (nil, true)
        world.run(rounds: 1)
        #expect(world.uses == Self.unknown)
        world.cluster.members[2].isSilent = false
        world.cluster.members[2].values[ReadJudge.ranges] = 0
        world.run(rounds: 1)
        #expect(world.uses == Self.known)
        world.instances[0].startTime = world.cluster.time + .seconds(10)
        world.instances[0].reads?.ranges = 0
        world.run(rounds: 2)
        #expect(world.uses == Self.known)
    }
}

import Etcd
import Model
import Replication
import TestSupport
import Testing

@Suite(.timeLimit(.minutes(10)), .serialized)
struct CopyReplicationTests {
    @Test(
        "A source under constant writes is copied and followed, including its leases", arguments: CopyEnds.versions
    )
    func liveCopy(_ from: RealEtcd.Version, _ to: RealEtcd.Version) async throws {
        let seed = TestSeed.of("copy of a live source")
        try await CopyEnds.with(from: from, to: to) { ends in
            let client = try ends.from().preferred
            try await ends.from().bulkWrite { writer in
                for index in 0..<Soak.rounds(2_000, long: 20_000) {
                    try await writer.put(text("/load/static/\(index)"), text("value \(index)"))
                }
            }
            let copy = CopyReplication(source: try ends.from(), destination: try ends.to(), name: "m")
            let comparison = KeyspaceComparison(source: try ends.from(), destination: try ends.to(), name: "m")
            let equal = try await withThrowingTaskGroup(of: Void.self) { group in
                // The writes begin before the copy and end long after its bulk phase.
                group.addTask {
                    var writer = RandomWriter(client, seed: seed)
                    try await writer.run(steps: Soak.rounds(300, long: 8_000))
                }
                return try await whileCopying(copy) { witness in
                    try await witness.wait("the tail is reached") { $0.phase == .tail }
                    // Both sides change during the comparison. It must still find no difference.
                    for _ in 0..<3 {
                        let result = try await comparison.run()
                        #expect(result.isEqual, "\(result.differences.prefix(5))")
                        #expect(result.sourceKeys > 1_000)
                    }
                    try await group.waitForAll()
                    try await witness.waitUntilEqual(ends)
                    #expect(witness.isOrdered)
                    #expect(witness.phases == [.bulk, .tail])
                    #expect(witness.progress.differenceRuns == 0)
                    // Leases at the source still expire, so a single comparison can run between two expiries.
                    try await eventually("both ends hold the same") {
                        let contents = try await ends.contents()
                        return contents.source == contents.destination
                    }
                    return try await comparison.run()
                }
            }
            #expect(equal.isEqual, "\(equal.differences.prefix(5))")
            #expect(equal.sourceKeys == equal.targetKeys)
        }
    }

    @Test("A deletion of over a thousand keys is applied, and the last change of each key counts")
    func massDeletion() async throws {
        let count = Soak.rounds(2_000, long: 5_000)
        try await CopyEnds.with { ends in
            let client = try ends.from().preferred
            try await ends.from().bulkWrite { writer in
                for index in 0..<count { try await writer.put(text("/mass/\(index)"), text("\(index)")) }
            }
            let copy = CopyReplication(source: try ends.from(), destination: try ends.to(), name: "m")
            try await whileCopying(copy) { witness in
                try await witness.wait("the tail is reached") { $0.phase == .tail }
                try await client.deleteRange(DeleteRangeRequest(.prefix("/mass/1")))
                try await client.put("/mass/1", "again")
                // Put and deleted in the same revision.
                try await client.commit(
                    Transaction(then: [
                        .transaction(Transaction(then: [.put(PutRequest("/mass/once", "x"))])),
                        .transaction(Transaction(then: [.deleteRange(DeleteRangeRequest(.key("/mass/once")))])),
                    ]))
                try await witness.waitUntilEqual(ends)
                let contents = try await ends.contents()
                #expect(contents.source == contents.destination)
                #expect(contents.source.count == count - 1_111 + 1)
            }
        }
    }

    @Test("The tail applies a change at once")
    func latency() async throws {
        try await CopyEnds.with { ends in
            let client = try ends.from().preferred
            let copy = CopyReplication(source: try ends.from(), destination: try ends.to(), name: "m")
            try await whileCopying(copy) { witness in
                try await witness.wait("the tail is reached") { $0.phase == .tail }
                var times: [Duration] = []
                for index in 0..<40 {
                    let start = ContinuousClock.now
                    let revision = try await client.put("/k", "\(index)").header.revision
                    try await eventually("it is applied", poll: .microseconds(200)) {
                        witness.progress.applied >= revision
                    }
                    times.append(ContinuousClock.now - start)
                }
                times.sort()
                if Soak.isLong { #expect(times[times.count / 2] < .seconds(2), "median \(times[times.count / 2])") }
                #expect(witness.progress.lag == .zero)
            }
        }
    }

    @Test("Leases are copied with their IDs, kept alive, and end when they end at the source")
    func leases() async throws {
        try await CopyEnds.with { ends in
            let source = try ends.from().preferred
            let target = try ends.to().preferred
            let short = try await source.leaseGrant(timeToLive: .seconds(6))
            // The start of the copy can take longer than this lease lives.
            let keeper = Task { try await source.leaseKeepAlive(short.id, timeToLive: short.timeToLive) }
            defer { keeper.cancel() }
            let long = try await source.leaseGrant(timeToLive: .seconds(100))
            let bare = try await source.leaseGrant(timeToLive: .seconds(200))
            let taken = try await source.leaseGrant(timeToLive: .seconds(50))
            // Another program at the destination already uses one of the lease IDs for its own key.
            _ = try await target.leaseGrant(timeToLive: .seconds(500), id: taken.id)
            try await target.put(PutRequest("his", "own", lease: .id(taken.id)))
            try await source.put(PutRequest("/l/short", "s", lease: .id(short.id)))
            try await source.put(PutRequest("/l/long", "l", lease: .id(long.id)))
            try await source.put(PutRequest("/l/taken", "t", lease: .id(taken.id)))
            let copy = CopyReplication(
                source: try ends.from(), destination: try ends.to(), name: "m",
                selection: try KeySelection([.init("/l/")]))
            try await whileCopying(copy) { witness in
                try await witness.wait("the tail is reached") { $0.phase == .tail }
                #expect(try await target.get("/l/short")?.lease == short.id)
                #expect(try await target.leaseTimeToLive(long.id).granted == .seconds(100))
                let other = try #require(try await target.get("/l/taken")?.lease)
                #expect(other != taken.id && other != 0)
                keeper.cancel()
                // The source renews the lease for longer than its time to live, so the copy must renew it as well.
                for _ in 0..<8 {
                    try await source.leaseKeepAliveOnce(short.id)
                    try await Task.sleep(for: .seconds(1))
                }
                #expect(try await target.get("/l/short") != nil)
                #expect(witness.progress.differenceRuns == 0)
                let late = try await source.leaseGrant(timeToLive: .seconds(60))
                try await source.put(PutRequest("/l/late", "x", lease: .id(late.id)))
                try await source.leaseRevoke(long.id)
                try await witness.waitUntilEqual(ends)
                #expect(try await target.get("/l/late")?.lease == late.id)
                #expect(try await target.get("/l/long") == nil)
                try await eventually("the short lease has ended at both ends", timeout: .seconds(20)) {
                    let (left, right) = (try await source.get("/l/short"), try await target.get("/l/short"))
                    return left == nil && right == nil
                }
                let comparison = KeyspaceComparison(
                    source: try ends.from(), destination: try ends.to(), name: "m",
                    selection: try KeySelection([.init("/l/")]))
                #expect(try await comparison.run().isEqual)
                #expect(try await target.leaseTimeToLive(bare.id).exists == false)
                #expect(try await target.get("his")?.lease == taken.id)
            }
        }
    }

    @Test("Leases without keys are copied too if every key is copied")
    func bareLeases() async throws {
        try await CopyEnds.with { ends in
            let bare = try await ends.from().preferred.leaseGrant(timeToLive: .seconds(200))
            let copy = CopyReplication(source: try ends.from(), destination: try ends.to(), name: "m")
            try await whileCopying(copy) { _ in
                let target = try ends.to().preferred
                try await eventually("the lease is there") { try await target.leaseTimeToLive(bare.id).exists }
            }
        }
    }

    @Test("Only selected keys are copied, under their new names, and other changes still raise the revision")
    func selection() async throws {
        try await CopyEnds.with { ends in
            let client = try ends.from().preferred
            try await ends.from().bulkWrite { writer in
                for index in 0..<300 {
                    for name in ["a", "b", "c"] {
                        try await writer.put(text("/\(name)/\(index)"), text("\(name)\(index)"))
                    }
                }
            }
            try await ends.to().preferred.put("/other", "stays")
            let selection = try KeySelection([.init("/c/"), .init("/a/", target: "/new/a/")])
            let copy = CopyReplication(
                source: try ends.from(), destination: try ends.to(), name: "m", selection: selection)
            let comparison = KeyspaceComparison(
                source: try ends.from(), destination: try ends.to(), name: "m", selection: selection)
            try await whileCopying(copy) { witness in
                try await witness.wait("the tail is reached") { $0.phase == .tail }
                try await client.deleteRange(DeleteRangeRequest(.prefix("/a/1")))
                try await client.put("/a/new", "new")
                for index in 0..<50 { try await client.put("/b/\(index)", "unselected") }
                try await witness.waitUntilEqual(ends)
                let moved = try await ends.contents("/a/", target: "/new/a/")
                #expect(moved.source == moved.destination)
                #expect(moved.source.count == 190)
                let same = try await ends.contents("/c/")
                #expect(same.source == same.destination)
                #expect(try await ends.to().preferred.count(.prefix("/b/")) == 0)
                #expect(try await ends.to().preferred.count(.prefix("/a/")) == 0)
                #expect(try await ends.to().preferred.get("/other")?.valueText == "stays")
                let result = try await comparison.run()
                #expect(result.isEqual && result.sourceKeys == 490 && result.targetKeys == 490)
            }
        }
    }

    @Test("A value of the largest size that etcd accepts is copied")
    func bigValue() async throws {
        try await CopyEnds.with { ends in
            let client = try ends.from().preferred
            let value = [UInt8](repeating: 7, count: (3 << 19) - 40)
            try await client.put(text("big"), value)
            let copy = CopyReplication(source: try ends.from(), destination: try ends.to(), name: "m")
            try await whileCopying(copy) { witness in
                try await witness.wait("the tail is reached") { $0.phase == .tail }
                try await client.put(text("big too"), value)
                try await client.put(text("small"), [1])
                try await witness.waitUntilEqual(ends)
                let contents = try await ends.contents()
                #expect(contents.source == contents.destination)
                #expect(contents.source.count == 3)
            }
        }
    }

    @Test(
        "Long keys are copied, deleted and verified, also where their conditions fit into no request",
        arguments: [ConflictPolicy.refuse, .keep])
    func longKeys(_ policy: ConflictPolicy) async throws {
        try await CopyEnds.with { ends in
            let client = try ends.from().preferred
            let keys = [300_000, 300_000, 300_000, 1_500_000].enumerated().map { index, count in
                [UInt8](repeating: 0xfe, count: count) + [UInt8(index)]
            }
            for key in keys { try await client.put(key, [1]) }
            var options = CopyReplication.Options()
            options.conflictPolicy = policy
            let copy = CopyReplication(source: try ends.from(), destination: try ends.to(), name: "m", options: options)
            let comparison = KeyspaceComparison(source: try ends.from(), destination: try ends.to(), name: "m")
            let verification = KeyspaceVerification(comparison)
            try await whileCopying(copy) { witness in
                try await witness.wait("the tail is reached") { $0.phase == .tail }
                try await verification.run { bulk in
                    #expect(bulk.isEqual && bulk.sourceKeys == 4)
                    try await client.delete(.all)
                    for index in 0..<8 {
                        try await client.put(text("large/\(index)"), [UInt8](repeating: 7, count: 1_400_000))
                    }
                    try await witness.waitUntilEqual(ends)
                    let result = try await verification.compareChanges(at: nil, until: .now + .seconds(60))
                    #expect(result.isEqual && result.sourceKeys == 8)
                }
            }
        }
    }

    @Test("A source that an alarm has frozen is copied up to its last revision, and the proof succeeds")
    func frozenSource() async throws {
        try await CopyEnds.with { ends in
            let client = try ends.from().preferred
            let copy = CopyReplication(source: try ends.from(), destination: try ends.to(), name: "m")
            let comparison = KeyspaceComparison(source: try ends.from(), destination: try ends.to(), name: "m")
            try await whileCopying(copy) { witness in
                try await witness.wait("the tail is reached") { $0.phase == .tail }
                let tag = EtcdAlarm(memberID: 0x6b73_746f_6e65_0001, kind: .corrupt)
                let writing = Task {
                    var writer = RandomWriter(client, seed: 1)
                    try await writer.run(steps: 100_000)
                }
                try await witness.wait("something is copied") { $0.keysCopied > 200 }
                try await client.activateAlarm(tag)
                let revision = try await client.range(RangeRequest(.key("nothing-is-here"))).header.revision
                try await witness.wait("revision \(revision) is applied", timeout: .seconds(5)) {
                    $0.applied >= revision
                }
                let error = await #expect(throws: EtcdError.self) { try await writing.value }
                #expect(error?.code == .corrupt)
                let result = try await comparison.run()
                #expect(result.isEqual && result.sourceRevision == revision, "\(result.differences.prefix(5))")
                try await RevisionPadding(try ends.to(), name: "m").run(to: revision)
                #expect(try await ends.to().preferred.status().header.revision >= revision)
                #expect(witness.progress.applied == revision)
                try await client.deactivateAlarm(tag)
                try await client.put("after", "the thaw")
                try await witness.waitUntilEqual(ends)
                #expect(witness.progress.differenceRuns == 0)
            }
        }
    }
}

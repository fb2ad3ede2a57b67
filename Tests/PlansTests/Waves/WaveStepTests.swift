import Inspectors
import Model
import Testing

@testable import Plans

/// The decisions of a rollout over many clusters.
@Suite struct WaveStepTests {
    /// Clusters that apply each write at once, and a rollout over them.
    private struct Bench {
        var rollout: EtcdRollout = EtcdRollout()
        var facts: WaveFacts = WaveFacts()
        var answers: [String: AuthoredWrite.Answer] = [:]
        var reads: [String: Duration] = [:]
        var now: Timestamp = Timestamp(secondsSinceEpoch: 1_800_000_000)
        var written: [String] = []
        var events: [String] = []
        var requested: Set<String> = []
        /// The writes that the clients of `c0` get accepted and rejected between two passes.
        var load: (good: Int64, bad: Int64) = (0, 0)
        var hasCheckup: Bool = false
        private var sent: (good: Int64, bad: Int64) = (0, 0)

        init(_ count: Int, patch: Value = ["args": ["snapshot-count": "5000"]], percents: [Int] = [1, 100]) {
            (rollout.metadata, rollout.spec.change.patch) = (ObjectMeta(name: "r"), patch)
            rollout.spec.waves = percents.map { Wave(name: "w\($0)", percent: $0, atOnce: 1) }
            for index in percents.indices { rollout.spec.waves[index].soak = .seconds(120) }
            for number in 0..<count {
                var cluster = EtcdCluster()
                cluster.metadata = ObjectMeta(name: "c\(number)")
                (cluster.metadata.uid, cluster.metadata.generation) = ("\(10_000_000 + number)", 1)
                (cluster.spec.version, cluster.spec.size) = ("3.5.30", 1)
                (cluster.status.phase, cluster.status.observedGeneration) = (.running, 1)
                facts.subjects[cluster.displayName] = WaveSubject(cluster)
            }
        }

        var status: EtcdRolloutStatus { rollout.status }

        subscript(name: String) -> WaveSubject {
            get { facts.subjects["default/\(name)"] ?? WaveSubject(EtcdCluster()) }
            set { facts.subjects["default/\(name)"] = newValue }
        }

        func entry(_ name: String) -> String {
            status.clusters.first { $0.name == "default/\(name)" }.map { "\($0.state.rawValue) \($0.reason)" } ?? "none"
        }

        mutating func patch(_ name: String, _ patch: Value) throws {
            let stored = self[name].cluster.document
            var cluster = try EtcdCluster(
                document: EtcdCluster.resolved(stored.merging(patch: ["spec": patch]), replacing: stored).document)
            cluster.metadata.generation? += 1
            cluster.status.observedGeneration = cluster.metadata.generation
            self[name].cluster = cluster
        }

        /// Probes `c0`, and runs its checkup every five minutes and on request.
        mutating func serveClients() {
            sent = (sent.good + load.good, sent.bad + load.bad)
            let (revision, now) = (1 + sent.good, now)
            self["c0"].clients.note(revision: revision, at: now)
            guard hasCheckup, requested.remove("checkup") != nil || now.secondsSinceEpoch % 300 == 0 else { return }
            let count = RequestOutcomes.Count(all: Double(sent.good + sent.bad), failed: Double(sent.bad))
            self["c0"].clients.note(RequestOutcomes(["m": .init(start: 1, counts: [.writes: count])], at: now))
            self["c0"].runs = [.init(name: "checkup", type: .checkup, time: now, verdict: .healthy, isRequested: false)]
        }

        /// Lets the clients work before the rollout begins.
        mutating func warm(_ passes: Int, good: Int64, bad: Int64 = 0) {
            load = (good, bad)
            for _ in 0..<passes {
                now = now + .seconds(10)
                serveClients()
            }
        }

        /// Takes a pass every ten seconds.
        mutating func run(_ passes: Int, until isDone: (Bench) -> Bool = { _ in false }) throws {
            for _ in 0..<passes where !isDone(self) {
                now = now + .seconds(10)
                for name in facts.subjects.keys {
                    facts.subjects[name]?.reads.note(reads[String(name.dropFirst(8))] ?? .milliseconds(5), at: now)
                }
                serveClients()
                var asked = facts
                var step = WaveStep(rollout, asked, now: now)
                while !step.questions.isEmpty {
                    for write in step.questions { asked.trials[write.cluster] = answers[write.name] ?? .accepted([]) }
                    step = WaveStep(rollout, asked, now: now)
                }
                rollout = step.result.record
                events += step.result.events.map(\.reason)
                for case .inspect(let name, _) in step.result.effects { requested.insert(name) }
                for case .backUp(var backup) in step.result.effects {
                    backup.metadata.creationTimestamp = now
                    self[backup.spec.clusterRef.name].backups.append(backup)
                }
                for case .write(let write) in step.result.effects {
                    written.append(write.name)
                    try patch(write.name, write.patch)
                }
            }
        }

        mutating func runUntil(_ phase: FleetRolloutPhase) throws {
            try run(200) { $0.status.phase == phase }
            try #require(status.phase == phase, "\(status.message)")
        }
    }

    @Test("Waves by label take their clusters wherever they stand, and percentages take the least important first")
    func selection() throws {
        var bench = Bench(9, percents: [30, 100])
        var last = Wave(name: "prod", percent: nil, atOnce: 1)
        last.selector = ["env": "prod"]
        bench.rollout.spec.waves.append(last)
        bench["c0"].cluster.metadata.labels = ["env": "prod"]
        bench["c1"].cluster.metadata.labels = [EtcdRollout.importanceLabel: "high"]
        bench["c2"].cluster.metadata.labels = [EtcdRollout.importanceLabel: "10"]
        bench["c4"].cluster.metadata.labels = [EtcdRollout.importanceLabel: "-1"]
        bench["c5"].cluster.spec.args = ["snapshot-count": "5000"]
        bench["c6"].cluster.spec.hibernated = true
        bench.answers = ["c7": .hidden, "c8": .forbidden("no")]
        try bench.run(1)
        let names = bench.status.waves.map { $0.clusters.map { String($0.name.dropFirst(8)) } }
        #expect(names == [["c4", "c3"], ["c2", "c1"], ["c0", "c5", "c6", "c8"]])
        #expect(["c5", "c6", "c8"].map(bench.entry) == ["Unchanged ", "Skipped Hibernated", "Skipped Forbidden"])
        try bench.runUntil(.completed)
        #expect(bench.written == ["c4", "c3", "c2", "c1", "c0"])
        #expect(bench.status.conditions[.ready]?.status == .true)
    }

    @Test("Slower reads stop a rollout only if the unchanged clusters are not slower too", arguments: [false, true])
    func slower(everywhere: Bool) throws {
        var bench = Bench(4)
        try bench.runUntil(.soaking)
        for name in everywhere ? ["c0", "c1", "c2"] : ["c0"] { bench.reads[name] = .milliseconds(80) }
        try bench.run(40) { $0.status.phase == .stopped || $0.written.count > 1 }
        #expect(bench.status.stop?.reason == (everywhere ? nil : "Slower"), "\(bench.status.message)")
        #expect(bench.written.count == (everywhere ? 2 : 1))
    }

    @Test(
        "Clients that are served worse than before stop the first wave, also one with a short soak",
        arguments: [
            // Whether there is a checkup, the accepted and rejected writes before and after the change, and the stop.
            (true, [100, 0, 0, 100], "RequestsFail"), (true, [100, 0, 70, 30], "RequestsFail"),
            (true, [100, 0, 0, 0], "FewerWrites"), (false, [100, 0, 0, 100], "FewerWrites"),
            (false, [100, 0, 2, 0], "FewerWrites"), (false, [1, 0, 0, 0], "FewerWrites"), (true, [0, 0, 0, 0], nil),
            (true, [100, 0, 100, 0], nil), (true, [100, 0, 20, 0], nil), (true, [50, 50, 40, 60], nil),
            (true, [100, 0, 100, 5], nil), (true, [0, 100, 0, 100], nil),
        ] as [(Bool, [Int64], String?)])
    func clients(hasCheckup: Bool, load: [Int64], stop: String?) throws {
        var bench = Bench(2)
        (bench.hasCheckup, bench.rollout.spec.waves[0].soak) = (hasCheckup, .seconds(1))
        bench.warm(40, good: load[0], bad: load[1])
        try bench.run(20) { !$0.written.isEmpty }
        bench.load = (load[2], load[3])
        try bench.runUntil(stop == nil ? .completed : .stopped)
        #expect(bench.status.stop?.reason == stop && bench.written.count == (stop == nil ? 2 : 1))
        bench.rollout.spec.acceptedStop = 1
        try bench.runUntil(.completed)
        #expect(bench.status.stop?.number ?? 1 == 1 && bench.status.clusters.allSatisfy { $0.clients == nil })
    }

    @Test(
        "Writes that were not regular before the change are not expected after it",
        arguments: [
            // The passes and the writes in each, one period after the other.
            [(80, 0), (6, 500)], [(10, 500), (20, 0)], [(2, 500)], [(1, 1), (9, 0), (1, 1), (9, 0), (1, 1)],
        ] as [[(Int, Int64)]])
    func irregularWrites(periods: [(Int, Int64)]) throws {
        var bench = Bench(2)
        for (passes, writes) in periods { bench.warm(passes, good: writes) }
        bench.load = (0, 0)
        try bench.runUntil(.completed)
    }

    @Test("A burst before the change, a short series of errors, and a later pause of the clients stop nothing")
    func changingLoad() throws {
        var bench = Bench(2)
        (bench.hasCheckup, bench.rollout.spec.waves[0].soak) = (true, .seconds(900))
        for writes in [Int64(10), 100_000, 10] { bench.warm(20, good: writes) }
        try bench.runUntil(.soaking)
        bench.load = (10, 1000)
        try bench.run(1)
        bench.load = (10, 0)
        try bench.run(40) { $0.status.reason == "RequestsFail" }
        #expect(bench.status.phase == .waiting)
        try bench.runUntil(.soaking)
        bench.load = (0, 0)
        try bench.runUntil(.completed)
    }

    @Test("Errors that began after the last checkup, but before the change, are not blamed on the change")
    func earlierErrors() throws {
        var bench = Bench(2)
        bench.hasCheckup = true
        bench.warm(30, good: 100)
        bench.warm(2, good: 50, bad: 50)
        try bench.runUntil(.completed)
    }

    @Test(
        "After a change of the backups, a wave passes only with a new one", arguments: [BackupPhase.succeeded, .failed])
    func backups(end: BackupPhase) throws {
        var bench = Bench(2, patch: ["backup": ["interval": "24h", "storage": ["path": "/other"]]])
        try bench.run(60)
        #expect(bench.status.message.hasSuffix("no backup has succeeded since the change") && bench.written == ["c0"])
        try #require(bench["c0"].backups.map(\.spec.storage?.path) == ["/other"])
        bench["c0"].backups[0].status.phase = end
        try bench.run(60)
        #expect(bench.status.stop?.reason == (end == .failed ? "BackupFails" : nil))
        #expect(bench.written.count == (end == .failed ? 1 : 2))
        bench.rollout.spec.acceptedStop = 1
        try bench.run(60)
        #expect(bench.written.count == 2 && bench["c0"].backups.count == 1)
    }

    @Test(
        "A newer cluster is downgraded only by a rollout that asks for it and is no upgrade",
        arguments: [
            (["3.5.16", "3.6.5", "3.5.31"], ["c0"]), (["3.5.30", "3.6.5"], []), (["3.5.30", "3.5.31"], ["c1"]),
            (["3.6.5", "3.6.6"], ["c0", "c1"]),
        ] as [([String], [String])])
    func newer(versions: [String], written: [String]) throws {
        for isAsked in [true, false] {
            var bench = Bench(versions.count, patch: [:])
            bench.rollout.spec.change.version = "3.5.30"
            bench.rollout.spec.change.downgrade = isAsked
            for (number, version) in versions.enumerated() { bench["c\(number)"].cluster.spec.version = version }
            try bench.runUntil(.completed)
            #expect(bench.written == (isAsked || versions[0] == "3.5.16" ? written : []))
            #expect(bench.status.clusters.allSatisfy { $0.state != .skipped || $0.reason == "Newer" })
        }
    }

    @Test("A revert names each changed cluster that it leaves out, and no other")
    func notReverted() throws {
        var bench = Bench(6, percents: [100])
        bench.rollout.spec.skip = ["c5"]
        try bench.runUntil(.completed)
        bench.rollout.spec.skip += ["c0"]
        try bench.patch("c1", ["hibernated": true])
        try bench.patch("c2", ["args": ["snapshot-count": "8"]])
        try bench.patch("c3", ["args": nil])
        bench.rollout.spec.revert = true
        try bench.runUntil(.reverted)
        let names = "default/c0 (Skipped), default/c1 (Hibernated), default/c2 (EditedByUser);"
        #expect(bench.status.message.hasPrefix("3 clusters are not reverted: \(names)"), "\(bench.status.message)")
        #expect(bench.status.reason == "PartlyReverted" && bench.entry("c4") == "Reverted ")
    }

    @Test("A new finding must last, an old one does not count, and a resume accepts only what is known")
    func findings() throws {
        func found(_ codes: FindingCode...) -> [Finding] { codes.map { Finding($0, .warning, "text", remedy: "") } }
        var bench = Bench(2)
        bench.rollout.spec.acceptedStop = 1
        bench["c0"].findings = found(.noBackup)
        try bench.runUntil(.soaking)
        bench["c0"].findings = found(.noBackup, .slowProbe)
        try bench.run(3)
        #expect(bench.status.phase == .waiting && bench.status.reason == "NewFindings")
        bench["c0"].findings = found(.noBackup, .backupStorageNotShared)
        try bench.run(1)
        #expect(bench.status.phase == .soaking)
        bench["c0"].findings = found(.memberLags)
        try bench.run(60)
        #expect(bench.status.phase == .stopped && bench.status.stop?.number == 2 && bench.written == ["c0"])
        bench.rollout.spec.acceptedStop = 2
        try bench.run(1)
        #expect(bench.status.phase == .soaking)
        bench["c0"].findings = found(.memberLags, .hashesDiffer)
        try bench.runUntil(.stopped)
        #expect(bench.status.stop?.message.contains("HashesDiffer") == true)
        #expect(bench.events.filter { ["Stopped", "Resumed"].contains($0) } == ["Stopped", "Resumed", "Stopped"])
    }

    @Test("Time without evidence or without a controller does not count for a soak")
    func evidence() throws {
        var bench = Bench(2)
        func run(_ verdict: Verdict) -> [WaveSubject.Run] {
            [WaveSubject.Run(name: "data", type: .consistency, time: bench.now, verdict: verdict, isRequested: false)]
        }
        bench["c0"].runs = run(.consistent)
        try bench.run(50)
        #expect(bench.status.reason == "NoEvidence" && bench.requested == ["data"] && bench.status.stalledTime != nil)
        bench["c0"].runs = run(.unknown)
        try bench.run(50)
        #expect(bench.status.reason == "NoEvidence")
        bench["c0"].runs = run(.consistent)
        try bench.run(2)
        bench.now = bench.now + .seconds(3600)
        try bench.run(1)
        #expect(bench.status.phase == .soaking && bench.status.waves[0].soaked == .seconds(10))
        #expect(bench.written == ["c0"])
    }

    @Test("A wave does not pass by itself when a user has undone its only change")
    func withoutWitness() throws {
        var bench = Bench(2)
        try bench.runUntil(.soaking)
        try bench.patch("c0", ["args": nil])
        try bench.run(30)
        #expect(bench.status.phase == .stopped && bench.status.reason == "NothingObserved" && bench.written == ["c0"])
        bench.rollout.spec.acceptedStop = 1
        try bench.runUntil(.completed)
        #expect(bench.written == ["c0", "c1"])
    }

    @Test("A wave waits for its approval, its window, a refused cluster and an older rollout")
    func waiting() throws {
        var bench = Bench(2, percents: [100])
        var window = MaintenanceWindow()
        window.schedule = "0 10 * * *"
        (bench.rollout.spec.waves[0].approval, bench.rollout.spec.waves[0].windows) = (true, [window])
        (bench.answers["c0"], bench.facts.taken["default/c1"]) = (.refused("not installed"), "older")
        try bench.run(9)
        #expect(bench.status.reason == "ApprovalNeeded" && bench.status.stalledTime == nil)
        bench.rollout.spec.approved = ["w100"]
        try bench.run(9)
        #expect(bench.status.message.hasSuffix("opens at 2027-01-15T10:00:00Z"), "\(bench.status.message)")
        bench.now = bench.now + .seconds(7200)
        try bench.run(9)
        #expect(["c0", "c1"].map(bench.entry) == ["Pending Refused", "Pending OtherRollout"] && bench.written.isEmpty)
        (bench.facts.taken, bench.rollout.spec.skip) = ([:], ["c0"])
        try bench.runUntil(.completed)
        #expect(bench.written == ["c1"])
    }

    @Test("Edits of the same fields win, other edits stay on the way back, and the selection is fixed")
    func edits() throws {
        var bench = Bench(7, percents: [100])
        bench.rollout.spec.selector = ["team": "a"]
        for number in 0..<6 { bench["c\(number)"].cluster.metadata.labels = ["team": "a"] }
        try bench.run(1)
        try bench.patch("c0", ["args": ["snapshot-count": "7"]])
        bench["c1"].cluster.metadata.labels = [:]
        bench["c2"].cluster.metadata.uid = "another"
        bench["c6"].cluster.metadata.labels = ["team": "a"]
        try bench.runUntil(.completed)
        #expect(bench.written == ["c3", "c4", "c5"])
        #expect(
            ["c0", "c1", "c2"].map(bench.entry) == ["Edited EditedByUser", "Skipped Relabelled", "Skipped Deleted"])
        try bench.patch("c3", ["args": ["snapshot-count": "8"]])
        try bench.patch("c4", ["args": ["metrics": "basic"]])
        (bench.answers["c5"], bench.rollout.spec.revert) = (.refused("cannot read the data"), true)
        try bench.runUntil(.reverted)
        #expect(["c3", "c4", "c5"].map(bench.entry) == ["Edited EditedByUser", "Reverted ", "Changed NoWayBack"])
        #expect(bench["c4"].cluster.spec.args == ["metrics": "basic"] && bench.status.reason == "PartlyReverted")
    }

    @Test(
        "A revert declines the protection that the rollout has added",
        arguments: [["tls": ["automatic": true]], ["backup": ["interval": "24h"]]] as [Value])
    func revertedProtection(patch: Value) throws {
        var bench = Bench(1, patch: patch)
        try bench.run(60)
        #expect(bench["c0"].cluster.spec.tls != nil || bench["c0"].cluster.spec.backup != nil)
        bench.rollout.spec.revert = true
        try bench.runUntil(.reverted)
        let spec = bench["c0"].cluster.spec
        #expect(bench.entry("c0") == "Reverted " && spec.tls == nil && spec.backup == nil)
    }

    @Test("A rehearsal alone does not make a cluster that has the version a part of the upgrade")
    func rehearsal() {
        var cluster = EtcdCluster()
        cluster.spec.version = "3.5.30"
        cluster.applyDefaults()
        #expect(SpecChange(patch: ["version": "3.5.30", "rehearseUpgrades": true]).isNeedless(for: cluster.spec))
        #expect(!SpecChange(patch: ["version": "3.6.14", "rehearseUpgrades": true]).isNeedless(for: cluster.spec))
        #expect(!SpecChange(patch: ["rehearseUpgrades": true]).isNeedless(for: cluster.spec))
    }

    @Test(
        "The way back restores the spec exactly",
        arguments: [
            ["maintenance": ["defragmentation": [:]]], ["storage": ["quota": "4096Mi"]], ["size": nil],
            ["args": ["metrics": nil]], ["inspections": ["health": ["interval": "20s"]], "repair": "Manual"],
        ] as [Value])
    func wayBack(patch: Value) throws {
        var bench = Bench(1, patch: patch)
        bench["c0"].cluster.spec.args = ["metrics": "basic"]
        let before = bench["c0"].cluster.spec
        try bench.runUntil(.completed)
        #expect(bench["c0"].cluster.spec != before && bench.entry("c0") == "Changed ")
        bench.rollout.spec.revert = true
        try bench.runUntil(.reverted)
        #expect(bench["c0"].cluster.spec == before)
    }

    @Test("The status of 1,000 clusters stays small, also if each one has an obstacle")
    func size() throws {
        var bench = Bench(1000)
        for number in 0..<1000 { bench.answers["c\(number)"] = .refused(String(repeating: "x", count: 900)) }
        try bench.run(1)
        #expect(bench.status.counts.pending == 1000 && bench.status.encoded.jsonBytes.count < 130_000)
    }

    @Test(
        "A spec that cannot work is rejected with its field",
        arguments: [
            (#""change": {}"#, "spec.change:"), (#""change": {"patch": {"sise": 3}}"#, "spec.change.patch.sise"),
            (#""change": {"patch": {"spec": {"size": 3}}}"#, "spec.change.patch.spec"),
            (#""change": {"patch": {"paused": true}}"#, "spec.change.patch.paused"),
            (#""change": {"version": "3.5.30"}, "waves": [{"percent": 50}, {"percent": 50}]"#, "spec.waves[1]"),
            (#""change": {"version": "3.5.30"}, "approved": ["none"]"#, "spec.approved[0]"),
        ])
    func invalid(spec: String, field: String) throws {
        let document = try Value(json: #"{"metadata": {"name": "r"}, "spec": {\#(spec)}}"#)
        let error = try #require(throws: InvalidRecord.self) { try EtcdRollout(document: document) }
        #expect(error.problems.count == 1 && "\(error.problems)".contains(field), "\(error)")
    }
}

import Model
import Plans
import Testing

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
            var cluster = try EtcdCluster(document: self[name].cluster.document.merging(patch: ["spec": patch]))
            cluster.metadata.generation? += 1
            cluster.status.observedGeneration = cluster.metadata.generation
            self[name].cluster = cluster
        }

        /// Takes a pass every ten seconds.
        mutating func run(_ passes: Int, until isDone: (Bench) -> Bool = { _ in false }) throws {
            for _ in 0..<passes where !isDone(self) {
                now = now + .seconds(10)
                for name in facts.subjects.keys {
                    facts.subjects[name]?.reads.note(reads[String(name.dropFirst(8))] ?? .milliseconds(5), at: now)
                }
                var asked = facts
                var step = WaveStep(rollout, asked, now: now)
                while !step.questions.isEmpty {
                    for write in step.questions { asked.trials[write.cluster] = answers[write.name] ?? .accepted([]) }
                    step = WaveStep(rollout, asked, now: now)
                }
                rollout = step.result.record
                events += step.result.events.map(\.reason)
                for case .inspect(let name, _) in step.result.effects { requested.insert(name) }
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

import Admission
import Inspectors
import Model
import Plans
import Report
import TestSupport
import Testing

/// Every remedy for a Local cluster can be followed with Lodestone alone.
struct RemedyCommandTests {
    /// Findings about the controller and its machine, which have no cluster, and a code that only the history has.
    private static let elsewhere: Set<String> = [
        "OrphanMembers", "CertificateFilesUnusable", "ServingCertificateExpires", "KubeconfigOutdated",
        "AuditLogIncomplete", "HostSilent", "ControllerMissing", "ControllerUnfit", "RecordsFull", "RecordsNearlyFull",
        "DisruptionStuck", "SelfBackupFailing", "SelfBackupOverdue", "RecordHeld", "ControllerBehind", "AgentTooOld",
        "ClusterRestoring",
    ]

    @Test("Each finding about a Local cluster names only commands of Lodestone that are valid")
    func allCodes() throws {
        var random = SeededRandom(seed: 11)
        var remedies: [String: Set<String>] = [:]
        func take(_ findings: [Finding]) {
            for finding in findings { remedies[finding.code.rawValue, default: []].insert(finding.remedy) }
        }
        let cluster = ReportFixtures.cluster {
            $0.spec.auth = ClusterAuth()
            $0.spec.auth?.secretRef = LocalReference(name: "orders-root")
        }
        var troubled = cluster
        for index in 0..<2 { troubled.status.members[index].peerURL = "http://127.0.0.1:\(index + 1)" }
        var history = ClusterHistoryStatus()
        (troubled.status.clusterID, history.clusterID, history.highestRevision, history.lowerRevision) = (
            "7", "7", 900, 1
        )
        troubled.status.history = history
        for _ in 0..<100 {
            take(
                HealthInspector(thresholds: InspectionThresholds(), cluster: troubled).inspect(Self.health(&random))
                    .findings)
        }
        let health = HealthInspector(thresholds: InspectionThresholds(), cluster: cluster)
        let consistency = ConsistencyInspector(thresholds: InspectionThresholds(), cluster: cluster)
        for _ in 0..<1500 {
            take(health.inspect(Self.health(&random)).findings)
            take(consistency.inspect(Self.consistency(&random)).findings)
        }
        for _ in 0..<20 {
            var moved = Self.health(&random)
            moved.areEndpointsOutdated = true
            take(health.inspect(moved).findings)
        }
        for _ in 0..<40 {
            var closed = Self.health(&random)
            for index in closed.members.indices { closed.members[index].newConnectionFailure = Self.failure(&random) }
            take(health.inspect(closed).findings)
        }
        let far = Self.withLearner(cluster)
        for _ in 0..<300 {
            var (seen, compared) = (Self.health(&random), Self.consistency(&random))
            if Bool.random(using: &random) { seen.learners = [Self.learner(&random)] }
            for index in compared.rounds.indices { compared.rounds[index].learnerKeys = ["orders-learner-0": 1] }
            take(HealthInspector(thresholds: InspectionThresholds(), cluster: far).inspect(seen).findings)
            take(consistency.inspect(compared).findings)
        }
        take(CheckupSituations.findings(about: cluster))
        take(NodeFindingTests.findings { $0[node: "orders-0"].otherClusterID = "8" })
        take(NodeFindingTests.findings { $0.nodes = [] })
        take(GatewaySituations.findings(about: cluster))
        var pool = EtcdHostPool()
        pool.metadata.name = "kubernetes"
        pool.status.conditions = [Condition(.ready, .unknown, reason: "NoAnswer", message: "it is silent")]
        take([StoppedWork.finding(of: pool)].compactMap(\.self))
        take(try Self.findingsOfMirror())
        var migration = EtcdMigration()
        (migration.metadata.name, migration.status.phase) = ("move", .failed)
        take([MigrationReport(migration, at: ReportFixtures.now).finding?.finding].compactMap(\.self))
        for report in Self.reports + Self.rolloutReports + Self.storageReports + RetiredReportTests.reports {
            take(report.clusters.flatMap { $0.findings.map(\.finding) })
        }

        // A check declares its codes in its own file, which has the name of its type.
        let files =
            ["Model/Inspection/FindingCode"] + CheckCatalogue.all.map { "Inspectors/Checks/\(type(of: $0))" }
        let codes = try files.flatMap { file in
            let text = try #require(readTextFile("\(Project.root)/Sources/\(file).swift"))
            return text.matches(of: /: FindingCode = "(\w+)"/).map { String($0.1) }
        }
        #expect(codes.count > 60)
        for code in codes where !Self.elsewhere.contains(code) {
            #expect(!(remedies[code] ?? []).isEmpty, "no situation of this test gives \(code)")
        }
        for (code, texts) in remedies {
            for text in texts {
                #expect(!text.isEmpty && !text.contains("etcdctl"), "\(code): \(text)")
                Self.expectValid(Remedy(stored: text))
            }
        }
    }

    enum State: CaseIterable { case running, paused, standby, imported, customResource }

    @Test(
        "Admission accepts each change that a remedy asks for, in the state that has the finding",
        arguments: State.allCases)
    func admission(state: State) throws {
        var cluster = ReportFixtures.cluster { cluster in
            cluster.metadata.namespace = "default"
            cluster.status.clusterID = "7"
            cluster.spec.paused = state == .paused
        }
        var origin = RecordOrigin()
        origin.uid = "1"
        var restore = ClusterRestoreStatus()
        restore.phase = .following
        switch state {
        case .running, .paused: break
        case .standby: cluster.status.restore = restore
        case .imported: cluster.spec = try Self.importedSpec()
        case .customResource: cluster.metadata.annotations[RecordOrigin.key] = origin.encoded.json
        }
        var random = SeededRandom(seed: 13)
        let health = HealthInspector(thresholds: InspectionThresholds(), cluster: cluster)
        let findings =
            (0..<200).flatMap { _ in health.inspect(Self.health(&random)).findings }
            // The counter of that situation shows more cores than any machine has.
            + CheckupSituations.findings(about: cluster).filter { $0.code.rawValue != "CapacityCPUShort" }
        var tried = 0
        for commands in Set(findings.map(\.remedySteps.commands)) {
            var record = cluster.document
            for command in commands {
                guard let changed = try Self.change(of: record, by: command.arguments) else { continue }
                let problems = RecordRules.problems(changed, replacing: record, of: EtcdCluster.kind)
                #expect(problems.isEmpty, "\(command)")
                record["spec"] = changed["spec"]
                tried += 1
            }
        }
        #expect(tried > 0)
    }

    private static func importedSpec() throws -> EtcdClusterSpec {
        var decoding = Decoding()
        return try #require(
            EtcdClusterSpec.decode(["provider": "Imported", "endpoints": ["http://127.0.0.1:2379"]], &decoding))
    }

    /// The record as a command of Lodestone would write it; nil if the command changes no cluster.
    private static func change(of record: Value, by words: [String]) throws -> Value? {
        guard words.first == "lodestone", words.count > 2 else { return nil }
        if words[1...2] == ["patch", "ec"] { return record.merging(patch: try Value(json: words[5])) }
        if words[1...2] == ["edit", "ec"] { return record.merging(patch: ["spec": ["deletionProtection": true]]) }
        let kinds: [String: ClusterOperation.Kind] = [
            "restart": .restart, "compact": .compact, "defrag": .defragment, "alarm": .disarm,
        ]
        guard let kind = kinds[words[1]] else { return nil }
        var operation = ClusterOperation()
        operation.type = kind
        if kind == .restart { operation.members = Array(words.dropFirst(3)) }
        return record.merging(patch: [
            "metadata": ["annotations": [EtcdCluster.operationKey: operation.request].encoded]
        ])
    }

    /// A cluster without its custom resource, and a Secret whose original cannot be read.
    private static func findingsOfMirror() throws -> [Finding] {
        var (origin, followed, secret) = (RecordOrigin(), SecretOrigin(), Secret())
        (origin.uid, origin.isDetached, followed.pool, secret.metadata.name) = ("7", true, "kubernetes", "orders-tls")
        var facts = MirrorFacts(try #require(CustomKind.of(EtcdCluster.kind)), named: "orders", in: "shop")
        facts.record = ["metadata": ["annotations": [RecordOrigin.key: origin.encoded.json].encoded]]
        let unread = FollowStep(secret, followed, ["kubernetes": .failed("forbidden")]) { $0 }
        return [MirrorStep(facts, now: ReportFixtures.now).finding, unread.finding].compactMap(\.self)
    }

    @Test("The commands for Imported clusters, other namespaces and members added by hand are valid too")
    func otherClusters() {
        var random = SeededRandom(seed: 12)
        let imported = ReportFixtures.cluster { ($0.spec.provider, $0.metadata.namespace) = (.imported, "shop") }
        let withStray = ReportFixtures.cluster { cluster in
            for index in 0..<2 { cluster.status.members[index].peerURL = "http://127.0.0.1:\(index + 1)" }
        }
        var remedies: [String: Remedy] = [:]
        var (linked, inPods) = (NodeFindingTests.cluster, imported)
        (linked.formerClusterIDs, inPods.formerClusterIDs) = (["8"], ["8"])
        inPods.spec.endpoints = ["http://etcd.shop.svc:2379"]
        for cluster in [imported, withStray, nil, linked, inPods] {
            let health = HealthInspector(thresholds: InspectionThresholds(), cluster: cluster)
            let consistency = ConsistencyInspector(thresholds: InspectionThresholds(), cluster: cluster)
            for _ in 0..<100 {
                let findings =
                    health.inspect(Self.health(&random)).findings
                    + consistency.inspect(Self.consistency(&random)).findings
                for finding in findings { remedies[finding.remedy] = finding.remedySteps }
                #expect(cluster != inPods || !findings.contains { $0.remedy.contains("--here") })
            }
        }
        #expect(remedies.keys.contains { $0.contains("`lodestone remove-member orders orders-2`") })
        for words in [
            "--here --gone orders-", "--here --replace`", "--key-file keys.yaml", "former members",
            "kubectl -n shop describe pod",
        ] {
            #expect(remedies.keys.contains { $0.contains(words) }, "\(words)")
        }
        for remedy in remedies.values { Self.expectValid(remedy) }
    }

    @Test(
        "The remedy for a frozen cluster names its migration",
        arguments: [(MigrationPhase.cutOver, "cancel"), (.completed, "rollback")])
    func frozen(phase: MigrationPhase, verb: String) throws {
        let cluster = ReportFixtures.cluster()
        let health = ReportFixtures.inspection(.health) {
            $0.status.findings = [Finding(.frozenByMigration, .warning, "it is frozen", remedy: "")]
        }
        var migration = EtcdMigration()
        migration.metadata = ObjectMeta(name: "move", namespace: cluster.metadata.namespace)
        migration.spec.sourceRef = LocalReference(name: cluster.metadata.name)
        (migration.status.phase, migration.status.freezeTime) = (phase, ReportFixtures.now)
        let report = ReportBuilder(at: ReportFixtures.now).report(
            [cluster], inspections: [health], backups: [], migrations: [migration])
        let finding = try #require(report.clusters[0].findings.first { $0.finding.code == .frozenByMigration }).finding
        #expect(finding.remedySteps.commands == ["lodestone migrate \(verb) move"])
        Self.expectValid(finding.remedySteps)
    }

    private static func expectValid(_ remedy: Remedy) {
        // A command that was made a String on its way has become text.
        #expect(!remedy.description.contains("\\x60"), "\(remedy)")
        for command in remedy.commands where command.arguments.first == "lodestone" {
            #expect(throws: Never.self, "\(remedy)") {
                try DocumentationTests.parse(arguments: Array(command.arguments.dropFirst()))
            }
        }
    }

    // MARK: Random observations

    private static func failure(_ random: inout SeededRandom) -> EvidenceFailure {
        let classes: [EvidenceFailure.Class] = [.unreachable, .timeout, .refused, .noLeader, .other, .otherMember]
        return EvidenceFailure(classes[Int.random(in: classes.indices, using: &random)], "it failed")
    }

    private static func maybe<Answer>(_ answer: Answer, _ random: inout SeededRandom) -> Evidence<Answer> {
        Int.random(in: 0..<3, using: &random) > 0 ? .answered(answer) : .failed(failure(&random))
    }

    private static func sample(_ number: Int, _ random: inout SeededRandom) -> StatusSample {
        let isUsual = Int.random(in: 0..<8, using: &random) > 0
        var sample = StatusSample(
            clusterID: isUsual || number == 3 ? 7 : 8, memberID: MemberID(UInt64(number)), version: "3.4.23",
            leader: MemberID(.random(in: 0...1, using: &random)), raftTerm: 2, raftIndex: 10, raftAppliedIndex: 10,
            revision: isUsual ? 5 : 6, dbSize: isUsual ? 1000 : 1 << 30, dbSizeInUse: 1000, isLearner: false)
        let alarms = [
            RaisedAlarm(kind: .noSpace, memberID: 1), RaisedAlarm(kind: .corrupt, memberID: 0),
            RaisedAlarm(kind: .corrupt, memberID: 2),
            RaisedAlarm(kind: .corrupt, memberID: RaisedAlarm.freezeTag(of: "a")),
        ]
        if Int.random(in: 0..<8, using: &random) == 0 {
            sample.alarms = [alarms[Int.random(in: alarms.indices, using: &random)]]
        }
        if Int.random(in: 0..<8, using: &random) == 0 { sample.errors = ["it complains"] }
        if Int.random(in: 0..<8, using: &random) == 0 { (sample.raftIndex, sample.raftAppliedIndex) = (9000, 10) }
        return sample
    }

    private static func health(_ random: inout SeededRandom) -> HealthObservation {
        let isDown = Int.random(in: 0..<6, using: &random) == 0
        let members = (1...3).map { number in
            var member = MemberHealth(
                name: "orders-\(number - 1)", id: MemberID(UInt64(number)), endpoint: "http://127.0.0.1:\(number)",
                isLearner: false)
            guard !isDown else {
                member.connection = .failed(EvidenceFailure(.unreachable, "connection refused"))
                return member
            }
            member.connection = maybe(.milliseconds(1), &random)
            member.status = maybe(Timed(sample(number, &random), .milliseconds(1)), &random)
            member.serializableRead = maybe(.milliseconds(1), &random)
            let duration = Duration.seconds(Int.random(in: 0...1, using: &random) * 3)
            member.linearizableRead = maybe(duration, &random)
            return member
        }
        var observation = HealthObservation(
            takenAt: ReportFixtures.now, members: members, quota: .gibibytes(1),
            expectedClusterID: Bool.random(using: &random) ? 7 : 9)
        if Int.random(in: 0..<4, using: &random) == 0 { observation.removedMembers = ["orders-3"] }
        if Int.random(in: 0..<4, using: &random) == 0 { observation.membershipProblem = failure(&random) }
        if Bool.random(using: &random) {
            observation.knownFreezes = Bool.random(using: &random) ? [] : [RaisedAlarm.freezeTag(of: "a")]
        }
        return observation
    }

    private static func learner(_ random: inout SeededRandom) -> MemberHealth {
        var learner = MemberHealth(name: "orders-learner-0", id: 9, endpoint: "http://127.0.0.1:9", isLearner: true)
        var behind = sample(9, &random)
        behind.raftAppliedIndex = 1
        (learner.status, learner.serializableRead) = (maybe(Timed(behind, .zero), &random), .answered(.zero))
        return learner
    }

    private static func consistency(_ random: inout SeededRandom) -> ConsistencyObservation {
        let members = (1...3).map { number in
            var member = ConsistencyMember(
                name: "orders-\(number - 1)", endpoint: "http://127.0.0.1:\(number)", isLearner: false)
            let answer = maybe(sample(number, &random), &random)
            member.samples = [answer, answer]
            member.memberIDs = .answered(Int.random(in: 0..<6, using: &random) == 0 ? [1, 2] : [1, 2, 3])
            return member
        }
        func bracket() -> RevisionBracket {
            RevisionBracket(
                before: members.map { _ in .answered(5) },
                members: members.map { _ in maybe(Int64.random(in: 4...6, using: &random), &random) },
                after: members.map { _ in .answered(5) })
        }
        func round() -> ComparisonRound {
            ComparisonRound(
                revision: 5, keys: members.map { _ in maybe(Int64.random(in: 8...9, using: &random), &random) },
                hashes: members.map { _ in
                    maybe(HashAnswer(hash: UInt32.random(in: 1...2, using: &random), compactRevision: 1), &random)
                })
        }
        var observation = ConsistencyObservation(
            takenAt: ReportFixtures.now, members: members,
            membershipProblem: Int.random(in: 0..<6, using: &random) == 0 ? failure(&random) : nil,
            brackets: [bracket(), bracket()], rounds: [round(), round()], comparedAt: ReportFixtures.now)
        let held = members.map { _ in
            let number = Int64.random(in: 1...2, using: &random)
            return maybe(Set<InventoryItem>([.lease(number), .user("user-\(number)")]), &random)
        }
        observation.inventories = Array(repeating: InventoryRound(held), count: InventoryRound.confirmations)
        return observation
    }

    // MARK: Records

    /// A cluster whose learner has not been ready for long.
    private static func withLearner(_ original: EtcdCluster) -> EtcdCluster {
        var (cluster, learner) = (original, original.status.members[0])
        (learner.name, learner.lag) = ("orders-learner-0", LearnerLag())
        learner.lag?.syncedTime = ReportFixtures.ago(900)
        (cluster.spec.learners, cluster.status.learners) = (ClusterLearners(), [learner])
        cluster.status.conditions.set(
            Condition(.learnersReady, .false, reason: "LearnerLagging", message: "it is behind"),
            at: ReportFixtures.ago(900), generation: 1)
        return cluster
    }

    /// Reports with a rollout that has stopped, that needs an approval, and that waits for long.
    private static var rolloutReports: [StatusReport] {
        let cluster = ReportFixtures.cluster()
        var (waiting, wave, entry) = (EtcdRollout(), WaveStatus(), WaveCluster())
        (entry.name, entry.reason) = ("\(cluster.metadata.namespace)/\(cluster.metadata.name)", "NotRunning")
        wave.clusters = [entry]
        waiting.metadata = ObjectMeta(name: "to-3-5", namespace: cluster.metadata.namespace)
        (waiting.status.waves, waiting.status.stalledTime) = ([wave], ReportFixtures.ago(9000))
        var (stopped, unapproved) = (waiting, waiting)
        (stopped.status.phase, stopped.status.stop) = (.stopped, WaveStop())
        unapproved.status.reason = "ApprovalNeeded"
        return [waiting, stopped, unapproved].map {
            ReportBuilder(at: ReportFixtures.now).report([cluster], inspections: [], backups: [], rollouts: [$0])
        }
    }

    /// Reports with a failing and damaged copy, a hidden backup, and node files that are missing or do not fit.
    private static var storageReports: [StatusReport] {
        var (policy, copy) = (BackupCopy(), BackupCopyStatus())
        (policy.name, copy.name) = ("offsite", "offsite")
        (copy.message, copy.damaged) = ("it is silent", ["first": "its checksum differs"])
        var cluster = ReportFixtures.cluster()
        cluster.spec.backup = .some(.init())
        cluster.spec.backup?.copies = [policy]
        cluster.spec.backup?.nodeFiles = .some(.init())
        cluster.spec.backup?.nodeFiles?.secretRef = LocalReference(name: "orders-node-files")
        cluster.status.backup = .some(.init())
        cluster.status.backup?.copies = [copy]
        // The storage has a hole, its last check failed, and its locks are shorter than the retention.
        var (map, bucket, lock) = (RestoreMapStatus(), S3StorageSpec(), S3Lock())
        (map.gaps, map.failures, map.message) = ([RestoreGap(.missing, "it is gone", after: 1, through: 2)], 1, "503")
        lock.duration = .seconds(60)
        bucket.lock = lock
        cluster.status.backup?.maps = [map]
        cluster.spec.backup?.storage.s3 = bucket
        cluster.spec.backup?.retention.daily = 7
        return ["NodeFilesMissing", "NodeFilesOutdated"].map { reason in
            var backup = ReportFixtures.backup("newest", finished: 1, .succeeded)
            backup.status.conditions = [
                Condition(.stored, .true, reason: EtcdBackup.hiddenReason, message: "it was deleted"),
                Condition(.nodeFilesFit, .false, reason: reason, message: "a key is missing"),
            ]
            return ReportFixtures.report([cluster], nil, [backup])
        }
    }

    /// Reports of clusters that have each trouble a record can show.
    private static var reports: [StatusReport] {
        let phases: [ClusterPhase] = [.failed, .quorumLost, .degraded]
        var clusters = phases.map { phase in ReportFixtures.cluster { $0.status.phase = phase } }
        clusters.append(ReportFixtures.cluster { $0.status.observedTime = ReportFixtures.ago(900) })
        clusters.append(ReportFixtures.cluster { $0.spec.paused = true })
        let over = Condition(.ready, .false, reason: "MigrationOver", message: "its EtcdMigration was deleted")
        clusters.append(ReportFixtures.cluster { ($0.status.phase, $0.status.conditions) = (.failed, [over]) })
        let outdated = Condition(.refillable, .false, reason: "Outdated", message: "its etcd is too old")
        clusters.append(ReportFixtures.cluster { $0.status.conditions = [outdated] })
        clusters.append(ReportFixtures.cluster { ($0.spec.backup, $0.status.backup) = (nil, nil) })
        clusters.append(
            ReportFixtures.cluster {
                $0.spec.hibernated = true
                $0.status.hibernation = ClusterHibernationStatus()
                $0.status.hibernation?.message = "no backup"
            })
        clusters.append(
            ReportFixtures.cluster {
                $0.spec.paused = true
                for index in 0..<3 { $0.status.members[index].phase = .failed }
            })
        clusters.append(
            ReportFixtures.cluster {
                $0.status.backup?.failures = 2
                $0.status.backup?.nextTime = ReportFixtures.ago(9000)
                $0.status.conditions.set(
                    Condition(.logged, .false, reason: "Behind", message: "no space"), at: ReportFixtures.now,
                    generation: 1)
            })
        clusters.append(
            ReportFixtures.cluster {
                for index in 0..<3 { $0.status.members[index].node = "node-a" }
                $0.status.members[2].host = "default-orders-2"
                $0.status.backup?.notSharedWith = ["two"]
                $0.status.action = ClusterAction(.promote, "orders-2", for: .size, because: "it has the data")
                $0.status.action?.failures = 3
                $0.status.action?.message = "it timed out"
                $0.status.source = SourceProtection()
                $0.status.source?.tls = true
                $0.spec.$tls = Declinable()
            })
        clusters.append(
            ReportFixtures.cluster {
                $0.spec.backup?.storage.path = "/mnt/vault"
                $0.status.conditions.set(
                    Condition(.backupReady, .false, reason: FolderFact.sharedReason, message: "why"),
                    at: ReportFixtures.now, generation: $0.metadata.generation)
            })
        for reason in [
            "SettingsRefused", "RecordOlder", "RepairIsManual", "BackupFailed", "MembersDiffer", "WaitingForClients",
        ] {
            clusters.append(
                ReportFixtures.cluster {
                    ($0.spec.size, $0.status.rollout) = (5, ClusterRolloutStatus())
                    $0.status.rollout?.stopReason = "SettingsRefused"
                    $0.status.conditions.set(
                        Condition(.progressing, .false, reason: reason, message: "why"), at: ReportFixtures.now,
                        generation: $0.metadata.generation)
                })
        }
        for verdict in [DrillVerdict.failed, .unknown, .passed] {
            clusters.append(
                ReportFixtures.cluster {
                    var result = DrillResult()
                    result.verdict = verdict
                    result.completionTime = ReportFixtures.ago(90_000)
                    var drill = ClusterDrillStatus()
                    drill.record(result)
                    drill.staleTime = ReportFixtures.ago(100)
                    $0.status.drill = drill
                })
        }
        let stale = ReportFixtures.inspection(.health) { $0.status.lastRunTime = ReportFixtures.ago(900) }
        let phase = { (name: String, phase: BackupPhase) in ReportFixtures.backup(name, finished: 1, phase) }
        var locked = phase("locked", .succeeded)
        locked.status.conditions.set(
            Condition(.stored, .unknown, reason: "KeyMissing", message: "no key"), at: ReportFixtures.now, generation: 1
        )
        locked.status.conditions.append(Condition(.removed, .false, reason: "Refused", message: "access denied"))
        var doubtful = phase("doubtful", .succeeded)
        doubtful.status.conditions.set(
            Condition(.consistent, .false, reason: "Diverged", message: "members differ"), at: ReportFixtures.now,
            generation: 1)
        return clusters.map { ReportFixtures.report([$0]) } + [
            ReportFixtures.report([ReportFixtures.cluster()], [stale]),
            ReportFixtures.report([ReportFixtures.cluster()], nil, [phase("failed", .failed)]),
            ReportFixtures.report([ReportFixtures.cluster()], nil, [phase("lost", .lost)]),
            ReportFixtures.report([ReportFixtures.cluster()], nil, [locked]),
            ReportFixtures.report([ReportFixtures.cluster()], nil, [doubtful]),
        ]
    }
}

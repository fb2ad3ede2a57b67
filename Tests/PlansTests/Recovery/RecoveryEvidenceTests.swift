import Model
import Testing

@testable import Plans

/// Which data a lost cluster is created from, as tables.
struct RecoveryEvidenceTests {
    private typealias Survivor = RecoveryEvidence.Survivor

    private static func survivor(
        _ name: String, term: UInt64 = 2, index: UInt64, revision: Int64, hash: Int64 = 7
    ) -> Survivor {
        Survivor(
            name: name,
            data: SurvivingData(term: term, index: index, revision: revision, keys: revision - 1, hashKV: hash))
    }

    private static func backup(_ revision: Int64, logged: Int64? = nil) -> RecoveryEvidence.StoredBackup {
        RecoveryEvidence.StoredBackup(name: "b", revision: revision, keys: revision - 1, hashKV: 7, logged: logged)
    }

    /// The choices as `name lost-revisions lost-keys`, in their order.
    private static func ranking(_ evidence: RecoveryEvidence) -> [String] {
        evidence.choices.map { choice in
            let keys = choice.lostKeys.map { "\($0)" } ?? "?"
            return switch choice.loss {
            case nil: "\(choice.name) unusable"
            case .unknown: "\(choice.name) unknown"
            case .atLeast: "\(choice.name) >=\(choice.lostRevisions ?? -1) \(keys)"
            case .exact: "\(choice.name) \(choice.lostRevisions ?? -1) \(keys)"
            }
        }
    }

    @Test("The least loss comes first, then the newest log, and unusable members last")
    func order() {
        var evidence = RecoveryEvidence()
        #expect(Self.ranking(evidence) == [])
        evidence.losses = [.init(name: "m-2", reason: "its data is missing")]
        evidence.backup = Self.backup(80)
        #expect(Self.ranking(evidence) == ["b unknown", "m-2 unusable"])
        // The cluster was seen with a newer revision, and no data shows which keys were written since.
        evidence.seenRevision = 100
        #expect(Self.ranking(evidence) == ["b >=20 ?", "m-2 unusable"])

        evidence.survivors = [
            Self.survivor("m-0", index: 90, revision: 85), Self.survivor("m-1", index: 120, revision: 100),
        ]
        #expect(evidence.comparedRevisions == [80, 85])
        evidence.changedKeys = [80: 12, 85: 9]
        #expect(Self.ranking(evidence) == ["m-1 0 0", "m-0 15 9", "b 20 12", "m-2 unusable"])
        // The change log has more than any member.
        evidence.backup = Self.backup(80, logged: 130)
        #expect(Self.ranking(evidence) == ["b unknown", "m-1 >=30 ?", "m-0 >=45 ?", "m-2 unusable"])
        #expect(evidence.choices[0].revision == 130 && evidence.choices[0].keys == nil)
        // A backup from before the last recovery has revisions of another history.
        evidence.backup?.isFormer = true
        #expect(evidence.choices.map(\.name) == ["m-1", "m-0", "b", "m-2"] && evidence.newestRevision == 100)
        #expect(evidence.choices[2].lostRevisions == nil)
    }

    @Test("A loss is exact only if the logs that are left overlap every majority; otherwise the revision is increased")
    func certainty() {
        var complete = RecoveryEvidence()
        complete.survivors = [
            Self.survivor("m-0", index: 120, revision: 100), Self.survivor("m-1", index: 90, revision: 85),
        ]
        func first(_ change: (inout RecoveryEvidence) -> Void) -> String {
            var evidence = complete
            change(&evidence)
            return "\(Self.ranking(evidence)[0]) +\(evidence.choices[0].revisionBump(wish: nil) ?? 0)"
        }
        #expect(first { _ in } == "m-0 0 0 +0")
        let unknown = "m-0 unknown +1000000000"
        #expect(first { $0.survivors.removeLast() } == unknown)
        #expect(first { $0.voters = 5 } == unknown)
        #expect(first { $0.survivors[1].data.isLogDamaged = true } == unknown)
        #expect(first { $0.survivors[1].quarantineTime = Timestamp(secondsSinceEpoch: 1) } == unknown)
        #expect(first { $0.silentHosts = ["h1"] } == unknown)
        #expect(first { $0.unrecorded = [.init(name: "h1/m-3", reason: "")] } == unknown)
        #expect(first { $0.seenRevision = 130 } == "m-0 >=30 ? +1000000000")
        #expect(complete.choices[1].revisionBump(wish: nil) == RevisionRaise.usual)
        #expect(complete.choices[1].revisionBump(wish: 0) == nil)
    }

    @Test("A database without its log comes first if it has the most, and a loss names the time of the evidence")
    func damagedLog() {
        var evidence = RecoveryEvidence()
        evidence.survivors = [Self.survivor("m-0", term: 0, index: 0, revision: 501)]
        evidence.survivors[0].data.isLogDamaged = true
        (evidence.backup, evidence.changedKeys) = (Self.backup(1), [1: 500])
        #expect(Self.ranking(evidence) == ["m-0 unknown", "b >=500 500"])
        (evidence.seenRevision, evidence.seenTime) = (510, Timestamp(secondsSinceEpoch: 77))
        #expect(evidence.choices.map(\.seenTime) == [evidence.seenTime, evidence.seenTime])
        // A backup from before the last recovery must pass the revisions that this recovery has added.
        evidence.backup?.isFormer = true
        evidence.seenRevision = RevisionRaise.usual + 510
        #expect(evidence.choices[1].revisionBump(wish: nil) == RevisionRaise.usual * 2)
    }

    @Test("Like an election, a newer term wins over a longer log; equal revisions with other hashes are marked")
    func terms() {
        var evidence = RecoveryEvidence()
        evidence.survivors = [
            Self.survivor("m-0", term: 2, index: 500, revision: 60, hash: 1),
            Self.survivor("m-1", term: 3, index: 400, revision: 60, hash: 2),
        ]
        #expect(evidence.choices.map(\.name) == ["m-1", "m-0"])
        #expect(evidence.choices[1].message.contains("differs from that of m-1"))
        evidence.survivors[0].data.hashKV = 2
        #expect(evidence.choices.allSatisfy { $0.message.isEmpty })
    }

    @Test("A survivor and a backup of a forked history have no order, and no figures of a loss")
    func fork() {
        /// What each choice lacks, as `name:others`.
        func losses(_ revision: Int64, isShared: Bool?, wentBack: Bool = false) -> [String] {
            var evidence = RecoveryEvidence()
            evidence.survivors = [Self.survivor("m-0", index: 9, revision: revision)]
            evidence.backup = Self.backup(80, logged: 100)
            evidence.wentBack = wentBack
            let question = SharedWritesQuestion(source: nil, survivor: "m-0", revision: min(revision, 100))
            #expect(evidence.questions == [question])
            evidence.isShared[question] = isShared
            if isShared == false {
                #expect(Self.ranking(evidence) == ["m-0 unknown", "b unknown"])
                #expect(evidence.choices.allSatisfy { $0.seenRevision == max(revision, 100) })
            }
            return evidence.choices.map { "\($0.name):\($0.lacksWritesOf.joined())" }
        }
        #expect(losses(105, isShared: true) == ["m-0:", "b:m-0"] && losses(95, isShared: true) == ["b:", "m-0:b"])
        #expect(losses(105, isShared: nil) == ["m-0:", "b:m-0"])
        for revision: Int64 in [95, 100, 105] {
            #expect(losses(revision, isShared: false) == ["m-0:b", "b:m-0"])
            #expect(losses(revision, isShared: nil, wentBack: true) == ["m-0:b", "b:m-0"])
        }
        #expect(losses(95, isShared: true, wentBack: true) == ["b:", "m-0:b"])
    }

    @Test("The longer log of an earlier term counts only if it has the writes of the later term")
    func replacedLog() {
        var evidence = RecoveryEvidence()
        evidence.survivors = [
            Self.survivor("m-0", term: 2, index: 500, revision: 65),
            Self.survivor("m-1", term: 3, index: 400, revision: 60),
        ]
        #expect(Self.ranking(evidence) == ["m-1 unknown", "m-0 unknown"])
        #expect(evidence.choices.map(\.lacksWritesOf) == [["m-0"], ["m-1"]])
        evidence.isShared[SharedWritesQuestion(source: "m-1", survivor: "m-0", revision: 60)] = true
        #expect(Self.ranking(evidence) == ["m-0 0 0", "m-1 5 ?"])
    }

    @Test(
        "A recovery is refused while enough members can serve again",
        arguments: [
            ([nil, nil, nil], true),  // Three members with data.
            ([nil, .dataLost, nil], true),
            ([nil, .dataLost, .dataDamaged], false),
            ([.environment, .settingsRefused, .dataLost], true),
            ([.crashing(2), .crashing(3), .dataLost], true),
            ([.crashing(8), nil, .dataLost], false),
            ([.dataDamaged], false),
            ([nil], true),
        ] as [([MemberTrouble?], Bool)])
    func refusal(troubles: [MemberTrouble?], isRefused: Bool) {
        let members = troubles.enumerated().map { index, trouble in
            MemberRemains(name: "m-\(index)", isInPlace: trouble != .dataLost, trouble: trouble)
        }
        var refusal: ChangeRefusal?
        do throws(ChangeRefusal) {
            try MemberRemains.requireLostQuorum(members, of: ObjectMeta(name: "orders"))
        } catch {
            refusal = error
        }
        #expect((refusal?.reason == "QuorumCanReturn") == isRefused, "\(refusal?.description ?? "accepted")")
    }

    @Test(
        "After a failed attempt the backups of the last cluster are offered, also if no home of it is left",
        arguments: [([], "c1", "b unknown"), (["i1"], "c1", "b unknown"), (["i0"], "c1", "b unknown"), ([], "c0", nil)]
            as [([String], String, String?)])
    func backupAfterFailure(served: [String], lastID: String, expected: String?) {
        var (cluster, backup) = (EtcdCluster(), EtcdBackup())
        let now = Timestamp(secondsSinceEpoch: 1000)
        (cluster.status.recovery, cluster.status.history) = (ClusterRecoveryStatus(), ClusterHistoryStatus())
        cluster.status.recovery?.startTime = now
        cluster.status.history?.clusterID = lastID
        (backup.metadata.name, backup.status.phase, backup.status.revision) = ("b", .succeeded, 5)
        (backup.status.incarnation, backup.status.clusterID) = ("i1", "c1")
        (backup.status.startTime, backup.status.completionTime) = (now, now)
        var evidence = RecoveryEvidence()
        evidence.add([backup], of: cluster, served: served, at: now)
        #expect(Self.ranking(evidence).first == expected && evidence.backup?.isFormer != true)
    }

    @Test("A request of a recovery with the ID of the last one is ignored")
    func repeated() {
        var cluster = EtcdCluster()
        cluster.metadata = ObjectMeta(name: "orders", namespace: "default")
        var operation = ClusterOperation()
        (operation.id, operation.type, operation.members) = ("1", .recover, ["orders-1"])
        cluster.metadata.annotations[EtcdCluster.operationKey] = operation.request
        operation.state = .succeeded
        cluster.status.operation = operation
        let step = RecoveryStep.takeRequest(cluster, now: .now)
        cluster = step.record
        #expect(!step.endsPass && cluster.status.operation == operation && cluster.status.recovery == nil)
        #expect(cluster.metadata.annotations[EtcdCluster.operationKey] == nil)
    }

    @Test("A member on a silent machine may have its data; the refusal says how to give the machine up")
    func silentHost() throws {
        var members = [
            MemberRemains(name: "m-0", isInPlace: true), MemberRemains(name: "m-1"), MemberRemains(name: "m-2"),
        ]
        try MemberRemains.requireLostQuorum(members, of: ObjectMeta(name: "orders"))
        members[1].silentHost = "rack2"
        let refusal = #expect(throws: ChangeRefusal.self) {
            try MemberRemains.requireLostQuorum(members, of: ObjectMeta(name: "orders"))
        }
        #expect(refusal?.description.contains("lodestone host remove rack2") ?? false)
    }

    @Test(
        "A backup without a record counts, unless the recorded one reaches further",
        arguments: [(Int64(89), "b"), (90, "later"), (120, "later")])
    func unrecordedBackup(reach: Int64, expected: String) throws {
        var cluster: EtcdCluster = EtcdCluster()
        cluster.spec.backup = BackupPolicy()
        cluster.status.incarnation = "one"
        var evidence: RecoveryEvidence = RecoveryEvidence()
        evidence.backup = Self.backup(80, logged: 90)
        #expect(evidence.searchedIncarnation(of: cluster, among: [], served: []) == "one")
        var figures: DataFigures = DataFigures()
        figures.revision = 85
        evidence.add(unrecorded: "later", of: "one", searched: "one", figures, reaching: reach, finished: .now)
        let choice: RecoveryChoice = try #require(evidence.choices.first)
        #expect(choice.name == expected && choice.revision == max(90, reach))

        var recovery: ClusterRecoveryStatus = ClusterRecoveryStatus()
        (recovery.phase, recovery.choices, recovery.approved) = (.recovering, [choice], choice.name)
        cluster.status.recovery = recovery
        let restore: ClusterRestore = try #require(RecoveryStep.restoringSpec(of: cluster).restore)
        let names: [String?] = [restore.backupRef?.name, restore.backup, restore.cluster?.incarnation]
        let wanted: [String?] = expected == "b" ? ["b", nil, nil] : [nil, "later", "one"]
        #expect(names == wanted && restore.latest)
    }

    @Test(
        "Beside a member, the storage is searched if no record has a backup, and only the same history counts",
        arguments: [("one", ["found", "m-0"]), ("given-up", ["m-0"])])
    func besideMember(incarnation: String, expected: [String]) {
        var cluster = EtcdCluster()
        cluster.spec.backup = BackupPolicy()
        cluster.status.incarnation = "one"
        var evidence = RecoveryEvidence()
        evidence.survivors = [Self.survivor("m-0", index: 90, revision: 85)]
        #expect(evidence.searchedIncarnation(of: cluster, among: [], served: []) == "one")
        evidence.add(unrecorded: "found", of: incarnation, searched: "one", DataFigures(), reaching: 99, finished: .now)
        #expect(evidence.choices.map(\.name) == expected)
    }

    @Test("In the middle of an upgrade, the backup is judged for the newest version that a member had")
    func versionOfRestore() {
        var cluster = EtcdCluster()
        cluster.status.members = ["3.5.30", "3.6.12", "3.5.30"].enumerated().map { index, version in
            var member = MemberStatus()
            member.name = "m-\(index)"
            member.peerURL = "peer-\(index)"
            member.settings = MemberSettings()
            member.settings?.version = version
            return member
        }
        #expect(RecoveryStep.restoringSpec(of: cluster).version == "3.6.12")
    }

    @Test(
        "A storage that could not be read shows among the choices, and no data is called the newest that is left",
        arguments: [
            (true, false, "b has the newest data that is left, with revision 80"),
            (true, true, "b has the newest data that was found, with revision 80"),
            (false, false, "no usable data is left"),
            (false, true, "no usable data was found"),
        ] as [(Bool, Bool, String)])
    func unreadStorage(hasBackup: Bool, isUnread: Bool, start: String) {
        var evidence: RecoveryEvidence = RecoveryEvidence()
        if hasBackup { evidence.backup = Self.backup(80) }
        if isUnread { evidence.storageProblem = "s3://vault: denied" }
        let end: String = "; the backup storage could not be read, and may have newer data: s3://vault: denied"
        let expected: String = isUnread ? start + end : start
        #expect(RecoveryStep.summary(of: evidence.choices) == expected)
        let isShown: Bool = Self.ranking(evidence).last == "storage unusable"
        #expect(isShown == isUnread)
    }

    @Test(
        "An unread storage is a rival of all data except a member that has every write for certain",
        arguments: [
            (true, 0, true, true), (true, 5, false, false), (false, 5, true, true), (false, 0, true, false),
            (false, nil, true, true), (false, nil, false, false),
        ] as [(Bool, Int64?, Bool, Bool)])
    func unreadRival(isBackup: Bool, lost: Int64?, isUnread: Bool, expected: Bool) {
        var evidence: RecoveryEvidence = RecoveryEvidence()
        if isUnread { evidence.storageProblem = "s3://vault: denied" }
        var choice: RecoveryChoice = RecoveryChoice()
        (choice.isBackup, choice.revision, choice.lostRevisions) = (isBackup, 80, lost)
        choice.loss = lost == nil ? .unknown : .exact
        #expect(choice.hasUnreadRival(among: [choice] + evidence.choices) == expected)
    }

    @Test(
        "After a failed attempt the storage is searched, also if no record names a former incarnation",
        arguments: [
            ("restored", true, ["served"], "restored"),
            (nil, true, ["served"], "recorded"),
            (nil, false, ["served", "older"], "served"),
            (nil, false, [], "failed"),
        ] as [(String?, Bool, [String], String)])
    func searchAfterFailure(restored: String?, hasRecord: Bool, served: [String], expected: String) {
        var cluster: EtcdCluster = EtcdCluster()
        cluster.spec.backup = BackupPolicy()
        cluster.status.incarnation = "failed"
        cluster.status.recovery = ClusterRecoveryStatus()
        cluster.status.recovery?.startTime = Timestamp(secondsSinceEpoch: 1000)
        cluster.status.restore = ClusterRestoreStatus()
        if let restored {
            var owner: BackedUpCluster = BackedUpCluster()
            owner.incarnation = restored
            cluster.status.restore?.cluster = owner
        }
        var record: EtcdBackup = EtcdBackup()
        record.metadata.name = "b"
        record.status.incarnation = "recorded"
        var evidence: RecoveryEvidence = RecoveryEvidence()
        if hasRecord { evidence.backup = Self.backup(80) }
        let records: [EtcdBackup] = hasRecord ? [record] : []
        #expect(evidence.searchedIncarnation(of: cluster, among: records, served: served) == expected)
    }
}

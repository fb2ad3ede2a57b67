import Model
import Report
import Testing

/// The state of migrations in the report.
struct MigrationReportTests {
    private static let now = Timestamp(secondsSinceEpoch: 1_000_000)

    private func migration(_ phase: MigrationPhase, _ conditions: [Condition]) -> EtcdMigration {
        var migration = EtcdMigration()
        migration.status.phase = phase
        migration.status.proof = MigrationProof()
        migration.status.proof?.verdict = .equal
        for condition in conditions { migration.status.conditions.set(condition, at: Self.now, generation: 1) }
        return migration
    }

    @Test(
        "A migration reaches the threshold of --fail-on by its state; Unknown counts as a warning",
        arguments: [
            (.ready, .synced, .true, "CaughtUp", false, false), (.ready, .synced, .false, "Behind", true, false),
            (.ready, .synced, .false, "SourceHistoryChanged", true, true),
            (.ready, .synced, .unknown, "NotFollowing", true, false),
            (.seeding, .synced, .unknown, "NotFollowing", true, false),
            (.completed, .synced, .unknown, "NotFollowing", false, false),
            (.completed, .synced, .false, "LateWritesConflict", true, true),
            (.completed, .sourceFrozen, .false, "WritesAfterCutover", true, true),
            (.completed, .sourceFrozen, .false, "FreezeLifted", true, false),
        ] as [(MigrationPhase, ConditionType, ConditionStatus, String, Bool, Bool)])
    func thresholds(
        phase: MigrationPhase, type: ConditionType, status: ConditionStatus, reason: String, warning: Bool,
        critical: Bool
    ) {
        let condition = Condition(type, status, reason: reason, message: "x")
        let report = ReportBuilder(at: Self.now).report(
            [], inspections: [], backups: [], migrations: [migration(phase, [condition])])
        #expect(report.hasFindings(from: .warning) == warning)
        #expect(report.hasFindings(from: .critical) == critical)
    }

    @Test(
        "Only a migration that cannot catch up gets a finding before its first comparison",
        arguments: [(.false, true), (.true, false), (.unknown, false)] as [(ConditionStatus, Bool)])
    func catchingUp(status: ConditionStatus, isReported: Bool) {
        var migration = migration(.replaying, [Condition(.catchingUp, status, reason: "Any", message: "both rates")])
        migration.status.proof = nil
        migration.spec.sourceRef = LocalReference(name: "orders")
        let finding = MigrationReport(migration, at: Self.now).finding?.finding
        #expect((finding?.message.hasSuffix(": both rates") == true) == isReported)
        #expect((finding?.remedySteps.description.hasPrefix("Reduce the writes to orders") == true) == isReported)
    }

    @Test(
        "After a rollback, the report warns unless the destination is frozen and has no newer keys",
        arguments: [
            (.true, 0, nil), (.true, 300, "after the rollback, 300 keys"), (.true, nil, "are not counted yet"),
            (.false, 0, "after the rollback, the freeze"), (.unknown, 300, "the freeze; 300 keys"),
        ] as [(ConditionStatus, Int64?, String?)])
    func rollback(frozen: ConditionStatus, keys: Int64?, text: String?) {
        var migration = migration(
            .rolledBack, [Condition(.destinationFrozen, frozen, reason: "Any", message: "the freeze")])
        var (rollback, newer) = (MigrationRollback(), MigrationNewerKeys())
        newer.created = keys ?? 0
        rollback.newerKeys = keys == nil ? nil : newer
        migration.status.rollback = rollback
        migration.status.proof?.message = "300 keys"
        let finding = MigrationReport(migration, at: Self.now).finding?.finding
        #expect(finding?.severity == (text == nil ? nil : .warning))
        if let text { #expect(finding?.message.hasSuffix(text) == true) }
    }

    @Test(
        "If the source has another history, the remedy offers the failover before any deletion",
        arguments: [
            ("SourceHistoryChanged", false, true), ("SourceHistoryChanged", true, false), ("Behind", false, false),
        ])
    func otherHistory(reason: String, isWayBack: Bool, isOffered: Bool) throws {
        var migration = migration(.ready, [Condition(.synced, .false, reason: reason, message: "x")])
        migration.metadata.name = "spare"
        migration.spec.sourceRef = LocalReference(name: "orders")
        migration.spec.destinationRef = LocalReference(name: "standby")
        migration.spec.reverses = isWayBack ? LocalReference(name: "move") : nil
        let remedy = try #require(MigrationReport(migration, at: Self.now).finding?.finding).remedySteps.description
        let offer =
            "standby may have the only copy of writes that orders has lost. To open standby for clients, run "
            + "`lodestone migrate failover spare`."
        #expect(remedy.hasPrefix(offer) == isOffered, "\(remedy)")
    }

    @Test(
        "A way back needs attention if a rollback would not keep all writes, also without spec.wayBack",
        arguments: [
            (.recording, .true, 99, .ok), (.recording, .false, 30, .ok), (.recording, .false, 31, .attention),
            (.waiting, .false, 99, .ok), (.inStep, .true, 99, .ok), (.notInStep, .false, 0, .attention),
            (.broken, .false, 0, .attention), (.broken, .false, 86401, .ok), (.ended, .false, 99, .ok),
        ] as [(MigrationWayBackState, ConditionStatus, Int64, ReportState)])
    func wayBack(way: MigrationWayBackState, status: ConditionStatus, seconds: Int64, state: ReportState) {
        var migration = migration(.completed, [Condition(.wayBack, status, reason: way.rawValue, message: "no space")])
        migration.status.completionTime = Self.now
        migration.status.wayBack = MigrationWayBack()
        migration.status.wayBack?.state = way
        migration.status.wayBack?.message = "no space"
        let report = MigrationReport(migration, at: Self.now + .seconds(seconds))
        #expect(report.state == state)
        #expect((report.finding?.finding.message.hasSuffix(": no space") == true) == (state == .attention))
    }

    @Test("The record of a way back has no row")
    func oneRow() {
        var first = migration(.failed, [])
        first.metadata.name = "move"
        var second = first
        second.metadata.name = "move-back"
        second.spec.reverses = LocalReference(name: "move")
        let report = ReportBuilder(at: Self.now).report([], inspections: [], backups: [], migrations: [first, second])
        #expect(report.migrations.map(\.name) == ["move"] && report.summary.warningFindings == 1)
    }

    @Test(
        "What waits for a person needs attention, with the command that accepts it",
        arguments: [
            (MigrationPhase.ready, "RisksNotAccepted", "approve move --accept SourceWritable"),
            (.completed, "RollbackRefused", "rollback move --accept LostWrites"),
        ])
    func refusal(phase: MigrationPhase, reason: String, command: String) throws {
        var migration = migration(
            phase,
            [
                Condition(.synced, .true, reason: "CaughtUp", message: "0 behind"),
                Condition(.ready, .false, reason: reason, message: "it waits"),
            ])
        migration.metadata = ObjectMeta(name: "move")
        var risk = MigrationRisk()
        risk.remedy = "stop the writers"
        migration.status.risks = phase == .ready ? [risk] : []
        let report = MigrationReport(migration, at: Self.now)
        let finding = try #require(report.finding?.finding)
        #expect(report.state == .attention && finding.message.hasSuffix(": it waits"))
        #expect(finding.remedySteps.commands.map(\.line) == ["lodestone migrate \(command)"])
        #expect(finding.remedy.contains("stop the writers") == (phase == .ready))
    }

    @Test("A migration whose cut-over has failed is not OK while it follows, and its finding has the cause")
    func failedCutOver() {
        let synced = Condition(.synced, .true, reason: "CaughtUp", message: "0 behind")
        let failed = Condition(.cutOver, .false, reason: "Unsupported", message: "the source requires users")
        let report = MigrationReport(migration(.ready, [synced, failed]), at: Self.now)
        #expect(report.state == .attention)
        #expect(report.finding?.finding.message.hasSuffix(": the source requires users") == true)
    }

    @Test(
        "Different data is critical until all differences are accepted",
        arguments: [([], 1, .critical), (["Leases"], 1, .ok), (["Leases"], 2, .critical), (["Users"], 1, .critical)]
            as [([String], Int64, ReportState)])
    func differences(accepted: [String], count: Int64, state: ReportState) {
        var migration = migration(.ready, [Condition(.synced, .true, reason: "CaughtUp", message: "0 behind")])
        migration.status.proof?.verdict = .different
        migration.status.proof?.differenceCount = count
        migration.status.proof?.differences = [
            MigrationDifference(code: "Leases", subject: "7", message: "it is missing")
        ]
        migration.spec.verification.accept = accepted
        #expect(MigrationReport(migration, at: Self.now).state == state)
    }
}

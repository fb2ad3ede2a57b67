/// The migration of a live cluster's data to another cluster: source, destination, method and cut-over.
public struct EtcdMigration: SpecifiedResource {
    public static let summary =
        "The migration of a live cluster's data to another cluster: source, destination, method, cut-over, and the "
        + "proof that both hold the same data."
    public static let kind = Kind("EtcdMigration", plural: "etcdmigrations", shortNames: ["em"], reportsReady: true)
    /// The annotation that gives up a cluster and the leases there, so that the migration is deleted without waiting.
    public static let abandonedSource = "lodestone.dev/abandon-source"

    /// The finalizer that keeps the record until the freeze is lifted and all jobs have stopped.
    ///
    /// Older migrations also share it on the record of their source.
    package static let finalizer: String = "lodestone.dev/migration"

    /// The finalizer of this migration on the record of a cluster that it freezes; each migration has its own, so that
    /// they do not remove each other's.
    package var sourceHold: String { "\(Self.finalizer)-\(metadata.uid.prefix(8))" }

    @usableFromInline var parts: RecordParts<EtcdMigrationSpec, EtcdMigrationStatus> = RecordParts()

    @inlinable public var metadata: ObjectMeta {
        unsafeAddress { parts.metadata.address }
        _modify { yield &parts.metadata.content }
    }

    @inlinable public var spec: EtcdMigrationSpec {
        unsafeAddress { parts.spec.address }
        _modify { yield &parts.spec.content }
    }

    @inlinable public var status: EtcdMigrationStatus {
        unsafeAddress { parts.status.address }
        _modify { yield &parts.status.content }
    }

    public init() {}

    public static let fields: [Field<EtcdMigration>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The source, the destination, the method and the cut-over.", required: true),
        Field("status", \.status, "The observed state of the migration, written by the controller."),
    ]

    public static let columns: [Column<EtcdMigration>] = [
        Column("Source", "The cluster that the data comes from.") { record in .string(record.spec.sourceRef.name) },
        Column("Destination", "The cluster that the data goes to.") { record in
            .string(record.spec.destinationRef.name)
        },
        Column("Method", "The method by which the data is moved.") { record in .string(record.spec.method.rawValue) },
        Column("Phase", "The phase of the migration.") { record in .string(record.status.phase.rawValue) },
        Column("Lag", "How many revisions the destination is behind.", type: .integer) { record in
            record.status.lagRevisions.map { .integer($0) } ?? .null
        },
        Column("Proof", "The verdict of the last comparison of source and destination.") { record in
            record.status.proof.map { .string($0.verdict.rawValue) } ?? .null
        },
        Column("Pause", "How long neither cluster accepted writes during the cut-over.") { record in
            record.status.pause.map { .string($0.goText) } ?? .null
        },
        Column("Way-Back", "The state of the way back, by which a rollback keeps all writes.") { record in
            record.status.wayBack.map { .string($0.state.rawValue) } ?? .null
        },
        Column("Risks", "What the cut-over or the rollback waits for, until it is gone or accepted.") { record in
            let open: [MigrationRiskType] = record.isRollbackRefused ? [.lostWrites] : record.openRisks.map(\.type)
            return open.isEmpty ? .null : .string(open.map(\.rawValue).joined(separator: ","))
        },
        .age,
        Column("Applied", "The revision of the source that the destination has reached.", type: .integer, wide: true) {
            record, _ in record.status.applied.map { .integer($0) } ?? .null
        },
        Column("Message", "Details about the phase.", wide: true) { record in .string(record.status.message) },
    ]

    /// Checks the rules that involve several fields.
    public func validate() -> [FieldProblem] {
        var problems: [FieldProblem] = []
        func problem(_ path: FieldPath, _ reason: FieldProblem.Reason, _ message: String) {
            problems.append(FieldProblem(path, reason, message))
        }
        // The v2 store and the keys of one cluster are separate data.
        if spec.sourceRef.name == spec.destinationRef.name, spec.method != .v2ToV3 {
            problem("spec.destinationRef.name", .invalid, "must name another cluster than spec.sourceRef")
        }
        problems += Inheritance.problems(ofDropped: spec.destination?.without ?? [], at: "spec.destination.without")
        let copies = spec.method == .copy
        if !copies, spec.method != .v2ToV3, !spec.selection.isEmpty {
            problem(
                "spec.selection", .forbidden,
                "does not apply to method \(spec.method.rawValue), which moves all keys; remove it, or use Copy or "
                    + "V2ToV3"
            )
        }
        if spec.method != .v2ToV3, !spec.hiddenPaths.isEmpty {
            problem("spec.hiddenPaths", .forbidden, "applies only to method V2ToV3; remove it")
        }
        if spec.method == .v2ToV3, spec.conflictPolicy == .keep {
            problem(
                "spec.conflictPolicy", .unsupported, "Keep is not supported with method V2ToV3; use Refuse or Overwrite"
            )
        }
        if !copies, spec.padRevisions {
            problem(
                "spec.padRevisions", .forbidden, "applies only to method Copy; remove it")
        }
        if spec.method != .copy, spec.method != .v2ToV3, spec.conflictPolicy != .refuse {
            problem(
                "spec.conflictPolicy", .forbidden,
                "must be Refuse with method \(spec.method.rawValue), which needs a new destination")
        }
        if spec.method == .snapshot, spec.cutover.mode == .never {
            problem(
                "spec.cutover.mode", .invalid,
                "Never is not possible with method Snapshot, which has no standby; use Exact or Copy")
        }
        if spec.method == .v2ToV3, spec.cutover.freeze == .alarm {
            problem(
                "spec.cutover.freeze", .invalid,
                "must be None with method V2ToV3: an alarm does not stop writes to v2 keys")
        }
        if spec.cutover.freeze == .gateway, !spec.movesGateways {
            problem(
                "spec.cutover.freeze", .invalid,
                "Gateway is not possible with spec.selection or method V2ToV3, because the gateways stay at the source")
        }
        if copies, !spec.selection.isEmpty, spec.cutover.source == .frozen {
            problem(
                "spec.cutover.source", .invalid,
                "must be Released or Removed with spec.selection, because the source keeps serving its other keys")
        }
        if !copies || spec.selection.isEmpty, spec.cutover.source == .removed {
            problem(
                "spec.cutover.source", .invalid, "Removed needs spec.selection; use Frozen or Released to move all keys"
            )
        }
        if spec.cutover.source == .removed, spec.conflictPolicy == .keep {
            problem(
                "spec.cutover.source", .invalid,
                "must not be Removed with conflictPolicy Keep, because keys that were kept were not compared")
        }
        if spec.wayBack, spec.method != .exact {
            problem("spec.wayBack", .forbidden, "needs method Exact, which keeps the revisions; remove it")
        }
        if spec.wayBack, spec.cutover.source != .frozen {
            problem(
                "spec.cutover.source", .invalid,
                "must be Frozen with spec.wayBack, because a write to the old source ends the way back")
        }
        if spec.method == .snapshot, spec.goal == .failedOver {
            problem("spec.goal", .invalid, "FailedOver is not possible with method Snapshot, which has no standby")
        }
        for (index, selection) in spec.selection.enumerated() {
            for (other, earlier) in spec.selection[..<index].enumerated()
            where selection.prefix.hasPrefix(earlier.prefix) || earlier.prefix.hasPrefix(selection.prefix) {
                problem(
                    FieldPath("spec.selection").appending(index).appending("prefix"), .invalid,
                    "overlaps with the prefix of spec.selection[\(other)]; remove one of them")
            }
        }
        return problems
    }

    /// Sets the longest pause and the kind of freeze, whose defaults depend on the method.
    public mutating func applyDefaults() {
        spec.cutover.maxPause =
            spec.cutover.maxPause ?? (spec.method == .snapshot ? .seconds(1800) : MigrationCutover.usualPause)
        spec.cutover.freeze = spec.cutover.freeze ?? (spec.method == .v2ToV3 ? MigrationFreeze.none : .alarm)
    }
}

/// The method by which data is moved.
public enum MigrationMethod: String, Choice {
    /// The destination gets the whole history: revisions, versions and leases equal those of the source.
    case exact = "Exact"
    /// Keys, values and leases are copied, then later changes; the destination has its own revisions.
    case copy = "Copy"
    /// The source is frozen, and the destination is restored from a snapshot of it and verified.
    case snapshot = "Snapshot"
    /// The v2 keys of an etcd 3.4 are copied as v3 keys, then later changes.
    case v2ToV3 = "V2ToV3"

    /// Whether the destination is restored from a snapshot of the source; otherwise it must already serve.
    public var restoresDestination: Bool { self == .exact || self == .snapshot }
}

/// What happens to keys that already exist at the destination.
public enum MigrationConflictPolicy: String, Choice {
    /// The migration fails if there are any.
    case refuse = "Refuse"
    /// Keys of the source replace them.
    case overwrite = "Overwrite"
    /// They stay; keys of the source with the same name are not copied.
    case keep = "Keep"
}

public enum MigrationGoal: String, Choice {
    /// The destination serves all clients.
    case migrated = "Migrated"
    /// The migration ends before the cut-over; the source serves as before.
    case cancelled = "Cancelled"
    /// After the cut-over, the source gets the writes of the destination and serves again; the destination is retired.
    case rolledBack = "RolledBack"
    /// The destination serves now: after a cut-over if the source serves, and otherwise with the data it has.
    case failedOver = "FailedOver"
}

/// The desired state of a migration.
public struct EtcdMigrationSpec: Structure {
    public var sourceRef = LocalReference()
    public var destinationRef = LocalReference()
    /// The destination's settings, if its record does not exist yet.
    public var destination: MigrationDestination?
    public var method = MigrationMethod.exact
    /// The keys to move; all if empty.
    public var selection: [MigrationSelection] = []
    /// Hidden nodes of a v2 store to copy: their names begin with `_`, and listings do not show them.
    public var hiddenPaths: [String] = []
    public var conflictPolicy = MigrationConflictPolicy.refuse
    public var padRevisions = false
    public var cutover = MigrationCutover()
    public var verification = MigrationVerification()
    public var rollbackWindow = Duration.seconds(86400)
    public var acceptedRisks: [MigrationRiskType] = []
    /// Whether the old source follows the destination during the rollback window, so that a rollback begins at once.
    public var wayBack: Bool = false
    /// The migration whose way back this one is; only the controller sets it.
    public var reverses: LocalReference?
    /// By how much a failover increases the revision of the destination; nil leaves it to ``RevisionRaise``.
    public var failoverRevisionBump: Int64?
    /// Whether a failover gives up a source that still serves.
    public var failoverLosesWrites: Bool = false
    public var goal = MigrationGoal.migrated
    /// Whether the migration starts no new phase; changes are still copied.
    public var paused = false

    public init() {}

    public static let fields: [Field<EtcdMigrationSpec>] = [
        Field("sourceRef", \.sourceRef, "The EtcdCluster that the data comes from.", required: true, .immutable),
        Field("destinationRef", \.destinationRef, "The EtcdCluster that the data goes to.", required: true, .immutable),
        Field(
            "destination", \.destination,
            "The destination's settings, if its record does not exist yet; those of the source if not given."),
        Field(
            "method", \.method,
            "The method: Exact keeps revisions and needs a new Local destination; Copy works with any destination; "
                + "Snapshot stops writes during the whole migration; V2ToV3 copies the v2 keys of etcd 3.4.",
            .immutable),
        Field(
            "selection", \.selection,
            "The keys to move (with V2ToV3, the directories); all if empty. Only for methods Copy and V2ToV3."),
        Field(
            "hiddenPaths", \.hiddenPaths,
            "Hidden nodes of a v2 store to copy, with all nodes below: their names begin with _, and listings do "
                + "not show them. Hidden nodes that change during the migration are copied automatically. So are those "
                + "that changed within the last 1,000 changes before it.",
            .atMost(1000)),
        Field(
            "conflictPolicy", \.conflictPolicy,
            "What happens to keys that already exist at the destination: Refuse, Overwrite or Keep. Overwrite "
                + "leaves the keys that only the destination has. With Keep, the destination's own keys win and are "
                + "not compared."),
        Field(
            "padRevisions", \.padRevisions,
            "Whether the destination's revision is increased to that of the source, so that clients never see it "
                + "decrease. The destination is then compacted at the cut-over, so that clients with an old watch read "
                + "everything again."),
        Field("cutover", \.cutover, "When and how the clients move to the destination."),
        Field("verification", \.verification, "How source and destination are compared."),
        Field(
            "rollbackWindow", \.rollbackWindow,
            "How long after the cut-over the goal RolledBack is accepted. With methods Exact and Snapshot, the "
                + "controller records the changes of the destination on its disk for this time, so that a rollback "
                + "keeps all writes.",
            .between(.zero, .seconds(365 * 86400)), .decision),
        Field(
            "acceptedRisks", \.acceptedRisks,
            "The types of status.risks for which the cut-over does not wait: LeasesWithoutGateway, SourceWritable, "
                + "DataNotMoved and NoWayBack. With LostWrites, a rollback does not wait for the way back, and leaves "
                + "the newer writes in the destination.", .decision),
        Field(
            "wayBack", \.wayBack,
            "Whether the old source follows the destination during the rollback window, so that a rollback begins at "
                + "once. It is then neither frozen nor stopped. Only for method Exact."),
        Field(
            "reverses", \.reverses,
            "The EtcdMigration whose way back this one is. The controller creates, changes and deletes such a record."),
        Field(
            "failoverRevisionBump", \.failoverRevisionBump,
            "By how much a failover with method Exact increases the revision of the destination; all earlier revisions "
                + "are compacted. 1000000000 if not given.",
            .range(0...1_000_000_000_000), .decision),
        Field(
            "failoverLosesWrites", \.failoverLosesWrites,
            "Whether a failover leaves the newer writes of a source that still serves behind, instead of cutting over.",
            .decision),
        Field(
            "goal", \.goal,
            "The goal: Migrated; Cancelled, to end the migration before the cut-over; RolledBack, to return to the "
                + "source "
                + "after the cut-over; FailedOver, to let the destination serve now, with the data it has if the source "
                + "is lost.", .decision),
        Field("paused", \.paused, "Whether the migration starts no new phase; changes are still copied.", .decision),
    ]
}

/// The settings of a destination whose record does not exist yet.
public struct MigrationDestination: Structure {
    /// The etcd version; the source's if not given.
    public var version: String?
    /// The number of members; the source's if not given.
    public var size: Int?
    /// The database size at which etcd rejects writes; the source's if not given.
    public var quota: ByteCount?
    /// The Secret with the etcd user for requests; the source's if not given.
    public var authSecretRef: LocalReference?
    /// Additional etcd flags by name, without the leading dashes; those of the source come first.
    public var args: [String: String] = [:]
    /// The pool in which the members run as Pods; the source's placement if not given.
    public var pool: String?
    /// The fields of the source's spec that the destination does not inherit.
    public var without: [String] = []

    public init() {}

    public static let fields: [Field<MigrationDestination>] = [
        Field("version", \.version, "The etcd version to run; the source's if not given.", .nonEmpty),
        Field("size", \.size, "The number of members; the source's if not given.", .range(1...7)),
        Field(
            "quota", \.quota,
            "The database size at which etcd rejects writes; the source's if not given, else 2 GiB, etcd's default."),
        Field(
            "authSecretRef", \.authSecretRef, "The Secret with the etcd user for requests; the source's if not given."),
        Field(
            "args", \.args,
            "Additional etcd flags by name, without the leading dashes, such as max-request-bytes. The flags of the "
                + "source are copied if it is Local or runs on the controller's machine.", .atMost(64)),
        Field(
            "pool", \.pool, "The EtcdHostPool in which the members run as Pods; the source's placement if not given.",
            .nonEmpty),
        Field(
            "without", \.without,
            "The fields of the source's spec that the destination does not inherit, such as tls, or args.NAME for one "
                + "flag.", .atMost(64)),
    ]
}

/// Keys with a prefix, and their prefix at the destination.
public struct MigrationSelection: Structure {
    public var prefix = ""
    /// The prefix of the keys at the destination; the same if not given.
    public var rewriteTo: String?

    public init() {}

    public static let fields: [Field<MigrationSelection>] = [
        Field("prefix", \.prefix, "The prefix of the keys.", required: true, .nonEmpty),
        Field(
            "rewriteTo", \.rewriteTo, "The prefix of the keys at the destination; the same if not given.", .nonEmpty),
    ]
}

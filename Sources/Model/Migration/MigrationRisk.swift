/// What a move cannot make safe, so that a person must accept it.
public enum MigrationRiskType: String, Choice {
    /// Clients renew leases directly at the members, so a lock can get two holders while the controller is down.
    case leasesWithoutGateway = "LeasesWithoutGateway"
    /// The source takes writes to the moved keys after the cut-over.
    case sourceWritable = "SourceWritable"
    /// The source has data that the method does not move.
    case dataNotMoved = "DataNotMoved"
    /// No rollback will keep the writes to the destination.
    case noWayBack = "NoWayBack"
    /// The rollback leaves writes in the destination.
    case lostWrites = "LostWrites"
}

/// One risk of a cut-over.
public struct MigrationRisk: Structure {
    public var type: MigrationRiskType = .sourceWritable
    public var message: String = ""
    public var remedy: String = ""
    public var isAccepted: Bool = false

    /// Creates a risk without a text.
    public init() {}

    public static let fields: [Field<MigrationRisk>] = [
        Field("type", \.type, "The type, as used in spec.acceptedRisks."),
        Field("message", \.message, "What was seen, and what can go wrong."),
        Field("remedy", \.remedy, "How to remove the risk."),
        Field("accepted", \.isAccepted, "Whether spec.acceptedRisks lists it."),
    ]
}

/// What a rollback would lose if it began now without a way back.
public struct MigrationRollbackLoss: Structure {
    /// Nil if they cannot be counted.
    public var writes: Int64?
    public var cause: String = ""
    public var time: Timestamp?

    /// Creates an unknown loss.
    public init() {}

    public static let fields: [Field<MigrationRollbackLoss>] = [
        Field("writes", \.writes, "How many writes only the destination has; missing if that is unknown."),
        Field("cause", \.cause, "Why the writes could not be counted."),
        Field("time", \.time, "When the writes were counted."),
    ]
}

extension EtcdMigration {
    /// The reason of the condition Ready while a wanted cut-over waits for its risks.
    package static let risksNotAccepted: String = "RisksNotAccepted"

    /// Whether a wanted cut-over or rollback waits for a person.
    package var awaitsAcceptance: Bool {
        isRollbackRefused || status.conditions[.ready]?.reason == Self.risksNotAccepted
    }

    /// Whether the spec lets a rollback leave writes in the destination.
    package var acceptsLostWrites: Bool { spec.acceptedRisks.contains(.lostWrites) }

    /// Whether a rollback waits, because it would lose writes and the spec does not accept that.
    package var isRollbackRefused: Bool {
        status.phase == .completed && spec.goal == .rolledBack && !acceptsLostWrites
            && status.rollbackLoss.map { $0.writes != 0 } ?? false
    }

    /// The risks for which the cut-over waits.
    package var openRisks: [MigrationRisk] { status.risks.filter { !spec.acceptedRisks.contains($0.type) } }

    /// The name by which users know the move; a way back is a part of the migration that it reverses.
    package var moveName: String { spec.reverses?.name ?? metadata.name }

    /// The step that accepts risks, as a clause.
    package func acceptance(of risks: [MigrationRiskType]) -> String {
        let names: [String] = risks.map(\.rawValue)
        let verb: String =
            if spec.reverses != nil || status.phase == .completed {
                "rollback"
            } else {
                spec.goal == .failedOver ? "failover" : "approve"
            }
        return "add \(names.joined(separator: ", ")) to spec.acceptedRisks, or run "
            + "\(metadata.command("migrate \(verb) \(moveName) --accept \(names.joined(separator: ","))"))"
    }
}

extension EtcdMigrationSpec {
    /// Whether the source is retired after the move; otherwise it keeps serving other keys or clients.
    package var retiresSource: Bool { movesGateways && cutover.source == .frozen }

    /// Whether the changes of the destination are recorded after the cut-over, so that a rollback keeps them.
    package var keepsWayBack: Bool {
        method.restoresDestination && retiresSource && rollbackWindow > .zero && reverses == nil
    }
}

/// The state of the way back, on which the old source follows the destination after the cut-over.
public enum MigrationWayBackState: String, Choice {
    /// The changes of the destination are recorded, and the old source gets them only in a rollback.
    case recording = "Recording"
    /// The old source does not follow yet; the changes of the destination are recorded.
    case waiting = "Waiting"
    /// The old source follows the destination, and a rollback keeps all writes.
    case inStep = "InStep"
    /// The old source lacks changes, differs or does not answer; a rollback waits for it.
    case notInStep = "NotInStep"
    /// The rollback is cutting over to the old source.
    case returning = "Returning"
    /// The old source serves again.
    case returned = "Returned"
    /// The old source cannot follow any more, for example because a client wrote to it.
    case broken = "Broken"
    /// The rollback window has ended, or a user has ended the way back.
    case ended = "Ended"
}

public struct MigrationWayBack: Structure {
    public var state: MigrationWayBackState = .waiting
    public var message: String = ""
    /// The name of the EtcdMigration that copies the changes back; empty until it exists.
    public var migration: String = ""
    public var applied: Int64?
    /// How many revisions the old source is behind; missing if that is unknown.
    public var lagRevisions: Int64?
    /// Missing while the recording is not known to be up to date.
    public var recorded: Int64?
    public var closeTime: Timestamp?

    /// Creates a way back that has not started.
    public init() {}

    /// Whether the old source follows the destination, or will follow it.
    public var isActive: Bool { ![.returned, .broken, .ended].contains(state) }

    public static let fields: [Field<MigrationWayBack>] = [
        Field(
            "state", \.state, "The state: Recording, Waiting, InStep, NotInStep, Returning, Returned, Broken or Ended."),
        Field("message", \.message, "Details about the state."),
        Field("migration", \.migration, "The name of the EtcdMigration that copies the changes back."),
        Field("applied", \.applied, "The revision of the destination that the old source has reached."),
        Field(
            "lagRevisions", \.lagRevisions,
            "How many revisions the old source is behind; missing if that is unknown."),
        Field(
            "recorded", \.recorded,
            "The revision of the destination up to which changes are recorded; missing unless the recording runs."),
        Field(
            "closeTime", \.closeTime,
            "When the old source was checked for writes of clients, after it stopped following."),
    ]
}

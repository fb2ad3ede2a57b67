/// One thing that the creation, change or deletion of a record does, in plain words.
///
/// The verb stands apart from the rest of the sentence, so that a reader can put it into another tense.
public struct RecordEffect: Structure {
    /// The action, in the present tense.
    public enum Verb: String, Choice {
        case creates
        case deletes
        case changes
        case upgrades
        case downgrades
        case restarts
        case adds
        case removes
        case moves
        case replaces
        case starts
        case stops
        case pauses
        case resumes
        case cancels
        case reverts
        case turnsOn = "turns on"
        case turnsOff = "turns off"
        case approves
        case accepts
        case restores
        case gets
        case keeps
        case grants
        case revokes
        case limits
    }

    public var verb: Verb = .changes
    public var object: String = ""
    public var field: String = ""
    public var dangerous: Bool = false

    public init() {}

    package init(_ verb: Verb, _ object: String, field: String = "", dangerous: Bool = false) {
        self.verb = verb
        self.object = object
        self.field = field
        self.dangerous = dangerous
    }

    public static let fields: [Field<RecordEffect>] = [
        Field("verb", \.verb, "The action, which begins the sentence."),
        Field("object", \.object, "The rest of the sentence, such as \"3 members\"."),
        Field("field", \.field, "The field that has the effect; empty for the record as a whole."),
        Field("dangerous", \.dangerous, "Whether clients can lose data, access or service, or the data a protection."),
    ]

    /// The sentence without its subject, such as "restarts 3 members".
    public var sentence: String { "\(verb.rawValue) \(object)" }
}

extension [RecordEffect] {
    /// All sentences in one line.
    package var summary: String { map(\.sentence).joined(separator: "; ") }
}

/// What a user did to a record, or what the controller did to a cluster.
public struct RecordedChange: Structure {
    public enum Action: String, Choice {
        case created = "Created"
        case changed = "Changed"
        case deleted = "Deleted"
        /// Work of the controller, or an act that changes no record; the effects say what it was.
        case performed = "Performed"
    }

    /// A field with its values as text; a value is nil if the field was absent, or if it is secret.
    public struct ChangedField: Structure {
        public var path: String = ""
        public var from: String?
        public var to: String?

        public init() {}

        public init(_ path: String, from: String?, to: String?) {
            self.path = path
            self.from = from
            self.to = to
        }

        public static let fields: [Field<ChangedField>] = [
            Field("path", \.path, "The field, such as spec.version."),
            Field("from", \.from, "The former value; absent if there was none, or if it is secret."),
            Field("to", \.to, "The new value; absent if there is none, or if it is secret."),
        ]
    }

    /// When it happened, or when the work began; the journal keeps milliseconds.
    public var time: Timestamp = Timestamp(secondsSinceEpoch: 0)
    /// When the work ended, or the time of the last of several folded changes.
    public var end: Timestamp?
    /// Empty for the controller.
    public var user: String = ""
    public var action: Action = .changed
    /// The kind of the record, such as `EtcdCluster`.
    public var kind: String = ""
    public var name: String = ""
    /// In a folded change, each field has its first and its last value.
    public var changedFields: [ChangedField] = []
    /// The number of further fields that did not fit.
    public var omittedFields: Int = 0
    /// Sentences without their subject, in the past tense: "upgraded orders from 3.5.16 to 3.5.30".
    public var effects: [String] = []
    public var isPlanned: Bool = false
    /// Whether clients could lose data, access or service, or the data a protection; limits cut such changes last.
    public var isDangerous: Bool = false
    /// How many changes of the same fields by the same user this stands for; only the journal sets it.
    public var count: Int = 1

    public init() {}

    public init(
        _ action: Action, kind: String, name: String, by user: String, at time: Timestamp,
        fields: [ChangedField] = [], effects: [String] = []
    ) {
        self.action = action
        self.kind = kind
        self.name = name
        self.user = user
        self.time = time
        changedFields = fields
        self.effects = effects
    }

    public static let fields: [Field<RecordedChange>] = [
        Field("time", \.time, "When it happened, or when the work began."),
        Field("end", \.end, "When the work ended, or the time of the last of several changes."),
        Field("user", \.user, "Who did it; absent for the controller."),
        Field("action", \.action, "Created, Changed or Deleted for a record, and Performed for work."),
        Field("kind", \.kind, "The kind of the record."),
        Field("name", \.name, "The name of the record."),
        Field("fields", \.changedFields, "The fields that changed."),
        Field("omittedFields", \.omittedFields, "The number of further fields that changed."),
        Field("effects", \.effects, "What it did, in plain words."),
        Field("planned", \.isPlanned, "Whether it was planned work."),
        Field("dangerous", \.isDangerous, "Whether it could cost data, access, service or a protection."),
        Field("count", \.count, "How many changes of the same fields by the same user this stands for."),
    ]
}

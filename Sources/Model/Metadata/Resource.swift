/// A record: a structure with a kind and metadata.
public protocol Resource: Structure {
    static var kind: Kind { get }

    /// The description of the kind that `kubectl explain` shows.
    static var summary: String { get }

    var metadata: ObjectMeta { get set }

    /// The columns of lists, after the name.
    static var columns: [Column<Self>] { get }

    /// Sets defaults that depend on other fields, so that the stored record shows them.
    mutating func applyDefaults()

    /// Gives a written document the values of the protecting fields that it omits; `stored` is nil for a new record.
    static func resolved(_ document: Value, replacing stored: Value?) -> ResolvedRecord

    /// Checks rules that involve several fields; the rules of single fields are checked before.
    func validate() -> [FieldProblem]
}

extension Resource {
    public mutating func applyDefaults() {}

    public static func resolved(_ document: Value, replacing _: Value?) -> ResolvedRecord { ResolvedRecord(document) }

    public func validate() -> [FieldProblem] { [] }

    /// The namespace and name, for messages.
    public var displayName: String {
        metadata.namespace.isEmpty ? metadata.name : "\(metadata.namespace)/\(metadata.name)"
    }
}

/// A record with a desired state in `spec` and an observed state in `status`.
public protocol SpecifiedResource: Resource {
    /// The type of the desired state.
    associatedtype Spec: Structure
    /// The type of the observed state.
    associatedtype Status: Structure

    /// The desired state, which users write.
    var spec: Spec { get set }

    /// The observed state, which the controller writes.
    var status: Status { get set }
}

/// A column of the table that shows a list of records.
public struct Column<Record: Sendable>: Sendable {
    /// The types of cells, by their names in Kubernetes.
    public enum CellType: String, Sendable {
        case string
        case integer
        case number
        case boolean
        /// A time, shown as an age.
        case date
    }

    public let name: String
    public let description: String
    public let type: CellType
    /// Whether it shows only in wide tables.
    public let isWide: Bool
    /// How the value of a cell is determined.
    enum Content: Sendable {
        /// From the record only.
        case lasting(@Sendable (Record) -> Value)
        /// The age of a time in the record.
        case age(@Sendable (Record) -> Timestamp?)
        /// From the record and the present time.
        case passing(@Sendable (Record, Timestamp) -> Value)
    }

    let content: Content

    /// The cell of a record at a given time.
    public func cell(_ record: Record, _ now: Timestamp) -> Value {
        switch content {
        case .lasting(let value): value(record)
        case .age(let moment): moment(record).map { .string((now - $0).ageText) } ?? .null
        case .passing(let value): value(record, now)
        }
    }

    /// Creates a column whose cells depend on the record only; the API caches such cells, and ages.
    public init(
        _ name: String, _ description: String, type: CellType = .string, wide: Bool = false,
        _ cell: @escaping @Sendable (Record) -> Value
    ) {
        self.init(name, description, type, wide, .lasting(cell))
    }

    /// Creates a column that shows the age of a time.
    public init(
        _ name: String, _ description: String, wide: Bool = false, since: @escaping @Sendable (Record) -> Timestamp?
    ) {
        self.init(name, description, .string, wide, .age(since))
    }

    /// Creates a column whose cells also depend on the present time; they are not cached.
    public init(
        _ name: String, _ description: String, type: CellType = .string, wide: Bool = false,
        _ cell: @escaping @Sendable (Record, Timestamp) -> Value
    ) {
        self.init(name, description, type, wide, .passing(cell))
    }

    private init(_ name: String, _ description: String, _ type: CellType, _ isWide: Bool, _ content: Content) {
        self.name = name
        self.description = description
        self.type = type
        self.isWide = isWide
        self.content = content
    }
}

extension Column where Record: Resource {
    public static var age: Column {
        Column("Age", "The time since the record was created.", since: { $0.metadata.creationTimestamp })
    }
}

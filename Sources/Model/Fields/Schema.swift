/// The schema of a value in the terms of OpenAPI, generated from the field declarations of the Swift types.
public struct Schema: Sendable, Equatable {
    public indirect enum Shape: Sendable, Equatable {
        /// Text; optionally one of a fixed set, or in a named format such as `date-time`.
        case string(oneOf: [String], format: String?)
        case integer
        case number
        case boolean
        /// A list whose elements have one schema.
        case array(of: Schema)
        /// An object with any member names, whose values have one schema.
        case map(of: Schema)
        case object(fields: [Property])
        /// Any value; it is stored unchanged.
        case any
    }

    /// One declared field of an object.
    public struct Property: Sendable, Equatable {
        public let name: String
        public let schema: Schema
        public let description: String
        public let isRequired: Bool
    }

    /// How clients own the elements of a list (Kubernetes' `x-kubernetes-list-type`).
    public enum ListType: Sendable, Equatable {
        /// One client owns the whole list.
        case atomic
        /// Each element has its own owner; the value identifies the element.
        case set
        /// Each element has its own owner; key fields identify the element.
        case map(keys: [String])
    }

    public var shape: Shape
    /// How clients own the elements of a list.
    public var listType = ListType.atomic
    /// The smallest allowed number; nil if there is no limit.
    public var minimum: Int64?
    /// The largest allowed number; nil if there is no limit.
    public var maximum: Int64?
    /// An example for documentation, such as `30s`.
    public var example: String?
    /// The value of the field if it is not given.
    public var defaultValue: Value?
    /// A regular expression that every valid text matches.
    public var pattern: String?
    /// The numbers that may be written in place of a text: `.integer` or `.number`.
    public var numbers: Shape?
    /// The only whole numbers that are valid; empty if all are.
    public var choices: [Int64] = []
    /// Whether the value cannot change after the record was created.
    public var isImmutable: Bool = false
    /// What a write means that omits the field; nil if the field then gets its default.
    public var protection: Protection?
    public var declining: Protection.Declining = .never
    /// Whether the field lists users or rights.
    public var grantsAccess: Bool = false
    /// Whether the field holds a decision of an operator, which a manifest that never named it leaves alone.
    public var isDecision: Bool = false

    public init(_ shape: Shape, example: String? = nil, pattern: String? = nil, numbers: Shape? = nil) {
        self.shape = shape
        self.example = example
        self.pattern = pattern
        self.numbers = numbers
    }
}

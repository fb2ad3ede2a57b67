/// The path of a field in a record, in the format of Kubernetes: `spec.members[0].name`.
public struct FieldPath: Sendable, Hashable, CustomStringConvertible, ExpressibleByStringLiteral {
    public enum Step: Sendable, Hashable {
        /// Into the member of an object.
        case member(String)
        /// Into an element of a list.
        case element(Int)
    }

    /// The steps from the root of the record.
    public var steps: [Step]

    public init(_ steps: [Step] = []) {
        self.steps = steps
    }

    /// Creates a path from dotted member names.
    public init(stringLiteral value: String) {
        steps = value.split(separator: ".").map { .member(String($0)) }
    }

    /// This path with one more member name.
    public func appending(_ member: String) -> FieldPath {
        FieldPath(steps + [.member(member)])
    }

    /// This path with one more element index.
    public func appending(_ index: Int) -> FieldPath {
        FieldPath(steps + [.element(index)])
    }

    public var description: String {
        var text = ""
        for step in steps {
            switch step {
            case .member(let name):
                if name.contains(".") || name.contains("/") {
                    text += "[\(name)]"
                } else {
                    text += text.isEmpty ? name : ".\(name)"
                }
            case .element(let index): text += "[\(index)]"
            }
        }
        return text
    }
}

public struct FieldProblem: Sendable, Hashable, CustomStringConvertible {
    /// The types of problems, by the names of Kubernetes for the causes of an invalid object.
    public enum Reason: String, Sendable, Hashable {
        /// The field does not exist in this kind.
        case unknown = "FieldValueUnknown"
        case required = "FieldValueRequired"
        /// The value has the wrong type or is out of range.
        case invalid = "FieldValueInvalid"
        case unsupported = "FieldValueNotSupported"
        /// The value may not be set or changed here.
        case forbidden = "FieldValueForbidden"
        /// The value refers to something that does not exist.
        case missing = "FieldValueNotFound"
        /// The value must be unique and is not.
        case duplicate = "FieldValueDuplicate"
    }

    public let path: FieldPath
    public let reason: Reason
    /// The problem and its remedy, without the path.
    public let message: String

    public init(_ path: FieldPath, _ reason: Reason, _ message: String) {
        self.path = path
        self.reason = reason
        self.message = message
    }

    public var description: String { "\(path): \(message)" }
}

public struct InvalidRecord: Error, Sendable, Equatable, CustomStringConvertible {
    /// The kind in the record, as far as it could be read.
    public let kind: String
    /// The name in the record, as far as it could be read.
    public let name: String
    /// The problems, in the order of the fields.
    public let problems: [FieldProblem]

    public init(kind: String, name: String, problems: [FieldProblem]) {
        self.kind = kind
        self.name = name
        self.problems = problems
    }

    /// The problem on the same line if there is one, else a list.
    public var description: String {
        let subject = "\(kind) \"\(name)\" is invalid"
        if let only = problems.first, problems.count == 1 { return "\(subject): \(only)" }
        return "\(subject):" + problems.map { "\n* \($0)" }.joined()
    }
}

package import Model

/// One step of the path to a field, as in Kubernetes' `FieldsV1`.
///
/// A step goes into a member (`f:`), or to the element of a list with certain keys (`k:`), with a certain value (`v:`)
/// or with an index (`i:`, which this server never writes).
package struct FieldStep: Hashable, Sendable, Comparable, CustomStringConvertible {
    private enum Form: String {
        case member = "f"
        case keys = "k"
        case value = "v"
        case index = "i"
    }

    private let form: Form
    /// The member's name, or JSON for elements; its members are sorted by name, so that equal steps have equal texts.
    private let content: String

    private init(_ form: Form, _ content: String) {
        self.form = form
        self.content = content
    }

    package static func member(_ name: String) -> FieldStep {
        FieldStep(.member, name)
    }

    /// Returns the step to a list element that is identified by keys; missing keys are left out.
    package static func element(_ element: Value, keys: [String]) -> FieldStep {
        var members = Value.Members()
        for key in keys {
            if let value = element[key] {
                members.append(key, value)
            }
        }
        return FieldStep(.keys, ordered(.object(members)).json)
    }

    package static func element(_ value: Value) -> FieldStep {
        FieldStep(.value, ordered(value).json)
    }

    /// Parses a step; nil for an invalid text.
    init?(_ text: String) {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, let form = Form(rawValue: String(parts[0])) else { return nil }
        let content = String(parts[1])
        switch form {
        case .member: self.init(form, content)
        case .keys, .value:
            guard let value = try? Value(json: content), form == .value || value.members != nil else { return nil }
            self.init(form, Self.ordered(value).json)
        case .index:
            guard Int(content) != nil else { return nil }
            self.init(form, content)
        }
    }

    /// The name of the member; nil for other steps.
    var memberName: String? { form == .member ? content : nil }

    /// The step as `FieldsV1` writes it.
    var text: String { "\(form.rawValue):\(content)" }

    /// The step as Kubernetes shows it in the path of a field: `.size`, `[type="Ready"]`.
    package var description: String {
        switch form {
        case .member: ".\(content)"
        case .index: "[\(content)]"
        case .value: "[=\(content)]"
        case .keys:
            "["
                + ((try? Value(json: content))?.members ?? [:]).map { "\($0.key)=\($0.value.json)" }
                .joined(separator: ",") + "]"
        }
    }

    /// Sorts steps as Kubernetes does: by form, then by content.
    package static func < (left: FieldStep, right: FieldStep) -> Bool {
        (left.form.rawValue, left.content) < (right.form.rawValue, right.content)
    }

    private static func ordered(_ value: Value) -> Value {
        switch value {
        case .object(let members):
            var sorted = Value.Members()
            for (key, value) in members.sorted(by: { $0.key < $1.key }) {
                sorted.append(key, ordered(value))
            }
            return .object(sorted)
        case .array(let elements): return .array(elements.map(ordered))
        default: return value
        }
    }
}

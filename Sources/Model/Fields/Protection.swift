/// Declares that a field protects data, and so what it means if a write omits it; see ``ResolvedRecord``.
public struct Protection: Sendable, Equatable {
    /// How a part of a spec says that it is off.
    public enum Declining: Sendable {
        case never
        /// With `enabled: false`, whatever else it has.
        case bySwitch
        /// With `enabled: false` and nothing else, because the part has a field of that name itself.
        case bySwitchAlone

        func holds(for part: Value) -> Bool {
            switch self {
            case .never: false
            case .bySwitch: part[Protection.switchName] == false
            case .bySwitchAlone: part == Protection.refusal
            }
        }
    }

    static let switchName: String = "enabled"
    /// The value that turns a part of a spec off.
    package static let refusal: Value = [switchName: false]

    /// The value in a new record; without one, the field stays absent.
    public var safe: Value?
    /// Whether only a Local cluster gets the safe value.
    public var isLocalOnly: Bool = false
    /// The field beside this one that can take its place.
    public var alternative: String?
    /// The value that ends the protection; without one, the field can only get other values.
    public var lowering: Value?
    /// A setting that lowers a part which cannot be turned off, such as `daily: 0`.
    public var example: String?
    /// The field that identifies the elements of a list, each of which is a protection of its own.
    public var elementKey: String?
}

extension Rule {
    /// The field protects data: a new record gets its safe value, and a write that omits it keeps its value.
    public static func protects(
        safe: Value? = .none, ifLocal isLocalOnly: Bool = false, unless alternative: String? = nil,
        lowering: Value? = .none, example: String? = nil, eachBy elementKey: String? = nil
    ) -> Rule {
        Rule { schema in
            schema.protection = Protection(
                safe: safe, isLocalOnly: isLocalOnly, alternative: alternative,
                lowering: schema.declining == .never ? lowering : .some(Protection.refusal), example: example,
                elementKey: elementKey)
        } _: { _ in
            nil
        }
    }

    /// An operator decides the field with a command, and harm follows if a pipeline takes the decision back.
    ///
    /// So a manifest that omits the field keeps its value, unless the former manifest named it.
    public static var decision: Rule { Rule(refine: { $0.isDecision = true }, { _ in nil }) }

    /// The field gives access, so a write that omits it removes it, also from a part that is kept.
    public static var grantsAccess: Rule { Rule(refine: { $0.grantsAccess = true }, { _ in nil }) }
}

extension Schema {
    /// The fields of an object; none for another shape.
    package var properties: [Property] { if case .object(let fields) = shape { fields } else { [] } }

    /// The schema of the elements of a list.
    var element: Schema? { if case .array(let element) = shape { element } else { nil } }
}

/// A list of rules that allow actions; a `RoleBinding` grants the role to users and groups.
///
/// An action that no rule allows is rejected. The roles `viewer`, `operator` and `admin` are built in: they are equal
/// on all servers and cannot be changed.
public struct Role: Resource {
    public static let summary =
        "A set of rights: verbs on kinds of records. A RoleBinding grants it to users and groups."

    public static let kind = Kind(
        group: Kind.lodestoneGroup, version: "v1alpha1", name: "Role", plural: "roles", shortNames: [],
        categories: ["access"], isNamespaced: false, hasStatus: false)
    public static let builtInLabel = "lodestone.dev/built-in"
    public var metadata = ObjectMeta()
    public var spec = RoleSpec()

    public init() {}

    public init(name: String, rules: [RoleRule]) {
        metadata = ObjectMeta(name: name, namespace: "")
        spec.rules = rules
    }

    public static let fields: [Field<Role>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The rules of the role.", required: true),
    ]

    public static let columns: [Column<Role>] = [
        Column("Rules", "The number of rules.", type: .integer) { record, _ in
            .integer(Int64(record.spec.rules.count))
        },
        Column("Built-in", "Whether the role is built in and cannot be changed.", type: .boolean) {
            record, _ in .bool(record.metadata.labels[builtInLabel] != nil)
        },
        .age,
        Column("Allows", "The rules in short form.", wide: true) { record, _ in
            .string(record.spec.rules.map(\.description).joined(separator: "; "))
        },
    ]

    /// Checks the rules that involve several fields.
    public func validate() -> [FieldProblem] {
        spec.rules.enumerated().flatMap { index, rule in
            rule.problems(at: FieldPath("spec.rules").appending(index))
        }
    }
}

public struct RoleSpec: Structure {
    /// The rules; an action is allowed if one rule allows it.
    public var rules: [RoleRule] = []

    /// Creates an empty list of rules, which allows nothing.
    public init() {}

    public static let fields: [Field<RoleSpec>] = [
        Field(
            "rules", \.rules, "The rules. An action is allowed if one rule allows it.", .atMost(100)
        )
    ]
}

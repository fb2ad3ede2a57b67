/// Grants a role to users and groups, in all or in some namespaces.
public struct RoleBinding: Resource {
    public static let summary =
        "Grants a Role to users and groups, in all or in some namespaces."
    public static let kind = Kind(
        group: Kind.lodestoneGroup, version: "v1alpha1", name: "RoleBinding", plural: "rolebindings", shortNames: [],
        categories: ["access"], isNamespaced: false, hasStatus: false)
    public var metadata = ObjectMeta()
    public var spec = RoleBindingSpec()

    public init() {}

    public init(name: String, role: String, subjects: [AccessSubject], namespaces: [String] = []) {
        metadata = ObjectMeta(name: name, namespace: "")
        spec.role = role
        spec.subjects = subjects
        spec.namespaces = namespaces
    }

    public static let fields: [Field<RoleBinding>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The role, its subjects and its namespaces.", required: true),
    ]

    public static let columns: [Column<RoleBinding>] = [
        Column("Role", "The role that is granted.") { record, _ in .string(record.spec.role) },
        Column("Subjects", "The users and groups that get the role.") { record, _ in
            .string(record.spec.subjects.map(\.description).joined(separator: ","))
        },
        Column("Namespaces", "The namespaces in which the role applies.") { record, _ in
            .string(record.spec.namespaces.isEmpty ? "everywhere" : record.spec.namespaces.joined(separator: ","))
        },
        .age,
    ]

    /// Checks the names of namespaces.
    public func validate() -> [FieldProblem] {
        spec.namespaces.enumerated().compactMap { index, name in
            ObjectMeta.isSubdomain(name) && name.utf8.count <= 63
                ? nil
                : FieldProblem(
                    FieldPath("spec.namespaces").appending(index), .invalid,
                    "\"\(name)\" is not a valid namespace name; remove the list to grant the role everywhere")
        }
    }
}

/// The role, its subjects and its namespaces.
public struct RoleBindingSpec: Structure {
    public var role = ""
    public var subjects: [AccessSubject] = []
    /// The namespaces in which the role applies; everywhere if there are none.
    public var namespaces: [String] = []

    public init() {}

    public static let fields: [Field<RoleBindingSpec>] = [
        Field(
            "role", \.role, "The name of the role: viewer, operator, admin, or one of your own.", required: true,
            .nonEmpty),
        Field("subjects", \.subjects, "The users and groups that get the role.", .atMost(1000)),
        Field(
            "namespaces", \.namespaces,
            "The namespaces in which the role applies; everywhere if there are none. Rights to kinds without a "
                + "namespace "
                + "and to paths such as /metrics need a binding without namespaces.", .atMost(1000)),
    ]
}

public enum AccessSubjectKind: String, Choice, Hashable {
    case user = "User"
    /// A group: all its users.
    case group = "Group"
}

public struct AccessSubject: Structure, Hashable, CustomStringConvertible {
    public var kind = AccessSubjectKind.user
    public var name = ""

    public init() {}

    public init(_ kind: AccessSubjectKind, _ name: String) {
        self.kind = kind
        self.name = name
    }

    public static let fields: [Field<AccessSubject>] = [
        Field("kind", \.kind, "User or Group.", required: true),
        Field(
            "name", \.name,
            "The name, as in the token or client certificate (CN for the user, O for the groups). The group "
                + "system:authenticated contains all authenticated users.", required: true, .nonEmpty),
    ]

    /// Kind and name: `User/alice`.
    public var description: String { "\(kind.rawValue)/\(name)" }
}

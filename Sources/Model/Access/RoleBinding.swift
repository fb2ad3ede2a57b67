/// Grants a role to users and groups, in all or in some namespaces.
public struct RoleBinding: Resource {
    /// The description that `kubectl explain` shows.
    public static let summary =
        "Grants a Role to users and groups, in all or in some namespaces."
    /// The kind.
    public static let kind = Kind(
        group: Kind.lodestoneGroup, version: "v1alpha1", name: "RoleBinding", plural: "rolebindings", shortNames: [],
        categories: ["access"], isNamespaced: false, hasStatus: false)
    /// Standard object metadata.
    public var metadata = ObjectMeta()
    /// The role, its subjects and its namespaces.
    public var spec = RoleBindingSpec()

    /// Creates an empty record.
    public init() {}

    /// Creates a binding.
    public init(name: String, role: String, subjects: [AccessSubject], namespaces: [String] = []) {
        metadata = ObjectMeta(name: name, namespace: "")
        spec.role = role
        spec.subjects = subjects
        spec.namespaces = namespaces
    }

    /// The fields.
    public static let fields: [Field<RoleBinding>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The role, its subjects and its namespaces.", required: true),
    ]

    /// The columns of lists.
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
    /// The name of the role.
    public var role = ""
    /// The users and groups that get the role.
    public var subjects: [AccessSubject] = []
    /// The namespaces in which the role applies; everywhere if there are none.
    public var namespaces: [String] = []

    /// Creates an empty binding.
    public init() {}

    /// The fields.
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

/// The type of a subject.
public enum AccessSubjectKind: String, Choice, Hashable {
    /// A user.
    case user = "User"
    /// A group: all its users.
    case group = "Group"
}

/// A user or a group.
public struct AccessSubject: Structure, Hashable, CustomStringConvertible {
    /// Whether it is a user or a group.
    public var kind = AccessSubjectKind.user
    /// The name, as in tokens and client certificates.
    public var name = ""

    /// Creates an empty subject.
    public init() {}

    /// Creates a subject.
    public init(_ kind: AccessSubjectKind, _ name: String) {
        self.kind = kind
        self.name = name
    }

    /// The fields.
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

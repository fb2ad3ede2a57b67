/// The metadata of a record (Kubernetes' `ObjectMeta`).
public struct ObjectMeta: Structure {
    /// The annotation of a restored record that gets no pass until a person removes it; its value is the reason.
    package static let heldKey: String = "lodestone.dev/held"

    public var name = ""
    /// A prefix to which the server appends a random suffix when `name` is empty.
    public var generateName: String?
    /// The namespace; empty for kinds without one.
    public var namespace = ""
    /// The unique ID; a record that is deleted and created again gets a new one.
    public var uid = ""
    /// The revision of the store at the last write; clients must not interpret it.
    public var resourceVersion = ""
    /// A number that increases when the spec changes, and only then.
    public var generation: Int64?
    public var creationTimestamp: Timestamp?
    /// When deletion was requested; the record is deleted when it has no finalizers left.
    public var deletionTimestamp: Timestamp?
    public var labels: [String: String] = [:]
    /// Additional data of users and tools, which selectors do not use.
    public var annotations: [String: String] = [:]
    public var ownerReferences: [OwnerReference] = []
    /// The controllers that must finish their work before the record is deleted.
    public var finalizers: [String] = []
    /// Which client owns which field, in the format of Kubernetes; the API sets it.
    public var managedFields: [Value] = []

    public init() {}

    public init(name: String, namespace: String = "default") {
        self.name = name
        self.namespace = namespace
    }

    public static let fields: [Field<ObjectMeta>] = [
        Field("name", \.name, "The name, unique within kind and namespace."),
        Field(
            "generateName", \.generateName, "A prefix; if no name is given, the server adds a random suffix to it."),
        Field("namespace", \.namespace, "The namespace of the record."),
        Field(
            "uid", \.uid, "The unique ID, set by the server; a record that is deleted and created again gets a new one."
        ),
        Field(
            "resourceVersion", \.resourceVersion,
            "The revision of the store at the last write, set by the server; clients must not interpret it."),
        Field("generation", \.generation, "A number that increases when the spec changes, set by the server."),
        Field("creationTimestamp", \.creationTimestamp, "When the record was created, set by the server."),
        Field("deletionTimestamp", \.deletionTimestamp, "When deletion was requested, set by the server."),
        Field("labels", \.labels, "Labels to select records by."),
        Field("annotations", \.annotations, "Additional data of users and tools."),
        Field("ownerReferences", \.ownerReferences, "The owners: the record is deleted with them.", .keyed(by: "uid")),
        Field(
            "finalizers", \.finalizers, "The controllers that must finish their work before the record is deleted.",
            .set),
        Field("managedFields", \.managedFields, "Which client owns which field, in the format of Kubernetes."),
    ]
}

/// A reference from a record to its owner; the record is deleted with its owner.
public struct OwnerReference: Structure {
    public var apiVersion = ""
    public var kind = ""
    /// The owner's name, in the same namespace.
    public var name = ""
    public var uid = ""
    public var controller: Bool?
    public var blockOwnerDeletion: Bool?

    public init() {}

    public init(to owner: some Resource) {
        apiVersion = type(of: owner).kind.apiVersion
        kind = type(of: owner).kind.name
        name = owner.metadata.name
        uid = owner.metadata.uid
        controller = true
    }

    public static let fields: [Field<OwnerReference>] = [
        Field("apiVersion", \.apiVersion, "The owner's API group and version.", required: true, .nonEmpty),
        Field("kind", \.kind, "The owner's kind.", required: true, .nonEmpty),
        Field("name", \.name, "The owner's name.", required: true, .nonEmpty),
        Field("uid", \.uid, "The owner's UID.", required: true, .nonEmpty),
        Field("controller", \.controller, "Whether this owner manages the record."),
        Field(
            "blockOwnerDeletion", \.blockOwnerDeletion,
            "Whether foreground deletion of the owner waits for this record."),
    ]
}

/// The name of another record in the same namespace.
public struct LocalReference: Structure, Hashable {
    public var name = ""

    public init() {}

    public init(name: String) {
        self.name = name
    }

    public static let fields: [Field<LocalReference>] = [
        Field("name", \.name, "The record's name, in the same namespace.", required: true, .nonEmpty)
    ]
}

/// A namespace, which separates records with equal names (core/v1 `Namespace`).
public struct Namespace: Resource {
    public static let summary =
        "A namespace separates records: they can only refer to records in their own namespace. Annotations that begin "
        + "with quota.lodestone.dev/ limit the number of its records, and the CPU and memory of its clusters."
    public static let kind = Kind(
        group: "", version: "v1", name: "Namespace", plural: "namespaces", shortNames: ["ns"], isNamespaced: false,
        hasStatus: true)
    /// The prefix of quota annotations.
    ///
    /// The rest of the name is the plural of a kind, for the largest number of its records in the namespace, or
    /// `members`, for the largest total number of members of its Local clusters, or an amount that these members reserve
    /// together, such as `limits.memory`.
    public static let quotaPrefix = "quota.lodestone.dev/"
    /// The name of the quota for members of Local clusters, which is not the plural of a kind.
    public static let membersQuota = "members"
    public var metadata = ObjectMeta()
    /// The finalizers that Kubernetes sets, stored unchanged.
    public var spec = NamespaceSpec()
    public var status = NamespaceStatus()

    public init() {}

    public init(name: String) {
        metadata = ObjectMeta(name: name, namespace: "")
    }

    public static let fields: [Field<Namespace>] = [
        Field("metadata", \.metadata, "Standard object metadata."),
        Field("spec", \.spec, "The finalizers of the namespace."),
        Field("status", \.status, "Whether the namespace is active or being deleted."),
    ]

    public static let columns: [Column<Namespace>] = [
        Column("Status", "Whether the namespace is active or being deleted.") { record in .string(record.status.phase)
        },
        .age,
    ]
}

/// The desired state of a namespace.
public struct NamespaceSpec: Structure {
    public var finalizers = ["kubernetes"]
    public init() {}
    public static let fields: [Field<NamespaceSpec>] = [
        Field("finalizers", \.finalizers, "The finalizers that must be removed before the namespace is deleted.")
    ]
}

/// The observed state of a namespace.
public struct NamespaceStatus: Structure {
    public var phase = "Active"
    public init() {}
    public static let fields: [Field<NamespaceStatus>] = [Field("phase", \.phase, "Active or Terminating.")]
}

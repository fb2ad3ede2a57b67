/// A set of manifests that the controller applies together: all of them, or none.
///
/// It is the JSON body of a POST to ``path``. The answer is an ``ApplyPlan``.
package struct ApplyRequest: Structure {
    package static let path: String = "/apply"
    /// The largest body in bytes.
    package static let sizeLimit: Int = 32 << 20
    /// The largest number of manifests.
    package static let countLimit: Int = 20_000

    package var manifests: [Value] = []
    package var namespaces: [String] = []
    package var prune: [String: String] = [:]
    package var isDryRun: Bool = false
    package var isServerSide: Bool = false
    package var isForced: Bool = false
    package var manager: String = "lodestone"
    package var wantsRecords: Bool = false

    package init() {}

    package static let fields: [Field<ApplyRequest>] = [
        Field("manifests", \.manifests, "The records in any order, each with apiVersion, kind and its namespace."),
        Field("namespaces", \.namespaces, "Namespaces to create if they are missing and the user may create them."),
        Field("prune", \.prune, "The labels of all manifests. With them, records that have left the set are deleted."),
        Field("dryRun", \.isDryRun, "Whether to return the plan and change nothing."),
        Field("serverSide", \.isServerSide, "Whether to merge by the owners of fields, as server-side apply does."),
        Field("force", \.isForced, "With serverSide: whether to take fields from other owners."),
        Field("fieldManager", \.manager, "With serverSide: the owner of the applied fields.", .nonEmpty),
        Field("records", \.wantsRecords, "Whether the answer has the whole record of every manifest."),
    ]

    /// Returns why a set is too large for one request; nil if it fits.
    package static func excess(count: Int, bytes: Int) -> String? {
        let remedy: String = "apply the manifests in parts, each with its own selector if you prune"
        if count > countLimit { return "\(count) manifests are too many: the limit is \(countLimit); \(remedy)" }
        guard bytes > sizeLimit else { return nil }
        return "the manifests have \(bytes) bytes as JSON, and the limit is \(sizeLimit >> 20) MiB; \(remedy)"
    }
}

/// A further storage that gets the backups and the change log of a cluster from its first storage.
public struct BackupCopy: Structure {
    public var name: String = ""
    public var storage: BackupStorageSpec = BackupStorageSpec()
    /// How many backups the copy keeps; as many as the first storage if nil.
    public var retention: BackupRetention?

    public init() {}

    public static let fields: [Field<BackupCopy>] = [
        Field("name", \.name, "The name of the copy in reports, such as \"offsite\".", required: true, .nonEmpty),
        Field("storage", \.storage, "Where the copy is stored.", required: true),
        Field(
            "retention", \.retention,
            "How many backups the copy keeps; as many as the first storage if not given. A backup made on demand is "
                + "kept as long as its EtcdBackup exists, and then counts like a scheduled one.",
            .protects(example: "daily: 0")),
    ]

    /// Checks the copies of a policy, of which each needs a name and a place of its own.
    static func problems(of policy: BackupPolicy, at path: FieldPath) -> [FieldProblem] {
        var problems: [FieldProblem] = []
        for case (let index, let copy?) in policy.listedCopies.map(\.wrappedValue).enumerated() {
            let field: FieldPath = path.appending(index)
            let earlier: [BackupCopy] = policy.listedCopies[..<index].compactMap(\.wrappedValue)
            func reject(_ name: String, _ message: String) {
                problems.append(FieldProblem(field.appending(name), .invalid, message))
            }
            let isName: Bool = copy.name.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-") }
            if !isName || copy.name.count > 63 {
                reject("name", "must have at most 63 lower-case letters, digits and \"-\"")
            } else if earlier.contains(where: { $0.name == copy.name }) {
                reject("name", "\"\(copy.name)\" is the name of another copy; rename one of them")
            }
            if copy.storage.isSamePlace(as: policy.storage) {
                reject("storage", "is the same place as spec.backup.storage; use another one")
            } else if let other = earlier.first(where: { $0.storage.isSamePlace(as: copy.storage) }) {
                reject("storage", "is the same place as the copy \"\(other.name)\"; use another one")
            }
            problems += copy.storage.validate(at: field.appending("storage"))
        }
        return problems
    }
}

extension BackupPolicy {
    /// The first storage and those of the copies, with their fields in a cluster.
    package var storages: [(field: FieldPath, storage: BackupStorageSpec)] {
        [("spec.backup.storage", storage)]
            + listedCopies.enumerated().compactMap { index, copy in
                copy.wrappedValue.map {
                    (FieldPath("spec.backup.copies").appending(index).appending("storage"), $0.storage)
                }
            }
    }
}

extension BackupStorageSpec {
    /// Whether both are known to name the same place, whatever their credentials are.
    package func isSamePlace(as other: BackupStorageSpec) -> Bool {
        type == other.type && (type == .directory || mayBe(other))
            && place.split(separator: "/") == other.place.split(separator: "/")
    }
}

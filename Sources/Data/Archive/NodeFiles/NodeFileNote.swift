package import Model

/// What a manifest says about the node files of its backup.
package struct NodeFileNote: Structure {
    package var name: String = ""
    package var size: Int64 = 0
    package var sha256: String = ""
    package var nodes: [String] = []
    package var problem: String = ""

    package init() {}

    package static let fields: [Field<NodeFileNote>] = [
        Field("name", \.name, "The name of the object; empty if the files could not be stored."),
        Field("size", \.size, "The size of the object in bytes."),
        Field("sha256", \.sha256, "The SHA-256 of the object."),
        Field("nodes", \.nodes, "The nodes whose files it contains."),
        Field("problem", \.problem, "Why files are missing or do not fit the data; empty if they fit."),
    ]

    /// The condition of the backup's record; the reason of a problem is the code of its finding.
    package var condition: Condition {
        guard problem.isEmpty else {
            let code: FindingCode = name.isEmpty ? .nodeFilesMissing : .nodeFilesOutdated
            return Condition(.nodeFilesFit, .false, reason: code.rawValue, message: problem)
        }
        return Condition(
            .nodeFilesFit, .true, reason: "Stored",
            message: "the backup contains the files of \(nodes.joined(separator: ", ").inert)")
    }
}

/// The files of Kubernetes' control-plane nodes that each backup contains.
public struct NodeFilePolicy: Structure {
    public var secretRef: LocalReference = LocalReference()

    public init() {}

    public static let fields: [Field<NodeFilePolicy>] = [
        Field(
            "secretRef", \.secretRef,
            "The Secret that \"lodestone import --keep-node-files\" writes, with one entry for each node.",
            required: true, .protects())
    ]
}

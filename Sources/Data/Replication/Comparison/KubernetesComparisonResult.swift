public import Model

/// The result of a comparison of two Kubernetes registries.
public struct KubernetesComparisonResult: Sendable, Hashable {
    /// The number of objects of one resource in one namespace.
    public struct Tally: Sendable, Hashable {
        public var source = 0
        public var target = 0
        public var differing = 0
    }

    public var sourceID: ClusterID
    public var sourceRevision: Int64
    /// The compared revision of the destination.
    public var targetRevision: Int64
    /// The number of objects for each resource and namespace.
    public var tallies: [KubernetesPlace: Tally] = [:]
    /// How many values at the source could not be decoded.
    ///
    /// They are encrypted or have another format, so their bytes were compared.
    public var undecodable = 0
    /// The number of differences of each kind, without kinds that did not occur.
    public var counts: [KubernetesDifference.Kind: Int] = [:]
    /// The first differences in key order, up to the limit.
    public var differences: [KubernetesDifference] = []

    public var sourceObjects: Int { tallies.values.reduce(0) { $0 + $1.source } }

    public var targetObjects: Int { tallies.values.reduce(0) { $0 + $1.target } }

    public var differenceCount: Int { counts.values.reduce(0, +) }

    /// Whether there is no difference.
    public var isEqual: Bool { counts.isEmpty }
}

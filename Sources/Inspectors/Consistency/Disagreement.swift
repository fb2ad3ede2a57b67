import Model

/// What one kind of evidence shows: which members differ from each other.
///
/// It does not say who is wrong.
struct Disagreement {
    /// Two members by their indices, in either order.
    typealias Pair = Set<Int>

    let code: FindingCode
    var pairs: Set<Pair>
    /// Whether the difference was seen often enough to act on it.
    let isConfirmed: Bool
    /// The figures, as they follow "m1 holds different data".
    let detail: String
    var subject: String = "data"

    var members: Set<Int> { Set(pairs.joined()) }

    /// The part that is within one cluster; nil if there is none.
    ///
    /// A member of another cluster has another history, which no majority makes wrong: a person chooses between them.
    func withinClusters(of observation: ConsistencyObservation) -> Disagreement? {
        var own: Disagreement = self
        own.pairs = pairs.filter { Set($0.compactMap { observation.members[$0].clusterID }).count < 2 }
        return own.pairs.isEmpty && !pairs.isEmpty ? nil : own
    }

    /// The pairs of members that hold different values.
    static func pairs<Held: Equatable>(of values: [Int: Held]) -> Set<Pair> {
        Set(values.flatMap { one in values.filter { $0.value != one.value }.map { [one.key, $0.key] } })
    }
}

extension ConsistencyMember {
    /// The cluster of its last answer; nil without one.
    var clusterID: ClusterID? { samples.compactMap(\.answer).last?.clusterID }
}
